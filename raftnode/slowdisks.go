package raftnode

import (
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

// A leader whose disk stalls falls silent, so that the others elect a leader that can write. If their
// disks are slow too, that only turns slow commits into elections. raft replicates an entry after the
// leader has stored it, so followers are idle during a stall. The leader therefore requests test writes.

const (
	// askDiskLatency is the byte that requests diskProbe.latency on a watch connection. Earlier
	// versions ignore it.
	askDiskLatency = 'd'
	// fasterDisk is how many times faster than the leader's disk another disk must be to do better.
	fasterDisk = 4
	// diskChecks is the number of comparisons in one StallLimit.
	diskChecks    = 8
	diskProbeFile = "disk-probe.tmp"
)

// diskProbe times test writes, one at a time.
type diskProbe struct {
	write    func()
	validFor time.Duration // of a result

	mu    sync.Mutex
	began time.Time // zero: no write is in flight
	ended time.Time
	took  time.Duration
}

func newDiskProbe(cfg *Config) *diskProbe {
	p := &diskProbe{write: cfg.probeWrite, validFor: cfg.StallLimit}
	if p.write == nil {
		p.write = func() { writeProbeFile(filepath.Join(cfg.DataDir, diskProbeFile)) }
	}
	return p
}

// writeProbeFile syncs twice, as a write to the log does. It ignores errors: a disk that fails is not slow.
func writeProbeFile(path string) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return
	}
	for range 2 {
		_, _ = f.Write([]byte{0})
		_ = f.Sync()
	}
	_ = f.Close()
	_ = os.Remove(path)
}

// latency starts a test write unless one is in flight. It returns that write's age, or the duration
// of the previous write if that is longer and recent. It does not block.
func (p *diskProbe) latency() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.began.IsZero() {
		if p.began = time.Now(); time.Since(p.ended) > p.validFor {
			p.took = 0
		}
		go func() { // not awaited by Close, since the disk may hang
			p.write()
			p.mu.Lock()
			defer p.mu.Unlock()
			p.began, p.ended, p.took = time.Time{}, time.Now(), time.Since(p.began)
		}()
	}
	return max(p.took, time.Since(p.began))
}

func (s *streamLayer) diskLatency() time.Duration {
	if p := s.disk.Load(); p != nil {
		return p.latency()
	}
	return 0
}

// watchSlowWrites compares the disks while a write of this leader approaches StallLimit, or exceeds it
// and is tolerated.
func (n *Node) watchSlowWrites() {
	limit := n.cfg.StallLimit
	for delay.For(n.ctx, limit/diskChecks) {
		if age := n.stall.Age(); age >= limit/fasterDisk && n.IsLeader() && !n.stall.Stalled() {
			n.compareDisks(age)
		}
	}
}

// compareDisks postpones the stall as soon as so many voters report a slow disk that the remaining
// voters are no majority. age is that of the leader's write. A voter that does not respond is not slow.
func (n *Node) compareDisks(age time.Duration) {
	voters, limit := n.voters(), n.cfg.StallLimit
	var slow atomic.Int64
	for _, s := range voters {
		if s.ID == n.cfg.ID {
			continue
		}
		n.tasks.Go(func() {
			latency, err := n.askDuration(n.ctx, s, askDiskLatency)
			if err != nil || latency < max(age, limit)/fasterDisk {
				return
			}
			if remaining := len(voters) - 1 - int(slow.Add(1)); 2*remaining > len(voters) {
				return
			}
			n.stall.Tolerate(limit)
			if age >= limit {
				n.log.Warn("disks of several masters are slow, leadership retained", "limit", limit)
			}
		})
	}
}

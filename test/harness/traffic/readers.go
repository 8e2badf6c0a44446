package traffic

import (
	"context"
	"sync"
	"time"

	"github.com/firesteel/firesteel/test/harness/check"
	"github.com/firesteel/firesteel/test/harness/client"
)

// Readers read from every master continuously: linearizable reads of applications, drivers and
// executors, and digests of the state, which must be equal at equal indexes.
type Readers struct {
	Target

	wg   sync.WaitGroup
	stop context.CancelFunc

	mu       sync.Mutex
	digests  map[uint64]masterDigest // by index
	compared int
	failed   int
}

// masterDigest is the first digest read at an index.
type masterDigest struct{ master, digest string }

const (
	readInterval   = 250 * time.Millisecond
	readTimeout    = 2 * time.Second
	digestInterval = 2 * time.Second
)

// StartReaders starts the readers.
func StartReaders(ctx context.Context, t Target) *Readers {
	r := &Readers{Target: t, digests: map[uint64]masterDigest{}}
	ctx, r.stop = context.WithCancel(ctx)
	for _, m := range t.Cluster.Masters {
		r.repeat(ctx, readInterval, func(ctx context.Context) error { return r.readState(ctx, m.Web()) })
		r.repeat(ctx, readInterval, func(ctx context.Context) error { return r.readExecutors(ctx, m.Web()) })
		r.repeat(ctx, digestInterval, func(ctx context.Context) error { return r.readDigest(ctx, m.ID, m.Web()) })
	}
	return r
}

// Stop ends the readers and waits for it.
func (r *Readers) Stop() {
	r.stop()
	r.wg.Wait()
}

// Summary returns how many reads had no answer, and how many digests were compared with that of
// another master.
func (r *Readers) Summary() (failed, compared int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.failed, r.compared
}

// repeat reads until ctx ends. Reads may fail: faults stop masters, or cut them off.
func (r *Readers) repeat(ctx context.Context, interval time.Duration, read func(context.Context) error) {
	r.wg.Go(func() {
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			one, cancel := context.WithTimeout(ctx, readTimeout)
			if err := read(one); err != nil {
				r.mu.Lock()
				r.failed++
				r.mu.Unlock()
			}
			cancel()
		}
	})
}

func (r *Readers) readState(ctx context.Context, web string) error {
	call := r.Recorder.Now()
	s, err := client.ReadMasterLinearizable(ctx, web)
	if err != nil {
		return err
	}
	var apps []check.App
	for _, a := range s.ActiveApps {
		apps = append(apps, check.App{Name: a.Name, ID: a.ID, Active: true, State: a.State})
	}
	for _, a := range s.CompletedApps {
		apps = append(apps, check.App{Name: a.Name, ID: a.ID, State: a.State})
	}
	r.Recorder.ReadApps(call, apps)
	var drivers []check.Driver
	for _, d := range s.ActiveDrivers {
		drivers = append(drivers, check.Driver{Name: d.MainClass, ID: d.ID, State: d.State})
	}
	for _, d := range s.CompletedDrivers {
		drivers = append(drivers, check.Driver{Name: d.MainClass, ID: d.ID, Ended: true, State: d.State})
	}
	r.Recorder.ReadDrivers(call, drivers)
	if err := s.Check(); err != nil {
		r.Problem("the state of %s is inconsistent: %v", s.URL, err)
	}
	return nil
}

func (r *Readers) readExecutors(ctx context.Context, web string) error {
	call := r.Recorder.Now()
	executors, err := client.ReadExecutorsLinearizable(ctx, web)
	if err != nil {
		return err
	}
	var all []check.Executor
	for _, e := range executors {
		all = append(all, check.Executor{App: e.App, ID: e.ID, Worker: e.Worker})
	}
	r.Recorder.ReadExecutors(call, all)
	return nil
}

func (r *Readers) readDigest(ctx context.Context, id, web string) error {
	d, err := client.ReadDigest(ctx, web)
	if err == nil {
		r.compareDigest(id, d)
	}
	return err
}

// compareDigest reports a digest that differs from the first one read at the same index.
func (r *Readers) compareDigest(id string, d client.Digest) {
	r.mu.Lock()
	defer r.mu.Unlock()
	first, ok := r.digests[d.Index]
	if !ok {
		r.digests[d.Index] = masterDigest{id, d.Digest}
		return
	}
	if first.master != id {
		r.compared++
	}
	if first.digest != d.Digest {
		r.Problem("at index %d master %s has the digest %s, and %s had %s", d.Index, id, d.Digest, first.master,
			first.digest)
	}
}

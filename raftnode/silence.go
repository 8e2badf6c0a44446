package raftnode

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/hashicorp/raft"
)

// A leader may fall silent while its process and its connections stay (frozen, cut off, its disk
// hung), which watchLeader cannot detect. Raft's followers notice it after a random time between
// one and two heartbeat timeouts, each on its own; as long as one of them still has a leader, it
// refuses the other its vote, which then waits for another timeout (measured: p50 0.8 s, p99 1.9 s
// at 500 ms). So followers that hear nothing ask each other, and when a majority hears nothing,
// call one election, in order, as for a process that is gone. If the leader is in fact alive, that
// costs one election.

const (
	// silenceFactor times the heartbeat timeout is the silence after which a follower asks the
	// others; they agree after one timeout. It is about the median of what raft takes by itself, so
	// that a slow machine loses no leader that it would have kept.
	silenceFactor = 1.4
	// silenceChecks is the number of checks in one heartbeat timeout.
	silenceChecks = 20
	// leaderSilenceChecks replaces it on the leader, which only has to notice that it has become a follower.
	leaderSilenceChecks = 4
	// askTimeout bounds the request to another follower.
	askTimeout = 250 * time.Millisecond
)

// askSilence is the byte that asks, on a watch connection, for how long the peer has heard nothing
// of its leader.
const askSilence = '?'

// silence measures for how long this node has heard nothing of its leader.
type silence struct {
	now          atomic.Int64 // nanoseconds
	runningSince time.Time    // start of the current stretch in which this process ran without a pause
	last         time.Time    // of the last update
}

// update returns the silence at a time, given that of the last contact. A process that was itself
// stopped, or got no processor time, could not hear anything: after a pause longer than gap, its
// silence counts from when it continued.
func (s *silence) update(at, contact time.Time, gap time.Duration) time.Duration {
	if s.last.IsZero() || at.Sub(s.last) > gap {
		s.runningSince = at
	}
	s.last = at
	d := time.Duration(0)
	if !contact.IsZero() {
		d = min(at.Sub(contact), at.Sub(s.runningSince))
	}
	s.now.Store(int64(d))
	return d
}

// watchSilence calls an election when this node and enough others hear nothing of the leader.
func (n *Node) watchSilence() {
	heartbeat := n.cfg.Profile.Heartbeat
	limit := time.Duration(silenceFactor * float64(heartbeat))
	for delay.For(n.ctx, n.silenceInterval()) {
		silent := n.silence.update(time.Now(), n.leaderContact(), heartbeat/2)
		id := n.LeaderID()
		if silent < limit || id == "" || id == n.cfg.ID {
			continue
		}
		if _, voter := n.rank(id); !voter {
			continue
		}
		agree, needed := n.agreeOnSilence(id, heartbeat)
		if agree < needed {
			continue
		}
		n.callElection(n.ctx, id, fmt.Sprintf("%d voters have heard nothing of it, this one for %s",
			agree, silent.Round(time.Millisecond)))
	}
}

// silenceInterval returns the time until the next check of the silence.
func (n *Node) silenceInterval() time.Duration {
	if n.IsLeader() {
		return n.cfg.Profile.Heartbeat / leaderSilenceChecks
	}
	return n.cfg.Profile.Heartbeat / silenceChecks
}

// leaderContact returns when the leader was last heard, or zero on a node that is no follower.
func (n *Node) leaderContact() time.Time {
	if n.raft.State() != raft.Follower {
		return time.Time{}
	}
	return n.raft.LastContact()
}

// agreeOnSilence returns how many voters have heard nothing of the leader for limit, this node
// included, and how many are a majority.
func (n *Node) agreeOnSilence(leader string, limit time.Duration) (agree, needed int) {
	voters := n.voters()
	var count atomic.Int64
	count.Store(1)
	var wg sync.WaitGroup
	for _, s := range voters {
		if s.ID == leader || s.ID == n.cfg.ID {
			continue
		}
		wg.Go(func() {
			if silent, err := n.silenceOf(n.ctx, s); err == nil && silent >= limit {
				count.Add(1)
			}
		})
	}
	wg.Wait()
	return int(count.Load()), len(voters)/2 + 1
}

// silenceOf asks another node for how long it has heard nothing of its leader.
func (n *Node) silenceOf(ctx context.Context, s Server) (time.Duration, error) {
	return n.askDuration(ctx, s, askSilence)
}

// askDuration sends a request to another node on a watch connection, and returns the response.
func (n *Node) askDuration(ctx context.Context, s Server, request byte) (time.Duration, error) {
	conn, _, err := n.dialWatch(ctx, n.addressesOf(s.ID, s.Addr))
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	_ = conn.SetDeadline(time.Now().Add(askTimeout))
	if _, err := conn.Write([]byte{request}); err != nil {
		return 0, err
	}
	var answer [4]byte
	if _, err := io.ReadFull(conn, answer[:]); err != nil {
		return 0, err
	}
	return time.Duration(binary.BigEndian.Uint32(answer[:])) * time.Millisecond, nil
}

// answerDurations responds to known requests on a watch connection until the connection ends.
func answerDurations(conn io.ReadWriter, handlers map[byte]func() time.Duration) {
	for requests := bufio.NewReader(conn); ; {
		ask, err := requests.ReadByte()
		if err != nil {
			return
		}
		var response []byte
		if ask == askPadding {
			response = bytes.Repeat(binary.BigEndian.AppendUint32(nil, paddingWord), largestFrame/4)
		} else if handler, known := handlers[ask]; known {
			response = binary.BigEndian.AppendUint32(nil, uint32(min(handler().Milliseconds(), paddingWord-1)))
		} else {
			continue
		}
		if _, err := conn.Write(response); err != nil {
			return
		}
	}
}

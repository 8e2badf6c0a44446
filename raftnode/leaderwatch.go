package raftnode

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"sort"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

const (
	watchDialTimeout = 500 * time.Millisecond
	// watchRetryMin is short because a killed process closes its sockets one by one: the first redial
	// often reaches its listener and is reset, which is no evidence yet.
	watchRetryMin = time.Millisecond
	watchRetryMax = time.Second
	// rankDelay times its rank among the followers, in the order of ids, is how long a follower
	// waits before it calls an election.
	rankDelay = 60 * time.Millisecond
)

// incarnation identifies one run of a process.
type incarnation [16]byte

func newIncarnation() (inc incarnation) {
	_, _ = rand.Read(inc[:]) // never fails
	return inc
}

// watchLeader keeps a connection to the process of the current leader, and calls an election when
// the process is gone.
func (n *Node) watchLeader() {
	for n.ctx.Err() == nil {
		id, addr, changed := n.view.get()
		if id == "" || id == n.cfg.ID {
			select {
			case <-changed:
			case <-n.ctx.Done():
			}
			continue
		}
		ctx, cancel := context.WithCancelCause(n.ctx)
		go n.cancelOnNewLeader(ctx, id, cancel)
		if evidence := n.watchProcess(ctx, id, addr); evidence != "" {
			n.trans.leaders.ended(id, evidence)
			n.callElection(ctx, id, evidence)
		}
		cancel(nil)
	}
}

// watchProcess returns the evidence that the member's process at addr is gone, or "" when ctx ends
// first. There must have been a connection before: a wrong address or a firewall is no evidence.
func (n *Node) watchProcess(ctx context.Context, member, addr string) (evidence string) {
	at := memberAddresses{member: member, recorded: addr}
	conn, known := n.firstWatch(ctx, at)
	if conn != nil {
		n.watching.Store(addr)
		defer n.watching.Store("")
	}
	for backoff := (delay.Backoff{First: watchRetryMin, Max: watchRetryMax}); conn != nil; {
		waitBroken(ctx, conn)
		if ctx.Err() != nil {
			return ""
		}
		again, found, err := n.dialWatch(ctx, at)
		for err != nil && !errors.Is(err, syscall.ECONNREFUSED) && !errors.Is(err, ErrWrongMember) {
			// A time-out, a reset or an unreachable host is no evidence: raft's heartbeats decide.
			if backoff.Wait(ctx); ctx.Err() != nil {
				return ""
			}
			again, found, err = n.dialWatch(ctx, at)
		}
		switch {
		case errors.Is(err, ErrWrongMember):
			return "another member listens at " + addr
		case err != nil:
			return "nothing listens at " + addr
		case found != known:
			_ = again.Close()
			return "another process listens at " + addr
		}
		conn = again
	}
	return ""
}

// firstWatch dials until it is connected; nil when ctx ends first.
func (n *Node) firstWatch(ctx context.Context, at memberAddresses) (net.Conn, incarnation) {
	for backoff := (delay.Backoff{First: watchRetryMin, Max: watchRetryMax}); ctx.Err() == nil; backoff.Wait(ctx) {
		if conn, found, err := n.dialWatch(ctx, at); err == nil {
			return conn, found
		}
	}
	return nil, incarnation{}
}

func (n *Node) dialWatch(ctx context.Context, at memberAddresses) (net.Conn, incarnation, error) {
	ctx, cancel := context.WithTimeout(ctx, watchDialTimeout)
	defer cancel()
	conn, there, err := n.stream.dialMember(ctx, at, streamWatch)
	return conn, there.incarnation, err
}

// waitBroken returns when the connection has ended, and closes it. It closes it earlier when ctx
// ends.
func waitBroken(ctx context.Context, conn net.Conn) {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	_, _ = io.Copy(io.Discard, conn)
	_ = conn.Close()
}

// callElection makes this node a candidate, the lowest id first, if it has a vote and dead is still
// the leader that it knows. If the leader is in fact alive, that costs one election: votes still need
// an up-to-date log and a majority.
func (n *Node) callElection(ctx context.Context, dead, evidence string) {
	rank, voter := n.rank(dead)
	if !voter {
		return
	}
	term := n.Term()
	delay.For(ctx, time.Duration(rank)*rankDelay)
	if n.Term() != term {
		delay.For(ctx, time.Duration(rank)*rankDelay) // an election has begun: let it end
	}
	if ctx.Err() != nil || n.IsLeader() || n.votesDisabled() || n.trans.unfit() != nil {
		return
	}
	if now := n.LeaderID(); now != "" && now != dead {
		return
	}
	// Not with ctx, which ends as soon as this has worked.
	if err := n.trans.requestTimeoutNow(n.ctx); err != nil {
		n.log.Warn("election not called", "error", err)
		return
	}
	n.calledElections.Add(1)
	n.log.Info("leader lost, election called", "leader", dead, "evidence", evidence, "rank", rank)
}

// rank returns the order in which this node calls an election after dead was lost, and whether it
// votes.
func (n *Node) rank(dead string) (rank int, voter bool) {
	var ids []string
	for _, s := range n.voters() {
		if s.ID != dead {
			ids = append(ids, s.ID)
		}
	}
	return electionRank(ids, n.cfg.ID, n.behind())
}

// electionRank returns the place of own in the order in which ids call an election: by id, nodes
// that are behind after all others. Such a node cannot win, but its attempt makes the others wait
// for their timeouts.
func electionRank(ids []string, own string, behind bool) (rank int, voter bool) {
	sort.Strings(ids)
	rank = sort.SearchStrings(ids, own)
	voter = rank < len(ids) && ids[rank] == own
	if behind {
		rank += len(ids)
	}
	return rank, voter
}

// behind reports whether this node lacks what the leader wrote at the start of its term. That is so
// for a node that has just come back.
func (n *Node) behind() bool { return n.logEnd().Term < n.Term() }

// String implements fmt.Stringer.
func (i incarnation) String() string { return fmt.Sprintf("%x", i[:4]) }

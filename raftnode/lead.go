package raftnode

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/hashicorp/raft"
)

// leadRetry is the pause after which a leader calls Lead again if it failed and no other member
// takes the leadership.
const leadRetry = time.Second

var (
	errLeadershipLost = errors.New("leadership lost")
	errNodeLost       = errors.New("raft node stopped leading")
)

// readyTerm is a term that this node leads, after the machine has applied everything up to the
// barrier of that term.
type readyTerm struct {
	term, barrier uint64
}

// superviseLead calls Config.Lead for each term that this node leads, and ends its context when the
// term ends. It always reads raft's notifications, since raft blocks until they are read.
func (n *Node) superviseLead() {
	var (
		leading bool
		current *leadership
		last    = closedChannel() // closes when the newest leadership has ended
	)
	stop := func(cause error) {
		if current != nil {
			n.endReady()
			current.cancel(cause)
			current = nil
		}
	}
	begin := func() {
		current = n.newLeadership(last)
		last = current.done
	}
	for {
		select {
		case leading = <-n.notify:
			// A true after a true means that leadership was lost and regained: stop, then start.
			stop(errLeadershipLost)
			if leading && !n.stall.Stalled() {
				begin()
			}
		case <-n.stall.Changed():
			// Raft cannot notice the loss while it waits for the disk, but the others may have a
			// new leader by now.
			if n.stall.Stalled() {
				n.log.Warn("disk stalled, heartbeats stopped", "limit", n.cfg.StallLimit)
				stop(ErrStalled)
			} else if leading && current == nil {
				begin()
			}
		case <-n.ctx.Done():
			stop(ErrClosed)
			n.drainNotifications()
			<-last
			return
		}
	}
}

// endReady ends what readyTerm allows, and records that this node has led until now.
func (n *Node) endReady() {
	if ready := n.ready.Swap(nil); ready != nil {
		n.trans.leaders.contact(n.cfg.ID, ready.term)
	}
}

// drainNotifications reads raft's notifications until raft has been stopped: while raft cannot
// deliver the loss of leadership, it answers no request, and Close would wait in vain for the
// answers that are due.
func (n *Node) drainNotifications() {
	for {
		select {
		case <-n.notify:
		case <-n.trans.stop:
			return
		}
	}
}

// leadership is one uninterrupted period in which this node leads.
type leadership struct {
	cancel context.CancelCauseFunc
	done   chan struct{} // closes when Lead has returned, which is after all earlier ones
}

func (n *Node) newLeadership(previous <-chan struct{}) *leadership {
	ctx, cancel := context.WithCancelCause(n.ctx)
	l := &leadership{cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(l.done)
		defer cancel(errNodeLost)
		<-previous
		n.lead(ctx)
	}()
	return l
}

func closedChannel() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}

// ErrLeadEnded is what Config.Lead returns, or wraps, to end its term on purpose: leadership is
// handed over as after a failure, but nothing is wrong.
var ErrLeadEnded = errors.New("the term was ended on purpose")

// lead calls leadOnce until ctx ends. When that fails, it hands leadership over.
func (n *Node) lead(ctx context.Context) {
	for ctx.Err() == nil {
		term, err := n.leadOnce(ctx)
		n.endReady()
		if ctx.Err() != nil {
			n.log.Info("stopped leading", "term", term, "cause", context.Cause(ctx))
			return
		}
		if n.raft.State() != raft.Leader {
			delay.For(ctx, leadRetry) // leadership was lost, and the notification will follow
			continue
		}
		failure, consequence := slog.LevelError, slog.LevelWarn
		if errors.Is(err, ErrLeadEnded) {
			failure, consequence = slog.LevelInfo, slog.LevelInfo
		}
		n.log.Log(ctx, failure, "leading ended, handing leadership over", "term", term, "error", err)
		if err := n.TransferLeadership(ctx); err != nil {
			n.log.Log(ctx, consequence, "leadership not handed over, leading again",
				"retry_after", leadRetry, "error", err)
			delay.For(ctx, leadRetry)
		} else {
			<-ctx.Done() // the notification will follow
		}
	}
}

// leadOnce waits for the barrier of the term, allows reads and calls Config.Lead. It returns when
// ctx ends or on a failure.
func (n *Node) leadOnce(ctx context.Context) (term uint64, err error) {
	term = n.raft.CurrentTerm()
	var barrier raft.Future
	if err := n.futures.await(ctx, func() raft.Future { barrier = n.raft.Barrier(0); return barrier }); err != nil {
		return term, fmt.Errorf("barrier of term %d: %w", term, err)
	}
	// The barrier belongs to term if the term is still the same, since terms only grow.
	if now := n.raft.CurrentTerm(); now != term || n.raft.State() != raft.Leader {
		return term, fmt.Errorf("barrier of term %d: %w: the term is %d", term, errLeadershipLost, now)
	}
	ready := &readyTerm{term: term, barrier: barrier.(raft.IndexFuture).Index()}
	n.applied.reachedBarrier(ready.barrier)
	n.endRecovery(term)
	if ctx.Err() != nil {
		return term, context.Cause(ctx)
	}
	n.trans.leaders.leads(n.cfg.ID, term)
	n.ready.Store(ready)
	n.view.signal()
	n.log.Info("leading", "term", term, "index", ready.barrier)
	if n.cfg.Lead != nil {
		if err := n.cfg.Lead(ctx, term); err != nil {
			return term, err
		}
	}
	<-ctx.Done()
	return term, nil
}

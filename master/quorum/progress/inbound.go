package progress

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

// Raft needs only the leader's outgoing connections. So a leader behind an inbound firewall rule
// keeps leading, although no request reaches it. It detects that by having the voters call it back.

const (
	callBackInterval = 400 * time.Millisecond
	callBackTimeout  = 700 * time.Millisecond
	// directTimeout is how soon a voter must respond itself for its failed call to count. A call back
	// takes two round trips, so overload and latency exceed this limit first.
	directTimeout = 300 * time.Millisecond
	// directInterval is the time between those direct requests, while a call back is outstanding.
	directInterval = 100 * time.Millisecond
	// blockedRounds is the number of consecutive rounds of failed calls that are a fault.
	blockedRounds = 3
)

// watchInbound checks that the other voters can connect to this master whenever it leads.
func (c *Checker) watchInbound(ctx context.Context) {
	var term uint64
	for rounds := 0; rounds > 0 || delay.For(ctx, callBackInterval); {
		if now := c.deps.Node.Term(); now != term {
			term, rounds = now, 0
		}
		if ctx.Err() != nil || !c.deps.Node.IsLeader() || !c.majorityBlocked(ctx, term) {
			rounds = 0
			c.unreachableIn.Store(0)
		} else if rounds++; rounds >= blockedRounds {
			c.unreachableIn.Store(term)
		}
	}
}

// majorityBlocked reports whether a majority of all voters respond to this leader but cannot call
// it. Fewer may be unable to elect a successor, whose vote request does not reach this master.
func (c *Checker) majorityBlocked(ctx context.Context, term uint64) bool {
	round, cancel := context.WithTimeout(ctx, callBackTimeout)
	defer cancel()
	others := c.otherVoters()
	var reached, blocked atomic.Int64
	var requests sync.WaitGroup
	for _, s := range others {
		requests.Go(func() {
			outstanding, stopProbes := context.WithCancel(round)
			defer stopProbes()
			prompt := make(chan bool, 1)
			requests.Go(func() { prompt <- c.respondsPromptly(ctx, outstanding, s.ID) })
			switch arrived, conclusive := c.deps.CallBack(round, s.ID); {
			case arrived:
				reached.Add(1)
			case conclusive: // a rejected connection gets as much time as a dropped one
				if <-prompt && c.askDirectly(ctx, s.ID) {
					blocked.Add(1)
				}
			}
		})
	}
	requests.Wait()
	majority := int64(len(others)+1)/2 + 1
	if reached.Load()+1 >= majority {
		c.reachedIn.Store(term)
	}
	return blocked.Load() >= majority
}

// respondsPromptly reports whether a voter responds to every direct request for as long as a call back is
// outstanding. On a slow host, the pause that delays the call back also delays one of these.
func (c *Checker) respondsPromptly(ctx, outstanding context.Context, id string) bool {
	last := time.Now()
	for delay.For(outstanding, directInterval) {
		if !c.askDirectly(ctx, id) || time.Since(last) > directInterval+directTimeout {
			return false
		}
		last = time.Now()
	}
	return time.Since(last) <= directInterval+directTimeout // otherwise this process was paused
}

// askDirectly reports whether a voter responds within directTimeout.
func (c *Checker) askDirectly(ctx context.Context, id string) bool {
	ctx, cancel := context.WithTimeout(ctx, directTimeout)
	defer cancel()
	_, err := c.deps.Ask(ctx, id)
	return err == nil
}

package discovery

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc"
)

// Pauses between rounds without a leader. Each is twice as long as the one before.
const (
	firstPause = 20 * time.Millisecond
	maxPause   = time.Second
)

// LeaderSearch finds the leader among the masters. It tries the one that the cluster's view names
// first, then the others, and follows the hints of masters that are not the leader.
type LeaderSearch struct {
	findMasters func(ctx context.Context) ([]string, error) // returns gRPC addresses, the likely leader's first
	log         *slog.Logger
	queue       []string
	known       []string
	failures    []string // what each master tried since the last pause said
	pause       time.Duration
	hintsInRow  int // limited, in case two masters name each other
}

// NewLeaderSearch returns a search among the gRPC addresses that findMasters returns.
func NewLeaderSearch(findMasters func(ctx context.Context) ([]string, error), log *slog.Logger) *LeaderSearch {
	return &LeaderSearch{findMasters: findMasters, log: log}
}

// Next returns the address to try now; ok is false when ctx has ended.
func (s *LeaderSearch) Next(ctx context.Context) (addr string, ok bool) {
	for len(s.queue) == 0 {
		if !delay.For(ctx, s.pause) {
			return "", false
		}
		s.pause = delay.Backoff{First: firstPause, Max: maxPause}.After(s.pause)
		addrs, err := s.findMasters(ctx)
		if err == nil && len(addrs) > 0 {
			s.known = addrs
		} else if ctx.Err() == nil && s.pause == maxPause {
			s.log.Warn("no master reachable, running processes are kept", "error", err)
		}
		if len(s.failures) > 0 && s.pause == maxPause {
			s.log.Warn("no session with any master yet, trying again", "errors", strings.Join(s.failures, "; "))
		}
		s.failures = nil
		s.queue = slices.Clone(s.known)
	}
	addr, s.queue = s.queue[0], s.queue[1:]
	return addr, ctx.Err() == nil
}

// Result tells the search how the last address went. opened is set after a session that was open
// and has ended.
func (s *LeaderSearch) Result(addr string, opened bool, err error) {
	if opened {
		s.pause, s.hintsInRow, s.queue, s.failures = 0, 0, nil, nil
		return
	}
	n, ok := rpc.NotLeader(err)
	if !ok || n.LeaderRPC == "" || n.LeaderRPC == addr || s.hintsInRow > 2 {
		s.hintsInRow = 0
		s.failures = append(s.failures, fmt.Sprintf("%s: %v", addr, err))
		return
	}
	s.hintsInRow++
	others := slices.DeleteFunc(s.queue, func(a string) bool { return a == n.LeaderRPC })
	s.queue = append([]string{n.LeaderRPC}, others...)
}

// LeaderFirst returns the gRPC addresses of a view, the leader's first.
func LeaderFirst(v ClusterView) []string {
	var out []string
	for _, m := range v.Masters {
		if m.RPC == "" {
			continue
		}
		if m.Leader {
			out = append([]string{m.RPC}, out...)
		} else {
			out = append(out, m.RPC)
		}
	}
	return out
}

package health

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/util/delay"
)

func TestLeaderOfASmallClusterYieldsToAMasterThatDoesBetter(t *testing.T) {
	all := []string{"w1", "w2", "w3"}
	for name, x := range map[string]struct {
		workers, cut, reachedByOther  []string
		probeErr, transferErr         error
		silentMasters                 []string
		transfers, losses, lateLosses int
	}{
		"only worker":     {workers: all[:1], cut: all[:1], reachedByOther: all[:1], transfers: 1},
		"all workers":     {workers: all, cut: all, reachedByOther: all, transfers: 1},
		"most workers":    {workers: all, cut: all[:2], reachedByOther: all, transfers: 1},
		"a minority":      {workers: all, cut: all[:1], reachedByOther: all, losses: 1, lateLosses: 1},
		"workers failed":  {workers: all, cut: all, lateLosses: 3},
		"other no better": {workers: all, cut: all[:2], reachedByOther: all[:1], lateLosses: 2},
		"transfer fails": {workers: all[:1], cut: all[:1], reachedByOther: all[:1], transferErr: errors.New("full"),
			transfers: 1, lateLosses: 1},
		"a master is silent": {workers: all, cut: all, silentMasters: []string{"m3"}, lateLosses: 3},
		// The progress check replaces such a leader.
		"no descriptors":          {workers: all, reachedByOther: all, probeErr: syscall.EMFILE},
		"no descriptors anywhere": {workers: all, probeErr: syscall.EMFILE},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c, transfers := newTestCluster(t, x.workers...), 0
				c.answer = func() error { return x.probeErr }
				c.monitor.deps.Inspect = func(ctx context.Context, ids []string) Inspection {
					delay.For(ctx, 1500*time.Millisecond)
					reached := map[string]bool{}
					for _, id := range ids {
						if slices.Contains(x.reachedByOther, id) {
							reached[id] = true
						}
					}
					return Inspection{Probed: len(ids), ReachedBy: map[string]map[string]bool{"m2": reached},
						SilentMasters: x.silentMasters}
				}
				c.monitor.deps.TransferLeadership = func(context.Context, string) error {
					c.locked(func() { transfers++ })
					return x.transferErr
				}
				c.heartbeat(x.workers...)
				time.Sleep(10 * time.Second)
				c.monitor.CheckID(c.ctx, "w1")
				time.Sleep(time.Second)
				c.freeze(x.cut...)
				time.Sleep(3400 * time.Millisecond)
				var early int
				c.locked(func() { early = transfers })
				if early != x.transfers || len(c.allLosses()) != x.losses {
					t.Errorf("%d transfers, losses %v", early, c.allLosses())
				}
				if x.lateLosses > 0 {
					if time.Sleep(time.Minute); len(c.allLosses()) != x.lateLosses {
						t.Errorf("later losses %v", c.allLosses())
					}
				}
				c.stop()
			})
		})
	}
}

package worker

import (
	"errors"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

// ErrNoLeader is returned by Serve after Config.ExitWithoutLeader.
var ErrNoLeader = errors.New("the worker is ephemeral and has found no leader")

// exitWithoutLeader stops a worker that has had neither a leader nor a process for some time. Nothing else would
// stop the instance of a pool whose cluster is gone.
func (w *Worker) exitWithoutLeader() {
	const checks = 20
	limit, needed := w.cfg.ExitWithoutLeader, time.Now()
	for limit > 0 && delay.For(w.ctx, limit/checks) {
		if w.leader.connected() || w.running() > 0 {
			needed = time.Now()
		} else if time.Since(needed) >= limit {
			w.fail(ErrNoLeader)
			return
		}
	}
}

package measure

import (
	"time"

	"github.com/firesteel/firesteel/lib/taskthread"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// activity is what the measurements so far have shown of an executor's tasks. The worker keeps it, so
// a new leader knows with the first heartbeat for how long an executor has been idle.
type activity struct {
	last      taskthread.Reading
	used      bool      // it has run a task
	idleSince time.Time // zero while it is busy or unknown
}

// observe returns the activity after another reading.
func (a activity) observe(r taskthread.Reading, now time.Time) activity {
	switch {
	case r.Busy || !r.Known:
		a.idleSince = time.Time{}
	case a.last.Busy:
		a.idleSince = now.Add(-r.Linger)
	case a.idleSince.IsZero():
		a.idleSince = now
	}
	a.last, a.used = r, a.used || r.Busy
	return a
}

func (a activity) proto(now time.Time) *clusterpb.ExecutorActivity {
	if !a.last.Known {
		return nil
	}
	out := &clusterpb.ExecutorActivity{Busy: a.last.Busy, Used: a.used}
	if !out.Busy {
		out.IdleMs = now.Sub(a.idleSince).Milliseconds()
	}
	return out
}

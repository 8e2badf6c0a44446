package tasks

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/spark/releases"
)

// waitBeforeNotice is how long a new application has no executor before its driver is told why, in
// milliseconds.
const waitBeforeNotice = 500

// tellWaiting tells the drivers of applications without executors why they have none.
func (l *Leader) tellWaiting(s *fsm.State) {
	waiting := l.withoutExecutors(s)
	if len(waiting) == 0 {
		return
	}
	for _, w := range web.WaitingOf(s, time.Now()).Waiting {
		c, kind := waiting[w.App], w.Cause
		if w.Reason == scheduler.ReasonNotPlacedYet {
			if l.deps.NoProgress != nil {
				w.Reason = cmp.Or(l.deps.NoProgress(), w.Reason)
			}
			kind = w.Reason
		}
		if c == nil || c.waitsFor == kind {
			continue
		}
		c.waitsFor = kind
		c.notices.Put(notice{message: &clusterpb.DriverNotice{Message: &clusterpb.DriverNotice_Waiting{
			Waiting: &clusterpb.WaitingForExecutors{Reason: w.Reason, Platforms: platforms(s),
				Nowhere: w.Nowhere && w.Cause != scheduler.NoWorkers.String() ||
					w.Cause == scheduler.CoresMaxTooSmall.String()}}}})
	}
}

// withoutExecutors returns the connections of the drivers that have none, by application.
func (l *Leader) withoutExecutors(s *fsm.State) map[string]*conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	waiting := map[string]*conn{}
	for seq, d := range l.drivers {
		switch a, live := s.AppWithSeq(seq); {
		case !live || d.conn == nil:
		case a.Cores > 0:
			d.conn.waitsFor = ""
		case now()-a.Submitted >= waitBeforeNotice:
			waiting[a.ID] = d.conn
		}
	}
	return waiting
}

// platforms returns the platforms of the ALIVE workers, sorted.
func platforms(s *fsm.State) (all []string) {
	for label := range s.Releases() {
		if platform, ok := strings.CutPrefix(label, releases.TasksOn("")); ok {
			all = append(all, platform)
		}
	}
	slices.Sort(all)
	return all
}

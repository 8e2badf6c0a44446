package apps

import (
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
)

// A driver decommissions an executor when it is told that the executor's worker is decommissioned,
// but only if the executor has connected to it. One that connects a moment later, since its JVM was
// still starting, would be given work until it ends. So the message is repeated for a
// while. A driver that has acted on it ignores the repetitions
// (CoarseGrainedSchedulerBackend.decommissionExecutors).

const (
	// firstReminder is the time from the decommission to the first repetition. It doubles with
	// each.
	firstReminder = 2 * time.Second
	// lastReminder is when the repetitions end. An executor that was launched longer ago has
	// connected.
	lastReminder = 90 * time.Second
)

// nextReminder returns after how long a driver should be told again that an executor is
// DECOMMISSIONED, if at all.
func nextReminder(e *fsm.Executor, at int64) (time.Duration, bool) {
	age := time.Duration(at-e.Changed) * time.Millisecond
	young := time.Duration(e.Changed-e.Launched)*time.Millisecond < lastReminder
	if e.State != fsm.ExecutorDecommissioned || e.Stopping() || !young || 2*age > lastReminder {
		return 0, false
	}
	return max(firstReminder, age), true
}

// tellUpdate tells the driver an executor's state, and repeats or postpones that where necessary.
func (d *driverNotifier) tellUpdate(conn driverConn, e *fsm.Executor) error {
	if awaitsReplacement(d.state(), d.app, e, now()) {
		d.tellLater(conn, e, replacementCheck)
		return nil
	}
	if after, ok := nextReminder(e, now()); ok {
		d.tellLater(conn, e, after)
	}
	return conn.send(executorUpdated(e))
}

// tellLater has the driver told again unless this connection ends before: the next one begins with
// all there is to know.
func (d *driverNotifier) tellLater(conn driverConn, e *fsm.Executor, after time.Duration) {
	time.AfterFunc(after, func() {
		if !delay.Closed(conn.done()) {
			d.notices.Put(notice{decommissioned: e})
		}
	})
}

// tellAgain tells the driver again unless the executor has ended meanwhile, or is being killed.
func (d *driverNotifier) tellAgain(conn driverConn, e *fsm.Executor) error {
	s := d.state()
	a, ok := d.current(s)
	if !ok {
		return nil
	}
	if now, ok := s.Executor(a, e.ID); !ok || now.State != fsm.ExecutorDecommissioned || now.Stopping() {
		return nil
	}
	return d.tellUpdate(conn, e)
}

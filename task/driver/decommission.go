package driver

import (
	"cmp"
	"time"

	"github.com/firesteel/firesteel/task/cluster"
)

// An executor is decommissioned when it is preempted or its worker is drained. It gets no more tasks,
// and is released after those that it has. If the masters kill it before, its tasks run again without
// counting as failed.

// decommission stops giving tasks to an executor. The caller holds mu.
func (d *Driver) decommission(e cluster.ExecutorEnded) {
	x := d.executors[e.ID]
	if _, gone := d.gone[e.ID]; gone || x != nil && x.leaving != "" {
		return // the masters repeat it
	}
	reason := cmp.Or(e.Message, "decommissioned")
	d.log.Warn("executor decommissioned", "executor", e.ID, "reason", reason)
	if x == nil { // it has not registered yet
		d.gone[e.ID] = reason
		go d.session.Kill(e.ID)
		return
	}
	x.leaving = reason
	d.scheduler.Decommission(e.ID)
	d.scheduler.Revive(time.Now())
	d.carryOut()
	d.releaseIfDone(x)
}

// releaseIfDone has a decommissioned executor killed once it has no tasks. The caller holds mu.
func (d *Driver) releaseIfDone(x *executor) {
	if x.leaving == "" || d.executors[x.id] != x || d.scheduler.Busy(x.id) {
		return
	}
	delete(d.executors, x.id) // its connection stays until its worker ends it
	d.gone[x.id] = x.leaving
	d.scheduler.RemoveExecutor(time.Now(), x.id, x.leaving, false)
	d.carryOut()
	go d.session.Kill(x.id)
}

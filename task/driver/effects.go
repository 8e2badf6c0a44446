package driver

import (
	"time"

	"github.com/firesteel/firesteel/task/internal/delivery"
	"github.com/firesteel/firesteel/task/schedule"
	"github.com/firesteel/firesteel/task/taskpb"
)

// carryOut does what the scheduler has decided. The caller holds mu.
func (d *Driver) carryOut() {
	effects := d.scheduler.Take()
	for _, n := range effects.Notes {
		log := d.log.With("executor", n.Executor)
		if n.Task != 0 {
			log = log.With("task", n.Task)
		}
		log.Log(d.ctx, n.Level, n.Message)
	}
	for _, e := range effects.Ended {
		setOf(e.Attempt).attemptEnded(e)
	}
	for _, a := range effects.Launch {
		setOf(a).room.Signal()
		if x := d.executors[a.Executor]; x != nil {
			x.commands.Append(&taskpb.Command{Launch: describe(a)})
		}
	}
	for _, k := range effects.Kill {
		if x := d.executors[k.Attempt.Executor]; x != nil {
			reason := taskpb.Text(k.Reason)
			x.commands.Append(&taskpb.Command{Kill: &taskpb.KillTask{TaskId: k.Attempt.ID, Reason: reason}})
		}
	}
	for _, set := range effects.SetsEnded {
		set.Data.(*TaskSet).end()
	}
	for _, id := range effects.Lost {
		if x := d.executors[id]; x != nil {
			d.lose(x, "it lost a task", false)
			go d.session.Kill(id)
		}
	}
}

func setOf(a *schedule.Attempt) *TaskSet { return a.Task.Set.Data.(*TaskSet) }

// describe returns what an executor has to know of an attempt.
func describe(a *schedule.Attempt) *taskpb.TaskDescription {
	set := setOf(a)
	t := &taskpb.TaskDescription{
		TaskId: a.ID, Index: int64(a.Task.Index), Attempt: int32(a.Number), Cores: int32(a.Task.Set.Cores),
		Function: set.spec.Function, Input: a.Task.Input,
		TimeoutMs: int64((set.spec.Timeout + time.Millisecond - 1) / time.Millisecond),
		Once:      a.Task.Set.Attempts == 1,
	}
	if len(t.Input) > delivery.Large {
		t.Input, t.Download = nil, true
	}
	for name, addresses := range a.Resources {
		if t.Resources == nil {
			t.Resources = map[string]*taskpb.Addresses{}
		}
		t.Resources[name] = &taskpb.Addresses{Addresses: addresses}
	}
	return t
}

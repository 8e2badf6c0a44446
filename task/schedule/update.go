package schedule

import (
	"log/slog"
	"slices"
	"time"

	"github.com/firesteel/firesteel/task/taskpb"
)

// StatusUpdate takes what an executor reports of an attempt. Spark:
// CoarseGrainedSchedulerBackend.DriverEndpoint.
//
// First the task's set hears of it, also if the executor is unknown. If the attempt has ended, the
// executor then gets its cores back, and new tasks.
func (s *Scheduler) StatusUpdate(now time.Time, executor int, u *taskpb.StatusUpdate) {
	e := s.executors[executor]
	s.updateTask(now, executor, u)
	if !ended(u.State) {
		return
	}
	if e == nil {
		s.note(slog.LevelWarn, "status update from an unknown executor", executor, u.TaskId)
		return
	}
	if s.executors[executor] != e {
		return // it was lost by this update
	}
	if a := e.running[u.TaskId]; a != nil { // otherwise a duplicate, whose cores were given back
		delete(e.running, u.TaskId)
		e.exclusive = false
		e.free += a.Task.Set.Cores
		for name, addresses := range a.Resources {
			e.resources[name] = append(e.resources[name], addresses...)
		}
	}
	if u.State != taskpb.TaskState_TASK_STATE_FINISHED {
		s.Revive(now) // the task runs again, and may have to avoid this executor
	}
	s.fill(now, e)
	if len(e.running) == 0 {
		e.idleSince = now
		s.Revive(now) // it may be excluded, while a task waits because of MaxParallel
	}
}

func ended(state taskpb.TaskState) bool {
	switch state {
	case taskpb.TaskState_TASK_STATE_FINISHED, taskpb.TaskState_TASK_STATE_FAILED, taskpb.TaskState_TASK_STATE_KILLED,
		taskpb.TaskState_TASK_STATE_LOST:
		return true
	}
	return false
}

// updateTask is Spark's TaskSchedulerImpl.statusUpdate.
func (s *Scheduler) updateTask(now time.Time, executor int, u *taskpb.StatusUpdate) {
	a := s.attempts[u.TaskId]
	if a == nil {
		s.note(slog.LevelInfo, "status update of an unknown task ignored, probably a duplicate", executor, u.TaskId)
		return
	}
	switch u.State {
	case taskpb.TaskState_TASK_STATE_RUNNING:
		a.running = true
	case taskpb.TaskState_TASK_STATE_LOST:
		// The whole executor is lost with it.
		s.end(now, a, Ended{Attempt: a, State: u.State, Update: u}, false)
		if s.executors[a.Executor] != nil {
			s.effects.Lost = append(s.effects.Lost, a.Executor)
			s.RemoveExecutor(now, a.Executor, "the executor lost a task", false)
		}
	case taskpb.TaskState_TASK_STATE_FINISHED, taskpb.TaskState_TASK_STATE_FAILED, taskpb.TaskState_TASK_STATE_KILLED:
		if u.State == taskpb.TaskState_TASK_STATE_KILLED && !a.running {
			a.Task.Set.measure(2 * s.settings.Ahead) // it came back because others took too long: send none ahead
		} else {
			a.Task.Set.measure(time.Duration(u.DurationNs))
		}
		s.end(now, a, Ended{Attempt: a, State: u.State, Update: u}, u.State == taskpb.TaskState_TASK_STATE_FAILED)
	default:
		s.note(slog.LevelError, "status update with an unknown state ignored", a.Executor, u.TaskId)
	}
}

// end forgets an attempt, and decides whether its task runs again. Spark:
// TaskSetManager.handleSuccessfulTask and handleFailedTask.
func (s *Scheduler) end(now time.Time, a *Attempt, end Ended, counts bool) {
	t, set := a.Task, a.Task.Set
	delete(s.attempts, a.ID)
	set.running--
	set.queued += len(t.Input)
	if end.State == taskpb.TaskState_TASK_STATE_FINISHED {
		s.blame(now, t, a.Executor)
		s.finish(t, end)
		return
	}
	permanent := end.Update != nil && end.Update.Failure.GetPermanent()
	if counts {
		if end.State == taskpb.TaskState_TASK_STATE_LOST {
			t.losses++
		}
		if at := (place{a.Executor, a.Host}); !slices.Contains(t.failedOn, at) {
			t.failedOn = append(t.failedOn, at)
		}
		if !end.Update.GetFailure().GetNotStarted() || len(t.failedOn) >= defaultAttempts || !s.hasBetter(now, t, 1) {
			t.failures++
		}
	}
	end.Failures = t.failures
	if t.mayRetry() && !permanent {
		t.state = retrying
		set.again = append(set.again, t)
		s.effects.Ended = append(s.effects.Ended, end)
		return
	}
	s.finish(t, end)
	if !set.KeepGoing && !set.ended {
		s.endSet(set, "another task of the set failed")
	}
}

// finish ends a task permanently.
func (s *Scheduler) finish(t *Task, end Ended) {
	t.state = over
	t.Set.queued -= len(t.Input)
	t.Input = nil
	if len(t.Hosts) > 0 { // drop it from the queues that it was not taken from
		t.Set.preferring.peek()
	}
	for _, host := range t.Hosts {
		if q := t.Set.byHost[host]; q != nil && q.peek() == nil {
			delete(t.Set.byHost, host)
		}
	}
	t.Set.unfinished--
	end.Final = true
	s.effects.Ended = append(s.effects.Ended, end)
	s.endIfDone(t.Set)
}

// blame excludes executors on which tasks failed that succeed on others, unless tasks succeed there
// too.
func (s *Scheduler) blame(now time.Time, t *Task, succeededOn int) {
	if e := s.executors[succeededOn]; e != nil {
		e.blamed, e.exclusion = 0, 0
	}
	for _, at := range t.failedOn {
		e := s.executors[at.executor]
		if e == nil || e.ID == succeededOn || e.isExcluded(now) {
			continue
		}
		if e.blamed++; e.blamed >= s.settings.ExcludeAfter {
			e.exclusion = min(max(10*e.exclusion, firstExclusion), s.settings.ExcludeFor)
			e.excluded = now.Add(e.exclusion)
			s.note(slog.LevelWarn, "executor excluded, tasks that failed on it succeeded on others", e.ID, 0)
		}
	}
}

// firstExclusion is short, since tasks that fail at random exclude sound executors too. Each further
// one without a success between is ten times as long.
const firstExclusion = 5 * time.Second

package schedule

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/task/taskpb"
)

const (
	isRunning  = taskpb.TaskState_TASK_STATE_RUNNING
	isFinished = taskpb.TaskState_TASK_STATE_FINISHED
	isFailed   = taskpb.TaskState_TASK_STATE_FAILED
	isKilled   = taskpb.TaskState_TASK_STATE_KILLED
	isLost     = taskpb.TaskState_TASK_STATE_LOST
)

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// decisions returns what the scheduler has decided since the last call, a line each. An attempt is
// written as its task and its number, such as 2.0.
func decisions(s *Scheduler) (lines []string) {
	add := func(format string, a ...any) { lines = append(lines, fmt.Sprintf(format, a...)) }
	effects := s.Take()
	for _, e := range effects.Ended {
		what := "again"
		if e.Final {
			what = "final"
		}
		add("%s %s, %s", name(e.Attempt), strings.TrimPrefix(e.State.String(), "TASK_STATE_"), what)
	}
	for _, id := range effects.Lost {
		add("executor %d lost", id)
	}
	for _, k := range effects.Kill {
		add("kill %s on %d", name(k.Attempt), k.Attempt.Executor)
	}
	for range effects.SetsEnded {
		add("set ended")
	}
	for _, n := range effects.Notes {
		add("log: %s", n.Message)
	}
	for _, a := range effects.Launch {
		add("launch %s on %d", name(a), a.Executor)
	}
	return lines
}

func name(a *Attempt) string { return fmt.Sprintf("%d.%d", a.Task.Index, a.Number) }

// ledger returns which attempts are known, and which of them each executor has, with its free cores.
func ledger(s *Scheduler) string {
	var out []string
	for _, id := range slices.Sorted(maps.Keys(s.executors)) {
		e := s.executors[id]
		line := fmt.Sprintf("%d:", id)
		for _, task := range sortedKeys(e.running) {
			line += " " + name(e.running[task])
			if s.attempts[task] == nil {
				line += "?" // its set is gone
			}
		}
		out = append(out, fmt.Sprintf("%s +%d", line, e.free))
	}
	return strings.Join(out, ", ")
}

func submit(s *Scheduler, o SetOptions, tasks int) *Set {
	set := s.Submit(o)
	for range tasks {
		s.Add(set, nil, nil)
	}
	s.Complete(set)
	s.Revive(start)
	return set
}

// move is a status update.
type move struct {
	executor int
	task     int64
	state    taskpb.TaskState
}

// TestStatusUpdates goes through the moves of Spark's TaskSchedulerImpl.statusUpdate and of the
// backend around it. At the beginning executor 1 has two cores, which run task 0 (with the task id 1)
// and task 2 (id 3), executor 2 has one, which runs task 1 (id 2), and task 3 waits.
func TestStatusUpdates(t *testing.T) {
	const before = "1: 0.0 2.0 +0, 2: 1.0 +0"
	tests := []struct {
		name    string
		options SetOptions
		prepare func(*Scheduler, *Set)
		updates []move
		failure *taskpb.TaskFailure
		want    []string
		ledger  string
	}{
		{
			name: "RUNNING changes no ledger", updates: []move{{1, 1, isRunning}}, ledger: before,
		}, {
			name: "FINISHED leaves the ledger, and the executor gets an offer", updates: []move{{1, 1, isFinished}},
			want: []string{"0.0 FINISHED, final", "launch 3.0 on 1"}, ledger: "1: 2.0 3.0 +0, 2: 1.0 +0",
		}, {
			name: "FAILED runs again, on another executor", updates: []move{{1, 1, isFailed}, {2, 2, isFinished}},
			want:   []string{"0.0 FAILED, again", "1.0 FINISHED, final", "launch 3.0 on 1", "launch 0.1 on 2"},
			ledger: "1: 2.0 3.0 +0, 2: 0.1 +0",
		}, {
			name: "FAILED for the last time ends the task set", options: SetOptions{Attempts: 1},
			updates: []move{{1, 1, isFailed}},
			want: []string{
				"0.0 FAILED, final", "1.0 KILLED, again", "2.0 KILLED, again",
				"kill 1.0 on 2", "kill 2.0 on 1", "set ended",
			},
			ledger: "1: 2.0? +1, 2: 1.0? +0",
		}, {
			name: "FAILED for the last time ends the task alone", options: SetOptions{Attempts: 1, KeepGoing: true},
			updates: []move{{1, 1, isFailed}},
			want:    []string{"0.0 FAILED, final", "launch 3.0 on 1"}, ledger: "1: 2.0 3.0 +0, 2: 1.0 +0",
		}, {
			name: "FAILED, and another attempt cannot help", options: SetOptions{KeepGoing: true},
			updates: []move{{1, 1, isFailed}}, failure: &taskpb.TaskFailure{Permanent: true},
			want: []string{"0.0 FAILED, final", "launch 3.0 on 1"}, ledger: "1: 2.0 3.0 +0, 2: 1.0 +0",
		}, {
			name: "KILLED does not count as an attempt", options: SetOptions{Attempts: 1},
			updates: []move{{1, 1, isKilled}},
			want:    []string{"0.0 KILLED, again", "launch 0.1 on 1"}, ledger: "1: 2.0 0.1 +0, 2: 1.0 +0",
		}, {
			name:    "LOST loses the executor, and its other tasks run again without counting",
			options: SetOptions{Attempts: 1}, updates: []move{{1, 1, isLost}, {2, 2, isFinished}},
			want: []string{
				"0.0 LOST, again", "2.0 LOST, again", "1.0 FINISHED, final", "executor 1 lost", "launch 0.1 on 2",
			},
			ledger: "2: 0.1 +0",
		}, {
			name:    "an unknown executor's update reaches the task, and gives no cores back",
			updates: []move{{7, 1, isFinished}},
			want:    []string{"0.0 FINISHED, final", "log: status update from an unknown executor"},
			ledger:  "1: 0.0? 2.0 +0, 2: 1.0 +0",
		}, {
			name: "an unknown task is ignored", updates: []move{{1, 99, isFinished}},
			want: []string{"log: status update of an unknown task ignored, probably a duplicate"}, ledger: before,
		}, {
			name: "a duplicate gives no cores back", updates: []move{{1, 1, isFinished}, {1, 1, isFinished}},
			want: []string{
				"0.0 FINISHED, final", "log: status update of an unknown task ignored, probably a duplicate",
				"launch 3.0 on 1",
			},
			ledger: "1: 2.0 3.0 +0, 2: 1.0 +0",
		}, {
			name: "a task set that is gone ignores updates, but the cores are free for the next one",
			prepare: func(s *Scheduler, set *Set) {
				s.Cancel(start, set, "not wanted")
				submit(s, SetOptions{}, 1)
				s.Take()
			},
			updates: []move{{1, 1, isKilled}},
			want: []string{
				"log: status update of an unknown task ignored, probably a duplicate", "launch 0.0 on 1",
			},
			ledger: "1: 2.0? 0.0 +0, 2: 1.0? +0",
		}, {
			name: "an unknown state is ignored", updates: []move{{1, 1, 77}},
			want: []string{"log: status update with an unknown state ignored"}, ledger: before,
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			s := New(Defaults)
			s.AddExecutor(start, 1, "a", 2, nil)
			s.AddExecutor(start, 2, "b", 1, nil)
			set := submit(s, test.options, 4)
			if got := ledger(s); got != before {
				t.Fatalf("the test begins with %s", got)
			}
			s.Take()
			if test.prepare != nil {
				test.prepare(s, set)
			}
			for _, m := range test.updates {
				u := &taskpb.StatusUpdate{
					TaskId: m.task, State: m.state, DurationNs: int64(time.Minute), Failure: test.failure,
				}
				s.StatusUpdate(start, m.executor, u)
			}
			if got := decisions(s); !slices.Equal(got, test.want) {
				t.Errorf("decided:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(test.want, "\n"))
			}
			if got := ledger(s); got != test.ledger {
				t.Errorf("ledger: %s, want %s", got, test.ledger)
			}
		})
	}
}

// The end of an executor counts against its task only if the application is at fault, and then the
// fourth one is the last.
func TestRemovedExecutor(t *testing.T) {
	for _, fault := range []bool{false, true} {
		s := New(Defaults)
		set := submit(s, SetOptions{Attempts: 1}, 1)
		for id := 1; id <= 4; id++ {
			s.AddExecutor(start, id, "a", 1, nil)
			s.RemoveExecutor(start, id, "it has ended", fault)
			if set.HasEnded() != (fault && id == 4) {
				t.Errorf("application at fault: %v; after %d executors: %q", fault, id, decisions(s))
			}
		}
	}
}

func TestTasksArePlacedEvenly(t *testing.T) {
	s := New(Defaults)
	for id := range 4 {
		s.AddExecutor(start, id, "host", 4, nil)
	}
	submit(s, SetOptions{}, 8)
	for id := range 4 {
		if n := len(s.executors[id].running); n != 2 {
			t.Errorf("executor %d has %d tasks of 8", id, n)
		}
	}
}

func TestOlderTaskSetsFirst(t *testing.T) {
	s := New(Defaults)
	first, second := submit(s, SetOptions{}, 2), submit(s, SetOptions{}, 2)
	s.AddExecutor(start, 1, "a", 3, nil)
	if first.running != 2 || second.running != 1 {
		t.Errorf("%d tasks of the first set run, and %d of the second", first.running, second.running)
	}
}

func TestLocality(t *testing.T) {
	s := New(Defaults)
	s.AddExecutor(start, 1, "a", 1, nil)
	s.AddExecutor(start, 2, "b", 2, nil)
	set := s.Submit(SetOptions{})
	for _, host := range []string{"a", "a", "elsewhere"} {
		s.Add(set, nil, []string{host})
	}
	s.Complete(set)
	s.Revive(start)
	want := []string{"launch 0.0 on 1"}
	if got := decisions(s); !slices.Equal(got, want) {
		t.Errorf("at first: %q, want %q", got, want)
	}
	if wake := s.Wake(); !wake.Equal(start.Add(Defaults.LocalityWait)) {
		t.Errorf("waits for %v until %v", start, wake)
	}
	s.Revive(start.Add(Defaults.LocalityWait - 1))
	if got := decisions(s); got != nil {
		t.Errorf("before the wait has ended: %q", got)
	}
	s.Revive(start.Add(Defaults.LocalityWait))
	want = []string{"launch 1.0 on 2", "launch 2.0 on 2"}
	if got := decisions(s); !slices.Equal(got, want) {
		t.Errorf("after the wait: %q, want %q", got, want)
	}
}

func TestPreferredHostWithoutExecutorsIsNotWaitedFor(t *testing.T) {
	s := New(Defaults)
	s.AddExecutor(start, 1, "a", 1, nil)
	set := s.Submit(SetOptions{})
	s.Add(set, nil, []string{"elsewhere"})
	s.Revive(start)
	if got := decisions(s); !slices.Equal(got, []string{"launch 0.0 on 1"}) {
		t.Errorf("%q", got)
	}
}

func TestResources(t *testing.T) {
	s := New(Defaults)
	s.AddExecutor(start, 1, "a", 8, map[string][]string{"gpu": {"0", "1", "2"}})
	submit(s, SetOptions{Resources: map[string]int{"gpu": 2}}, 2)
	a := s.attempts[1]
	if len(s.attempts) != 1 || !slices.Equal(a.Resources["gpu"], []string{"0", "1"}) {
		t.Fatalf("%d attempts, the first with %v", len(s.attempts), a.Resources)
	}
	s.StatusUpdate(start, 1, &taskpb.StatusUpdate{TaskId: 1, State: isFinished})
	if a := s.attempts[2]; a == nil || !slices.Equal(a.Resources["gpu"], []string{"2", "0"}) {
		t.Errorf("the second attempt has %v", a)
	}
}

func TestMaxParallel(t *testing.T) {
	s := New(Defaults)
	s.AddExecutor(start, 1, "a", 8, nil)
	set := submit(s, SetOptions{MaxParallel: 3}, 5)
	if set.running != 3 {
		t.Errorf("%d tasks run", set.running)
	}
}

func TestFailingExecutorIsExcluded(t *testing.T) {
	s := New(Defaults)
	s.AddExecutor(start, 1, "broken", 1, nil)
	s.AddExecutor(start, 2, "good", 1, nil)
	set := submit(s, SetOptions{}, 100)
	now := start
	failures := 0
	for range 1000 {
		if set.HasEnded() {
			break
		}
		now = now.Add(time.Second)
		for _, id := range sortedKeys(s.attempts) {
			a := s.attempts[id]
			u := &taskpb.StatusUpdate{TaskId: id, State: isFinished, DurationNs: int64(time.Second)}
			if a.Executor == 1 {
				u.State = isFailed
				failures++
			}
			s.StatusUpdate(now, a.Executor, u)
		}
	}
	if !set.HasEnded() || set.unfinished > 0 || failures > 9 { // three before each of three exclusions
		t.Errorf("over %v, %d tasks unfinished, %d failures", set.HasEnded(), set.unfinished, failures)
	}
	submit(s, SetOptions{}, 2)
	if n := len(s.executors[1].running); n != 0 {
		t.Errorf("the excluded executor has %d tasks", n)
	}
	s.Revive(now.Add(Defaults.ExcludeFor))
	if n := len(s.executors[1].running); n != 1 {
		t.Errorf("after the exclusion the executor has %d tasks", n)
	}
}

func TestTasksThatFailEverywhereExcludeNoExecutor(t *testing.T) {
	s := New(Defaults)
	s.AddExecutor(start, 1, "a", 1, nil)
	s.AddExecutor(start, 2, "b", 1, nil)
	set := submit(s, SetOptions{KeepGoing: true}, 10)
	for !set.HasEnded() {
		for _, id := range sortedKeys(s.attempts) {
			s.StatusUpdate(start, s.attempts[id].Executor, &taskpb.StatusUpdate{TaskId: id, State: isFailed})
		}
	}
	if n := s.usable(start); n != 2 {
		t.Errorf("%d of 2 executors are usable", n)
	}
}

func TestShortTasksAreSentAhead(t *testing.T) {
	s := New(Defaults)
	s.AddExecutor(start, 1, "a", 1, nil)
	submit(s, SetOptions{}, 10_000)
	if n := len(s.attempts); n != 1 {
		t.Fatalf("%d tasks at first", n)
	}
	finish := func(d time.Duration) {
		id := sortedKeys(s.attempts)[0]
		s.StatusUpdate(start, 1, &taskpb.StatusUpdate{TaskId: id, State: isFinished, DurationNs: int64(d)})
	}
	finish(time.Microsecond)
	if n := len(s.attempts); n != 1+maxAhead {
		t.Errorf("%d tasks after one that took a microsecond", n)
	}
	for range 1 + maxAhead {
		finish(Defaults.Ahead + 1)
	}
	if n := len(s.attempts); n != 1 {
		t.Errorf("%d tasks after long ones", n)
	}
}

func TestDecommissionedExecutorGetsNoTasks(t *testing.T) {
	s := New(Defaults)
	s.AddExecutor(start, 1, "a", 1, nil)
	s.Decommission(1)
	submit(s, SetOptions{}, 1)
	if got := decisions(s); got != nil {
		t.Errorf("%q", got)
	}
}

// A task that has failed goes at once to an idle executor, on another host if there is one.
func TestRetryGoesElsewhere(t *testing.T) {
	s := New(Defaults)
	for id, host := range []string{"a", "a", "b"} {
		s.AddExecutor(start, id, host, 1, nil)
	}
	submit(s, SetOptions{}, 1)
	for i, want := range []int{0, 2, 1} {
		a := s.Attempt(int64(i + 1))
		if a == nil || a.Executor != want {
			t.Fatalf("attempt %d is %+v, want executor %d", i, a, want)
		}
		s.StatusUpdate(start, want, &taskpb.StatusUpdate{TaskId: a.ID, State: isFailed})
	}
}

// A host that lacks the program fails no task, although tasks have one attempt, and takes few.
func TestHostOnWhichNothingStarts(t *testing.T) {
	s := New(Defaults)
	s.AddExecutor(start, 1, "broken", 1, nil)
	s.AddExecutor(start, 2, "good", 1, nil)
	set := submit(s, SetOptions{Attempts: 1}, 1000)
	for s.Busy(1) {
		s.StatusUpdate(start, 1, &taskpb.StatusUpdate{TaskId: sortedKeys(s.executors[1].running)[0], State: isFailed,
			DurationNs: int64(time.Second), Failure: &taskpb.TaskFailure{NotStarted: true}})
	}
	if set.unfinished != 1000 || len(set.again) != maxAvoided+1 {
		t.Errorf("%d tasks are left, %d of them were tried", set.unfinished, len(set.again))
	}
}

func TestFinishedTasksLeaveAllQueues(t *testing.T) {
	s := New(Defaults)
	set := s.Submit(SetOptions{})
	s.Add(set, nil, []string{"a", "b"})
	s.AddExecutor(start, 1, "a", 1, nil)
	s.StatusUpdate(start, 1, &taskpb.StatusUpdate{TaskId: 1, State: isFinished})
	if len(set.preferring.tasks) > 0 || len(set.byHost) > 0 {
		t.Errorf("left: %v, %v", set.preferring, set.byHost)
	}
}

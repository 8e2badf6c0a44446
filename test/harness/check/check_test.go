package check

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// at is an operation from call to ret.
func at(call, ret Time, in any) op { return op{call, ret, in} }

func alive(id string) appRead { return appRead{[]App{{"a", id, true, "RUNNING"}}} }
func done(id string) appRead  { return appRead{[]App{{"a", id, false, "FINISHED"}}} }

var nothing = appRead{}

// The model accepts histories that are linearizable and refuses others.
func TestApplications(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		ops   []op
		right bool
	}{
		"without faults": {[]op{
			at(0, 1, nothing), at(2, 4, register{"x"}), at(5, 6, alive("x")), at(7, 7, answer{"x"}),
			at(8, never, unregister{}), at(20, 21, done("x")), at(22, 23, nothing),
		}, true},
		"a read beside the registration sees it or not": {[]op{at(0, 9, register{"x"}), at(1, 2, nothing),
			at(3, 4, alive("x")), at(5, 6, alive("x"))}, true},
		"a read that lost it again": {[]op{at(0, 9, register{"x"}), at(1, 2, alive("x")),
			at(3, 4, nothing)}, false},
		"an acknowledged one that a later read misses": {[]op{at(0, 4, register{"x"}), at(5, 6, nothing)}, false},
		"a stale read after another one saw it": {[]op{at(0, never, register{}), at(1, 2, alive("x")),
			at(3, 4, nothing)}, false},
		"no answer, carried out": {[]op{at(0, never, register{}), at(5, 6, nothing),
			at(8, 9, alive("x"))}, true},
		"no answer, not carried out": {[]op{at(0, never, register{}), at(5, 6, nothing)}, true},
		"no answer, under two ids": {[]op{at(0, never, register{}), at(5, 6, alive("x")),
			at(8, 9, alive("y"))}, false},
		"an answer with another id":    {[]op{at(0, 4, register{"x"}), at(5, 5, answer{"y"})}, false},
		"an answer before the request": {[]op{at(1, 1, answer{"x"}), at(2, 4, register{"x"})}, false},
		"registered twice": {[]op{at(0, 4, register{"x"}), at(5, 6, register{"x"})},
			false},
		"a read with another id": {[]op{at(0, 4, register{"x"}), at(5, 6, alive("y"))}, false},
		"two applications of one driver": {[]op{
			at(0, 4, register{"x"}), at(5, 6, appRead{[]App{{"a", "x", true, ""}, {"a", "y", true, ""}}}),
		}, false},
		"ended without a reason":    {[]op{at(0, 4, register{"x"}), at(5, 6, done("x"))}, false},
		"vanished without a reason": {[]op{at(0, 4, register{"x"}), at(5, 6, alive("x")), at(7, 8, nothing)}, false},
		"ended before it was asked to": {[]op{at(0, 4, register{"x"}), at(5, 6, done("x")),
			at(7, never, unregister{})}, false},
		"the end takes its time": {[]op{at(0, 4, register{"x"}), at(5, never, disconnect{}),
			at(6, 7, alive("x")), at(8, 9, done("x"))}, true},
		"active after its end": {[]op{at(0, 4, register{"x"}), at(5, never, unregister{}),
			at(6, 7, done("x")), at(8, 9, alive("x"))}, false},
		"shown after it was evicted": {[]op{at(0, 4, register{"x"}), at(5, never, unregister{}), at(6, 7, nothing),
			at(8, 9, done("x"))}, false},
		"removed under a live driver": {[]op{at(0, 4, register{"x"}), at(5, 5, removed{"KILLED"})}, false},
		"removed at its own wish": {[]op{at(0, 4, register{"x"}), at(5, never, unregister{}),
			at(6, 6, removed{"FINISHED"})}, true},
		"an end that was lost": {[]op{at(0, 4, register{"x"}), at(5, never, unregister{}),
			at(6, 7, alive("x"))}, true},
	} {
		expect(t, name, job{"application a", appModel, c.ops}, c.right)
	}
}

func TestDrivers(t *testing.T) {
	t.Parallel()
	in := func(id, state string) driverRead { return driverRead{[]Driver{{"d", id, false, state}}} }
	ended := func(id, state string) driverRead { return driverRead{[]Driver{{"d", id, true, state}}} }
	for name, c := range map[string]struct {
		ops   []op
		right bool
	}{
		"without faults": {[]op{
			at(0, 1, driverRead{}), at(2, 4, submit{"x"}), at(5, 6, in("x", "SUBMITTED")),
			at(7, 8, in("x", "RUNNING")), at(9, never, mayEnd{"FINISHED"}), at(20, 21, ended("x", "FINISHED")),
			at(22, 23, ended("x", "FINISHED")),
		}, true},
		"moved": {[]op{at(0, 1, submit{"x"}), at(2, 3, in("x", "RUNNING")),
			at(4, 5, in("x", "RELAUNCHING")), at(6, 7, in("x", "RUNNING"))}, true},
		"two drivers of one submission": {[]op{at(0, 1, submit{"x"}),
			at(2, 3, driverRead{[]Driver{{"d", "x", false, "RUNNING"}, {"d", "y", false, "RUNNING"}}})}, false},
		"one after the other": {[]op{at(0, never, submit{}), at(2, 3, in("x", "RUNNING")),
			at(4, 5, in("y", "RUNNING"))}, false},
		"accepted and lost":          {[]op{at(0, 1, submit{"x"}), at(2, 3, driverRead{})}, false},
		"no answer, not carried out": {[]op{at(0, never, submit{}), at(2, 3, driverRead{})}, true},
		"waits again as if new": {[]op{at(0, 1, submit{"x"}), at(2, 3, in("x", "RUNNING")),
			at(4, 5, in("x", "SUBMITTED"))}, false},
		"ended without a reason": {[]op{at(0, 1, submit{"x"}), at(2, 3, ended("x", "FINISHED"))}, false},
		"ended for another reason": {[]op{at(0, 1, submit{"x"}), at(2, never, mayEnd{"KILLED"}),
			at(4, 5, ended("x", "FINISHED"))}, false},
		"the reason comes too late": {[]op{at(0, 1, submit{"x"}), at(2, 3, ended("x", "KILLED")),
			at(4, never, mayEnd{"KILLED"})}, false},
		"active after its end": {[]op{at(0, 1, submit{"x"}), at(1, never, mayEnd{"KILLED"}),
			at(2, 3, ended("x", "KILLED")), at(4, 5, in("x", "RUNNING"))}, false},
		"its end changes": {[]op{at(0, 1, submit{"x"}), at(1, never, mayEnd{"KILLED"}),
			at(1, never, mayEnd{"FINISHED"}), at(2, 3, ended("x", "FINISHED")), at(4, 5, ended("x", "KILLED"))}, false},
		"its end is corrected": {[]op{at(0, 1, submit{"x"}), at(1, never, mayEnd{"ERROR"}),
			at(1, never, mayEnd{"FINISHED"}), at(2, 3, ended("x", "ERROR")), at(4, 5, ended("x", "FINISHED"))}, true},
		"corrected without a reason": {[]op{at(0, 1, submit{"x"}), at(1, never, mayEnd{"ERROR"}),
			at(2, 3, ended("x", "ERROR")), at(4, 5, ended("x", "FINISHED"))}, false},
		"forgotten": {[]op{at(0, 1, submit{"x"}), at(1, never, mayEnd{"KILLED"}),
			at(2, 3, ended("x", "KILLED")), at(4, 5, driverRead{})}, false},
		"a kill that is still on its way": {[]op{at(0, 1, submit{"x"}), at(2, never, mayEnd{"KILLED"}),
			at(3, 4, in("x", "RUNNING"))}, true},
	} {
		expect(t, name, job{"driver d", driverModel, c.ops}, c.right)
	}
}

func TestExecutors(t *testing.T) {
	t.Parallel()
	ended := at(50, never, reason{"its own"})
	for name, c := range map[string]struct {
		ops   []op
		right bool
	}{
		"without faults": {[]op{
			at(0, 1, missing{}), at(2, 2, launch{"w"}), at(2, 2, added{"w"}), at(4, 4, running{}),
			at(5, 6, seen{[]string{"w"}}),
			ended, at(60, 60, endedUpdate{"EXITED"}), at(61, 62, missing{}),
		}, true},
		"the read knows it first": {[]op{at(0, 1, seen{[]string{"w"}}), at(2, 2, launch{"w"}),
			at(3, 3, added{"w"})}, true},
		"launched twice":            {[]op{at(1, 1, launch{"w"}), at(2, 2, launch{"w"})}, false},
		"launched on two workers":   {[]op{at(1, 1, launch{"w"}), at(2, 2, launch{"v"})}, false},
		"added on another worker":   {[]op{at(1, 1, launch{"w"}), at(2, 2, added{"v"})}, false},
		"added on two workers":      {[]op{at(1, 1, added{"w"}), at(2, 2, added{"v"})}, false},
		"added twice":               {[]op{at(1, 1, added{"w"}), at(2, 2, added{"w"})}, true},
		"a read on two workers":     {[]op{at(1, 2, seen{[]string{"w", "v"}})}, false},
		"reads that disagree":       {[]op{at(1, 2, seen{[]string{"w"}}), at(1, 2, seen{[]string{"v"}})}, false},
		"running before its launch": {[]op{at(1, 1, running{}), at(2, 2, launch{"w"})}, false},
		"forgotten": {[]op{at(1, 1, launch{"w"}), at(2, 3, seen{[]string{"w"}}),
			at(4, 5, missing{})}, false},
		"forgotten at once":       {[]op{at(1, 1, launch{"w"}), at(4, 5, missing{})}, false},
		"killed without a reason": {[]op{at(1, 1, launch{"w"}), at(2, 2, killed{"w"})}, false},
		"killed for a reason": {[]op{at(1, 1, launch{"w"}), at(2, never, reason{"x"}),
			at(3, 3, killed{"w"})}, true},
		"killed on another worker": {[]op{at(1, 1, launch{"w"}), at(2, never, reason{"x"}),
			at(3, 3, killed{"v"})}, false},
		"said to have ended, and had not": {[]op{at(1, 1, launch{"w"}), at(2, 2, endedUpdate{"LOST"})}, false},
		"given up before it was started": {[]op{at(1, 2, seen{[]string{"w"}}), at(3, 3, endedUpdate{"LOST"}),
			at(4, 5, missing{})}, true},
		"given up, then started": {[]op{at(1, 2, seen{[]string{"w"}}), at(3, 3, endedUpdate{"LOST"}),
			at(4, 4, launch{"w"})}, false},
		"gone, then started": {[]op{at(1, 2, seen{[]string{"w"}}), at(3, 3, missing{}),
			at(4, 4, launch{"w"})}, false},
		"the reason comes too late": {[]op{at(1, 1, launch{"w"}), at(2, 2, endedUpdate{"LOST"}),
			at(3, never, reason{"x"})}, false},
		"active after its end": {[]op{at(1, 1, launch{"w"}), at(2, never, reason{"x"}),
			at(3, 4, missing{}), at(5, 6, seen{[]string{"w"}})}, false},
		"a late message to the driver": {[]op{at(1, 1, launch{"w"}), at(2, never, reason{"x"}),
			at(3, 4, missing{}), at(5, 5, added{"w"})}, true},
		"launched after its end": {[]op{at(1, 2, seen{[]string{"w"}}), at(2, never, reason{"x"}),
			at(3, 4, missing{}), at(5, 5, launch{"w"})}, true},
	} {
		expect(t, name, job{"executor x/0", executorModel, c.ops}, c.right)
	}
}

func TestCores(t *testing.T) {
	t.Parallel()
	a, b := take{"x", 0, 2}, take{"x", 1, 2}
	for name, c := range map[string]struct {
		ops   []any
		right bool
	}{
		"full, and full again": {[]any{a, b, free{"x", 0, 2}, take{"y", 0, 2}}, true},
		"too many cores":       {[]any{a, b, take{"x", 2, 1}}, false},
		"taken twice":          {[]any{take{"x", 0, 1}, take{"x", 0, 1}}, false},
		"given back twice":     {[]any{a, free{"x", 0, 2}, free{"x", 0, 2}}, false},
	} {
		r := New()
		r.WorkerCores("w", 4)
		for _, in := range c.ops {
			r.core("w", in)
		}
		if v := r.Check(t.Context(), time.Minute); v.OK() != c.right || v.Histories != 1 {
			t.Errorf("%s: %v %v", name, v, v.Violations)
		}
	}
}

func expect(t *testing.T, name string, j job, right bool) {
	t.Helper()
	if got := j.check(time.Minute); (got == "Ok") != right || got == "Unknown" {
		t.Errorf("%s: %v\n%s", name, got, j)
	}
}

// A recorded run without errors passes, and does not with any one wrong answer of a master.
func TestRecorder(t *testing.T) {
	t.Parallel()
	run := func(wrong func(r *Recorder)) Result {
		r := New()
		for i := range 50 {
			name, id := fmt.Sprint("app", i), fmt.Sprint("id", i)
			r.WorkerCores(name+"-w", 1)
			r.Register(name)
			tick(r)
			r.Answered(name, id)
			r.Answered(name, id)
			r.ExecutorLaunched(id, 0, "w", r.Exact())
			r.CoresTaken(name+"-w", id, 0, 1)
			r.ExecutorAdded(id, 0, "w", r.Exact())
			tick(r)
			r.ExecutorRunning(id, 0, r.Exact())
		}
		state := func() (all []App, on []Executor) {
			for i := range 50 {
				all = append(all, App{fmt.Sprint("app", i), fmt.Sprint("id", i), true, "RUNNING"})
				on = append(on, Executor{fmt.Sprint("id", i), 0, "w"})
			}
			return all, on
		}
		tick(r)
		for range 10 {
			all, on := state()
			call := r.Now()
			tick(r)
			r.ReadApps(call, all)
			r.ReadExecutors(call, on)
			tick(r)
		}
		r.Unregister("app7")
		r.Disconnect("app7")
		tick(r)
		r.ExecutorKilled("id7", 0, "w", r.Exact())
		r.ExecutorEnded("id7", 0, "KILLED", r.Exact())
		all, on := state()
		all[7].Active, all[7].State = false, "FINISHED"
		call := r.Now()
		tick(r)
		r.ReadApps(call, all)
		r.ReadExecutors(call, append(on[:7], on[8:]...))
		tick(r)
		wrong(r)
		return r.Check(t.Context(), time.Minute)
	}
	if v := run(func(*Recorder) {}); !v.OK() || v.Histories != 150 || v.Operations < 500 {
		t.Errorf("a right one: %v %v", v, v.Violations)
	}
	for what, c := range map[string]struct {
		wrong func(r *Recorder)
		says  string
	}{
		"an id given twice": {func(r *Recorder) { r.Register("late"); tick(r); r.Answered("late", "id3") },
			"two applications, app3 and late"},
		"a stale read of applications": {func(r *Recorder) {
			call := r.Now()
			tick(r)
			r.ReadApps(call, nil)
		}, "application app0"},
		"a stale read of executors": {func(r *Recorder) {
			call := r.Now()
			tick(r)
			r.ReadExecutors(call, nil)
		}, "executor id0/0"},
		"a contradicting answer": {func(r *Recorder) { r.Answered("app1", "other") }, "application app1"},
		"a second launch": {func(r *Recorder) { r.ExecutorLaunched("id2", 0, "w", r.Exact()) },
			"executor id2/0"},
		"an executor oversold": {func(r *Recorder) { r.CoresTaken("app4-w", "id4", 1, 1) },
			"the 1 cores of worker app4-w"},
		"a kill from nowhere": {func(r *Recorder) { r.ExecutorKilled("id5", 0, "w", r.Exact()) }, "executor id5/0"},
		"an early removal":    {func(r *Recorder) { r.Removed("app6", "FAILED") }, "application app6"},
	} {
		v := run(c.wrong)
		if v.OK() || !strings.Contains(strings.Join(v.Violations, "\n"), c.says) {
			t.Errorf("%s: %v %v", what, v, v.Violations)
		}
	}
}

// tick waits until the clock has advanced, so that the next operation begins later.
func tick(r *Recorder) {
	for now := r.Now(); r.Now() <= now; {
	}
}

// A driver that got no answer can have executors, and its end is a reason for theirs.
func TestExecutorsOfAnUnansweredApplication(t *testing.T) {
	t.Parallel()
	r := New()
	r.Register("a")
	tick(r)
	r.ReadApps(r.Now(), []App{{"a", "x", true, "RUNNING"}})
	r.ExecutorLaunched("x", 0, "w", r.Exact())
	tick(r)
	r.Disconnect("a")
	tick(r)
	r.ExecutorKilled("x", 0, "w", r.Exact())
	if v := r.Check(t.Context(), time.Minute); !v.OK() || v.Histories != 2 {
		t.Errorf("%v %v", v, v.Violations)
	}
	if c := r.Counts(); c != (Counts{Unanswered: 1, Disconnected: 1, Launches: 1, AppReads: 1}) {
		t.Errorf("%+v", c)
	}
}

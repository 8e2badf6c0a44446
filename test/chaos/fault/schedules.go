package fault

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/scripted"
)

// minutely is bob's schedule of an uploaded, scripted driver. Some of its runs last beyond the next due time.
type minutely struct {
	controller *scripted.Controller
	hurry      context.CancelFunc // ends every process at once from now on
	stop       func()
	summary    string
}

const (
	scheduleName = "minutely"
	longestRun   = 80 * time.Second
	// afterFaults is the date of the last run. No fault excuses its failure.
	afterFaults = "2020-01-02"
)

// scheduleRun is the part of clusterctl's output that is checked.
type scheduleRun struct {
	Due, LastDue, Started, Ended time.Time
	State, Reason                string
	Manual                       bool
}

// startSchedule creates the schedule and requests a run, so that even the first fault meets one.
func (s *scenario) startSchedule(ctx context.Context) error {
	if _, err := s.site.Bob.Try(ctx, "clusterctl schedule list"); err != nil && s.Commit != "" {
		return nil //nolint:nilerr // that commit has no schedules
	}
	dir := filepath.Join(s.run.Dir, "schedule")
	java, err := scripted.JavaHome(dir)
	if err != nil {
		return err
	}
	m := &minutely{}
	if m.controller, err = scripted.NewController(dir); err != nil {
		return err
	}
	s.minutely = m
	m.endProcesses(ctx, rand.New(rand.NewPCG(s.Seed, 46)))
	if err := m.controller.AdmitAllAccounts(); err != nil {
		return err
	}
	create := slices.Concat([]string{"clusterctl", "schedule", "create", scheduleName, "--cron", "* * * * *",
		"--class", "Minutely", "--driver-memory", "128m", "--env", "JAVA_HOME=" + java, "minutely.jar"},
		m.controller.Args(scheduleName, "say DUE {{time}}"))
	_, err = s.site.Bob.Try(ctx, "echo >minutely.jar; "+reference.Quote(create...)+
		"; clusterctl schedule run --date 2020-01-01 "+scheduleName)
	return err
}

// endProcesses lets each process succeed after a random time.
func (m *minutely) endProcesses(ctx context.Context, random *rand.Rand) {
	ctx, cancel := context.WithCancel(ctx)
	leisure, hurry := context.WithCancel(ctx)
	var all sync.WaitGroup
	m.hurry, m.stop = hurry, func() { cancel(); all.Wait() }
	all.Go(func() {
		for n := 1; ; n++ {
			p, err := m.controller.WaitProcess(ctx, scheduleName, n)
			if err != nil {
				return
			}
			lifetime := time.Duration(random.Int64N(int64(longestRun)))
			all.Go(func() {
				delay.For(leisure, lifetime)
				_ = p.Send("exit 0") // a fault may have ended it
			})
		}
	})
}

// finishSchedule pauses the schedule, and checks that every minute was run or recorded as missed, once.
func (s *scenario) finishSchedule(ctx context.Context) error {
	m := s.minutely
	if m == nil {
		return nil
	}
	m.hurry()
	if _, err := s.site.Bob.Try(ctx, "clusterctl schedule pause "+scheduleName+"; clusterctl schedule run --date "+
		afterFaults+" "+scheduleName); err != nil {
		return err
	}
	runs, err := s.awaitRuns(ctx)
	if err != nil {
		return err
	}
	for _, o := range m.controller.Overlaps() {
		s.problem("two runs of a schedule overlapped: %s", o)
	}
	processes := map[string]int{}
	for _, p := range m.controller.Processes(scheduleName) {
		if due, err := p.WaitLine(ctx, "DUE"); err == nil { // otherwise it was killed as it started
			if processes[due]++; processes[due] > 1 {
				s.problem("the schedule ran twice for %s", due)
			}
		}
	}
	states := map[string]int{}
	var next time.Time
	for _, r := range slices.Backward(runs) {
		due := r.Due.UTC().Format(time.RFC3339)
		states[r.State]++
		if r.State != "SUCCEEDED" && !r.Started.IsZero() {
			s.checkCause(fmt.Sprintf("the run for %s is %s: %q", due, r.State, r.Reason), true, r.Started, r.Ended)
		}
		switch {
		case r.State == "SUCCEEDED" && processes[due] == 0, r.State == "MISSED" && processes[due] > 0:
			s.problem("the run for %s is %s, and had %d processes", due, r.State, processes[due])
		case r.Due.Format(time.DateOnly) == afterFaults && r.State != "SUCCEEDED":
			s.problem("the run after the last fault is %s", r.State)
		case r.Manual:
			continue
		case !next.IsZero() && !r.Due.Equal(next):
			s.problem("the schedule has a run for %s, and the next due time was %s", due, next)
		}
		if next = r.Due.Add(time.Minute); r.State == "MISSED" {
			next = r.LastDue.Add(time.Minute)
		}
	}
	m.summary = fmt.Sprintf("%d processes; runs by state: %v", len(processes), states)
	return nil
}

// awaitRuns returns the runs of the schedule, newest first, when all have completed.
func (s *scenario) awaitRuns(ctx context.Context) ([]scheduleRun, error) {
	for {
		out, err := s.site.Bob.Try(ctx, "clusterctl schedule show -o json "+scheduleName)
		if err != nil {
			return nil, err
		}
		var shown struct{ Runs []scheduleRun }
		if err := json.Unmarshal([]byte(out), &shown); err != nil {
			return nil, err
		}
		live := func(r scheduleRun) bool { return slices.Contains([]string{"WAITING", "PENDING", "RUNNING"}, r.State) }
		if !slices.ContainsFunc(shown.Runs, live) {
			return shown.Runs, nil
		}
		if !delay.For(ctx, 500*time.Millisecond) {
			return nil, fmt.Errorf("a run does not complete: %s", out)
		}
	}
}

func (m *minutely) close() error {
	m.stop()
	return m.controller.Close()
}

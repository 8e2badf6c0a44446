package launch

import (
	"errors"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/task/command/detached"
	"github.com/firesteel/firesteel/worker/workertest"
)

// preparationOf returns a driver that is ready for its steps.
func preparationOf(t *testing.T, spec DriverSpec, cfg DriversConfig, dir string) *preparation {
	p := (&driverRun{driverInput: driverInput{spec: spec, cfg: &cfg, log: workertest.Silent()},
		ctx: t.Context()}).newPreparation()
	p.dir = dir
	return p
}

// submitArguments returns the arguments of a driver that runs SparkSubmit.
func submitArguments(arguments ...string) []string {
	return append([]string{"{{WORKER_URL}}", "{{USER_JAR}}", driverspec.SparkSubmit}, arguments...)
}

// A new step is one list entry. The test replaces the list, so it cannot run in parallel.
func TestNewStepReachesEveryKind(t *testing.T) {
	cleaned := make(chan string, 10)
	mark := step{kinds: executors | sparkDrivers | jobDriver,
		prepare: func(p *preparation) error { p.command.SetEnv("MARK", "set"); return nil },
		cleanUp: func(p *preparation) error { cleaned <- p.name; return nil }}
	fail := step{kinds: server, prepare: func(*preparation) error { return errors.New("only for servers") }}
	original := steps
	steps = append(slices.Clone(steps), mark, fail)
	t.Cleanup(func() { steps = original })
	const script = `[ "$MARK" = set ]`

	e := newFixture(t, script, nil)
	e.Start(spec(t, 0))
	e.expect(t, fsm.ExecutorRunning)
	if r := e.expect(t, fsm.ExecutorExited); *r.ExitCode != 0 {
		t.Errorf("executor: %s", r.Message)
	}
	e.wait()
	d, s := newDrivers(t, script, nil), driverSpec(t)
	d.Start(s)
	d.expect(fsm.DriverRunning)
	d.expect(fsm.DriverFinished)
	s.ID, s.RunID, s.Server = "driver-2", "driver-2", &ServerSpec{Kind: "connect", Token: "t"}
	d.Start(s)
	d.expect(fsm.DriverRunning)
	if r := d.expect(fsm.DriverError); r.Message != "only for servers" {
		t.Errorf("server: %s", r.Message)
	}
	close(cleaned)
	var got []string
	for name := range cleaned {
		got = append(got, name)
	}
	if want := []string{spec(t, 0).Key().String(), "driver-1", "driver-2"}; !slices.Equal(got, want) {
		t.Errorf("cleaned up %q, want %q", got, want)
	}

	job := DriverSpec{Job: func() detached.Identity { return detached.Identity{} }}
	p := preparationOf(t, job, DriversConfig{}, t.TempDir())
	if err := p.prepare(); err != nil || !slices.Contains(p.jobCommand().Env, "MARK=set") {
		t.Errorf("driver of a job: %v, %q", err, p.jobCommand().Env)
	}
	if task, _, err := new(TaskExecutor).command(p, nil); err != nil || !slices.Contains(task.Env, "MARK=set") {
		t.Errorf("executor of tasks: %v, %q", err, task.Env)
	}
}

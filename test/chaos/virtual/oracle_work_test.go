package virtual

import (
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// workKind is a kind of driver, executor or task. Its name is driverProcess.driver.
type workKind struct {
	name string
	// timeout is the length of a fault from which its process may be stopped.
	timeout time.Duration
	// replaced is set if it runs again after the loss of its process.
	replaced bool
	driver   *fsm.Driver       // nil for executors and tasks
	schedule *fsm.ScheduleSpec // nil unless a schedule submits the driver
}

const (
	supervisedDriver = "supervised driver"
	sparkExecutor    = "Spark executor"
	taskExecutor     = "task executor"
	commandTask      = "task"
)

var workKinds = []workKind{
	{name: "driver", timeout: oracleSettings.workerTimeout, driver: &fsm.Driver{}},
	{name: "Connect server", timeout: oracleSettings.workerTimeout,
		driver: &fsm.Driver{Server: &fsm.Server{
			Key: fsm.ServerKey{Kind: fsm.ConnectServer, User: "u", Name: "s"}}}},
	{name: "Connect job", timeout: oracleSettings.workerTimeout,
		driver: &fsm.Driver{Client: &fsm.ConnectClient{User: "u", Server: "s"}}},
	{name: supervisedDriver, timeout: oracleSettings.lease, replaced: true, driver: &fsm.Driver{Supervise: true}},
	{name: "detached job", timeout: oracleSettings.lease, replaced: true,
		driver: &fsm.Driver{Supervise: true, Job: &fsm.DetachedJob{Folder: "job"}}},
	{name: "scheduled run", timeout: nextDue, driver: &fsm.Driver{}, schedule: &fsm.ScheduleSpec{}},
	{name: "run with a retry", timeout: oracleSettings.lease + retryDelay, replaced: true, driver: &fsm.Driver{},
		schedule: &fsm.ScheduleSpec{Retries: 1, RetryDelayMS: retryDelay.Milliseconds()}},
	{name: sparkExecutor, timeout: oracleSettings.workerTimeout, replaced: true},
	{name: taskExecutor, timeout: oracleSettings.workerTimeout, replaced: true},
	{name: commandTask, timeout: oracleSettings.workerTimeout, replaced: true},
}

func kindOf(name string) workKind {
	return workKinds[slices.IndexFunc(workKinds, func(k workKind) bool { return k.name == name })]
}

// submitWork returns when one of each kind has been placed on the only worker.
func (o *oracle) submitWork() {
	for _, k := range workKinds {
		if k.schedule != nil {
			o.commit(&fsm.PutSchedules{Schedules: []fsm.NewSchedule{{Name: k.name, Spec: k.schedule}}, At: now()}, nil)
		}
		if k.driver != nil && !o.submitDriver(k, fsm.ScheduleStep{Due: now()}) {
			o.t.Fatalf("the %s was rejected", k.name)
		}
	}
	app := func(name string, port int) fsm.App {
		return fsm.App{Name: name, Description: []byte(name), Submitted: now(), MaxCores: fsm.Unlimited, Release: build,
			DriverHost: "client", DriverPort: port, Profiles: []fsm.Profile{{Cores: 1, MemoryMB: 128, Target: 1}}}
	}
	spark, native := app(sparkExecutor, 1), app(taskExecutor, 2)
	spark.DriverRef, native.Session = []byte("ref"), fsm.SessionHash("session")
	o.commit(&fsm.RegisterTaskApp{App: native, ID: fsm.IDPattern{Prefix: taskAppPrefix}}, nil)
	o.commit(&fsm.RegisterApplication{App: spark, ID: fsm.IDPattern{Prefix: "app-"}}, nil)
	o.await("the placement", func(s *fsm.State) bool {
		return s.WaitingDriverCount() == 0 && len(slices.Collect(s.ExecutorsOn(o.victim.id))) == 2
	})
}

// submitDriver submits a driver, as the given step of its schedule if it has one.
func (o *oracle) submitDriver(k workKind, step fsm.ScheduleStep) (accepted bool) {
	c := &fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"}, Driver: driverOf(k.name, k.driver.Supervise)}
	c.Driver.Program, c.Driver.Server, c.Driver.Client, c.Driver.Job = k.name, k.driver.Server, k.driver.Client,
		k.driver.Job
	if sc, scheduled := o.state().Schedule(fsm.ScheduleKey{Name: k.name}); scheduled {
		step.Key, step.Version, step.Through = sc.Key, sc.Version, now()
		step.NextDue = now() + nextDue.Milliseconds()
		c.Step = &step
	}
	return o.commit(c, nil)
}

// retryRuns starts each retry as soon as the state permits it, which is the worst case for an overlap.
func (o *oracle) retryRuns() {
	for rest(o.ctx, sampleInterval) == nil {
		for sc := range o.state().Schedules() {
			if run := sc.Run(1); run.State == fsm.RunWaiting && o.moment != beingKilled {
				o.submitDriver(kindOf(sc.Key.Name), fsm.ScheduleStep{Run: run.Number})
			}
		}
	}
}

// processesOf returns the processes that match, in the order of their starts.
func (o *oracle) processesOf(match func(*driverProcess) bool) []*driverProcess {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(o.processes), func(p *driverProcess) bool { return !match(p) })
}

func (o *oracle) live() []*driverProcess { return o.processesOf((*driverProcess).running) }

func (o *oracle) copiesOf(kind string) []*driverProcess {
	return o.processesOf(func(p *driverProcess) bool { return p.driver == kind })
}

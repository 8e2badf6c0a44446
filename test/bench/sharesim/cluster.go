package sharesim

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

const (
	build            = "simulated"
	executorMemoryMB = 1024
	memoryPerCoreMB  = 4096
	idlePass         = 10 // seconds between two passes of preemption while nothing changes
	startTime        = 3  // seconds from the placement of an executor to its first task
)

// Cluster is a simulated cluster. It advances in steps of one second.
type Cluster struct {
	// Now is the time in seconds.
	Now int
	// Work is the core-seconds of the tasks that have completed.
	Work int
	// Preempted counts executors, and LastPreempted is the time of the last round.
	Preempted, LastPreempted int
	// Apps are all that were submitted.
	Apps []*App
	// LostOutputs counts the completed tasks of running jobs on the workers that a pool has stopped.
	LostOutputs int

	machine  *fsm.Machine
	index    uint64
	planned  uint64 // the index of the last pass of placement
	examined uint64 // and of preemption
	again    int64  // see scheduler.Outcome.Again
	err      error
	live     []*App
	waiting  map[string]int64 // see scheduler.PreemptInput.Since

	usedAt          map[string]int64 // see scheduler.PoolInput
	instanceSeconds int
}

// App is a submitted job.
type App struct {
	Job
	ID string
	// Granted is when it got its first executor; -1 until then.
	Granted int
	// Ended is when it completed; 0 until then.
	Ended int

	executors     int            // so far
	wake          int            // nothing happens before this time
	pending, done int            // tasks
	tasks         map[int][]int  // when the running tasks end, by live executor
	busyAt        map[int]int    // when each executor last had a task
	outputs       map[string]int // completed tasks, by worker
}

// New returns a cluster of equal workers. queues may be nil.
func New(workers, cores int, queues *fsm.QueueConfig) *Cluster {
	c := &Cluster{}
	c.machine = fsm.New(fsm.Config{Fatal: func(err error) { c.err = err }})
	c.apply(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	for i := range workers {
		name := fmt.Sprint("worker-", i)
		c.apply(&fsm.RegisterWorker{Worker: fsm.Worker{ID: name, Host: name, Port: 1, Cores: cores,
			MemoryMB: cores * memoryPerCoreMB, Releases: []string{build}, Kind: fsm.WorkerFiresteel,
			Incarnation: "1"}}, nil)
	}
	if queues != nil {
		c.apply(&fsm.ConfigureQueues{Config: *queues}, nil)
	}
	return c
}

// State returns the present state.
func (c *Cluster) State() *fsm.State { return c.machine.State() }

func (c *Cluster) at() int64 { return int64(c.Now) * 1000 }

func (c *Cluster) apply(cmd fsm.Command, out any) {
	c.index++
	if err := fsm.DecodeResult(c.machine.Apply(c.index, 1, [][]byte{fsm.Encode(cmd, "")})[0], out); err != nil {
		c.err = cmp.Or(c.err, fmt.Errorf("%T at %d s: %w", cmd, c.Now, err))
	}
}

// Run submits jobs at their times, which must ascend, and simulates until a time.
func (c *Cluster) Run(jobs []Job, until int) error {
	for ; c.Now < until && c.err == nil; c.Now++ {
		for ; len(jobs) > 0 && jobs[0].Submitted <= c.Now; jobs = jobs[1:] {
			c.submit(jobs[0])
		}
		c.live = slices.DeleteFunc(c.live, c.advance)
		for _, a := range c.live {
			if a.Dynamic {
				c.allocate(a)
			}
		}
		c.resize()
		c.releaseReservations()
		c.place()
		c.preempt()
	}
	return c.err
}

func (c *Cluster) submit(j Job) {
	var out fsm.AppRegistered
	profile := fsm.Profile{MemoryMB: executorMemoryMB, Target: fsm.Unlimited}
	if j.Dynamic {
		profile.Cores, profile.Target = dynamicExecutorCores, 0
	}
	c.apply(&fsm.RegisterApplication{ID: fsm.IDPattern{Prefix: "app-"}, App: fsm.App{
		Name: "job", Release: build, DriverHost: fmt.Sprint("driver-", len(c.Apps)), DriverPort: 1, Submitted: c.at(),
		MaxCores: cmp.Or(j.MaxCores, fsm.Unlimited), Admission: fsm.Admission{Principal: j.User},
		Profiles: []fsm.Profile{profile},
	}}, &out)
	a := &App{Job: j, ID: out.AppID, Granted: -1, pending: j.Tasks, tasks: map[int][]int{},
		busyAt: map[int]int{}, outputs: map[string]int{}}
	c.Apps, c.live = append(c.Apps, a), append(c.live, a)
}

// advance runs the executors of an application for a second, and reports whether it has completed.
func (c *Cluster) advance(a *App) bool {
	if c.Now < a.wake {
		return false
	}
	a.wake = math.MaxInt
	s := c.State()
	record, _ := s.App(a.ID)
	for _, id := range slices.Sorted(maps.Keys(a.tasks)) {
		e, _ := s.Executor(record, id)
		c.runExecutor(a, e)
	}
	if a.done == a.Tasks && a.Reduces > 0 {
		a.Tasks, a.TaskTime, a.pending = a.Reduces, a.ReduceTime, a.Reduces
		a.done, a.Reduces, a.wake = 0, 0, 0
	}
	if a.done == a.Tasks {
		a.Ended = c.Now
		c.apply(&fsm.FinishApplication{AppID: a.ID, State: fsm.AppFinished, At: c.at(), Retained: 1}, nil)
	}
	return a.done == a.Tasks
}

// runExecutor completes and starts tasks. A preempted executor starts none, and exits after its last one
// or is killed after the grace period.
func (c *Cluster) runExecutor(a *App, e *fsm.Executor) {
	report := func(state fsm.ExecutorState) {
		c.apply(&fsm.ExecutorStateChanged{AppID: a.ID, ID: e.ID, State: state, At: c.at(), MaxRetries: -1}, nil)
	}
	tasks := a.tasks[e.ID]
	for ; len(tasks) > 0 && tasks[0] <= c.Now; tasks = tasks[1:] {
		a.done++
		a.outputs[e.WorkerID]++
		c.Work += a.TaskTime
	}
	switch {
	case e.Preempting() && (len(tasks) == 0 || c.at()-e.Preemption.At >= c.State().QueueConfig().Preemption.GraceMS):
		a.pending += len(tasks)
		delete(a.tasks, e.ID)
		report(fsm.ExecutorKilled)
		a.wake = 0
		return
	case e.State == fsm.ExecutorLaunching: // workers report RUNNING as soon as the process exists
		report(fsm.ExecutorRunning)
	case e.State == fsm.ExecutorRunning && c.at()-e.Launched >= startTime*1000:
		for ; len(tasks) < e.Cores && a.pending > 0; a.pending-- {
			tasks = append(tasks, c.Now+a.TaskTime)
		}
	}
	a.tasks[e.ID] = tasks
	if e.State != fsm.ExecutorRunning || c.at()-e.Launched < startTime*1000 {
		a.wake = 0
	} else if len(tasks) > 0 {
		a.wake = min(a.wake, tasks[0])
	}
}

func (c *Cluster) releaseReservations() {
	var release fsm.ReleaseReservations
	for w := range c.State().ReservedWorkers() {
		for _, r := range w.Reservations {
			if a, ok := c.State().App(r.For.AppID); !ok || !a.WantsExecutor() {
				release.Reservations = append(release.Reservations,
					fsm.ReservationKey{WorkerID: w.ID, ClaimantID: r.For.ID()})
			}
		}
	}
	if len(release.Reservations) > 0 {
		c.apply(&release, nil)
	}
}

func (c *Cluster) place() {
	if c.planned == c.index && (c.again == 0 || c.at() < c.again) {
		return
	}
	out := scheduler.Plan(c.State(), scheduler.DefaultSettings(), scheduler.Input{At: c.at()})
	if c.planned, c.again = c.index, out.Again; out.Empty() {
		return
	}
	var applied fsm.PlanApplied
	if c.apply(&out.Plan, &applied); applied.Refused > 0 {
		c.err = cmp.Or(c.err, fmt.Errorf("%d placements refused at %d s", applied.Refused, c.Now))
		return
	}
	for _, p := range out.Plan.Executors {
		a := c.Apps[p.AppSeq-1]
		a.tasks[a.executors], a.wake = nil, 0
		if a.executors++; a.Granted < 0 {
			a.Granted = c.Now
		}
	}
}

func (c *Cluster) preempt() {
	if c.State().WantedShapeCount() == 0 {
		c.waiting = nil
		return
	}
	if c.examined == c.index && len(c.waiting) == 0 && c.Now%idlePass != 0 {
		return
	}
	c.examined = c.index
	before := c.waiting
	c.waiting = map[string]int64{}
	claims := scheduler.Preempt(c.State(), scheduler.DefaultSettings(), scheduler.PreemptInput{At: c.at(),
		Since: func(id string) int64 {
			since, ok := before[id]
			if !ok {
				since = c.at()
			}
			c.waiting[id] = since
			return since
		}})
	if len(claims) > 0 {
		var out fsm.ExecutorsPreempted
		c.apply(&fsm.PreemptExecutors{Claims: claims, At: c.at()}, &out)
		c.Preempted, c.LastPreempted = c.Preempted+out.Executors, c.Now
		for _, a := range c.live {
			a.wake = 0
		}
	}
}

// SmallWait returns a percentile of the seconds that small jobs have waited for their first executor. A
// job that still waits counts with its wait so far.
func (c *Cluster) SmallWait(percentile int) int {
	var waits []int
	for _, a := range c.Apps {
		if a.Small && a.Granted < 0 {
			waits = append(waits, c.Now-a.Submitted)
		} else if a.Small {
			waits = append(waits, a.Granted-a.Submitted)
		}
	}
	slices.Sort(waits)
	return waits[(len(waits)-1)*percentile/100]
}

// Utilization returns the fraction of all core time so far that has gone into completed tasks.
func (c *Cluster) Utilization() float64 {
	return float64(c.Work) / float64(c.Now*c.State().Capacity().Cores)
}

// Unfairness returns the largest distance of a user's share from the entitlement, in executors of the largest
// size.
func (c *Cluster) Unfairness() (executors float64) {
	s, largest := c.State(), 1
	for w := range s.Workers() {
		for e := range s.ExecutorsOn(w.ID) {
			largest = max(largest, e.Cores)
		}
	}
	for _, q := range scheduler.Shares(s) {
		for _, u := range q.Users {
			executors = max(executors, math.Abs(u.Share-u.Entitlement)*float64(s.Capacity().Cores)/float64(largest))
		}
	}
	return executors
}

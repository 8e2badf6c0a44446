package oracle

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

// All times are in seconds.
const (
	hour = 3600
	// horizon ends a simulation in which the state keeps changing.
	horizon = 24 * hour
	// calm ends a simulation in which nothing has changed for longer than every window of the scheduler.
	calm = 2*hour + 60
	// startup is the time from the placement of a driver to its first request.
	startup = 2
	build   = "simulated"
	// detachedDriverMB and scriptMB are the sizes of the drivers that hold no core.
	detachedDriverMB, scriptMB = 128, 512
)

// size is the capacity of a worker or an executor. An executor with 0 cores gets slices.
type size struct {
	cores, gib, gpus int
	label            string // that the worker has, or that the job requires
}

func (s size) labels() []string { return strings.Fields(s.label) }

func (s size) amount() fsm.Amount {
	return fsm.Amount{Cores: max(s.cores, 1), MemoryMB: s.gib << 10, GPUs: s.gpus}
}

func (s size) resources() []fsm.ResourceAmount {
	if s.gpus == 0 {
		return nil
	}
	return []fsm.ResourceAmount{{Name: "gpu", Amount: s.gpus}}
}

type kind string

const (
	array      kind = "array"
	client     kind = "client mode"
	batch      kind = "cluster mode"
	notebook   kind = "notebook"    // a Connect server that stays, and is idle after its work
	connectJob kind = "connect job" // a script, which starts a server
	detached   kind = "detached"    // an array with a driver on the cluster
)

type job struct {
	kind        kind
	user, queue string
	priority    int
	executor    size
	executors   int      // 0: as many as fit
	undeclared  bool     // the program chooses the size of its executors
	loss        fsm.Loss // of each of its executors
	arrives     int
	work        int // the time for which it needs an executor; 0: it never completes
	leaves      int // when its owner kills it; 0: never
	repeats     int // until this time, it is submitted again whenever it completes
}

type workload struct {
	workers       []size
	pools         []pool
	faults        []fault
	queues        []fsm.QueueSpec // none: the default queue
	withoutQueues bool
	jobs          []job
}

func (w workload) String() string {
	text := fmt.Sprintf("workers %+v\n", w.workers)
	if len(w.pools)+len(w.faults) > 0 || w.withoutQueues {
		text += fmt.Sprintf("pools %+v\nfaults %+v\nwithout queues: %v\n", w.pools, w.faults, w.withoutQueues)
	}
	for _, q := range w.queues {
		text += fmt.Sprintf("queue %s: weight %g, guaranteed %g%%, max %g%%, per user %g%%, %v, preemptible %v\n",
			q.Name, q.Weight, q.Guaranteed.Percent, q.Max.Percent, q.MaxPerUser.Percent, q.Order, q.Preemptible)
	}
	for _, j := range w.jobs {
		text += fmt.Sprintf("%+v\n", j)
	}
	return text
}

// run is a job in a simulation.
type run struct {
	job
	script, driver, app string // IDs
	submitted, ended    bool
	worked              int
	completed           int // when it last did
}

// cluster is one simulation.
type cluster struct {
	workload
	machine   *fsm.Machine
	index     uint64
	now       int
	next      int // the time of the next step
	runs      []*run
	waiting   map[string]int64 // see scheduler.PreemptInput.Since
	stalledAt map[string]int   // until when each worker has had a stalled reservation
	log       []string
	checks
	provisioning
	injected []injection // by the index of the fault
}

var settings = scheduler.DefaultSettings()

// simulate runs a workload until it has been calm, or has violated a guarantee.
func simulate(w workload) *cluster {
	c := newCluster(w)
	for changed := 0; c.violation == "" && c.now < horizon && c.now-changed < calm; {
		before := c.index
		c.next = c.now + max(c.now-changed, 1) // the steps grow while nothing happens
		c.injectFaults()
		c.step()
		if c.index != before {
			changed, c.next = c.now, c.now+1
		}
		c.runPools() // a failing pool retries for ever, so its changes do not count
		c.checkNothingIsLost()
		c.checkClaimants()
		c.checkAdvice()
		for _, r := range c.runs {
			if c.isWorking(r) {
				r.worked += c.next - c.now
			}
		}
		c.now = c.next
	}
	c.checkStability()
	c.checkPendingWork()
	return c
}

func newCluster(w workload) *cluster {
	c := &cluster{workload: w, machine: fsm.New(fsm.Config{Fatal: func(err error) { panic(err) }}),
		injected: make([]injection, len(w.faults)), stalledAt: map[string]int{}}
	c.apply(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	config := fsm.DefaultQueueConfig()
	if w.queues != nil {
		config.Queues = w.queues
	}
	c.apply(&fsm.ConfigureQueues{Config: config, Disable: w.withoutQueues}, nil)
	for i := range w.workers {
		c.registerWorker(i)
	}
	c.configurePools()
	for _, j := range w.jobs {
		c.runs = append(c.runs, &run{job: j})
	}
	return c
}

func (c *cluster) registerWorker(i int) {
	id, s := fmt.Sprint("w", i), c.workers[i]
	worker := fsm.Worker{ID: id, Host: id, Port: 1, Cores: s.cores, MemoryMB: s.gib << 10, Releases: []string{build},
		Kind: fsm.WorkerFiresteel, Incarnation: "1", Labels: s.labels()}
	if s.gpus > 0 {
		worker.Resources = map[string][]string{"gpu": []string{"0", "1"}[:s.gpus]}
	}
	c.apply(&fsm.RegisterWorker{Worker: worker}, nil)
}

// excluded is what the leader passes as scheduler.Input.Exclude.
func (c *cluster) excluded() func(string) bool { return scheduler.Obstructed(c.state(), c.at()) }

func (c *cluster) state() *fsm.State { return c.machine.State() }

// at returns the time in milliseconds. It is never 0, which records use for "never".
func (c *cluster) at() int64 { return int64(c.now)*1000 + 1 }

func (c *cluster) try(cmd fsm.Command, out any) error {
	c.index++
	return fsm.DecodeResult(c.machine.Apply(c.index, 1, [][]byte{fsm.Encode(cmd, "")})[0], out)
}

func (c *cluster) apply(cmd fsm.Command, out any) {
	if err := c.try(cmd, out); err != nil {
		panic(fmt.Sprintf("%T: %v", cmd, err))
	}
}

func (c *cluster) note(format string, args ...any) {
	c.log = append(c.log, fmt.Sprintf("%6d s: ", c.now)+fmt.Sprintf(format, args...))
}

// history returns the last steps.
func (c *cluster) history() string {
	if *only >= 0 {
		return strings.Join(c.log, "\n")
	}
	return strings.Join(c.log[max(len(c.log)-30, 0):], "\n")
}

// reached reports whether a time has come. If not, there will be a step at that time.
func (c *cluster) reached(time int) bool {
	if time > c.now {
		c.next = min(c.next, time)
	}
	return time <= c.now
}

func (c *cluster) step() {
	before := c.index
	for _, r := range c.runs {
		c.advance(r)
	}
	if c.index != before {
		c.demandChanged = c.now
	}
	c.place()
	if c.follow() {
		c.place()
		c.place() // into what the claimants have left of their reservations
		c.checkKillsAreUsed()
	}
	c.preempt()
	in := scheduler.PreemptInput{At: c.at(), Exclude: c.excluded()}
	for _, d := range scheduler.ServersToStop(c.state(), settings, in) {
		c.note("%s is stopped", d.ID)
		c.checkStopIsNeeded(d)
		c.endDriver(d.ID)
		c.demandChanged = c.now
	}
}

// advance does what the program of a job, or its owner, does next.
func (c *cluster) advance(r *run) {
	switch {
	case r.ended || !c.reached(r.arrives):
	case r.leaves > 0 && c.reached(r.leaves):
		c.end(r)
	case !r.submitted:
		c.submit(r)
	case r.driver == "" && c.hasStarted(r.script):
		c.startServer(r)
	case r.app == "" && c.hasStarted(r.driver):
		c.register(r)
	case r.work > 0 && c.isWorking(r) && c.reached(c.now+r.work-r.worked):
		c.complete(r)
	}
}

func (c *cluster) hasStarted(driverID string) bool {
	d, ok := c.state().Driver(driverID)
	return ok && !d.Waiting() && c.reached(int(d.Started/1000)+startup)
}

// isWorking reports whether a job has an executor. A preempted executor is still running its task.
func (c *cluster) isWorking(r *run) bool {
	a, ok := c.state().App(r.app)
	if !ok || a.Cores > 0 {
		return ok
	}
	return slices.ContainsFunc(slices.Collect(c.state().Executors(a)), (*fsm.Executor).Preempting)
}

func (c *cluster) submit(r *run) {
	r.submitted = true
	switch r.kind {
	case batch:
		r.driver = c.submitDriver(r, fsm.Driver{Cores: 1, MemoryMB: 1024})
	case notebook:
		r.driver = c.submitDriver(r, c.server(r))
	case connectJob:
		r.script = c.submitDriver(r, fsm.Driver{MemoryMB: scriptMB,
			Requires: []fsm.Requirement{{Cores: 1, HeapMB: 1024}},
			Client:   &fsm.ConnectClient{User: r.user, Server: "job"}})
	case detached:
		r.driver = c.submitDriver(r, fsm.Driver{MemoryMB: detachedDriverMB,
			Job: &fsm.DetachedJob{Folder: fmt.Sprint(c.index), RequestChunks: 1, TaskMemoryMB: r.executor.gib << 10}})
	default:
		c.register(r)
	}
}

// startServer does what the gateway does at the first call of a script.
func (c *cluster) startServer(r *run) {
	script, _ := c.state().Driver(r.script)
	server := c.server(r)
	server.Server.StoredRole = fsm.ServerRole{Name: "job", Purpose: fsm.ForOneRun, StartedFor: script.Process()}
	r.driver = c.submitDriver(r, server)
	c.apply(&fsm.AttachSession{ServerID: r.driver, Session: fsm.ClientSession{Run: r.script, ID: "session"}}, nil)
}

func (c *cluster) server(r *run) fsm.Driver {
	key := fsm.ServerKey{Kind: fsm.ConnectServer, User: r.user, Name: fmt.Sprint("s", c.index)}
	return fsm.Driver{Cores: 1, MemoryMB: 1024, Server: &fsm.Server{Key: key}}
}

func (r *run) admission() fsm.Admission {
	return fsm.Admission{Principal: r.user, Queue: r.queue, Priority: r.priority, Labels: r.executor.labels()}
}

func (c *cluster) submitDriver(r *run, d fsm.Driver) string {
	declared := r.executor
	if r.undeclared {
		declared = size{gib: 1}
	}
	d.Requires = append(d.Requires,
		fsm.Requirement{Cores: max(declared.cores, 1), HeapMB: declared.gib << 10, Resources: declared.resources()})
	d.Release, d.Admission, d.Submitted = build, r.admission(), c.at()
	var out fsm.DriverSubmittedResult
	c.apply(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"}, Driver: d}, &out)
	c.note("%s is submitted for job %d", out.DriverID, slices.Index(c.runs, r))
	return out.DriverID
}

func (c *cluster) register(r *run) {
	id := fsm.IDPattern{Prefix: "app-"}
	a := fsm.App{Name: "job", Release: build, DriverID: r.driver, MaxCores: fsm.Unlimited, Admission: r.admission(),
		Submitted: c.at(), Profiles: []fsm.Profile{{Cores: r.executor.cores, MemoryMB: r.executor.gib << 10,
			Resources: r.executor.resources(), Target: cmp.Or(r.executors, fsm.Unlimited)}}}
	if len(c.pools) > 0 && r.executors > 0 { // pools grow for all of a spark.cores.max
		a.MaxCores = r.executors * max(r.executor.cores, 1)
	}
	if r.kind == array || r.kind == detached {
		a.Session, a.Profiles[0].Cores = fsm.SessionHash(fmt.Sprint(c.index)), max(r.executor.cores, 1)
		var out fsm.TaskAppRegistered
		c.apply(&fsm.RegisterTaskApp{ID: id, App: a}, &out)
		r.app = out.AppID
	} else {
		a.DriverHost, a.DriverPort = fmt.Sprint("host", c.index), 1
		var out fsm.AppRegistered
		c.apply(&fsm.RegisterApplication{ID: id, App: a}, &out)
		r.app = out.AppID
	}
	c.note("%s registers for job %d", r.app, slices.Index(c.runs, r))
}

func (c *cluster) complete(r *run) {
	r.completed, r.ended = c.now, true
	if r.kind == notebook {
		c.note("%s is idle", r.driver)
		c.apply(&fsm.SetServerIdle{ID: r.driver, Idle: true, At: c.at()}, nil)
		return
	}
	c.end(r)
	if c.now < r.repeats {
		*r = run{job: r.job, completed: c.now}
		c.submit(r)
	}
}

func (c *cluster) end(r *run) {
	c.note("job %d ends", slices.Index(c.runs, r))
	r.ended = true
	if c.state().Live(r.app) {
		c.apply(&fsm.FinishApplication{AppID: r.app, State: fsm.AppFinished, At: c.at()}, nil)
	}
	c.endDriver(r.driver)
	c.endDriver(r.script)
}

func (c *cluster) endDriver(id string) {
	if c.state().Live(id) {
		c.apply(&fsm.KillDriver{ID: id, At: c.at()}, nil)
	}
	if c.state().Live(id) {
		c.apply(&fsm.DriverStateChanged{ID: id, State: fsm.DriverKilled, At: c.at()}, nil)
	}
}

func (c *cluster) executors() (all []*fsm.Executor) {
	for w := range c.state().Workers() {
		all = slices.AppendSeq(all, c.state().ExecutorsOn(w.ID))
	}
	return all
}

func (c *cluster) report(e *fsm.Executor, state fsm.ExecutorState) {
	c.apply(&fsm.ExecutorStateChanged{AppID: e.AppID, ID: e.ID, State: state, At: c.at(), MaxRetries: -1}, nil)
}

func (c *cluster) place() {
	out := scheduler.Plan(c.state(), settings, scheduler.Input{At: c.at(), Seed: uint64(c.now), Exclude: c.excluded()})
	c.reached(int(out.Again / 1000))
	c.keptFor = out.KeptFor
	if len(out.Faults) > 0 {
		c.violate("panic", "%+v", out.Faults[0])
	}
	if out.Empty() {
		return
	}
	var done fsm.PlanApplied
	c.apply(&out.Plan, &done)
	if done.Refused > 0 {
		c.violate("invalid plan", "%+v", out.Plan)
	}
	var placed []string
	for _, p := range out.Plan.Drivers {
		placed = append(placed, p.DriverID+" on "+p.WorkerID)
		c.used(p.WorkerID, p.DriverID)
		c.noteUse(p.WorkerID)
	}
	for _, e := range c.executors() {
		if e.State == fsm.ExecutorLaunching {
			placed = append(placed, fmt.Sprintf("%s (%d) on %s", e.Key(), e.Cores, e.WorkerID))
			c.used(e.WorkerID, e.AppID)
			c.noteUse(e.WorkerID)
			c.report(e, fsm.ExecutorRunning)
			c.reportLoss(e)
		}
	}
	c.note("placed %s", strings.Join(placed, ", "))
}

// follow kills preempted executors and releases reservations as the leader does, and reports whether there were any.
// Each task takes longer than the grace period, which is the worst case for both sides.
func (c *cluster) follow() bool {
	const longTask, reservationTimeout = 600, 10
	before, grace := c.index, int(fsm.DefaultPreemption().GraceMS/1000)
	for _, e := range c.executors() {
		if e.Preempting() && e.Protected() && !e.Deferred() && c.reached(int(e.Preemption.At/1000)+grace) {
			c.note("%s is deferred", e.Key())
			c.apply(&fsm.StopPreempted{Executors: []fsm.ExecutorKey{e.Key()}, At: c.at()}, nil)
		}
	}
	s := c.state()
	spared := scheduler.Spared(s)
	for _, e := range c.executors() {
		if !e.Preempting() {
			continue
		}
		since := int(e.Preemption.At / 1000)
		hasMigrated := e.Loss == fsm.LossBlocks && c.reached(since+migration)
		if e.Preemption.Reason == fsm.PreemptIdle || hasMigrated || c.reached(since+longTask) {
			if e.Deferred() {
				c.commandEnded = c.now
			}
			c.report(e, fsm.ExecutorKilled)
		} else if !e.Protected() && c.reached(since+grace) && !spared(e) {
			c.note("%s is killed", e.Key())
			c.killed(s, e)
			c.checkKillIsNeeded(s, e)
			c.report(e, fsm.ExecutorKilled)
		}
	}
	if lapsed := scheduler.LapsedReservations(s); len(lapsed) > 0 {
		c.note("reservations lapse: %v", lapsed)
		c.apply(&fsm.ReleaseReservations{Reservations: lapsed}, nil)
	}
	for w := range s.ReservedWorkers() {
		stalled := scheduler.StalledReservations(s, w)
		if len(stalled) > 0 {
			c.stalledAt[w.ID] = never
		} else if c.stalledAt[w.ID] == never {
			c.stalledAt[w.ID] = c.now
		}
		for _, r := range w.Reservations {
			active := max(int(r.At/1000)+grace, c.stalledAt[w.ID])
			expired := len(stalled) == 0 && c.reached(active+reservationTimeout)
			if !r.For.Waits(s.App, s.Driver) || expired {
				key := fsm.ReservationKey{WorkerID: w.ID, ClaimantID: r.For.ID()}
				c.apply(&fsm.ReleaseReservations{Reservations: []fsm.ReservationKey{key}}, nil)
			}
		}
	}
	return c.index != before
}

func (c *cluster) preempt() {
	before := c.waiting
	c.waiting = map[string]int64{}
	since := func(id string) int64 {
		c.waiting[id], c.next = cmp.Or(before[id], c.at()), c.now+1
		return c.waiting[id]
	}
	claims := scheduler.Preempt(c.state(), settings,
		scheduler.PreemptInput{At: c.at(), Exclude: c.excluded(), Since: since})
	if len(claims) == 0 {
		return
	}
	var done fsm.ExecutorsPreempted
	c.apply(&fsm.PreemptExecutors{Claims: claims, At: c.at()}, &done)
	for _, claim := range claims {
		c.note("%s claims %d cores on %s from %v", claim.For.ID(), claim.Cores, claim.WorkerID, claim.Victims)
	}
	if done.Skipped > 0 {
		c.violate("invalid plan", "%d claims were skipped", done.Skipped)
	}
	c.preempted()
	c.checkNothingIsLost()
}

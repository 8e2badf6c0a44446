package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

type executorHistory struct {
	key fsm.ExecutorKey
	ops []op
}

// The operations of an executor.
type (
	// launch is its start, recorded on the worker.
	launch struct{ worker string }
	// added is an ExecutorAdded that its driver got.
	added struct{ worker string }
	// running is an ExecutorUpdated with RUNNING that its driver got.
	running struct{}
	// endedUpdate is an ExecutorUpdated with a final state that its driver got.
	endedUpdate struct{ state string }
	// killed is a KillExecutor, recorded on the worker.
	killed struct{ worker string }
	// reason is why it may end from now on: it exits, its application ends, or its worker has a
	// fault.
	reason struct{ why string }
	// seen and missing are linearizable reads.
	seen    struct{ workers []string } // more than one is a violation
	missing struct{}
)

func (r *Recorder) exec(app string, id int) *executorHistory {
	k := fsm.ExecutorKey{AppID: app, ID: id}
	e := r.execs[k]
	if e == nil {
		e = &executorHistory{key: k}
		r.execs[k] = e
	}
	return e
}

func (r *Recorder) addExec(app string, id int, o op) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.exec(app, id)
	e.ops = append(e.ops, o)
}

// Interval is when something happened. It is not exact for what is read from logs.
type Interval struct{ From, To Time }

// Exact returns the current time as an interval.
func (r *Recorder) Exact() Interval { now := r.Now(); return Interval{now, now} }

// ExecutorLaunched records that a worker starts an executor.
func (r *Recorder) ExecutorLaunched(app string, id int, worker string, at Interval) {
	r.addExec(app, id, op{at.From, at.To, launch{worker}})
}

// ExecutorAdded records that a driver got an ExecutorAdded.
func (r *Recorder) ExecutorAdded(app string, id int, worker string, at Interval) {
	r.addExec(app, id, op{at.From, at.To, added{worker}})
}

// ExecutorRunning records that a driver got an ExecutorUpdated with RUNNING.
func (r *Recorder) ExecutorRunning(app string, id int, at Interval) {
	r.addExec(app, id, op{at.From, at.To, running{}})
}

// ExecutorEnded records that a driver got an ExecutorUpdated with a final state.
func (r *Recorder) ExecutorEnded(app string, id int, state string, at Interval) {
	r.addExec(app, id, op{at.From, at.To, endedUpdate{state}})
}

// ExecutorKilled records that a worker got a KillExecutor.
func (r *Recorder) ExecutorKilled(app string, id int, worker string, at Interval) {
	r.addExec(app, id, op{at.From, at.To, killed{worker}})
}

// ExecutorMayEnd records a reason for an executor to end from now on.
func (r *Recorder) ExecutorMayEnd(app string, id int, why string) {
	r.addExec(app, id, op{r.Now(), never, reason{why}})
}

// WorkerFault records that a fault of a worker begins, which may end its executors.
func (r *Recorder) WorkerFault(worker string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.faults[worker] = append(r.faults[worker], r.Now())
}

// faultEffect is how long after a worker's fault its executors may end because of it, including
// those placed since.
const faultEffect = Time(time.Minute)

// workerFault returns a fault of its worker as a reason for the executor's end, if there was one.
func (e *executorHistory) workerFault(faults map[string][]Time) (op, bool) {
	worker, first := "", never
	for _, o := range e.ops {
		switch in := o.in.(type) {
		case launch:
			worker = in.worker
		case added:
			worker = in.worker
		default:
			continue
		}
		first = min(first, o.call)
	}
	for _, at := range faults[worker] {
		if at >= first-faultEffect {
			return op{at, never, reason{"a fault of " + worker}}, true
		}
	}
	return op{}, false
}

// execRead is one linearizable read of all executors.
type execRead struct {
	call, ret Time
	on        map[fsm.ExecutorKey][]string // -> workers
}

// Executor is an executor as a linearizable read shows it.
type Executor struct {
	App    string
	ID     int
	Worker string
}

// ReadExecutors records a linearizable read that began at call and ends now.
func (r *Recorder) ReadExecutors(call Time, all []Executor) {
	read := execRead{call: call, ret: r.Now(), on: map[fsm.ExecutorKey][]string{}}
	for _, p := range all {
		k := fsm.ExecutorKey{AppID: p.App, ID: p.ID}
		read.on[k] = append(read.on[k], p.Worker)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.execReads = append(r.execReads, read)
	for k := range read.on {
		r.exec(k.AppID, k.ID)
	}
}

// withReads returns the executor's operations, the end of its application, and the reads that could
// have shown it.
func (e *executorHistory) withReads(app *appHistory, reads []execRead, faults map[string][]Time) []op {
	ops := slices.Clone(e.ops)
	if fault, ok := e.workerFault(faults); ok {
		ops = append(ops, fault)
	}
	if app != nil {
		for _, o := range app.ending() {
			ops = append(ops, op{o.call, o.ret, reason{fmt.Sprintf("its application: %T", o.in)}})
		}
	}
	first := never
	for _, o := range ops {
		if _, ok := o.in.(reason); !ok {
			first = min(first, o.call)
		}
	}
	same, last, placed := 0, []string(nil), false
	for _, read := range reads {
		on := read.on[e.key]
		placed = placed || len(on) > 0
		if !placed && read.ret < first {
			continue // before its first operation
		}
		if !slices.Equal(on, last) {
			same, last = 0, on
		}
		if same++; same > repeats {
			continue
		}
		in := any(missing{})
		if len(on) > 0 {
			in = seen{on}
		}
		ops = append(ops, op{read.call, read.ret, in})
	}
	return ops
}

// workerHistory holds the operations on a worker's cores, in the worker's order.
type workerHistory struct {
	id    string
	cores int
	ops   []op
}

// The operations on a worker's cores.
type (
	take struct {
		app       string
		id, cores int
	}
	free struct {
		app       string
		id, cores int
	}
)

// WorkerCores records how many cores a worker has. It comes before CoresTaken.
func (r *Recorder) WorkerCores(worker string, cores int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.workers[worker] = &workerHistory{id: worker, cores: cores}
}

// CoresTaken records that an executor starts to use cores of a worker.
func (r *Recorder) CoresTaken(worker, app string, id, cores int) {
	r.core(worker, take{app, id, cores})
}

// CoresFreed records that an executor no longer uses them: it has ended, or was told to end.
func (r *Recorder) CoresFreed(worker, app string, id, cores int) {
	r.core(worker, free{app, id, cores})
}

func (r *Recorder) core(worker string, in any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	w := r.workers[worker]
	w.ops = append(w.ops, moment(Time(len(w.ops)), in)) // keeps the worker's order
}

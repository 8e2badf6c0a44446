package executor

import (
	"context"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/taskthread"
	"github.com/firesteel/firesteel/task/internal/delivery"
	"github.com/firesteel/firesteel/task/taskpb"
	"google.golang.org/protobuf/proto"
)

// process runs the tasks that the driver sends.
type process struct {
	id      Identity
	log     *slog.Logger
	driver  taskpb.DriverClient
	updates *delivery.Log[*taskpb.StatusUpdate]
	ctx     context.Context // of all tasks
	end     context.CancelCauseFunc
	running sync.WaitGroup // functions of tasks
	// busy shows the worker whether tasks are running.
	busy taskthread.Marker

	mu         sync.Mutex
	registered bool   // with the driver, at least once
	received   uint64 // commands
	free       int    // cores
	tasks      map[int64]*task
	waiting    []*task // for free cores, in order
	stuck      bool    // the process is about to end, see ensureEnd
	returning  bool    // returnLate will be called
}

// task is an attempt that the driver has launched here.
type task struct {
	*taskpb.TaskDescription
	Attempt
	arrived time.Time
	started bool
	ctx     context.Context // these two once it has started
	kill    context.CancelCauseFunc
	// progress is what the next heartbeat reports; nil: nothing new.
	progress *taskpb.TaskProgress
}

func newProcess(id Identity, driver taskpb.DriverClient, log *slog.Logger) *process {
	p := &process{
		id: id, log: log, driver: driver, updates: delivery.New(updateSize), free: max(id.Cores, 1),
		tasks: map[int64]*task{},
	}
	p.ctx, p.end = context.WithCancelCause(context.Background())
	return p
}

func updateSize(u *taskpb.StatusUpdate) int { return 64 + len(u.Data) + proto.Size(u.Failure) }

// killed is why the context of a killed task has ended.
type killed struct{ reason string }

func (k *killed) Error() string { return "the task was killed: " + k.reason }

// report sends a status update. The caller holds mu.
func (p *process) report(u *taskpb.StatusUpdate) {
	if !p.registered { // Spark's rule; a driver sends no task before
		p.log.Warn("status update dropped, the executor is not connected to its driver yet",
			"task", u.TaskId, "state", u.State.String())
		return
	}
	if f := u.Failure; f != nil {
		f.Message, f.Stack = taskpb.Text(f.Message), taskpb.Text(f.Stack)
	}
	p.updates.Append(u)
}

// execute does what the driver has sent.
func (p *process) execute(commands []*taskpb.Command) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range commands {
		switch {
		case c.Launch != nil && p.stuck:
			p.report(&taskpb.StatusUpdate{TaskId: c.Launch.TaskId, State: taskpb.TaskState_TASK_STATE_LOST})
		case c.Launch != nil:
			p.add(c.Launch)
		case c.Kill != nil:
			p.killTask(c.Kill)
		}
	}
	p.startWaiting()
}

func (p *process) add(d *taskpb.TaskDescription) {
	t := &task{TaskDescription: d, arrived: time.Now(), Attempt: Attempt{
		App: p.id.App, Index: int(d.Index), Number: int(d.Attempt), Host: p.id.Host, Executor: p.id.Executor,
		Cores: min(max(int(d.Cores), 1), max(p.id.Cores, 1)),
	}}
	if len(d.Resources) > 0 {
		t.Attempt.Resources = map[string][]string{}
		for name, a := range d.Resources {
			t.Attempt.Resources[name] = a.Addresses
		}
	}
	t.link = &taskLink{p, t}
	p.tasks[d.TaskId] = t
	p.waiting = append(p.waiting, t)
}

// startWaiting starts tasks while there are free cores.
func (p *process) startWaiting() {
	for p.ctx.Err() == nil && len(p.waiting) > 0 && p.waiting[0].Attempt.Cores <= p.free {
		t := p.waiting[0]
		p.waiting[0] = nil
		p.waiting = p.waiting[1:]
		p.free -= t.Attempt.Cores
		t.started = true
		t.ctx, t.kill = context.WithCancelCause(p.ctx)
		p.report(&taskpb.StatusUpdate{TaskId: t.TaskId, State: taskpb.TaskState_TASK_STATE_RUNNING})
		p.running.Go(func() { p.run(t) })
	}
	if len(p.waiting) > 0 && !p.returning {
		p.returning = true
		time.AfterFunc(patience, p.returnLate)
	}
}

// patience is how long tasks wait for free cores. The driver sends more of them than there are cores
// if the last ones were very short.
const patience = 50 * time.Millisecond

// returnLate gives tasks back that have waited too long, so that they run elsewhere.
func (p *process) returnLate() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.returning = false
	for len(p.waiting) > 0 && time.Since(p.waiting[0].arrived) >= patience {
		p.returnTask(p.waiting[0], "timed out waiting for earlier tasks")
	}
	p.startWaiting()
}

// returnTask reports a task as killed that has not started.
func (p *process) returnTask(t *task, reason string) {
	for i, w := range p.waiting {
		if w == t {
			p.waiting = append(p.waiting[:i:i], p.waiting[i+1:]...)
			break
		}
	}
	delete(p.tasks, t.TaskId)
	p.report(&taskpb.StatusUpdate{
		TaskId: t.TaskId, State: taskpb.TaskState_TASK_STATE_KILLED, Failure: &taskpb.TaskFailure{Message: reason},
	})
}

func (p *process) killTask(k *taskpb.KillTask) {
	t := p.tasks[k.TaskId]
	switch {
	case t == nil: // it has ended meanwhile
	case !t.started:
		p.returnTask(t, k.Reason)
	default:
		t.kill(&killed{k.Reason})
		p.ensureEnd(t, "it was killed: "+k.Reason)
	}
}

// run runs a task that has got its cores.
func (p *process) run(t *task) {
	defer p.busy.Begin(t.Once)()
	started := time.Now()
	var u *taskpb.StatusUpdate
	defer func() { // also after runtime.Goexit
		if u == nil {
			u = &taskpb.StatusUpdate{State: taskpb.TaskState_TASK_STATE_FAILED, Failure: &taskpb.TaskFailure{
				Message: "the task's function called runtime.Goexit", Stack: string(debug.Stack())}}
		}
		u.TaskId, u.DurationNs = t.TaskId, int64(time.Since(started))
		p.finish(t, u)
	}()
	u = p.call(t)
}

// finish reports the end of a task and gives its cores to the next one.
func (p *process) finish(t *task, u *taskpb.StatusUpdate) {
	t.kill(nil)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.tasks[t.TaskId] != t || p.ctx.Err() != nil {
		return // ensureEnd has reported it, or it is lost with the executor
	}
	delete(p.tasks, t.TaskId)
	p.free += t.Attempt.Cores
	p.report(u)
	p.startWaiting()
}

// endGrace is how long a function may run on after its context has ended.
const endGrace = 10 * time.Second

// ensureEnd ends the executor if a task ignores the end of its context, since Go cannot end a
// goroutine. The driver runs its other tasks elsewhere, which does not count as their failure.
func (p *process) ensureEnd(t *task, why string) {
	time.AfterFunc(endGrace, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.tasks[t.TaskId] != t {
			return
		}
		delete(p.tasks, t.TaskId)
		p.stuck = true
		p.log.Error("task ignores cancellation, ending the executor",
			"task", t.TaskId, "index", t.Attempt.Index, "reason", why)
		p.report(&taskpb.StatusUpdate{
			TaskId: t.TaskId, State: taskpb.TaskState_TASK_STATE_FAILED, DurationNs: int64(time.Since(t.arrived)),
			Failure: &taskpb.TaskFailure{Message: fmt.Sprintf("%s; the function kept running for %v after its "+
				"context was canceled, so the executor was stopped", why, endGrace)},
		})
		for id := range p.tasks { // one is enough: the driver gives the whole executor up
			p.report(&taskpb.StatusUpdate{TaskId: id, State: taskpb.TaskState_TASK_STATE_LOST})
			break
		}
		time.AfterFunc(time.Second, func() { p.end(fmt.Errorf("task %d ignored cancellation", t.TaskId)) })
	})
}

// closeGrace is how long tasks may clean up when the executor ends.
const closeGrace = 700 * time.Millisecond

// extraCloseGrace is a time.Duration, see SetCloseGrace.
var extraCloseGrace atomic.Int64

// SetCloseGrace lets tasks clean up for at least d when the executor of this process ends. Workers
// kill an executor 10 s after they have told it to end.
func SetCloseGrace(d time.Duration) { extraCloseGrace.Store(int64(d)) }

// close ends all tasks and waits a moment for them.
func (p *process) close() {
	p.mu.Lock() // no task starts after this
	p.end(nil)
	p.mu.Unlock()
	ended := make(chan struct{})
	go func() { p.running.Wait(); close(ended) }()
	select {
	case <-ended:
	case <-time.After(max(closeGrace, time.Duration(extraCloseGrace.Load()))):
	}
}

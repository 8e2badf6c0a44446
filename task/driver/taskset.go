package driver

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/task/schedule"
	"github.com/firesteel/firesteel/task/taskpb"
)

// Spec describes a set of tasks.
type Spec struct {
	schedule.SetOptions
	// Function is the name under which executors know it.
	Function string
	Timeout  time.Duration
	// Open and Create are described at task.Files.
	Open   func(index, attempt int, name string) (io.ReadCloser, error)
	Create func(index, attempt int, name string) (io.WriteCloser, error)
	// Events asks for [Started], [Progress] and the ends of attempts that run again.
	Events bool
}

// TaskSet is a set of tasks that run.
type TaskSet struct {
	driver *Driver
	spec   Spec
	set    *schedule.Set

	// The driver's mu protects these.
	failure error
	unread  int  // bytes of events that Next has not returned
	warned  bool // that executors are too small

	mu       sync.Mutex
	room     *sync.Cond // for more tasks
	events   []Event
	finished bool
	reason   error
	ready    chan struct{}
}

// Event is a [Started], a [Progress] or an [Ended].
type Event struct {
	Kind    EventKind
	Attempt *schedule.Attempt
	Time    time.Time
	// Progress is set for the kind Progress.
	Progress *taskpb.TaskProgress
	// Ended is set for the kind Ended.
	Ended schedule.Ended
	// Data is the result.
	Data []byte

	uploads []*upload
}

// EventKind says what an [Event] is about.
type EventKind int

// The kinds of events.
const (
	Started EventKind = iota + 1
	Progress
	Ended
)

// Add blocks while maxWaiting tasks, or tasks with maxWaitingBytes of input, wait for an executor.
const (
	maxWaiting      = 200_000
	maxWaitingBytes = 32 << 20
)

// Submit begins a set of tasks.
func (d *Driver) Submit(spec Spec) (*TaskSet, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.failure != nil {
		return nil, d.failure
	}
	if err := d.checkFits(spec); err != nil {
		return nil, err
	}
	s := &TaskSet{driver: d, spec: spec, ready: make(chan struct{}, 1)}
	s.room = sync.NewCond(&d.mu)
	s.set = d.scheduler.Submit(spec.SetOptions)
	s.set.Data = s
	return s, nil
}

// checkFits returns an error for tasks that would wait permanently.
func (d *Driver) checkFits(spec Spec) error {
	app := d.cfg.Application
	if most := cmp.Or(app.Cores, app.MaxCores); most > 0 && spec.Cores > most {
		return fmt.Errorf("insufficient cores: a task needs %d, but an executor has %d; raise Config.Cores",
			spec.Cores, most)
	}
	for name, n := range spec.Resources {
		if n < 0 || n > app.Resources[name] {
			return fmt.Errorf("insufficient resources: a task needs %d of %s, but an executor has %d; "+
				"see Config.Resources", n, name, app.Resources[name])
		}
	}
	return nil
}

// warnOfLargeTasks says once for each set that its tasks fit no executor. The caller holds mu.
func (d *Driver) warnOfLargeTasks() {
	for _, set := range d.scheduler.Sets() {
		if s := set.Data.(*TaskSet); !s.warned && d.scheduler.TooSmall(set) {
			s.warned = true
			d.log.Warn("tasks wait for a larger executor, see Config.Cores", "cores", set.Cores)
		}
	}
}

// Add adds a task. It waits while too many tasks wait, and returns false if the set has ended.
func (s *TaskSet) Add(input []byte, hosts []string) bool {
	d := s.driver
	d.mu.Lock()
	defer d.mu.Unlock()
	for (s.set.Waiting() >= maxWaiting || s.set.WaitingBytes() >= maxWaitingBytes) && !s.set.HasEnded() {
		s.room.Wait()
	}
	if d.scheduler.Add(s.set, input, hosts) == nil {
		return false
	}
	if d.scheduler.Idle() {
		d.scheduler.Revive(time.Now())
		d.carryOut()
	}
	return true
}

// Complete says that there are no more tasks.
func (s *TaskSet) Complete() {
	s.driver.mu.Lock()
	defer s.driver.mu.Unlock()
	s.driver.scheduler.Complete(s.set)
	s.driver.carryOut()
}

// Cancel ends the set and its tasks. It does nothing if the set has ended.
func (s *TaskSet) Cancel(reason error) {
	s.driver.mu.Lock()
	defer s.driver.mu.Unlock()
	if !s.set.HasEnded() {
		s.failure = reason
		s.driver.scheduler.Cancel(time.Now(), s.set, reason.Error())
		s.driver.carryOut()
	}
}

// Close ends the set, and closes the files of attempts whose ends were not read.
func (s *TaskSet) Close() {
	s.Cancel(errors.New("the results are no longer needed"))
	for {
		if events, _ := s.Next(); len(events) == 0 {
			return
		}
	}
}

// Next waits for events. It returns none when the set has ended, with the error if that was before
// all tasks had ended. The slice is the caller's.
func (s *TaskSet) Next() ([]Event, error) {
	for {
		s.resume()
		s.mu.Lock()
		events, finished := s.events, s.finished
		s.events = nil
		s.mu.Unlock()
		if len(events) > 0 {
			for _, e := range events {
				for _, u := range e.uploads {
					u.abort(errAttemptEnded)
				}
			}
			return events, nil
		}
		if finished {
			return nil, s.reason
		}
		<-s.ready
	}
}

// A set is paused while its unread events take more than maxUnread bytes, each eventSize besides its result.
const (
	maxUnread = 32 << 20
	eventSize = 512
)

// resume notes that the events are being read.
func (s *TaskSet) resume() {
	d := s.driver
	d.mu.Lock()
	defer d.mu.Unlock()
	s.unread = 0
	if s.set.Paused {
		s.set.Paused = false
		d.scheduler.Revive(time.Now())
		d.carryOut()
	}
}

// push queues an event for Next. The caller holds the driver's mu.
func (s *TaskSet) push(e Event) {
	s.unread += eventSize + len(e.Data)
	s.set.Paused = s.unread > maxUnread
	s.mu.Lock()
	s.events = append(s.events, e)
	s.mu.Unlock()
	s.signal()
}

func (s *TaskSet) signal() { mailbox.Signal(s.ready) }

// attemptEnded passes the end of an attempt on. The caller holds the driver's mu.
func (s *TaskSet) attemptEnded(end schedule.Ended) {
	s.room.Signal()
	e := Event{Kind: Ended, Attempt: end.Attempt, Time: time.Now(), Ended: end}
	if end.Update != nil {
		e.Data = end.Update.Data
	}
	if files, ok := end.Attempt.Data.(*files); ok {
		if end.Update.GetUploaded() {
			e.Data = files.result
		}
		e.uploads = files.end()
	}
	if end.Final || s.spec.Events || len(e.uploads) > 0 {
		s.push(e)
	}
}

// end marks the end of the set. The caller holds the driver's mu.
func (s *TaskSet) end() {
	s.room.Broadcast()
	s.mu.Lock()
	s.finished, s.reason = true, s.failure
	s.mu.Unlock()
	s.signal()
}

// started and progress pass on what an executor reports. The caller holds mu.
func (d *Driver) started(x *executor, u *taskpb.StatusUpdate) {
	if a := d.scheduler.Attempt(u.TaskId); a != nil && setOf(a).spec.Events {
		setOf(a).push(Event{Kind: Started, Attempt: a, Time: x.heard})
	}
}

func (d *Driver) progress(p *taskpb.TaskProgress) {
	if a := d.scheduler.Attempt(p.TaskId); a != nil && setOf(a).spec.Events {
		setOf(a).push(Event{Kind: Progress, Attempt: a, Time: time.Now(), Progress: p})
	}
}

package schedule

import (
	"cmp"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/firesteel/firesteel/task/taskpb"
)

// Settings of a [Scheduler].
type Settings struct {
	// LocalityWait is how long tasks wait for the hosts that they prefer, while these are busy.
	// Spark: spark.locality.wait.
	LocalityWait time.Duration
	// ExcludeAfter is how many tasks must have failed on an executor, and succeeded elsewhere,
	// before it gets no more; it is excluded for ExcludeFor at most. Spark:
	// spark.excludeOnFailure.application.maxFailedTasksPerExecutor, spark.excludeOnFailure.timeout.
	ExcludeAfter int
	ExcludeFor   time.Duration
	// Ahead limits the tasks that an executor is sent before it has free cores: to those that it
	// runs in this time.
	Ahead time.Duration
}

// Defaults are Spark's values, where Spark has the setting.
var Defaults = Settings{
	LocalityWait: 3 * time.Second, ExcludeAfter: 2, ExcludeFor: time.Hour, Ahead: 5 * time.Millisecond,
}

// maxAhead is the most tasks that an executor is sent ahead.
const maxAhead = 256

// Scheduler assigns the tasks of an application to its executors.
type Scheduler struct {
	settings  Settings
	executors map[int]*Executor
	order     []*Executor        // in which they registered
	next      int                // position in order of the executor that gets the next offer first
	hosts     map[string]int     // number of executors of each host
	attempts  map[int64]*Attempt // those that run, by task id
	sets      []*Set             // oldest first
	lastID    int64
	wake      time.Time
	effects   Effects
}

// New returns a scheduler without executors.
func New(settings Settings) *Scheduler {
	return &Scheduler{
		settings: settings, executors: map[int]*Executor{}, hosts: map[string]int{}, attempts: map[int64]*Attempt{},
	}
}

// Executor is a registered executor.
type Executor struct {
	ID    int
	Host  string
	Cores int

	free      int                 // cores; negative if tasks were sent ahead
	resources map[string][]string // free addresses
	running   map[int64]*Attempt  // all that hold cores, also of sets that are gone
	blamed    int                 // tasks that failed here and succeeded elsewhere
	excluded  time.Time           // until when
	exclusion time.Duration       // how long the last one was
	idleSince time.Time           // valid while nothing runs
	exclusive bool                // its task runs alone
	leaving   bool                // it gets no more tasks
}

// Effects are what the driver has to do after a call.
type Effects struct {
	// Launch has attempts to send to their executors.
	Launch []*Attempt
	Kill   []Kill
	// Ended has attempts that have ended.
	Ended []Ended
	// SetsEnded has sets of which no more attempts end.
	SetsEnded []*Set
	// Lost has executors that were given up because of an update.
	Lost []int
	// Notes are for the log.
	Notes []Note
}

// Kill tells an executor to end an attempt.
type Kill struct {
	Attempt *Attempt
	Reason  string
}

// Ended is the end of an attempt.
type Ended struct {
	Attempt *Attempt
	// State is FINISHED, FAILED, KILLED or LOST.
	State taskpb.TaskState
	// Update is nil if the executor did not report the end.
	Update *taskpb.StatusUpdate
	// Reason says why without an update.
	Reason string
	// Final: the task does not run again.
	Final bool
	// Failures is how many attempts of the task have failed and counted.
	Failures int
}

// Note is something for the log.
type Note struct {
	Level    slog.Level
	Message  string
	Executor int
	Task     int64
}

// Take returns what has to be done because of the calls since the last Take.
func (s *Scheduler) Take() Effects {
	e := s.effects
	s.effects = Effects{}
	return e
}

func (s *Scheduler) note(level slog.Level, message string, executor int, task int64) {
	s.effects.Notes = append(s.effects.Notes, Note{level, message, executor, task})
}

// AddExecutor makes a registered executor known, and gives it tasks.
func (s *Scheduler) AddExecutor(now time.Time, id int, host string, cores int, resources map[string][]string) {
	if s.executors[id] != nil {
		return
	}
	e := &Executor{
		ID: id, Host: host, Cores: cores, free: cores, resources: map[string][]string{}, running: map[int64]*Attempt{},
		idleSince: now,
	}
	for name, addresses := range resources {
		e.resources[name] = slices.Clone(addresses)
	}
	s.executors[id] = e
	s.order = append(s.order, e)
	s.hosts[host]++
	s.fill(now, e)
}

// Demand returns how many executors could be used if each ran one task, with those that get none.
func (s *Scheduler) Demand(now time.Time) int {
	tasks := 0
	for _, set := range s.sets {
		tasks += min(set.unfinished, cmp.Or(set.MaxParallel, set.unfinished))
	}
	excluded := 0
	for _, e := range s.order {
		if !e.leaving && e.isExcluded(now) { // the masters do not count those that are leaving
			excluded++
		}
	}
	return tasks + min(tasks, excluded)
}

// IdleSince returns the executors that have had no task since a time.
func (s *Scheduler) IdleSince(t time.Time) (ids []int) {
	for _, e := range s.order {
		if len(e.running) == 0 && !e.idleSince.After(t) {
			ids = append(ids, e.ID)
		}
	}
	return ids
}

// Decommission stops assigning tasks to an executor.
func (s *Scheduler) Decommission(id int) {
	if e := s.executors[id]; e != nil {
		e.leaving = true
	}
}

// RemoveExecutor forgets an executor. Its tasks are lost and run again. That counts as a failure of
// those that ran only if the application is at fault.
func (s *Scheduler) RemoveExecutor(now time.Time, id int, reason string, fault bool) {
	e := s.executors[id]
	if e == nil {
		return
	}
	s.forget(e)
	cores := 0
	for _, task := range sortedKeys(e.running) {
		// An executor starts its tasks in order, and may crash before it has reported that.
		cores += e.running[task].Task.Set.Cores
		if a := s.attempts[task]; a != nil {
			lost := Ended{Attempt: a, State: taskpb.TaskState_TASK_STATE_LOST, Reason: reason}
			s.end(now, a, lost, fault && (a.running || cores <= e.Cores))
		}
	}
	s.Revive(now)
}

func (s *Scheduler) forget(e *Executor) {
	delete(s.executors, e.ID)
	s.order = slices.DeleteFunc(s.order, func(o *Executor) bool { return o == e })
	if s.hosts[e.Host]--; s.hosts[e.Host] == 0 {
		delete(s.hosts, e.Host)
	}
}

func sortedKeys(m map[int64]*Attempt) []int64 { return slices.Sorted(maps.Keys(m)) }

// Wake returns when Revive has to be called although nothing happens; zero: never.
func (s *Scheduler) Wake() time.Time { return s.wake }

func (s *Scheduler) wakeAt(t time.Time) {
	if s.wake.IsZero() || t.Before(s.wake) {
		s.wake = t
	}
}

// Sets returns the sets that have not ended.
func (s *Scheduler) Sets() []*Set { return slices.Clone(s.sets) }

// Attempt returns a running attempt by its task id, or nil.
func (s *Scheduler) Attempt(id int64) *Attempt { return s.attempts[id] }

// Idle reports whether an executor has free cores.
func (s *Scheduler) Idle() bool {
	return slices.ContainsFunc(s.order, func(e *Executor) bool { return e.free > 0 && !e.leaving })
}

// TooSmall reports whether there are executors, and none has the cores for a task of a set.
func (s *Scheduler) TooSmall(set *Set) bool {
	return len(s.order) > 0 && !slices.ContainsFunc(s.order, func(e *Executor) bool { return e.Cores >= set.Cores })
}

// Busy reports whether an executor has tasks.
func (s *Scheduler) Busy(id int) bool {
	return s.executors[id] != nil && len(s.executors[id].running) > 0
}

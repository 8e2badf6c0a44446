package task

import (
	"io"
	"log/slog"
	"time"

	"github.com/firesteel/firesteel/task/cluster"
	"github.com/firesteel/firesteel/task/driver"
	"github.com/firesteel/firesteel/task/schedule"
)

// Config describes an application to [Open].
type Config struct {
	// Name of the application; empty: the program's.
	Name string
	// Source provides the executors; nil: the cluster that clusterctl uses. In tests, and with
	// CLUSTERCTL_ADDRESS=local, they are child processes.
	Source cluster.Source
	// Executable is what executors run; nil: this program. [Clusterd] is the program of the
	// workers, which has only the functions of package task/command.
	Executable *cluster.Executable
	// Cores and MemoryMiB are those of each executor. 0 cores: all free ones of a worker. 0 MiB:
	// Spark's default.
	Cores, MemoryMiB int
	// MaxCores limits the cores of all executors together. 0: no limit.
	MaxCores int
	// Resources of each executor, such as gpu: 2.
	Resources map[string]int
	// Admission requests a queue, a priority and worker labels, and shares the logs with other users.
	Admission cluster.Admission
	// Executors limits their number. 0: no limit.
	Executors int
	// IdleTimeout lets the number of executors follow that of the tasks: those that have had none for
	// so long are given back, and Executors is how many there are at first. 0: they stay until Close.
	IdleTimeout time.Duration
	// OnEvent is called when an executor is added or ends, and with the reason if there is none. It
	// must return soon.
	OnEvent func(cluster.Event)
	// Log receives warnings and errors; nil: warnings go to the standard error.
	Log *slog.Logger
}

// Clusterd is the program of the workers themselves, "clusterd executor".
var Clusterd = &cluster.Executable{}

// Options of one set of tasks. The zero value has Spark's defaults.
type Options struct {
	// Attempts is how often a task may fail before it has failed permanently; 0: 4. Killed tasks, and
	// those lost through no fault of the application, do not count. A task whose executor crashes has at
	// least 4 attempts. With 1, preemption waits for a running task instead of killing it.
	Attempts int
	// KeepGoing goes on with the other tasks when one has failed permanently. Otherwise the set ends.
	KeepGoing bool
	// Timeout limits the time of each attempt, which fails then; 0: no limit.
	Timeout time.Duration
	// Cores and Resources that each task uses; 0: one core.
	Cores     int
	Resources map[string]int
	// MaxParallel limits how many tasks run at the same time; 0: no limit.
	MaxParallel int
	// Hosts returns the hosts that a task prefers among those with executors, or none.
	Hosts func(index int) []string
	// Files connects the files that tasks read and write with the driver.
	Files Files
	// OnEvent is called with the events of the tasks, in order, from one goroutine. It must return
	// soon.
	OnEvent func(Event)
}

// Files are the driver's side of [Attempt.Open] and [Attempt.Create]. Several goroutines call the
// functions; nil: there are no such files.
type Files struct {
	// Open returns a file that a task asks for.
	Open func(index, attempt int, name string) (io.ReadCloser, error)
	// Create returns a writer for a file that a task makes. Close means that it is whole. Otherwise
	// CloseWithError(error) error is called, if the writer has it, or else Close. All files of an
	// attempt are closed before its [Ended] event and before its result.
	Create func(index, attempt int, name string) (io.WriteCloser, error)
}

func (o Options) spec(function string) driver.Spec {
	return driver.Spec{
		SetOptions: schedule.SetOptions{
			Attempts: o.Attempts, KeepGoing: o.KeepGoing, MaxParallel: o.MaxParallel,
			Cores: o.Cores, Resources: o.Resources,
		},
		Function: function, Timeout: o.Timeout, Open: o.Files.Open, Create: o.Files.Create, Events: o.OnEvent != nil,
	}
}

// EventKind says what an [Event] is about.
type EventKind = driver.EventKind

// The kinds of events.
const (
	// Started: an attempt runs on Host.
	Started = driver.Started
	// Progress: Done and Text are new.
	Progress = driver.Progress
	// Ended: the attempt has ended with Err. Final reports whether the task has ended with it.
	Ended = driver.Ended
)

// Event is something that happened to one attempt of a task.
type Event struct {
	Kind EventKind
	// Index is the position of the task's input, Attempt counts from 0.
	Index, Attempt int
	Host           string
	Executor       int
	// Time is that of the driver's clock.
	Time time.Time

	Done     float64
	Text     string
	Duration time.Duration
	Err      *Error
	Final    bool
}

// tell calls OnEvent.
func (o Options) tell(e driver.Event) {
	if o.OnEvent == nil {
		return
	}
	out := Event{
		Index: e.Attempt.Task.Index, Attempt: e.Attempt.Number, Host: e.Attempt.Host, Executor: e.Attempt.Executor,
		Kind: e.Kind, Time: e.Time,
	}
	switch e.Kind {
	case driver.Progress:
		out.Done, out.Text = e.Progress.Done, e.Progress.Text
	case driver.Ended:
		out.Err, out.Final = errorOf(e), e.Ended.Final
		out.Duration = time.Duration(e.Ended.Update.GetDurationNs())
	}
	o.OnEvent(out)
}

// Package journals delivers the completed tasks of detached jobs whose driver has stopped.
//
// The driver of a detached job stores completed tasks in its directory until the masters have them. If it is
// stopped before that, the worker delivers them. It does so before it reports the end of the run, and before it
// registers, because both let the leader launch a driver that would repeat those tasks.
package journals

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/task/command/detached"
	"github.com/firesteel/firesteel/task/dial"
	"github.com/firesteel/firesteel/worker/uplink/discovery"
	"github.com/firesteel/firesteel/worker/uplink/masterclient"
)

// deliveryPoll is the first interval at which a worker with undelivered tasks looks for a leader.
const deliveryPoll = 100 * time.Millisecond

// Deps are what Journals need of their worker.
type Deps struct {
	Log     *slog.Logger
	WorkDir string
	Masters *masterclient.Client
	// FindMasters asks the masters for a view of the cluster.
	FindMasters func(context.Context) (discovery.ClusterView, error)
	// Connected reports whether a session is open.
	Connected func() bool
	// InUse reports whether a run is active.
	InUse func(runID string) bool
	// Go runs a function in the background.
	Go func(func(context.Context))
}

// Journals has the runs with undelivered tasks.
type Journals struct {
	deps Deps
	runs sync.Map // the keys are their IDs
}

// New returns Journals without runs.
func New(deps Deps) *Journals { return &Journals{deps: deps} }

// Find notes the undelivered tasks of earlier worker processes.
func (j *Journals) Find() {
	entries, _ := os.ReadDir(j.deps.WorkDir) // the worker has checked it
	for _, e := range entries {
		if e.IsDir() {
			j.note(e.Name())
		}
	}
}

func (j *Journals) runDir(runID string) string { return filepath.Join(j.deps.WorkDir, runID) }

// note reports whether a run has left undelivered tasks, and remembers that.
func (j *Journals) note(runID string) bool {
	found := detached.Undelivered(j.runDir(runID))
	if found {
		j.runs.Store(runID, true)
	}
	return found
}

// JobStopped is called before the end of a job's run is reported.
func (j *Journals) JobStopped(ctx context.Context, runID string) {
	if !j.note(runID) {
		return
	}
	if j.deps.Connected() {
		j.deliver(ctx, runID, j.deps.Masters.Describe())
	}
}

// DeliverAll is called before each attempt at a session. If there are undelivered tasks, it waits for a
// leader: a delivery that failed for lack of one must not be followed by a session that succeeds.
func (j *Journals) DeliverAll(ctx context.Context) {
	var runs []string
	for runID := range j.runs.Range {
		runs = append(runs, runID.(string))
	}
	if len(runs) == 0 {
		return
	}
	view, ok := j.awaitLeader(ctx)
	if !ok {
		return
	}
	masters := j.deps.Masters.DescribeAt(discovery.LeaderFirst(view))
	var all sync.WaitGroup
	for _, runID := range runs {
		all.Go(func() { j.deliver(ctx, runID, masters) })
	}
	all.Wait()
}

// awaitLeader returns the first view of the cluster that has a leader; ok is false if the worker stops before.
func (j *Journals) awaitLeader(ctx context.Context) (view discovery.ClusterView, ok bool) {
	for backoff := (delay.Backoff{First: deliveryPoll, Max: 10 * deliveryPoll}); ; {
		if view, err := j.deps.FindMasters(ctx); err == nil && view.Leader != "" {
			return view, true
		}
		if !backoff.Wait(ctx) {
			return view, false
		}
	}
}

func (j *Journals) deliver(ctx context.Context, runID string, masters dial.Masters) {
	if err := detached.Deliver(ctx, j.runDir(runID), masters); err != nil {
		j.deps.Log.Warn("completed tasks of job not delivered", "run", runID, "error", err)
		return
	}
	j.runs.Delete(runID)
}

// Abandon is called when a session has opened. Runs whose tasks the masters have not accepted until then
// have been replaced, or are about to be.
func (j *Journals) Abandon() {
	for runID := range j.runs.Range {
		j.runs.Delete(runID)
		if !j.deps.InUse(runID.(string)) {
			j.deps.Go(func(context.Context) { detached.Discard(j.runDir(runID.(string))) })
		}
	}
}

package worker

import (
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/util/delay"
	"github.com/firesteel/firesteel/task/command/detached"
	"github.com/firesteel/firesteel/task/dial"
	"github.com/firesteel/firesteel/worker/discovery"
)

// The driver of a detached job stores completed tasks in its directory until the masters have them. If it is
// stopped before that, the worker delivers them. It does so before it reports the end of the run, and before it
// registers, because both let the leader launch a driver that would repeat those tasks.

// deliveryPoll is the first interval at which a worker with undelivered tasks looks for a leader.
const deliveryPoll = 100 * time.Millisecond

// findJournals notes the undelivered tasks of earlier worker processes.
func (w *Worker) findJournals() {
	entries, _ := os.ReadDir(w.cfg.Spark.WorkDir) // openWorkDir has checked it
	for _, e := range entries {
		if e.IsDir() {
			w.noteJournal(e.Name())
		}
	}
}

func (w *Worker) runDir(runID string) string { return filepath.Join(w.cfg.Spark.WorkDir, runID) }

// noteJournal reports whether a run has left undelivered tasks, and remembers that.
func (w *Worker) noteJournal(runID string) bool {
	found := detached.Undelivered(w.runDir(runID))
	if found {
		w.journals.Store(runID, true)
	}
	return found
}

// jobStopped is called before the end of a job's run is reported.
func (w *Worker) jobStopped(runID string) {
	if !w.noteJournal(runID) {
		return
	}
	w.mu.Lock()
	open := w.welcome != nil
	w.mu.Unlock()
	if open {
		w.deliverJournal(runID, w.describeMasters())
	}
}

// deliverJournals is called before each attempt at a session. If there are undelivered tasks, it waits for a
// leader: a delivery that failed for lack of one must not be followed by a session that succeeds.
func (w *Worker) deliverJournals() {
	var runs []string
	for runID := range w.journals.Range {
		runs = append(runs, runID.(string))
	}
	if len(runs) == 0 {
		return
	}
	view, ok := w.awaitLeader()
	if !ok {
		return
	}
	masters := w.mastersAt(discovery.LeaderFirst(view))
	var all sync.WaitGroup
	for _, runID := range runs {
		all.Go(func() { w.deliverJournal(runID, masters) })
	}
	all.Wait()
}

// awaitLeader returns the first view of the cluster that has a leader; ok is false if the worker stops before.
func (w *Worker) awaitLeader() (view discovery.ClusterView, ok bool) {
	for backoff := (delay.Backoff{First: deliveryPoll, Max: 10 * deliveryPoll}); ; {
		if view, err := w.findMasters(w.ctx); err == nil && view.Leader != "" {
			return view, true
		}
		if !backoff.Wait(w.ctx) {
			return view, false
		}
	}
}

func (w *Worker) deliverJournal(runID string, masters dial.Masters) {
	if err := detached.Deliver(w.ctx, w.runDir(runID), masters); err != nil {
		w.log.Warn("completed tasks of job not delivered", "run", runID, "error", err)
		return
	}
	w.journals.Delete(runID)
}

// abandonJournals is called when a session has opened. Runs whose tasks the masters have not accepted until then
// have been replaced, or are about to be.
func (w *Worker) abandonJournals() {
	for runID := range w.journals.Range {
		w.journals.Delete(runID)
		if !w.drivers.InUse(runID.(string)) {
			w.wg.Go(func() { detached.Discard(w.runDir(runID.(string))) })
		}
	}
}

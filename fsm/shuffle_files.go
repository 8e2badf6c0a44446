package fsm

import "slices"

// ShuffleUsers returns the live applications whose files the shuffle service of a worker may hold.
func (s *State) ShuffleUsers(w *Worker) (apps []*App) {
	for _, seq := range w.ShuffleApps {
		if a, ok := s.apps.Get(seqKey(seq)); ok && w.State != WorkerDead {
			apps = append(apps, a)
		}
	}
	return apps
}

// noteShuffleUser records that a Spark application gets an executor on a worker with a shuffle service. Doing
// so at the placement leaves no moment at which the worker seems empty while it has files.
func (t *txn) noteShuffleUser(workerID string, a *App) {
	w, _ := t.worker(workerID)
	if !w.ShuffleService || !a.Workload().RunsSpark() || slices.Contains(w.ShuffleApps, a.Seq) {
		return
	}
	w = copyWorker(w)
	w.ShuffleApps = slices.DeleteFunc(slices.Clone(w.ShuffleApps), func(seq uint64) bool {
		_, live := t.apps.Get(seqKey(seq))
		return !live
	})
	w.ShuffleApps = append(w.ShuffleApps, a.Seq)
	t.putWorker(w)
}

// ReleaseShuffleFiles records that a worker has no shuffle files of an application. It has no effect while the
// application has an executor there.
type ReleaseShuffleFiles struct {
	WorkerID string `cbor:"1,keyasint"`
	AppID    string `cbor:"2,keyasint"`
}

func (c *ReleaseShuffleFiles) apply(t *txn) (any, *Refusal) {
	w, registered := t.liveWorker(c.WorkerID, "")
	a, live := t.app(c.AppID)
	if !registered || !live || len(list(&t.executorsOn, append(workerExecPrefix(w.ID), seqKey(a.Seq)...))) > 0 {
		return nil, nil
	}
	w = copyWorker(w)
	w.ShuffleApps = slices.DeleteFunc(slices.Clone(w.ShuffleApps), func(seq uint64) bool { return seq == a.Seq })
	t.putWorker(w)
	return nil, nil
}

// forgetShuffleUsers gives up the shuffle files on a worker, so that its drain can finish.
func (t *txn) forgetShuffleUsers(workerID string) {
	if w, _ := t.worker(workerID); len(w.ShuffleApps) > 0 {
		w = copyWorker(w)
		w.ShuffleApps = nil
		t.putWorker(w)
	}
}

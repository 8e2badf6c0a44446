package scheduler

import "github.com/firesteel/firesteel/fsm"

// describeAccount returns why a worker, or the pool that starts it, gets no work of other users.
func describeAccount(subject string, w *fsm.Worker) string {
	if w.AccountUser == fsm.NoUser {
		return subject + " cannot switch Unix accounts, and its account may have files of another user"
	}
	return subject + " cannot switch Unix accounts, so it serves only user " + w.AccountUser
}

// withForeignAccount returns the reason of a request that only the account of a worker keeps off it.
func withForeignAccount(u Wait, subject string, w *fsm.Worker) Wait {
	u.Cause = OtherUsersAccount
	u.Reason = describeAccount(subject, w)
	u.Advice = "ask an administrator for a worker that can switch accounts (see clusterctl doctor), or, if all users " +
		"may read each other's files and secrets, to set spark.firesteel.worker.isolateUsers=false on the workers"
	return u
}

// foreignPoolWorker returns a future worker of a pool that could run a request, but serves another user; nil if
// there is none.
func (e *explainer) foreignPoolWorker(r *request) *fsm.Worker {
	for i := range e.state.Pools() {
		p := &e.state.Pools()[i]
		if p.Retired || p.Spec.Max == 0 {
			continue
		}
		w := futureWorker(e.state, p, &p.Spec, "")
		ofItsUser := r.Shape
		ofItsUser.Owner = w.AccountUser
		if !w.Serves(r.Owner) && couldRun(w, &ofItsUser) {
			return w
		}
	}
	return nil
}

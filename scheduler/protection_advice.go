package scheduler

import (
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// protectionOf returns why an executor with some loss is not killed, as a predicate of its application.
func protectionOf(loss fsm.Loss) string {
	switch loss {
	case fsm.LossCommand:
		return "is running a command without retries, which must not run twice"
	case fsm.LossBarrier:
		return "is running a barrier stage, which preemption would fail"
	}
	return "has cached data that cannot migrate to another executor"
}

// protectedExecutors returns the protected executors of some work.
func protectedExecutors(s *fsm.State, w work) (out []*fsm.Executor) {
	if w.app == nil {
		return nil
	}
	for e := range s.Executors(w.app) {
		if e.Protected() {
			out = append(out, e)
		}
	}
	return out
}

// protectedBlocker returns a protected executor of the blockers if the request would be served but for such
// executors, and otherwise nil.
func (a adviser) protectedBlocker(blockers []work) *fsm.Executor {
	var protected []*fsm.Executor
	for _, w := range blockers {
		protected = append(protected, protectedExecutors(a.state, w)...)
	}
	if len(protected) == 0 {
		return nil
	}
	unprotect := &fsm.SetLosses{At: a.at}
	for _, e := range protected {
		unprotect.Executors = append(unprotect.Executors, fsm.ExecutorLoss{AppID: e.AppID, ID: e.ID})
	}
	if !a.serves(a.state.Assume(unprotect)) {
		return nil
	}
	return protected[0]
}

// whyProtected returns the beginning of an advice about a protected executor of some holder.
func whyProtected(holder string, e *fsm.Executor) string {
	return fmt.Sprintf("%s holds the resources, and %s: ", holder, protectionOf(e.Loss))
}

// awaitedExecutor returns a protected executor whose exit the reservation of a request is waiting for, one that is not
// migrating its blocks if possible; nil if there is none.
func (e *explainer) awaitedExecutor(r *request) (awaited *fsm.Executor) {
	w := e.reserved[r.id()]
	isOwn := func(i int) bool { return w.Reservations[i].For.ID() == r.id() }
	isStalled := slices.ContainsFunc(StalledReservations(e.state, w), isOwn)
	for x := range e.state.ExecutorsOn(w.ID) {
		if !x.Preempting() || !x.Protected() {
			continue
		}
		isAwaited := x.Preemption.For.ID() == r.id()
		if x.Deferred() {
			isAwaited = isStalled
		}
		if isAwaited && (awaited == nil || isMigrating(awaited)) {
			awaited = x
		}
	}
	return awaited
}

// describeReservation returns the reason and the advice for the cause Reserved, without the names of other work.
func (e *explainer) describeReservation(r *request) (reason, advice string) {
	reason = "capacity is reserved for it on worker " + e.reserved[r.id()].ID
	switch awaited := e.awaitedExecutor(r); {
	case awaited == nil:
		grace := seconds(e.state.QueueConfig().Preemption.GraceMS)
		return reason + ", where preempted executors are exiting",
			"no action is needed; they are killed if they do not exit within " + grace
	case isMigrating(awaited):
		return reason + ", where preempted executors are migrating cached data", "wait for the migration to complete"
	default:
		return reason + ", where a preempted executor " + protectionOf(awaited.Loss), "wait for that work to complete"
	}
}

// adviseOnReservation names the protected work that the reservation of a request is waiting for.
func (e *explainer) adviseOnReservation(r *request, x *Explanation) {
	awaited := e.awaitedExecutor(r)
	if awaited == nil || isMigrating(awaited) {
		return
	}
	w := workOf(e.state, awaited.AppID)
	x.Blockers = []string{w.id()}
	x.AnonymousAdvice = x.Advice
	x.Advice = whyProtected(w.String(), awaited) +
		"wait for that to complete; or ask the owner or an operator to run: " + w.killCommand()
}

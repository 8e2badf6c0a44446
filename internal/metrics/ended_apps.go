package metrics

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/firesteel/firesteel/fsm"
)

// endedApps counts applications by their final state. The last application of a cluster-mode driver
// changes from FINISHED to the outcome of the driver's run. A counter cannot decrease, so such an
// application is counted when that run has ended, or a later application of it.
type endedApps struct {
	counter *prometheus.CounterVec
	state   func() *fsm.State
	held    sync.Map // driver ID to App.Seq
}

func newEndedApps(r *registry, state func() *fsm.State) *endedApps {
	e := &endedApps{state: state,
		counter: r.counterVec("apps_ended_total", "Completed applications, by final state.", "state")}
	for _, s := range []fsm.AppState{fsm.AppFinished, fsm.AppFailed, fsm.AppKilled} {
		e.counter.WithLabelValues(label(s))
	}
	return e
}

// add counts an application that has ended, or holds it if its state may still change.
func (e *endedApps) add(a *fsm.App) {
	e.settle(a.DriverID)
	if a.DriverID != "" && a.State == fsm.AppFinished {
		e.held.Store(a.DriverID, a.Seq)
		return
	}
	e.counter.WithLabelValues(label(a.State)).Inc()
}

// settle counts the held application of a driver, if there is one.
func (e *endedApps) settle(driverID string) {
	seq, ok := e.held.LoadAndDelete(driverID)
	if !ok {
		return
	}
	final := fsm.AppFinished // if it is no longer retained
	for done := range e.state().CompletedApps() {
		if done.App.Seq == seq {
			final = done.App.State
			break
		}
	}
	e.counter.WithLabelValues(label(final)).Inc()
}

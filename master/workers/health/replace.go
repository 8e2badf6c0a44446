package health

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/scheduler"
)

// Early replacement gives up Spark executors before spark.worker.timeout. That can fail a job, so a site or an
// application must ask for it.

// replace gives up the executors of an unreachable worker whose replacement helps, if witnesses confirm the
// silence. If the site has asked for that and nothing else is on the worker, it is marked lost.
func (m *Monitor) replace(ctx context.Context, t *tracked, w *fsm.Worker, silence time.Duration) {
	apps, all := m.beneficiaries(m.deps.State(), w, silence)
	if len(apps) == 0 && !all {
		return
	}
	address := config.HostPort(w.Host, w.Port)
	addresses := []string{address}
	for _, a := range apps[:min(len(apps), maxProbedDrivers)] {
		addresses = append(addresses, driverAddress(a))
	}
	responds := m.askWitnesses(ctx, addresses)
	if reached, known := responds[address]; reached || !known {
		return
	}
	// New executors are of no use to a driver that is on the unreachable side.
	helped := slices.DeleteFunc(slices.Clone(apps), func(a *fsm.App) bool { return !responds[driverAddress(a)] })
	reason := fmt.Sprintf("given up after %.1f s (replaceAfter): no heartbeats, "+
		"and other workers do not reach it either", silence.Seconds())
	m.ifStillDecided(ctx, t, w.ID, replaceEarly, func() {
		if all && len(helped) == len(apps) {
			m.markFailed(ctx, w, Failure{Reason: reason, MayStillRun: true})
			return
		}
		for _, a := range helped {
			m.loseExecutors(ctx, executorsOf(m.deps.State(), a, w), "worker unreachable: "+reason)
		}
	})
}

func driverAddress(a *fsm.App) string { return config.HostPort(a.DriverHost, a.DriverPort) }

// executorsOf returns an application's live executors on a worker.
func executorsOf(s *fsm.State, a *fsm.App, w *fsm.Worker) []*fsm.Executor {
	all := slices.Collect(s.ExecutorsOn(w.ID))
	return slices.DeleteFunc(all, func(e *fsm.Executor) bool { return e.AppSeq != a.Seq })
}

// beneficiaries returns the applications that gain if their executors and shuffle files on a worker are given up
// after a silence. all reports whether the whole worker may be given up with them.
func (m *Monitor) beneficiaries(s *fsm.State, w *fsm.Worker, silence time.Duration) (apps []*fsm.App, all bool) {
	var users []*fsm.App // those with executors are first, since only some drivers are probed at a time
	for e := range s.ExecutorsOn(w.ID) {
		if a, live := s.AppWithSeq(e.AppSeq); live && !slices.Contains(users, a) {
			users = append(users, a)
		}
	}
	for _, a := range s.ShuffleUsers(w) {
		if !slices.Contains(users, a) {
			users = append(users, a)
		}
	}
	for _, a := range users {
		if m.benefits(s, a, w, silence) {
			apps = append(apps, a)
		}
	}
	siteReplaces := m.settings.replacementLimit(0) > 0
	return apps, siteReplaces && len(apps) == len(users) && !m.workOn(s, w).drivers
}

// benefits reports whether an application has waited long enough for a worker, and its tasks have somewhere else
// to go. A command may not be safe to run twice, so task executors are kept.
func (m *Monitor) benefits(s *fsm.State, a *fsm.App, w *fsm.Worker, silence time.Duration) bool {
	limit := m.settings.replacementLimit(a.Admission.ReplaceAfterMS)
	if limit == 0 || silence < limit || a.Workload() == fsm.WorkloadTasks {
		return false
	}
	if d, ok := s.DriverOf(a); ok && d.WorkerID == w.ID {
		return false
	}
	lost := executorsOf(s, a, w)
	poolReplacesWorker := w.Pool != ""
	return len(lost) == 0 || poolReplacesWorker || m.runsElsewhere(s, a, lost) || m.wouldBePlaced(s, a, lost)
}

func hasProfile(executors []*fsm.Executor, profile int) bool {
	return slices.ContainsFunc(executors, func(e *fsm.Executor) bool { return e.Profile == profile })
}

// runsElsewhere reports whether an executor on a healthy worker can take over the tasks of a lost one.
func (m *Monitor) runsElsewhere(s *fsm.State, a *fsm.App, lost []*fsm.Executor) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	for e := range s.Executors(a) {
		live := e.State == fsm.ExecutorLaunching || e.State == fsm.ExecutorRunning
		if t := m.workers[e.WorkerID]; live && t != nil && t.state == healthy && hasProfile(lost, e.Profile) {
			return true
		}
	}
	return false
}

// wouldBePlaced reports whether the scheduler's next pass would replace one of the executors if they were lost.
func (m *Monitor) wouldBePlaced(s *fsm.State, a *fsm.App, lost []*fsm.Executor) bool {
	var losses []fsm.Command
	for _, e := range lost {
		losses = append(losses, &fsm.ExecutorStateChanged{AppID: e.AppID, ID: e.ID, State: fsm.ExecutorLost, At: now(),
			MaxRetries: -1})
	}
	return slices.ContainsFunc(m.deps.Plan(s.Assume(losses...)).Executors, func(p fsm.ExecutorPlacement) bool {
		return p.AppSeq == a.Seq && hasProfile(lost, p.Profile)
	})
}

// defaultPlan is the default of Deps.Plan.
func (m *Monitor) defaultPlan(s *fsm.State) fsm.ApplyPlan {
	return scheduler.Plan(s, scheduler.DefaultSettings(), scheduler.Input{At: now(), Exclude: m.Avoided}).Plan
}

// Disconnected reports whether the unacknowledged launches of a silent worker should be abandoned. It is always false
// unless the site has asked for early replacement.
func (m *Monitor) Disconnected(workerID string) bool {
	limit := m.settings.replacementLimit(0)
	if limit == 0 || !m.Avoided(workerID) {
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	t, ok := m.workers[workerID]
	if !ok || t.handling || t.wideOutage {
		return false
	}
	confirmed := t.state == unreachable || t.state == disconnected
	return confirmed && m.clock.now()-t.contact >= max(limit, searchTime)
}

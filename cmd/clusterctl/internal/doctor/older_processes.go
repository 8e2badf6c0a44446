package doctor

import (
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// olderProcesses returns a warning for each live process that a release before 0.9.0 has started, and for each worker
// that may have such processes but does not report them.
func olderProcesses(machines []*diagnose.Machine, workers []view.Worker) (all []diagnose.Finding) {
	isReloaded := map[string]bool{}
	for _, w := range workers {
		isReloaded[w.ID] = w.Agent != nil && w.Agent.Generation > 1
	}
	for _, m := range machines {
		if !m.Worker || m.Report == nil {
			continue
		}
		add := func(text, advice string) {
			all = append(all, diagnose.Finding{Check: "upgrade", Level: diagnose.Warning, Where: m.Name(), Text: text,
				Advice: advice})
		}
		older := m.Report.GetOlderProcesses()
		if older == nil && isReloaded[m.ID] { // a first agent has the version of its supervisor, and adopts nothing
			add("not checked for processes from before 0.9.0: the worker does not report them",
				"upgrade it, and run clusterctl worker reload "+m.ID+"; if that fails, drain and restart it")
		}
		if older.GetSupervisor() {
			add("its supervisor"+startedEarlier,
				"drain and restart the worker; see docs/operations/maintenance.md#restarting-workers")
		}
		for _, driver := range older.GetDrivers() {
			title, advice := describeOlderDriver(driver)
			add(title+" "+driver.GetId()+startedEarlier, advice)
		}
	}
	return all
}

const startedEarlier = " was started by a version before 0.9.0"

// describeOlderDriver returns what a driver is, and how to replace it.
func describeOlderDriver(driver *clusterpb.OlderDriver) (title, advice string) {
	id := driver.GetId()
	switch fsm.ServerKind(driver.GetServiceKind()) {
	case fsm.ConnectServer:
		return "Spark Connect server", "it accepts no new sessions; stop it with clusterctl connect stop " + id
	case fsm.HistoryServer:
		return "History Server", "stop it with clusterctl driver kill " + id + "; a new one starts on demand"
	}
	return "driver", "let it complete, or stop it with clusterctl driver kill " + id + " and submit it again"
}

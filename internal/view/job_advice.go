package view

import "github.com/firesteel/firesteel/fsm"

// jobAdvice returns the memory advice for the executors of a Connect job, which belong to the application of the
// job's own server. It is empty for other drivers.
func (r *Reader) jobAdvice(d *fsm.Driver) string {
	if d.Workload() != fsm.WorkloadConnectJob || d.Client.ServerID == "" {
		return ""
	}
	server, retained := r.FindDriver(d.Client.ServerID)
	if !retained || !servesOneRun(server) {
		return ""
	}
	for _, a := range r.AppsOfDriver(server) {
		if !r.MayReadApp(a) {
			continue
		}
		advice := r.executorAdvice(a)
		if advice == "" && r.ranOutOfMemory(a) {
			advice = "executors ran out of memory"
		}
		if advice != "" {
			return advice + "; see clusterctl app show " + a.ID
		}
	}
	return ""
}

// servesOneRun reports whether a driver is the server of one Connect job, and thus has that job's settings.
func servesOneRun(d *fsm.Driver) bool {
	return d.Workload() == fsm.WorkloadServer && d.Server.Role().Purpose == fsm.ForOneRun
}

// ranOutOfMemory reports whether an executor of an application has failed for lack of any kind of memory.
func (r *Reader) ranOutOfMemory(a *fsm.App) bool {
	for e := range r.executorsOf(a) {
		if shortageOf(e.ExitStatus, e.Message) != noShortage {
			return true
		}
	}
	return false
}

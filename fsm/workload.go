package fsm

// Workload is the kind of program that an application or driver runs. It is derived from the record,
// and never stored.
type Workload uint8

const (
	// WorkloadSpark is a Spark application, or its driver in cluster mode.
	WorkloadSpark Workload = iota
	// WorkloadTasks is an application of package task. It has a Session, and no Spark driver.
	WorkloadTasks
	// WorkloadJob is the driver of a detached job, whose application is native. Driver.Job is set.
	WorkloadJob
	// WorkloadServer is the Spark driver of an on-demand server. Driver.Server is set.
	WorkloadServer
)

// Workload returns WorkloadSpark or WorkloadTasks.
func (a *App) Workload() Workload {
	if a.RunsTasks() {
		return WorkloadTasks
	}
	return WorkloadSpark
}

// Workload returns WorkloadSpark, WorkloadJob or WorkloadServer.
func (d *Driver) Workload() Workload {
	switch {
	case d.Server != nil:
		return WorkloadServer
	case d.Job != nil:
		return WorkloadJob
	}
	return WorkloadSpark
}

// Stateful reports whether executors hold shuffle files and cached data, which are lost with them.
func (w Workload) Stateful() bool { return w == WorkloadSpark || w == WorkloadServer }

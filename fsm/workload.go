package fsm

// Workload is the kind of program that an application or driver runs. It is derived from the record,
// and never stored.
type Workload uint8

const (
	// WorkloadSpark is a Spark application, or its driver in cluster mode.
	WorkloadSpark Workload = iota
	// WorkloadTasks is an application of package task. It has a Session, and no Spark driver.
	WorkloadTasks
	// WorkloadDetachedJob is the driver of a detached job, whose application runs tasks. Driver.Job is set.
	WorkloadDetachedJob
	// WorkloadServer is the Spark driver of an on-demand server. Driver.Server is set.
	WorkloadServer
	// WorkloadConnectJob is the script of a job that uses a Spark Connect server. Driver.Client is set.
	WorkloadConnectJob
)

// traits has what other packages need to know of each workload. See the methods of Workload.
var traits = [...]struct{ runsSpark, hasPeaks bool }{
	WorkloadSpark:       {runsSpark: true, hasPeaks: true},
	WorkloadTasks:       {},
	WorkloadDetachedJob: {},
	WorkloadServer:      {runsSpark: true, hasPeaks: true},
	WorkloadConnectJob:  {hasPeaks: true},
}

// RunsSpark reports whether the workload has a SparkContext. Its driver is then a JVM that waits for executors of its
// own, and those hold shuffle files and cached data, which are lost with them.
func (w Workload) RunsSpark() bool { return traits[w].runsSpark }

// HasPeaks reports whether the peak memory of the workload's driver is recorded.
func (w Workload) HasPeaks() bool { return traits[w].hasPeaks }

// Workload returns WorkloadSpark or WorkloadTasks.
func (a *App) Workload() Workload {
	if a.RunsTasks() {
		return WorkloadTasks
	}
	return WorkloadSpark
}

// Workload returns any workload but WorkloadTasks.
func (d *Driver) Workload() Workload {
	switch {
	case d.Server != nil:
		return WorkloadServer
	case d.Job != nil:
		return WorkloadDetachedJob
	case d.Client != nil:
		return WorkloadConnectJob
	}
	return WorkloadSpark
}

// Serves reports whether the driver is an on-demand server of a kind.
func (d *Driver) Serves(kind ServerKind) bool { return d.Server != nil && d.Server.Key.Kind == kind }

// IsSpare reports whether the driver is a server that waits for its user.
func (d *Driver) IsSpare() bool { return d.Server != nil && d.Server.Key.Spare() }

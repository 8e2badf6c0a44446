package history

// Events about the agent of a worker. Executors and drivers keep running through all of them.
const (
	// WorkerRestarting: the agent is being replaced. One of the next three kinds, WorkerAnswers or
	// WorkerLost ends it.
	WorkerRestarting Kind = 28
	// WorkerReloaded: the agent was replaced on request. Reason is the new version.
	WorkerReloaded Kind = 29
	// WorkerReloadFailed: the installed binary did not start, and the previous one is running again.
	WorkerReloadFailed Kind = 30
	// WorkerAgentCrashed: the agent exited unexpectedly, and was restarted.
	WorkerAgentCrashed Kind = 31
)

func (e *Event) agentText() string {
	switch e.Kind {
	case WorkerRestarting:
		return "worker " + e.Worker + " is restarting its agent"
	case WorkerReloaded:
		return "worker " + e.Worker + " was reloaded"
	case WorkerReloadFailed:
		return "the reload of worker " + e.Worker + " failed and was rolled back"
	}
	return "the agent of worker " + e.Worker + " crashed and was restarted"
}

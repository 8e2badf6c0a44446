package history

import "fmt"

// Kinds of events about queues.
const (
	// QueuesConfigured means that queues were enabled, or their configuration was replaced.
	QueuesConfigured Kind = 75
	QueuesDisabled   Kind = 76
	// WorkMoved means that App or Driver now has Queue and Priority.
	WorkMoved Kind = 77
	// WorkHeld means that App or Driver was put on hold; WorkReleased ends that.
	WorkHeld     Kind = 78
	WorkReleased Kind = 79
)

// queueText is Event.what for the kinds of this file.
func (e *Event) queueText() string {
	work := "application " + e.App
	if e.App == "" {
		work = "driver " + e.Driver
	}
	switch e.Kind {
	case QueuesConfigured:
		return "the queue configuration was applied"
	case QueuesDisabled:
		return "queues were disabled"
	case WorkMoved:
		return fmt.Sprintf("%s was moved to queue %s with priority %d", work, e.Queue, e.Priority)
	case WorkHeld:
		return work + " was put on hold"
	}
	return work + " was resumed"
}

package fsm

import (
	"fmt"
	"regexp"
)

// Limits of a queue configuration.
const (
	MaxQueues      = 1000
	maxQueueConfig = 1 << 20 // bytes when encoded
	maxWeight      = 1e6
	minWeight      = 1e-3
	minPercent     = 0.01
	maxDurationMS  = 30 * 24 * 3_600_000
)

// QueueConfigError is the first fault that Validate has found.
type QueueConfigError struct {
	// Index is the position of the queue in QueueConfig.Queues, and Queue its name. Index is -1 for a
	// fault outside any queue.
	Index int
	Queue string
	// Field is the key in a queue file, such as "weight", "max.cores" or "preemption.grace".
	Field   string
	Problem string
}

// Error implements error.
func (e *QueueConfigError) Error() string {
	if e.Index < 0 {
		return fmt.Sprintf("invalid %s: %s", e.Field, e.Problem)
	}
	return fmt.Sprintf("queue %q: invalid %s: %s", e.Queue, e.Field, e.Problem)
}

var queueName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// Validate returns a *QueueConfigError if the configuration is invalid. Call it before proposing
// ConfigureQueues, which checks only what Apply relies on.
func (c *QueueConfig) Validate() error {
	switch {
	case len(c.Queues) == 0:
		return &QueueConfigError{-1, "", "queues", "at least one queue is required"}
	case len(c.Queues) > MaxQueues:
		return &QueueConfigError{-1, "", "queues", fmt.Sprintf("at most %d queues are supported", MaxQueues)}
	case len(marshal(c)) > maxQueueConfig:
		return &QueueConfigError{-1, "", "queues", "the configuration exceeds 1 MiB; list groups instead of users"}
	}
	if field, problem := c.Preemption.fault(); problem != "" {
		return &QueueConfigError{-1, "", "preemption." + field, problem}
	}
	seen, guaranteed := map[string]bool{}, 0.0
	for i := range c.Queues {
		q := &c.Queues[i]
		field, problem := q.fault()
		guaranteed += q.Guaranteed.Percent
		switch {
		case problem != "":
		case seen[q.Name]:
			field, problem = "name", "another queue has the same name"
		case guaranteed > 100+minPercent/2:
			field, problem = "guaranteed",
				fmt.Sprintf("the guarantees add up to %.5g%%, more than the cluster", guaranteed)
		}
		if problem != "" {
			return &QueueConfigError{i, clipTo(q.Name, maxID), field, problem}
		}
		seen[q.Name] = true
	}
	return nil
}

func (p *PreemptionConfig) fault() (field, problem string) {
	if p.Mode > PreemptionNone {
		return "mode", "must be enforce, observe or none"
	}
	if p.MaxRounds < 0 || p.MaxRounds > maxRounds {
		return "maxRounds", fmt.Sprintf("must be between 1 and %d, or 0 for no limit", maxRounds)
	}
	if !within(p.Headroom, 0, 50) {
		return "headroom", "must be between 0% and 50%"
	}
	for _, d := range []struct {
		field string
		ms    int64
	}{{"after", p.AfterMS}, {"grace", p.GraceMS}, {"quiet", p.QuietMS}, {"idleAfter", p.IdleAfterMS},
		{"window", p.WindowMS}} {
		if d.ms < 0 || d.ms > maxDurationMS {
			return d.field, "must be between 0 and 30 days"
		}
	}
	return "", ""
}

func (q *QueueSpec) fault() (field, problem string) {
	switch {
	case !queueName.MatchString(q.Name):
		return "name", "must be 1 to 63 letters, digits, '.', '_' or '-', and begin with a letter or digit"
	case !validNames(q.Users):
		return "users", fmt.Sprintf("each name must have 1 to %d bytes", maxID)
	case !validNames(q.Groups):
		return "groups", fmt.Sprintf("each name must have 1 to %d bytes", maxID)
	case !within(q.Weight, minWeight, maxWeight):
		return "weight", "must be between 0.001 and 1000000"
	case q.MaxAppsPerUser < 0:
		return "maxAppsPerUser", "must not be negative"
	case q.MaxPriority != nil && (*q.MaxPriority < 0 || *q.MaxPriority > HighestPriority):
		return "maxPriority", fmt.Sprintf("must be between 0 and %d", HighestPriority)
	case q.Order > OrderFIFO:
		return "order", "must be fair or fifo"
	case q.ExecutorCores < 0 || q.ExecutorCores > Unlimited:
		return "executorCores", "must be a positive number of cores"
	case !within(q.DriverShare, minPercent, 100):
		return "driverShare", "must be above 0% and at most 100%"
	case !q.Preemptible && !q.Max.IsSet():
		return "preemptible", "a queue that is not preemptible requires max, or it could keep the whole cluster"
	}
	if err := CheckLabels(q.Labels); err != nil {
		return "labels", err.Error()
	}
	for _, quota := range []struct {
		field string
		Quota
	}{{"guaranteed", q.Guaranteed}, {"max", q.Max}, {"maxPerUser", q.MaxPerUser}} {
		if part, problem := quota.fault(); problem != "" {
			return quota.field + part, problem
		}
	}
	if q.Guaranteed.exceeds(q.Max) {
		return "guaranteed", "must not exceed max"
	}
	return "", ""
}

func (q Quota) fault() (part, problem string) {
	bad := func(n *int) bool { return n != nil && (*n < 0 || *n >= NoLimit) }
	switch {
	case q.Percent != 0 && !within(q.Percent, minPercent, 100):
		return "", "must be above 0% and at most 100%"
	case bad(q.Cores):
		part = ".cores"
	case bad(q.MemoryMB):
		part = ".memory"
	case bad(q.GPUs):
		part = ".gpus"
	default:
		return "", ""
	}
	return part, "must not be negative or out of range"
}

// exceeds compares what can be compared without knowing the size of the cluster.
func (q Quota) exceeds(limit Quota) bool {
	more := func(a, b *int) bool { return a != nil && b != nil && *a > *b }
	return limit.Percent > 0 && q.Percent > limit.Percent || more(q.Cores, limit.Cores) ||
		more(q.MemoryMB, limit.MemoryMB) || more(q.GPUs, limit.GPUs)
}

// within is false for NaN.
func within(x, lowest, highest float64) bool { return x >= lowest && x <= highest }

func validNames(names []string) bool {
	for _, name := range names {
		if name == "" || len(name) > maxID {
			return false
		}
	}
	return true
}

// wellFormed checks what Apply relies on. Unlike the rules of Validate, it is part of the format.
func (c *QueueConfig) wellFormed() bool {
	names := map[string]bool{}
	for i := range c.Queues {
		q := &c.Queues[i]
		if q.Name == "" || len(q.Name) > maxID || !within(q.Weight, minWeight, maxWeight) {
			return false
		}
		for _, percent := range []float64{q.DriverShare, q.Guaranteed.Percent, q.Max.Percent, q.MaxPerUser.Percent} {
			if !within(percent, 0, 100) {
				return false
			}
		}
		names[q.Name] = true
	}
	return len(c.Queues) > 0 && len(c.Queues) <= MaxQueues && len(names) == len(c.Queues) &&
		len(marshal(c)) <= maxQueueConfig
}

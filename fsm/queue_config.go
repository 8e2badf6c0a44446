package fsm

import (
	"math"
	"slices"
)

// QueueConfig says how users share the cluster. States share it, so it is replaced, not changed.
type QueueConfig struct {
	Queues     []QueueSpec      `cbor:"1,keyasint"`
	Preemption PreemptionConfig `cbor:"2,keyasint"`
}

// QueueSpec is a share of the cluster. Start from NewQueue: the zero value is invalid.
type QueueSpec struct {
	Name string `cbor:"1,keyasint"`
	// Users and Groups may submit to the queue. Everyone may if both are empty, or Users contains "*".
	Users  []string `cbor:"2,keyasint,omitempty"`
	Groups []string `cbor:"3,keyasint,omitempty"`
	// Weight is the queue's share of a contended cluster, relative to other queues.
	Weight float64 `cbor:"4,keyasint"`
	// Guaranteed is served before any weights apply. Other queues may use it while the queue does not.
	Guaranteed Quota `cbor:"5,keyasint,omitempty"`
	Max        Quota `cbor:"6,keyasint,omitempty"`
	// MaxPerUser and MaxAppsPerUser limit each user within the queue. An application counts while it
	// has an executor or a running cluster-mode driver; 0 means no limit.
	MaxPerUser     Quota `cbor:"7,keyasint,omitempty"`
	MaxAppsPerUser int   `cbor:"8,keyasint,omitempty"`
	// MaxPriority is the highest priority that users may request; nil means HighestPriority.
	MaxPriority *int       `cbor:"9,keyasint,omitempty"`
	Order       QueueOrder `cbor:"10,keyasint,omitempty"`
	// Labels must all be present on the workers that the queue uses.
	Labels []string `cbor:"11,keyasint,omitempty"`
	// ExecutorCores is the size of executors whose application does not set spark.executor.cores;
	// 0 means half a worker, at most 4 cores.
	ExecutorCores int `cbor:"12,keyasint,omitempty"`
	// DriverShare is the percentage of the queue's maximum that cluster-mode drivers may hold.
	DriverShare float64 `cbor:"13,keyasint"`
	// Preemptible is false if executors of the queue are never preempted. That requires Max.
	Preemptible bool `cbor:"14,keyasint,omitempty"`
}

// QueueOrder is the order in which the applications of one queue are served.
type QueueOrder uint8

const (
	// OrderFair serves the user with the lowest share first, and that user's applications by
	// priority, then fewest cores.
	OrderFair QueueOrder = iota
	// OrderFIFO serves applications by priority, then by submission, whoever their user is.
	OrderFIFO
)

// String returns the order's name in queue files.
func (o QueueOrder) String() string {
	if o == OrderFIFO {
		return "fifo"
	}
	return "fair"
}

// PreemptionConfig controls preemption. Durations are in milliseconds.
type PreemptionConfig struct {
	Mode PreemptionMode `cbor:"1,keyasint,omitempty"`
	// AfterMS is how long a request waits before busy Spark executors are preempted for it.
	AfterMS int64 `cbor:"2,keyasint,omitempty"`
	// GraceMS is the time from the decommissioning of an executor to its kill.
	GraceMS int64 `cbor:"3,keyasint,omitempty"`
	// QuietMS is the minimum time between two rounds against one Spark application, unless the
	// claimant has nothing.
	QuietMS int64 `cbor:"4,keyasint,omitempty"`
	// IdleAfterMS is how long the executors of an application show no task before it is idle.
	IdleAfterMS int64 `cbor:"5,keyasint,omitempty"`
	// MaxRounds limits the rounds against one busy Spark application within WindowMS; 0 means no
	// limit. A WindowMS of 0 forgets rounds only when the application becomes idle.
	MaxRounds int   `cbor:"6,keyasint,omitempty"`
	WindowMS  int64 `cbor:"7,keyasint,omitempty"`
	// Headroom is the percentage of the cluster's cores that a Spark application leaves free for each
	// round that counts against it. New applications start there without costing it another round.
	Headroom float64 `cbor:"8,keyasint,omitempty"`
}

// PreemptionMode says whether executors are preempted.
type PreemptionMode uint8

const (
	// PreemptionEnforce preempts executors.
	PreemptionEnforce PreemptionMode = iota
	// PreemptionObserve only records what would be preempted.
	PreemptionObserve
	// PreemptionNone turns preemption off.
	PreemptionNone
)

// String returns the mode's name in queue files.
func (m PreemptionMode) String() string {
	switch m {
	case PreemptionObserve:
		return "observe"
	case PreemptionNone:
		return "none"
	}
	return "enforce"
}

// Quota is a part of the cluster: a percentage of each resource of the ALIVE workers, or absolute
// amounts, which take precedence. The zero value is not set.
type Quota struct {
	Percent  float64 `cbor:"1,keyasint,omitempty"`
	Cores    *int    `cbor:"2,keyasint,omitempty"`
	MemoryMB *int    `cbor:"3,keyasint,omitempty"`
	GPUs     *int    `cbor:"4,keyasint,omitempty"`
}

// IsSet reports whether the quota has a percentage or an amount.
func (q Quota) IsSet() bool { return q != Quota{} }

// NoLimit is the amount of a resource that a quota does not mention.
const NoLimit = math.MaxInt64 / 100_000

// Of returns the quota's amounts in a cluster, rounded up. Resources that it does not mention are
// NoLimit.
func (q Quota) Of(capacity Amount) Amount {
	one := func(absolute *int, total int) int {
		switch {
		case absolute != nil:
			return *absolute
		case q.Percent > 0:
			return percentOf(total, q.Percent)
		}
		return NoLimit
	}
	return Amount{one(q.Cores, capacity.Cores), one(q.MemoryMB, capacity.MemoryMB), one(q.GPUs, capacity.GPUs)}
}

// percentOf rounds up. It computes with integers, so that all architectures agree.
func percentOf(total int, percent float64) int {
	return (min(total, NoLimit)*int(math.Round(percent*100)) + 9_999) / 10_000
}

// DefaultQueueName is the name of the only queue of DefaultQueueConfig.
const DefaultQueueName = "default"

// The range of Admission.Priority.
const (
	LowestPriority  = -1000
	HighestPriority = 1000
)

// NewQueue returns a queue with default settings, open to everyone.
func NewQueue(name string) QueueSpec {
	return QueueSpec{Name: name, Weight: 1, DriverShare: 50, Preemptible: true}
}

// DefaultPreemption returns the default settings. Three rounds stay below the four attempts of
// spark.stage.maxConsecutiveAttempts.
func DefaultPreemption() PreemptionConfig {
	return PreemptionConfig{AfterMS: 3_000, GraceMS: 20_000, QuietMS: 30_000, IdleAfterMS: 30_000, MaxRounds: 3,
		WindowMS: 3_600_000, Headroom: 10}
}

// DefaultQueueConfig returns the configuration of "clusterctl queues enable": one queue that all
// users share equally.
func DefaultQueueConfig() QueueConfig {
	return QueueConfig{Queues: []QueueSpec{NewQueue(DefaultQueueName)}, Preemption: DefaultPreemption()}
}

// Queue returns the queue with a name.
func (c *QueueConfig) Queue(name string) (*QueueSpec, bool) {
	for i := range c.Queues {
		if c.Queues[i].Name == name {
			return &c.Queues[i], true
		}
	}
	return nil, false
}

// Admits reports whether a user may submit to the queue.
func (q *QueueSpec) Admits(user string, groups []string) bool {
	return q.open() || q.lists(user, groups)
}

func (q *QueueSpec) open() bool {
	return len(q.Users)+len(q.Groups) == 0 || slices.Contains(q.Users, "*")
}

func (q *QueueSpec) lists(user string, groups []string) bool {
	return slices.Contains(q.Users, user) ||
		slices.ContainsFunc(q.Groups, func(g string) bool { return slices.Contains(groups, g) })
}

// DefaultFor returns the queue for a user who names none: the first that lists the user or one of
// the groups, else the queue "default" if it is open to everyone, else the first that is.
func (c *QueueConfig) DefaultFor(user string, groups []string) (*QueueSpec, bool) {
	var open *QueueSpec
	for i := range c.Queues {
		q := &c.Queues[i]
		if q.lists(user, groups) {
			return q, true
		}
		if q.open() && (open == nil || q.Name == DefaultQueueName) {
			open = q
		}
	}
	return open, open != nil
}

// QueueFor returns the queue that work which is already admitted has under this configuration: its
// present queue if that exists, else the user's default, else the queue "default", else the last one.
func (c *QueueConfig) QueueFor(user string, a Admission) *QueueSpec {
	if q, ok := c.Queue(a.Queue); ok {
		return q
	}
	if q, ok := c.DefaultFor(user, a.Groups); ok {
		return q
	}
	if q, ok := c.Queue(DefaultQueueName); ok {
		return q
	}
	return &c.Queues[len(c.Queues)-1]
}

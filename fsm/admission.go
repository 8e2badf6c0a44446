package fsm

import (
	"errors"
	"fmt"
	"strings"
)

// Admission is what the masters decided about an application or a driver when they accepted it.
// States share its slices, so they are replaced, not changed.
type Admission struct {
	// Principal is the authenticated user. On a cluster without authentication, it is the name that
	// the client gave.
	Principal string   `cbor:"1,keyasint,omitempty"`
	Groups    []string `cbor:"2,keyasint,omitempty"` // of the principal, at the time of admission
	// Queue is empty while queues are disabled. Otherwise live work is always in an existing queue.
	Queue    string   `cbor:"3,keyasint,omitempty"`
	Priority int      `cbor:"4,keyasint,omitempty"` // within the queue; higher is served first
	Labels   []string `cbor:"5,keyasint,omitempty"` // that its workers must have; sorted
	// ViewUsers and ViewGroups may read its logs, environment and Spark UI, like the principal.
	ViewUsers  []string `cbor:"6,keyasint,omitempty"`
	ViewGroups []string `cbor:"7,keyasint,omitempty"`
	Hold       Hold     `cbor:"45,keyasint,omitempty"`
	// Secrets has VARIABLE=REFERENCE for each secret that its processes get; sorted.
	Secrets []string `cbor:"210,keyasint,omitempty"`
	// ReplaceAfterMS is how long a worker must be silent before the executors there are replaced, if
	// that is longer than the cluster's setting.
	ReplaceAfterMS int64 `cbor:"60,keyasint,omitempty"`
	// Catalog is the stored team catalog that a Spark driver has selected, or gets by default.
	Catalog string `cbor:"80,keyasint,omitempty"`
	// Uncharged is set for a spare server that nobody has asked for. It is not part of any usage report.
	Uncharged bool `cbor:"90,keyasint,omitempty"`
}

// Hold says who has put an application or a driver on hold. It gets no resources until it is resumed.
type Hold uint8

const (
	// NotHeld means that there is no hold.
	NotHeld Hold = iota
	// HeldByOwner means that its owner or an operator can resume it.
	HeldByOwner
	// HeldByOperator means that only an operator can resume it.
	HeldByOperator
)

// QueueUser returns the user whose share and limits the application counts against.
func (a *App) QueueUser() string { return appAccount(a).user }

// QueueUser returns the user whose share and limits the driver counts against.
func (d *Driver) QueueUser() string { return driverAccount(d).user }

// maxAdmission limits the size of an Admission in bytes.
const maxAdmission = 64 << 10

// bounded reports whether the admission is small enough to store.
func (a *Admission) bounded() bool {
	return a.size() <= maxAdmission && len(a.Labels) <= maxLabels && validPriority(a.Priority)
}

func (a *Admission) size() int {
	size := len(a.Principal) + len(a.Queue) + len(a.Catalog)
	for _, list := range [][]string{a.Groups, a.Labels, a.ViewUsers, a.ViewGroups, a.Secrets} {
		for _, s := range list {
			size += len(s) + 4
		}
	}
	return size
}

func validPriority(p int) bool { return p >= LowestPriority && p <= HighestPriority }

func (a *Admission) check() *Refusal {
	if !a.bounded() {
		return &Refusal{CodeInvalid, RefusalInvalidAdmission}
	}
	return nil
}

// Errors of State.Admit.
var (
	ErrUnknownQueue = errors.New("queue not found")
	ErrQueueDenied  = errors.New("permission denied")
)

// Admit checks what a submission requests, and returns the admission with its queue: the requested
// one, or else the principal's default. While queues are disabled, a requested queue is ignored.
// Errors are meant for the submitter; those about queues wrap ErrUnknownQueue or ErrQueueDenied.
func (s *State) Admit(a Admission) (Admission, error) {
	a.Labels, a.Hold = sortedSet(a.Labels), NotHeld
	if err := CheckLabels(a.Labels); err != nil {
		return a, err
	}
	if !validPriority(a.Priority) {
		return a, fmt.Errorf("invalid priority %d: must be between %d and %d", a.Priority, LowestPriority,
			HighestPriority)
	}
	if !a.bounded() {
		return a, fmt.Errorf("submission too large: its user, groups, queue and viewers exceed %d bytes", maxAdmission)
	}
	c := s.QueueConfig()
	if c == nil {
		a.Queue = ""
		return a, nil
	}
	q, err := c.choose(&a)
	if err != nil {
		return a, err
	}
	if q.MaxPriority != nil && a.Priority > *q.MaxPriority {
		return a, fmt.Errorf("%w: priority %d exceeds the maximum of %d in queue %s", ErrQueueDenied, a.Priority,
			*q.MaxPriority, q.Name)
	}
	a.Queue = q.Name
	return a, nil
}

func (c *QueueConfig) choose(a *Admission) (*QueueSpec, error) {
	if a.Queue == "" {
		q, ok := c.DefaultFor(a.Principal, a.Groups)
		if !ok {
			return nil, fmt.Errorf("%w: no queue admits user %q; ask an administrator for access", ErrQueueDenied,
				a.Principal)
		}
		return q, nil
	}
	q, ok := c.Queue(a.Queue)
	switch {
	case !ok:
		return nil, fmt.Errorf("%w: %q; %s", ErrUnknownQueue, clipTo(a.Queue, maxID), c.choices(a))
	case !q.Admits(a.Principal, a.Groups):
		return nil, fmt.Errorf("%w: user %q cannot submit to queue %s; %s", ErrQueueDenied, a.Principal, q.Name,
			c.choices(a))
	}
	return q, nil
}

// choices lists the first queues that admit a principal.
func (c *QueueConfig) choices(a *Admission) string {
	const most = 10
	var names []string
	for i := range c.Queues {
		if c.Queues[i].Admits(a.Principal, a.Groups) {
			names = append(names, c.Queues[i].Name)
		}
	}
	switch {
	case len(names) == 0:
		return "no queue admits this user"
	case len(names) > most:
		names = append(names[:most], "...")
	}
	return "available queues: " + strings.Join(names, ", ")
}

// admitApp completes the admission of a new application. One that a cluster-mode driver has started
// inherits the driver's, and may add viewers only where the driver has none. The longer
// ReplaceAfterMS of the two applies.
func (t *txn) admitApp(a *App) {
	own := a.Admission
	d, ok := t.drivers.Get([]byte(a.DriverID))
	if ok && (d.Admission.Principal != "" || d.Admission.Queue != "") {
		a.Admission = d.Admission
		if len(d.Admission.ViewUsers)+len(d.Admission.ViewGroups) == 0 {
			a.Admission.ViewUsers, a.Admission.ViewGroups = own.ViewUsers, own.ViewGroups
		}
	}
	if ok {
		a.Admission.ReplaceAfterMS = max(own.ReplaceAfterMS, d.Admission.ReplaceAfterMS)
		a.Admission.Uncharged = d.Admission.Uncharged
	}
	a.Admission = t.queued(a.QueueUser(), a.Admission)
}

// queued returns an admission that fits the effective configuration, which may have changed since
// the admission was decided.
func (t *txn) queued(user string, a Admission) Admission {
	c := t.counters.Queues.effective()
	if c == nil {
		a.Queue, a.Hold = "", NotHeld
	} else if t.queue(a.Queue) == nil {
		a.Queue = c.QueueFor(user, a).Name
	}
	return a
}

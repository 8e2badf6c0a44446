package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/files/queuefile"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// QueuesChanged says what enabling, disabling or applying a configuration has changed or would change.
type QueuesChanged struct {
	DryRun     bool          `json:"dryRun"`
	Changed    bool          `json:"changed"`
	WasEnabled bool          `json:"wasEnabled"`
	Enabled    bool          `json:"enabled"`
	Revision   uint64        `json:"revision"` // after the request; a dry run does not raise it
	Queues     []string      `json:"queues"`
	Changes    []QueueChange `json:"changes"` // compared with the stored configuration
	Moves      []QueueMove   `json:"moves"`
	Warnings   []string      `json:"warnings"`
}

// QueueChange is a difference between two configurations.
type QueueChange struct {
	Action string `json:"action"` // added, removed or changed
	Queue  string `json:"queue"`  // empty for a setting that belongs to no queue
	Key    string `json:"key"`
	Old    string `json:"old"` // empty if it was not set
	New    string `json:"new"`
}

// QueueMove is an application or a driver whose queue changes.
type QueueMove struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	User string `json:"user"`
	From string `json:"from"` // empty if queues were disabled
	To   string `json:"to"`
}

// QueueFile is the stored configuration as a queue file.
type QueueFile struct {
	Enabled  bool   `json:"enabled"`
	Revision uint64 `json:"revision"`
	File     string `json:"file"`
}

// PreviewQueues returns what would change if a configuration were enabled or, if it is nil, queues were
// disabled.
func (r *Reader) PreviewQueues(next *fsm.QueueConfig) *clusterpb.QueuesChangedReply {
	stored := r.state.QueueSettings()
	out := &clusterpb.QueuesChangedReply{WasEnabled: stored.Enabled, Enabled: next != nil, Revision: stored.Revision,
		Moves: r.queueMoves(next)}
	config, before := cmp.Or(next, &stored.Config), &stored.Config
	if stored.Revision == 0 && next != nil {
		before = nil
	}
	for _, c := range queuefile.Diff(before, config) {
		out.Changes = append(out.Changes,
			&clusterpb.QueueChange{Action: c.Action, Queue: c.Queue, Key: c.Key, Old: c.Old, New: c.New})
	}
	for i := range config.Queues {
		out.Queues = append(out.Queues, config.Queues[i].Name)
	}
	out.Changed = out.Enabled != out.WasEnabled || len(out.Changes) > 0
	if next != nil {
		out.Warnings = slices.Concat(r.capacityWarnings(next), r.accessWarnings(next))
	} else if held := r.countHeld(); held > 0 {
		out.Warnings = []string{"disabling queues resumes " + units.Plural(held, "held application")}
	}
	return out
}

// queueMoves returns the work that fsm.ConfigureQueues moves.
func (r *Reader) queueMoves(next *fsm.QueueConfig) (moves []*clusterpb.QueueMove) {
	add := func(id, name, user, from string, a fsm.Admission) (to string) {
		if next != nil {
			to = next.QueueFor(user, a).Name
		}
		if to != from {
			moves = append(moves, &clusterpb.QueueMove{Id: id, Name: name, User: user, From: from, To: to})
		}
		return to
	}
	ofDriver := map[string]string{}
	for d := range r.state.Drivers() {
		ofDriver[d.ID] = add(d.ID, cmp.Or(d.AppName, d.Program, d.MainClass), d.QueueUser(), d.Admission.Queue,
			d.Admission)
	}
	for a := range r.state.Apps() {
		admission := a.Admission
		admission.Queue = cmp.Or(ofDriver[a.DriverID], admission.Queue)
		add(a.ID, a.Name, a.QueueUser(), a.Admission.Queue, admission)
	}
	return moves
}

// countHeld counts a driver and its applications as one.
func (r *Reader) countHeld() (n int) {
	for d := range r.state.Drivers() {
		if d.Admission.Hold != fsm.NotHeld {
			n++
		}
	}
	for a := range r.state.Apps() {
		if a.Admission.Hold != fsm.NotHeld && a.DriverID == "" {
			n++
		}
	}
	return n
}

// capacityWarnings reports what the current workers cannot provide.
func (r *Reader) capacityWarnings(c *fsm.QueueConfig) (warnings []string) {
	capacity := r.state.MaxCapacity()
	var cores, memory, gpus float64 // guaranteed; not rounded, so that percentages add up
	add := func(sum *float64, absolute *int, percent float64, total int) {
		if absolute != nil {
			*sum += float64(*absolute)
		} else {
			*sum += percent / 100 * float64(total)
		}
	}
	for i := range c.Queues {
		q := &c.Queues[i]
		add(&cores, q.Guaranteed.Cores, q.Guaranteed.Percent, capacity.Cores)
		add(&memory, q.Guaranteed.MemoryMB, q.Guaranteed.Percent, capacity.MemoryMB)
		add(&gpus, q.Guaranteed.GPUs, q.Guaranteed.Percent, capacity.GPUs)
		if len(q.Labels) > 0 && !r.anyWorkerHas(q.Labels) {
			warnings = append(warnings, fmt.Sprintf("queue %s: no worker has the labels [%s], so its work cannot start",
				q.Name, strings.Join(q.Labels, ", ")))
		}
	}
	if all := (fsm.Amount{Cores: int(cores), MemoryMB: int(memory), GPUs: int(gpus)}); all.Cores > capacity.Cores ||
		all.MemoryMB > capacity.MemoryMB || all.GPUs > capacity.GPUs {
		warnings = append(warnings, fmt.Sprintf("the guarantees add up to %s, but the workers have %s",
			AmountText(all), cmp.Or(AmountText(capacity), "nothing")))
	}
	return warnings
}

func (r *Reader) anyWorkerHas(labels []string) bool {
	for w := range r.state.Workers() {
		if w.State == fsm.WorkerAlive && w.HasLabels(labels) {
			return true
		}
	}
	return false
}

// accessWarnings reports users who could not submit, and names that may be misspelt.
func (r *Reader) accessWarnings(c *fsm.QueueConfig) (warnings []string) {
	if _, open := c.DefaultFor("", nil); !open {
		warnings = append(warnings, "no queue is open to everyone: users whom no queue lists cannot submit")
	}
	users, groups, authenticated := r.knownNames()
	for i := range c.Queues {
		q := &c.Queues[i]
		if !authenticated { // any user name may come
			if len(q.Groups) > 0 {
				warnings = append(warnings,
					"queue "+q.Name+": users have no groups on a cluster without authentication")
			}
			continue
		}
		if names := missing(q.Users, users); names != "" {
			warnings = append(warnings, fmt.Sprintf("queue %s: unknown users: %s", q.Name, names))
		}
		if names := missing(q.Groups, groups); names != "" {
			warnings = append(warnings, fmt.Sprintf("queue %s: groups without a known member: %s", q.Name, names))
		}
	}
	return warnings
}

// knownNames returns the users and groups that have a record, a token or live work. Only clusters with
// authentication have records or tokens.
func (r *Reader) knownNames() (users, groups map[string]bool, authenticated bool) {
	users, groups = map[string]bool{"*": true}, map[string]bool{}
	add := func(user string, memberOf []string) {
		users[user] = true
		for _, g := range memberOf {
			groups[g] = true
		}
	}
	for u := range r.state.Users() {
		if _, active := r.state.User(u.Name); active {
			add(u.Name, slices.Concat(u.LocalGroups, u.ProviderGroups))
		}
		authenticated = true
	}
	for k := range r.state.Tokens() {
		if k.Check(r.now) == nil {
			add(k.User, k.Groups)
		}
		authenticated = true
	}
	for a := range r.state.Apps() {
		add(a.QueueUser(), a.Admission.Groups)
	}
	return users, groups, authenticated
}

// missing lists the first names that are not known.
func missing(names []string, known map[string]bool) string {
	const most = 10
	names = slices.DeleteFunc(list(names), func(name string) bool { return known[name] })
	if len(names) > most {
		names = append(names[:most], fmt.Sprintf("and %d more", len(names)-most))
	}
	return strings.Join(names, ", ")
}

// QueuesChangedOf converts a reply to JSON.
func QueuesChangedOf(reply *clusterpb.QueuesChangedReply) *QueuesChanged {
	return &QueuesChanged{DryRun: reply.GetDryRun(), Changed: reply.GetChanged(), WasEnabled: reply.GetWasEnabled(),
		Enabled: reply.GetEnabled(), Revision: reply.GetRevision(), Queues: list(reply.GetQueues()),
		Changes: each(reply.GetChanges(), func(c *clusterpb.QueueChange) QueueChange {
			return QueueChange{c.GetAction(), c.GetQueue(), c.GetKey(), c.GetOld(), c.GetNew()}
		}),
		Moves: each(reply.GetMoves(), func(m *clusterpb.QueueMove) QueueMove {
			return QueueMove{m.GetId(), m.GetName(), m.GetUser(), m.GetFrom(), m.GetTo()}
		}),
		Warnings: list(reply.GetWarnings())}
}

// QueueFileOf converts a reply to JSON.
func QueueFileOf(reply *clusterpb.ExportQueuesReply) *QueueFile {
	return &QueueFile{reply.GetEnabled(), reply.GetRevision(), reply.GetFile()}
}

// AppQueue returns the place that an admission gives an application or a driver.
func (r *Reader) AppQueue(id string, a fsm.Admission) *clusterpb.AppQueueReply {
	out := &clusterpb.AppQueueReply{Id: id, Queue: a.Queue, Priority: int32(a.Priority),
		Hold: holders[a.Hold]}
	if q := r.state.Queue(a.Queue); q != nil {
		out.PreemptedOnHold = q.Preemptible
	}
	return out
}

// AppMoved returns the result of moving an application or a driver.
func AppMoved(id string, reply *clusterpb.AppQueueReply) Result {
	return Result{ID: id, Done: "moved",
		Note: fmt.Sprintf("queue %s, priority %d", reply.GetQueue(), reply.GetPriority())}
}

// AppHeld returns the result of putting an application or a driver on hold.
func AppHeld(id string, reply *clusterpb.AppQueueReply) Result {
	if reply.GetPreemptedOnHold() {
		return Result{ID: id, Done: "held"}
	}
	return Result{ID: id, Done: "held",
		Note: "running executors are kept, because queue " + reply.GetQueue() + " is not preemptible"}
}

// AppResumed returns the result of releasing a hold.
func AppResumed(id string) Result { return Result{ID: id, Done: "resumed"} }

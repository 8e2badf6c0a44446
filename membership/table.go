package membership

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/hashicorp/memberlist"
)

// EventKind is what happened to a member.
type EventKind uint8

// The kinds.
const (
	Joined    EventKind = iota + 1 // it was not known, or has restarted (a larger Incarnation)
	Updated                        // its metadata or address changed
	Failed                         // no member could reach it
	Left                           // it announced that it leaves
	Suspected                      // it has not answered a probe; there is no event when it answers again
)

// String returns the kind in lower case.
func (k EventKind) String() string {
	switch k {
	case Joined:
		return "joined"
	case Updated:
		return "updated"
	case Failed:
		return "failed"
	case Left:
		return "left"
	case Suspected:
		return "suspected"
	}
	return fmt.Sprintf("event %d", uint8(k))
}

// Event is a change of a member other than this one.
type Event struct {
	Kind   EventKind
	Member Member // as last known
}

// Member is a member that seems alive.
type Member struct {
	Meta
	Addr string // gossip address, host:port
}

// table has the members that seem alive. The library calls its methods with a lock held, so they
// only record and return.
//
// The library knows incarnations by name, callers know ids: of several incarnations with one id,
// the newest counts.
type table struct {
	self string // name of this incarnation

	mu     sync.Mutex
	alive  map[string]Member // incarnations, by the library's name
	failed map[string]string // addresses of incarnations that failed, by name, to find them again after a partition
	queue  []Event
	wake   chan struct{} // capacity 1: the queue is not empty
	change chan struct{} // closes when the members change
}

// maxFailed bounds failed.
const maxFailed = 1024

var _ memberlist.EventDelegate = (*table)(nil)
var _ memberlist.AliveDelegate = (*table)(nil)

func newTable(self string) *table {
	return &table{
		self: self, alive: make(map[string]Member), failed: make(map[string]string),
		wake: make(chan struct{}, 1), change: make(chan struct{}),
	}
}

// addFailed adds addresses of members that may be alive, to try them from time to time.
func (t *table) addFailed(addrs []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, addr := range addrs {
		t.failed[addr] = addr
	}
}

// NotifyAlive implements memberlist.AliveDelegate: a member whose metadata cannot be decoded is
// ignored.
func (t *table) NotifyAlive(node *memberlist.Node) error {
	_, err := decodeMeta(node.Meta)
	return err
}

// NotifyJoin implements memberlist.EventDelegate.
func (t *table) NotifyJoin(node *memberlist.Node) { t.update(node) }

// NotifyUpdate implements memberlist.EventDelegate.
func (t *table) NotifyUpdate(node *memberlist.Node) { t.update(node) }

// update records a new or changed incarnation.
func (t *table) update(node *memberlist.Node) {
	meta, err := decodeMeta(node.Meta)
	if err != nil {
		return // NotifyAlive has refused it
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	before, known := t.newest(meta.ID)
	t.alive[node.Name] = Member{Meta: meta, Addr: node.Address()}
	delete(t.failed, node.Name)
	after, _ := t.newest(meta.ID)
	switch {
	case known && before == after:
		return
	case !known || before.Incarnation != after.Incarnation:
		t.queueEvent(node.Name, Event{Joined, after})
	default:
		t.queueEvent(node.Name, Event{Updated, after})
	}
}

// NotifyLeave implements memberlist.EventDelegate.
func (t *table) NotifyLeave(node *memberlist.Node) {
	t.mu.Lock()
	defer t.mu.Unlock()
	gone, known := t.alive[node.Name]
	if !known {
		return
	}
	before, _ := t.newest(gone.ID)
	delete(t.alive, node.Name)
	if !gone.Leaving && len(t.failed) < maxFailed {
		t.failed[node.Name] = gone.Addr
	}
	after, other := t.newest(gone.ID)
	switch {
	case other && before == after: // an older incarnation; the newer one is still alive
	case other:
		t.queueEvent(node.Name, Event{Updated, after})
	case gone.Leaving:
		t.queueEvent(node.Name, Event{Left, gone})
	default:
		t.queueEvent(node.Name, Event{Failed, gone})
	}
}

// newest returns the newest incarnation of id. The caller holds mu.
func (t *table) newest(id string) (found Member, known bool) {
	for _, m := range t.alive {
		if m.ID == id && (!known || m.Incarnation > found.Incarnation) {
			found, known = m, true
		}
	}
	return found, known
}

// queueEvent queues an event about an incarnation, unless it is this one. The caller holds mu.
func (t *table) queueEvent(name string, e Event) {
	close(t.change)
	t.change = make(chan struct{})
	if name == t.self {
		return
	}
	t.queue = append(t.queue, e)
	mailbox.Signal(t.wake)
}

// take returns the queued events.
func (t *table) take() []Event {
	t.mu.Lock()
	defer t.mu.Unlock()
	events := t.queue
	t.queue = nil
	return events
}

// members returns the newest incarnation of each id, in the order of ids.
func (t *table) members() []Member {
	t.mu.Lock()
	defer t.mu.Unlock()
	newest := make(map[string]Member, len(t.alive))
	for _, m := range t.alive {
		if known, ok := newest[m.ID]; !ok || m.Incarnation > known.Incarnation {
			newest[m.ID] = m
		}
	}
	list := make([]Member, 0, len(newest))
	for _, m := range newest {
		list = append(list, m)
	}
	slices.SortFunc(list, func(a, b Member) int { return strings.Compare(a.ID, b.ID) })
	return list
}

// watch returns a channel that closes when the members next change.
func (t *table) watch() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.change
}

// peers returns how many other incarnations are alive, the addresses of all that are alive, and
// those of failed ones.
func (t *table) peers() (others int, alive map[string]bool, lost []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	alive = make(map[string]bool, len(t.alive))
	for name, m := range t.alive {
		alive[m.Addr] = true
		if name != t.self {
			others++
		}
	}
	for name, addr := range t.failed {
		if alive[addr] {
			delete(t.failed, name) // another member has this address now
			continue
		}
		lost = append(lost, addr)
	}
	return others, alive, lost
}

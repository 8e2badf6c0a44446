package fsm

import (
	"fmt"
	"iter"
	"strings"

	"github.com/firesteel/firesteel/fsm/history"
)

// ServerKind is the type of a server that the masters run on demand.
type ServerKind string

const (
	// ConnectServer is a Spark Connect server.
	ConnectServer ServerKind = "connect"
	// HistoryServer is a Spark History Server.
	HistoryServer ServerKind = "history"
)

// ServerKey identifies a server. At most one server that is not being stopped has a given key.
type ServerKey struct {
	Kind ServerKind `cbor:"1,keyasint"`
	User string     `cbor:"2,keyasint,omitempty"`
	Name string     `cbor:"3,keyasint,omitempty"` // empty for a spare
}

// Spare reports whether the key is that of spare servers, which wait to be assigned to a user. User is then
// the owner for whom they are kept, or empty. Any number of spares may have the same key.
func (k ServerKey) Spare() bool { return k.Name == "" }

// Base returns the key without the suffix of its name. It is for records and masters before format 9: see
// Service.RequestedKey.
func (k ServerKey) Base() ServerKey {
	if i := strings.IndexAny(k.Name, "@+"); i > 0 && k.Kind == ConnectServer {
		k.Name = k.Name[:i]
	}
	return k
}

// Server marks a driver as an on-demand server. States share it, so it is replaced, not changed.
type Server struct {
	Key ServerKey `cbor:"1,keyasint"`
	// Port is where masters reach the server on its worker's host; 0 until it accepts connections.
	Port int `cbor:"2,keyasint,omitempty"`
	// Warm is set when a spare has run its warm-up queries.
	Warm bool `cbor:"3,keyasint,omitempty"`
	// Assigned is when a spare was assigned to its user; 0 for other servers.
	Assigned int64 `cbor:"4,keyasint,omitempty"`
	// Withdrawn is why the masters stopped it, see WithdrawServer.
	Withdrawn Withdrawal `cbor:"5,keyasint,omitempty"`
	// IdleSince is when it was found to be idle; 0 while it is in use. See SetServerIdle.
	IdleSince int64 `cbor:"140,keyasint,omitempty"`
	// CoresReleased is set while it is idle, and after that until it has reclaimed its cores.
	CoresReleased bool `cbor:"141,keyasint,omitempty"`
	// StoredRole is zero for a spare, a History Server, and before format 9. Read it through Role.
	StoredRole ServerRole `cbor:"90,keyasint,omitempty"`
}

// Withdrawal is the reason code of WithdrawServer.
type Withdrawal string

const (
	// WithdrawnUnplaced means that the server, or its first executor, found no capacity.
	WithdrawnUnplaced Withdrawal = "unplaced"
	// WithdrawnYielded means that other work needed the capacity of a spare.
	WithdrawnYielded Withdrawal = "yielded"
	// WithdrawnObsolete means that a spare was no longer wanted, or no longer usable.
	WithdrawnObsolete Withdrawal = "obsolete"
	// WithdrawnLeftGroup means that the user is no longer in a group whose files the server can use.
	WithdrawnLeftGroup Withdrawal = "left_group"
)

// Reason codes in Refusal.Message. Callers render them.
const (
	RefusalInvalidServer = "invalid_service"
	RefusalUnknownServer = "unknown_service"
	RefusalSpareUnusable = "spare_unusable" // assigned already, or not suitable for this user and queue
)

// MaxServerText is the maximum size of each part of a ServerKey, in bytes.
const MaxServerText = 256

// firesteelWorkerLabel is required of the worker of a server, since stock Spark workers lack the launcher.
// It is not a valid label, so no worker can announce it; see Worker.HasLabels.
const firesteelWorkerLabel = "(firesteel-worker)"

func (k ServerKey) valid() bool {
	return k.Kind != "" && max(len(k.Kind), len(k.User), len(k.Name)) <= MaxServerText
}

func (k ServerKey) prefix() []byte {
	return appendText(appendText(appendText(nil, string(k.Kind)), k.User), k.Name)
}

func serverIndexKey(d *Driver) []byte { return append(d.Server.Key.prefix(), seqKey(d.Seq)...) }

func (t *txn) indexServer(d *Driver) {
	if d.Workload() == WorkloadServer {
		t.servers.Insert(serverIndexKey(d), d.ID)
	}
}

func (t *txn) unindexServer(d *Driver) {
	if d.Workload() == WorkloadServer {
		t.servers.Delete(serverIndexKey(d))
	}
}

// liveServer returns the server with a key, unless it is being stopped. Spares are never found.
func (t *txn) liveServer(k ServerKey) (*Driver, bool) {
	for _, id := range list(&t.servers, k.prefix()) {
		if d, ok := t.drivers.Get([]byte(id)); ok && !d.Ending() && !k.Spare() {
			return d, true
		}
	}
	return nil, false
}

// Server returns the server with a key, unless it is being stopped. Spares are never found.
func (s *State) Server(k ServerKey) (*Driver, bool) {
	for d := range s.serversBelow(k.prefix()) {
		if !d.Ending() && !k.Spare() {
			return d, true
		}
	}
	return nil, false
}

// Servers returns the live servers by kind, user and name, including spares and those being stopped.
func (s *State) Servers() iter.Seq[*Driver] { return s.serversBelow(nil) }

func (s *State) serversBelow(prefix []byte) iter.Seq[*Driver] {
	return func(yield func(*Driver) bool) {
		for id := range prefixed(s.servers, prefix) {
			if d, ok := s.drivers.Get([]byte(id)); ok && !yield(d) {
				return
			}
		}
	}
}

// WithoutDrivers returns the state as it would be if some live drivers had ended, for planning.
func (s *State) WithoutDrivers(drivers []*Driver) *State {
	t := s.begin()
	t.history = history.Log{} // it shares memory with that of s
	for _, d := range drivers {
		if d, ok := t.driver(d.ID); ok {
			t.endDriver(d, DriverKilled, "", d.Submitted, keepAll)
		}
	}
	t.history = s.history
	return t.commit()
}

func (s *State) checkServers() (errs []error) {
	servers, live := 0, map[ServerKey]string{}
	for d := range s.Drivers() {
		if d.Workload() != WorkloadServer {
			continue
		}
		servers++
		if err := d.checkIdleness(); err != nil {
			errs = append(errs, err)
		}
		if id, _ := s.servers.Get(serverIndexKey(d)); id != d.ID {
			errs = append(errs, fmt.Errorf("server %s is not found by its key %+v", d.ID, d.Server.Key))
		}
		if k := d.Server.Key; !d.Ending() && !k.Spare() {
			if live[k] != "" {
				errs = append(errs, fmt.Errorf("servers %s and %s have the key %+v", live[k], d.ID, k))
			}
			live[k] = d.ID
		}
	}
	if servers != s.servers.Len() {
		errs = append(errs, fmt.Errorf("%d servers are live, %d are indexed", servers, s.servers.Len()))
	}
	return errs
}

package raftnode

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/raftnode/storage"
	"github.com/hashicorp/raft"
)

// movingSim is a cluster in virtual time whose members find each other by real handshakes over
// simulated sockets, and whose addresses change while they are down.
type movingSim struct {
	unfit sync.Map // errors by ID

	t      *testing.T
	net    *pipes
	dial   func(ctx context.Context, addr string) (net.Conn, error)
	stores map[string]storage.Store

	mu      sync.Mutex
	at      map[string]string   // where members are now
	hearsay map[string][]string // what gossip says, which may be wrong; nil: the truth
	nodes   map[string]*Node
	records map[string]*recorder
}

func newMovers(t *testing.T, at map[string]string) *movingSim {
	m := &movingSim{
		t: t, net: newPipes(), at: at,
		stores: map[string]storage.Store{}, nodes: map[string]*Node{}, records: map[string]*recorder{},
	}
	m.dial = m.net.dial
	for id := range at {
		store := raft.NewInmemStore()
		m.stores[id] = storage.Store{Logs: store, Stable: store, Snapshots: raft.NewInmemSnapshotStore()}
	}
	return m
}

// locate is what gossip suggests.
func (m *movingSim) locate(id string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.hearsay != nil {
		return m.hearsay[id]
	}
	return []string{m.at[id]}
}

func (m *movingSim) suggest(hearsay map[string][]string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hearsay = hearsay
}

func (m *movingSim) start(id string) {
	m.mu.Lock()
	addr := m.at[id]
	m.mu.Unlock()
	stream, err := newStream(m.net.listen(addr), "")
	if err != nil {
		m.t.Fatal(err)
	}
	stream.dialTCP = m.dial
	record := newRecorder()
	cfg := Config{
		ID: id, Machine: record, Logger: testLogger(m.t, id), Locate: m.locate,
		Unfit: func() error { v, _ := m.unfit.Load(id); err, _ := v.(error); return err },
		Fatal: func(err error) { m.t.Errorf("%s: fatal: %v", id, err) },
		Lead: func(ctx context.Context, _ uint64) error {
			for delay.For(ctx, 100*time.Millisecond) {
				if err := m.node(id).RecordAddresses(ctx); err != nil && ctx.Err() == nil {
					m.t.Logf("%s: %v", id, err)
				}
			}
			return nil
		},
	}
	cfg.setDefaults()
	logger := raftLogger(cfg.Logger)
	network := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: stream, MaxPool: 3, MaxRPCsInFlight: 1, Timeout: cfg.Profile.RPC, Logger: logger,
	})
	m.mu.Lock()
	defer m.mu.Unlock()
	n, err := start(cfg, parts{
		storage: m.stores[id], transport: network, stream: stream, logger: logger,
		identity: identity{NodeID: id, ClusterID: "c"},
	})
	if err != nil {
		m.t.Fatal(err)
	}
	m.nodes[id], m.records[id] = n, record
}

func (m *movingSim) node(id string) *Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.nodes[id]
}

func (m *movingSim) ids() []string { return slices.Sorted(maps.Keys(m.at)) }

// move stops all members and starts them at new addresses.
func (m *movingSim) move(at map[string]string) {
	m.stop()
	m.mu.Lock()
	m.at = at
	m.mu.Unlock()
	for _, id := range m.ids() {
		m.start(id)
	}
}

func (m *movingSim) stop() {
	for _, id := range m.ids() {
		n := m.node(id)
		n.close.Do(func() { n.closed = n.shutdown() }) // nothing is handed over
		if n.closed != nil {
			m.t.Errorf("stop %s: %v", id, n.closed)
		}
	}
}

// commits waits until the cluster has a leader that commits a command, within a minute of virtual
// time.
func (m *movingSim) commits(cmd string) *Node {
	m.t.Helper()
	for range 600 {
		for _, id := range m.ids() {
			if n := m.node(id); n != nil && n.ready.Load() != nil {
				if _, _, err := n.ApplyLocal(context.Background(), []byte(cmd)); err == nil {
					return n
				}
			}
		}
		time.Sleep(100 * time.Millisecond)
	}
	for _, id := range m.ids() {
		m.t.Logf("%s: %+v", id, m.node(id).Stats())
	}
	m.t.Fatalf("no leader commits %s", cmd)
	return nil
}

// records waits until every member's configuration has the present addresses.
func (m *movingSim) recorded() {
	m.t.Helper()
	want := fmt.Sprint(m.at)
	for _, id := range m.ids() {
		var got map[string]string
		for range 600 {
			got = map[string]string{}
			for _, s := range m.node(id).Servers() {
				if got[s.ID] = s.Addr; !s.Voter {
					m.t.Errorf("%s has lost its vote", s.ID)
				}
			}
			if fmt.Sprint(got) == want {
				break
			}
			time.Sleep(100 * time.Millisecond)
		}
		if fmt.Sprint(got) != want {
			m.t.Fatalf("%s has %v, want %v", id, got, want)
		}
	}
}

// TestAllAddressesChangeAtOnce: the members come back elsewhere, also at each other's old
// addresses, and still have all that was committed. The configuration has the new addresses
// afterwards, so that they find each other without gossip, too.
func TestAllAddressesChangeAtOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := newMovers(t, map[string]string{"m1": "10.0.0.1:7078", "m2": "10.0.0.2:7078", "m3": "10.0.0.3:7078"})
		var servers []Server
		for _, id := range m.ids() {
			m.start(id)
			servers = append(servers, Server{ID: id, Addr: m.at[id], Voter: true})
		}
		if err := m.node("m1").Bootstrap("c", servers); err != nil {
			t.Fatal(err)
		}
		m.commits("0")
		for i, at := range []map[string]string{
			{"m1": "10.0.1.1:7078", "m2": "10.0.1.2:7078", "m3": "10.0.1.3:7078"}, // all are new
			{"m1": "10.0.1.1:7078", "m2": "10.0.1.3:7078", "m3": "10.0.1.2:7078"}, // two are swapped
			{"m1": "10.0.1.3:7078", "m2": "10.0.1.2:7078", "m3": "10.0.1.1:7078"}, // all belong to other members
		} {
			m.move(at)
			m.commits(fmt.Sprint(i + 1))
			m.recorded()
			m.suggest(map[string][]string{}) // no suggestions
			m.move(at)
			m.commits(fmt.Sprint(i+1, " again"))
			m.suggest(nil)
		}
		last := m.commits("last")
		want := "[0 1 1 again 2 2 again 3 3 again last]"
		for _, id := range m.ids() {
			if err := m.node(id).WaitApplied(t.Context(), last.Stats().Applied); err != nil {
				t.Error(err)
			}
			if got := fmt.Sprint(m.records[id].order()); got != want {
				t.Errorf("%s has %s, want %s", id, got, want)
			}
		}
		m.stop()
		time.Sleep(time.Minute) // what is under way ends by its own limits
	})
}

// TestSuggestionsAreOnlySuggestions: gossip suggests the wrong process for every member, and no
// process there answers for another member.
func TestSuggestionsAreOnlySuggestions(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		at := map[string]string{"m1": "10.0.0.1:7078", "m2": "10.0.0.2:7078", "m3": "10.0.0.3:7078"}
		m := newMovers(t, at)
		m.suggest(map[string][]string{"m2": {at["m3"]}, "m3": {at["m2"], at["m1"]}})
		m.start("m1")
		m.start("m3")
		n := m.node("m1")
		servers := []Server{{"m1", at["m1"], true}, {"m2", at["m2"], true}, {"m3", at["m3"], true}}
		if err := n.Bootstrap("c", servers); err != nil {
			t.Fatal(err)
		}
		m.mu.Lock()
		m.nodes["m2"] = n // not started
		m.mu.Unlock()
		m.commits("with m3")
		_, err := n.DialMember(t.Context(), "m2")
		if !errors.Is(err, ErrWrongMember) || !errors.Is(err, syscall.ECONNREFUSED) ||
			!strings.Contains(err.Error(), "this is m3 of") {
			t.Errorf("connecting to m2: %v", err)
		}
		m.mu.Lock()
		delete(m.nodes, "m2")
		delete(m.at, "m2")
		m.mu.Unlock()
		m.stop()
		time.Sleep(time.Minute)
	})
}

func TestGreetings(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		wanted handshake
		here   [2]string // cluster, member
		taken  bool
	}{
		{handshake{"c", "m1", false}, [2]string{"c", "m1"}, true},
		{handshake{"", "m1", false}, [2]string{"c", "m1"}, true},
		{handshake{"c", "m1", false}, [2]string{"", "m1"}, true}, // it is about to be added
		{handshake{"c", "m1", false}, [2]string{"d", "m1"}, false},
		{handshake{"c", "m1", false}, [2]string{"c", "m2"}, false},
		{handshake{}, [2]string{"c", "m1"}, false},
		{handshake{"c", "m1", true}, [2]string{"c", "m1"}, true},
		{handshake{"c", "m1", true}, [2]string{"", "m1"}, false}, // another process with its id, perhaps
		{handshake{"", "m1", true}, [2]string{"", "m1"}, true},   // before there is a cluster
	} {
		if refusal := tt.wanted.refusal(tt.here[0], tt.here[1]); (refusal == "") != tt.taken {
			t.Errorf("%+v at %v: %q", tt.wanted, tt.here, refusal)
		}
	}
	w := memberAddresses{"a/b", "h1:1", []string{"[::1]:2", "h3:3"}}
	if got := parseMemberAddresses(w.key()); fmt.Sprint(got) != fmt.Sprint(w) {
		t.Errorf("%+v becomes %+v", w, got)
	}
	if got := plainAddress(recordedAddress("a/b", string(recordedAddress("a/b", "h:1")))); got != "h:1" {
		t.Error(got)
	}
}

package master

import (
	"context"
	"errors"
	"iter"
	"net"
	"path/filepath"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/master/quorum/progress"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/testcluster"
)

func testConfig(t *testing.T, id, dir string) Config {
	t.Helper()
	spark, err := testcluster.SparkSettings()
	if err != nil {
		t.Fatal(err)
	}
	return Config{ID: id, DataDir: filepath.Join(dir, id), Spark: spark, BootstrapExpect: 1, Profile: "fast",
		Logger: fsmtest.Logger().With("master", id), progressDeps: ignoreLockout}
}

// ignoreLockout is needed because scripted workers respond to probes but send no heartbeats.
func ignoreLockout(d *progress.Deps) { d.LockedOut = func() (bool, bool) { return false, false } }

func open(t *testing.T, cfg Config) *Master {
	t.Helper()
	m, err := Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := m.Close(); err != nil {
			t.Errorf("close %s: %v", cfg.ID, err)
		}
	})
	return m
}

// openOne starts a cluster of one master.
func openOne(t *testing.T, change ...func(*Config)) *Master {
	t.Helper()
	cfg := testConfig(t, "m1", t.TempDir())
	cfg.stallLimit = patience // on a busy host, a slow write would end the term
	for _, f := range change {
		f(&cfg)
	}
	m := open(t, cfg)
	leads(t, m)
	return m
}

// openThree starts a cluster of three. Its timeouts are long, so that a busy host does not cause an
// election.
func openThree(t *testing.T, change ...func(*Config)) []*Master {
	t.Helper()
	c := newCluster(t, 3, func(cfg *Config) {
		cfg.RPCPort = 0
		cfg.Profile, cfg.stallLimit = "wan", patience
		for _, f := range change {
			f(cfg)
		}
	})
	if err := c.Start(c.IDs()...); err != nil {
		t.Fatal(err)
	}
	out := c.Masters()
	leaderOf(t, out)
	for _, m := range out {
		eventually(t, m, "it knows the others", func(*fsm.State) bool {
			return len(m.node.Servers()) == 3 &&
				m.node.LeaderID() != ""
		})
	}
	return out
}

// newCluster configures n masters that expect a cluster of three. They are closed when the test ends.
func newCluster(t *testing.T, n int, change func(*Config)) *testcluster.Cluster[Config, *Master] {
	t.Helper()
	c, err := testcluster.New(t.TempDir(), n, func(m testcluster.Member) Config {
		cfg := testConfig(t, m.ID, filepath.Dir(m.DataDir))
		cfg.BootstrapExpect, cfg.RPCPort, cfg.GossipPort, cfg.Join = 3, m.RPCPort, m.GossipPort, m.Join
		change(&cfg)
		return cfg
	}, func(cfg Config) (*Master, error) { return open(t, cfg), nil })
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// freePorts finds ports that are free for TCP and UDP, and stay so while a master restarts.
func freePorts(t *testing.T, n int) []int {
	t.Helper()
	ports, err := proc.Ports(n)
	if err != nil {
		t.Fatal(err)
	}
	return ports
}

// leads waits until a master has begun its term as the leader.
func leads(t *testing.T, m *Master) {
	t.Helper()
	leadingTerm(t, []*Master{m})
}

// leader waits until one of the masters has begun its term as the leader, and returns it.
func leaderOf(t *testing.T, masters []*Master) *Master {
	t.Helper()
	return leadingTerm(t, masters).m
}

func leadingTerm(t *testing.T, masters []*Master) *leader {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for {
		for _, m := range masters {
			if d := m.leader.Load(); d != nil && d.ctx.Err() == nil {
				return d
			}
		}
		if !delay.For(ctx, time.Millisecond) { // no event reports that the leader is ready
			t.Fatal("no leader")
		}
	}
}

// follower returns a master that does not lead.
func follower(t *testing.T, masters []*Master) *Master {
	t.Helper()
	l := leaderOf(t, masters)
	for _, m := range masters {
		if m != l {
			return m
		}
	}
	t.Fatal("no follower")
	return nil
}

// eventually waits until a master's state is as it should be.
func eventually(t *testing.T, m *Master, what string, ok func(s *fsm.State) bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	_, sub := m.fsm.Subscribe()
	defer sub.Close()
	for !ok(m.fsm.State()) {
		wait, stop := context.WithTimeout(ctx, 20*time.Millisecond) // some conditions are not the state's alone
		_, _, _ = sub.Next(wait)
		stop()
		if ctx.Err() != nil {
			t.Fatalf("%s: it did not come to that", what)
		}
	}
}

func lastOf[T any](seq iter.Seq[T]) (out T, ok bool) {
	for v := range seq {
		out, ok = v, true
	}
	return out, ok
}

func ended(s *fsm.State) (*fsm.App, bool) {
	c, ok := lastOf(s.CompletedApps())
	if !ok {
		return nil, false
	}
	return c.App, true
}

func TestOpenThatFailsLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	for _, tt := range []struct {
		name   string
		change func(*Config)
	}{
		{"Spark port taken", func(c *Config) { c.Spark.Port = taken.Addr().(*net.TCPAddr).Port }},
		{"gossip port taken", func(c *Config) { c.GossipPort = taken.Addr().(*net.TCPAddr).Port }},
		{"profile", func(c *Config) { c.Profile = "leisurely" }},
		{"id pattern", func(c *Config) { c.Spark.AppIDPattern = "app-%s-%x" }},
	} {
		cfg := testConfig(t, "m1", t.TempDir())
		tt.change(&cfg)
		m, err := Open(t.Context(), cfg)
		if err == nil {
			t.Errorf("%s: opened", tt.name)
			m.Close()
		}
	}
}

func TestCloseTwice(t *testing.T) {
	t.Parallel()
	m := openOne(t)
	if err := errors.Join(m.Close(), m.Close()); err != nil {
		t.Error(err)
	}
	if _, err := propose[none](t.Context(), m, &fsm.ClearCompleted{}); !errors.Is(err, raftnode.ErrClosed) {
		t.Errorf("a command to a closed master: %v", err)
	}
}

func TestWaitWorkers(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	cfg := testConfig(t, "m1", dir)
	cfg.RPCPort = freePorts(t, 1)[0]
	first := open(t, cfg)
	leads(t, first)
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	m := open(t, cfg) // nothing is written after a restart, so no event reports a change
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := m.WaitWorkers(ctx, 0); err != nil {
		t.Error(err)
	}
	short, stop := context.WithCancel(ctx)
	stop()
	if err := m.WaitWorkers(short, 1); !errors.Is(err, context.Canceled) {
		t.Errorf("no worker, and %v", err)
	}
}

// A master with a log may be elected while its ports and gossip are still being opened, which the
// leader needs.
func TestLeaderWaitsForTheEndpoints(t *testing.T) {
	t.Parallel()
	m := &Master{opened: make(chan struct{})} // nothing else is there yet
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := m.lead(ctx, 1); err != nil {
		t.Error(err)
	}
}

package master

import (
	"context"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// A cluster has its id from the first moment in which anybody leads it.
func TestClusterHasAnIDBeforeItHasALeader(t *testing.T) {
	t.Parallel()
	m := open(t, testConfig(t, "m1", t.TempDir()))
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for {
		changed := m.node.Watch()
		if c := m.quorum.Cluster(); c.Leader != "" {
			if c.ClusterID == "" {
				t.Errorf("%s leads a cluster without an id", c.Leader)
			}
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			t.Fatal("no leader")
		}
	}
}

// A master that has formed a cluster of its own by mistake is not added to another one. Both of
// them and the operator are told why, and what to do; that done, it is added.
func TestMasterOfAnotherClusterIsNotAdded(t *testing.T) {
	t.Parallel()
	dir, ports := t.TempDir(), freePorts(t, 1)
	first := testConfig(t, "m1", dir)
	first.GossipPort = ports[0]
	m1 := open(t, first)
	leads(t, m1)

	cfg := testConfig(t, "m2", dir)
	m2 := open(t, cfg) // the mistake: no --join
	leads(t, m2)
	if err := m2.Close(); err != nil {
		t.Fatal(err)
	}
	cfg.Join = []string{net.JoinHostPort("127.0.0.1", strconv.Itoa(ports[0]))}
	m2 = open(t, cfg)
	eventually(t, m1, "the operator is told", func(*fsm.State) bool {
		s, err := m1.admin.Status(t.Context(), &clusterpb.ClusterStatusRequest{})
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range s.GetMasters() {
			if m.GetId() == "m2" {
				return !m.GetMember() && strings.Contains(m.GetProblem(), m2.node.ClusterID()) &&
					strings.Contains(m.GetProblem(), "empty its --data-dir")
			}
		}
		return false
	})
	if n := len(m1.node.Servers()); n != 1 {
		t.Errorf("%d masters are members", n)
	}

	if err := m2.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(cfg.DataDir); err != nil {
		t.Fatal(err)
	}
	m2 = open(t, cfg)
	eventually(t, m2, "it is added", func(*fsm.State) bool {
		return len(m2.node.Servers()) == 2 && m2.node.ClusterID() == m1.node.ClusterID()
	})
	eventually(t, m2, "no master has a problem", func(*fsm.State) bool {
		return !slices.ContainsFunc(m2.quorum.Cluster().Masters,
			func(m view.MasterInfo) bool { return m.Problem != "" || !m.Member })
	})
}

// A master that waits to be added says so itself, since no other master can.
func TestWaitingMasterSaysWhy(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t, "m2", t.TempDir())
	cfg.Join = []string{"127.0.0.1:1"}
	m := open(t, cfg)
	eventually(t, m, "it says why it waits", func(*fsm.State) bool {
		c := m.quorum.Cluster()
		return len(c.Masters) == 1 && strings.Contains(c.Masters[0].Problem, "--join names other masters")
	})
}

// A second process with the id of a master that is there does not take its place in what the
// operator sees.
func TestSecondMasterWithAnIDIsShown(t *testing.T) {
	t.Parallel()
	ports := freePorts(t, 1)
	first := testConfig(t, "m1", t.TempDir())
	first.GossipPort = ports[0]
	m1 := open(t, first)
	leads(t, m1)
	join := func() *Master {
		cfg := testConfig(t, "m2", t.TempDir())
		cfg.BootstrapExpect, cfg.Join = 0, []string{net.JoinHostPort("127.0.0.1", strconv.Itoa(ports[0]))}
		return open(t, cfg)
	}
	m2 := join()
	eventually(t, m2, "it is added", func(*fsm.State) bool {
		return m2.node.ClusterID() != "" &&
			len(m1.node.Servers()) == 2
	})
	second := join()
	eventually(t, m1, "both are shown", func(*fsm.State) bool {
		s, err := m1.admin.Status(t.Context(), &clusterpb.ClusterStatusRequest{})
		if err != nil {
			t.Fatal(err)
		}
		var member, other bool
		for _, m := range s.GetMasters() {
			member = member || m.GetId() == "m2" && m.GetMember() && m.GetRpc() == m2.node.Addr()
			other = other || m.GetId() == "m2" && !m.GetMember() && m.GetRpc() == second.node.Addr() &&
				strings.Contains(m.GetProblem(), "same --id")
		}
		return member && other
	})
	// Gossip shows both in no certain order, and each process again whenever it says something new.
	m1.quorum.Gossiped(membership.Event{Member: memberAt(t, m1, second)})
	want := local(m2.sparkPort)
	if url := m1.quorum.MastersURL(); !strings.HasSuffix(url, ","+want) {
		t.Errorf("drivers are told of %s, not of m2 at %s", url, want)
	}
	for _, a := range m1.quorum.MasterAddresses().GetMasters() {
		if a.GetId() == "m2" && a.GetSpark() != want {
			t.Errorf("workers are told of m2 at %s, not at %s", a.GetSpark(), want)
		}
	}
	if at := m1.quorum.Locate("m2"); !slices.Equal(at, []string{m2.node.Addr()}) {
		t.Errorf("Raft looks for m2 at %s", at)
	}
}

// memberAt is a master as another one's gossip shows it.
func memberAt(t *testing.T, seenBy, of *Master) membership.Member {
	t.Helper()
	for _, g := range seenBy.gossip.Masters() {
		if g.RaftAddr == of.node.Addr() {
			return g
		}
	}
	t.Fatalf("%s is not in gossip", of.node.Addr())
	return membership.Member{}
}

// Package gray injects gray failures into the reference deployment: faults that leave a daemon running,
// but unable to do its work. Most need root. scripts/chaos and scripts/bench share them.
package gray

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// MasterRoundTrip is the delay of [Site.DelayMasters].
const MasterRoundTrip = 80 * time.Millisecond

const sparkPort, rpcPort = 7077, 7078

// recoveryTimeout detects a cluster that stays broken after a fault.
const recoveryTimeout = time.Minute

// Site is a deployment into which faults are injected. Its methods end the scope if they fail.
type Site struct {
	*reference.Deployment
	// Dropped counts the packets that its faults have dropped.
	Dropped uint64

	t            scope.T
	futureDaemon string // the path of a clusterd whose clock is ahead
}

// Fault injects a fault that concerns a master, and returns the function that ends it.
type Fault func(*Site, *cluster.Master) (undo func())

// On returns the site of a deployment that belongs to t.
func On(t scope.T, d *reference.Deployment) *Site { return &Site{Deployment: d, t: t} }

func (s *Site) must(err error) { scope.Must(s.t, err) }

// AwaitHealthy waits until all masters are healthy voters, and returns the leader.
func (s *Site) AwaitHealthy() (leader cluster.View) {
	ctx, cancel := context.WithTimeout(s.t.Context(), recoveryTimeout)
	defer cancel()
	s.must(client.Poll(ctx, "three healthy masters", func(ctx context.Context) (err error) {
		if leader, err = s.WaitLeader(ctx, 0); err != nil {
			return err
		}
		for _, v := range s.Views(ctx) {
			if v.Err != nil || v.Term != leader.Term || v.Leader != leader.Leader {
				return fmt.Errorf("%s reports %v: %v", v.Master.ID, v.Cluster, v.Err)
			}
		}
		if !leader.Healthy || leader.FailureTolerance == 0 {
			return errors.New(leader.String())
		}
		return nil
	}))
	return leader
}

// awaitSuccessor waits until another master has replaced a leader.
func (s *Site) awaitSuccessor(old cluster.View) {
	ctx, cancel := context.WithTimeout(s.t.Context(), recoveryTimeout)
	defer cancel()
	_, err := s.WaitLeader(ctx, old.Term+1)
	s.must(err)
}

// SilenceDNSServer silences the first of the two DNS servers, and kills and restarts a master.
func (s *Site) SilenceDNSServer(m *cluster.Master) (undo func()) { return s.silenceDNS(1, m) }

// SilenceDNS silences both DNS servers, and kills and restarts a master.
func (s *Site) SilenceDNS(m *cluster.Master) (undo func()) { return s.silenceDNS(2, m) }

func (s *Site) silenceDNS(servers int, m *cluster.Master) (undo func()) {
	s.SetSilentDNSServers(servers)
	s.must(errors.Join(m.Kill(), m.Start()))
	return func() { s.SetSilentDNSServers(0) }
}

// BlockLog stops the reader of a master's log pipe.
func (s *Site) BlockLog(m *cluster.Master) (undo func()) {
	s.must(m.Process().BlockOutput())
	return func() { s.must(m.Process().ResumeOutput()) }
}

// CloseLog ends the reader of a master's log pipe.
func (s *Site) CloseLog(m *cluster.Master) (undo func()) {
	s.must(m.Process().CloseOutput())
	return func() { s.must(m.Process().ResumeOutput()) }
}

// BlackHole drops a master's full-size packets, and submits a driver whose log entry needs one.
func (s *Site) BlackHole(m *cluster.Master) (undo func()) { return s.blackHole(m, s.Net().DropLarge) }

// InboundBlackHole is BlackHole for the packets that a master receives.
func (s *Site) InboundBlackHole(m *cluster.Master) (undo func()) {
	return s.blackHole(m, s.Net().DropLargeTo)
}

// TwoWayBlackHole is BlackHole in both directions, as behind a switch port with a lower MTU.
func (s *Site) TwoWayBlackHole(m *cluster.Master) (undo func()) {
	return s.blackHole(m, s.Net().DropLarge, s.Net().DropLargeTo)
}

func (s *Site) blackHole(m *cluster.Master, drops ...func(*netns.Host, uint16) error) (undo func()) {
	heal, before := s.healing(m), s.AwaitHealthy()
	for _, drop := range drops {
		s.must(drop(m.Host(), netns.MTU-50))
	}
	large := s.PendingDriver().With("spark.example.padding", strings.Repeat("x", 12<<10))
	key, servers := fmt.Sprint("large-", time.Now().UnixNano()), s.RESTServers(s.Ana.Token)
	var id string
	submitted := make(chan error, 1)
	go func() {
		var err error
		id, _, err = client.SubmitWithRetry(s.t.Context(), servers, 0, large, key)
		submitted <- err
	}()
	return func() {
		if before.Master == m { // small jobs may run although it stays
			s.awaitSuccessor(before)
		}
		heal()
		s.AwaitHealthy()
		s.must(<-submitted)
		s.Ana.Output("clusterctl driver kill " + id)
	}
}

// workerHosts returns the hosts of the static workers, followed by that of the pool if there is one.
func (s *Site) workerHosts() (hosts []*netns.Host) {
	for _, w := range s.Workers {
		hosts = append(hosts, w.Host())
	}
	if pool := s.Host("pool"); pool != nil {
		hosts = append(hosts, pool.Link())
	}
	return hosts
}

// CutFromWorkers drops all packets between a master and the workers.
func (s *Site) CutFromWorkers(m *cluster.Master) (undo func()) {
	heal := s.healing(m)
	s.must(s.Net().Cut([]*netns.Host{m.Host()}, s.workerHosts()))
	return heal
}

// FirewallWorkers keeps the workers from connecting to a master, which can still connect to them.
func (s *Site) FirewallWorkers(m *cluster.Master) (undo func()) {
	return s.firewall(s.workerHosts(), m)
}

// FirewallOneWorker is FirewallWorkers for the first worker.
func (s *Site) FirewallOneWorker(m *cluster.Master) (undo func()) {
	return s.firewall(s.workerHosts()[:1], m)
}

func (s *Site) firewall(workers []*netns.Host, m *cluster.Master) (undo func()) {
	heal := s.healing(m)
	for _, w := range workers {
		s.must(s.Net().DropToPort(w, m.Host(), sparkPort))
		s.must(s.Net().DropToPort(w, m.Host(), rpcPort))
	}
	return heal
}

// FirewallRPC keeps all hosts from connecting to a master's port for gRPC and Raft.
func (s *Site) FirewallRPC(m *cluster.Master) (undo func()) {
	heal := s.healing(m)
	for _, h := range s.Net().Hosts() {
		s.must(s.Net().DropToPort(h, m.Host(), rpcPort))
	}
	return heal
}

// healing returns the function that ends a network fault of a master, which is about to begin. If that
// master is the leader and no packet is dropped, the fault had no effect, and the function fails.
func (s *Site) healing(m *cluster.Master) (undo func()) {
	leading := s.AwaitHealthy().Master == m
	return func() {
		dropped, err := s.Net().Heal()
		s.must(err)
		if s.Dropped += dropped; leading && dropped == 0 {
			s.t.Fatalf("the fault of leader %s has dropped no packet", m.ID)
		}
	}
}

// ExhaustDescriptors lets a master open no further file or socket.
func (s *Site) ExhaustDescriptors(m *cluster.Master) (undo func()) {
	prlimit := func(args ...string) string {
		args = append([]string{"prlimit", "--pid", strconv.Itoa(m.Process().PID())}, args...)
		out, err := s.Host(m.ID).Sudo(reference.MasterAccount, args...).CombinedOutput()
		if err != nil {
			s.t.Fatalf("%v on %s: %v: %s", args, m.ID, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	before := prlimit("--nofile", "--noheadings", "--output=SOFT")
	prlimit("--nofile=3:")
	return func() { prlimit("--nofile=" + before + ":") }
}

// DelayMasters adds [MasterRoundTrip] between all masters.
func (s *Site) DelayMasters(*cluster.Master) (undo func()) {
	var hosts []*netns.Host
	for _, m := range s.Masters {
		hosts = append(hosts, m.Host())
	}
	end, err := s.Net().Delay(hosts, hosts, MasterRoundTrip)
	s.must(err)
	return func() { s.must(end()) }
}

// hangMount covers a directory with a FUSE file system that has no server, until its input is closed.
const hangMount = `exec 3<>/dev/fuse
mount -i -c -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0,allow_other hung "$0"
echo mounted
cat
umount -i -c -l "$0"`

// HangStorage blocks every call into the shared file system on the first worker, like an NFS server that
// has stopped responding.
func (s *Site) HangStorage(*cluster.Master) (undo func()) {
	cmd := s.Host(s.Workers[0].ID).Sudo("root", "sh", "-ec", hangMount, s.Shared())
	var stderr strings.Builder
	cmd.Stderr = &stderr
	hold, err := cmd.StdinPipe()
	s.must(err)
	mounted, err := cmd.StdoutPipe()
	s.must(err)
	s.must(cmd.Start())
	if !bufio.NewScanner(mounted).Scan() {
		s.t.Fatalf("mount a FUSE file system: %v: %s", cmd.Wait(), &stderr)
	}
	return func() { s.must(errors.Join(hold.Close(), cmd.Wait())) }
}

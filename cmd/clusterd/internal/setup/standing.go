package setup

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/worker/uplink/discovery"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Files in the worker's data directory.
const (
	workerIDFile       = "worker-id"
	learnedMastersFile = "masters.json"
)

// service is the master or the worker of this host, as it was at the start of a run.
type service struct {
	role      authority.Role
	unit, dir string
	// joined is set if it has a certificate with which it continues.
	joined bool
	// unusable is why the cluster does not accept its identity, which this run then sets aside.
	unusable string
}

func (h *host) services() []*service { return []*service{&h.master, &h.worker} }

// isRequested reports whether the command line asks for a service.
func (h *host) isRequested(s *service) bool {
	if s.role == authority.Master {
		return len(h.Masters) > 0 || h.tokenRole == s.role
	}
	return h.Worker || h.tokenRole == s.role
}

// examine asks the cluster about the services that have a certificate. If no master responds, they keep their
// identities, and verify decides the outcome.
func (h *host) examine() error {
	h.skipRetired()
	if h.restored != nil { // the cluster does not exist yet
		return nil
	}
	for _, s := range h.services() {
		if !s.joined {
			continue
		}
		cluster, err := h.ask(s)
		// A daemon renews an expired certificate by itself, so only a token replaces that.
		isReplaced := status.Code(err) == codes.Unauthenticated && h.tokenRole == s.role
		switch {
		case join.IsRevoked(err), isReplaced:
			s.unusable = "the cluster rejects its certificate: " + status.Convert(err).Message()
		case err == nil && s.role == authority.Master:
			h.cluster = cluster
			h.compareMaster(cluster)
		case err == nil:
			h.cluster = cmp.Or(h.cluster, cluster) // a master is told more than a worker
			h.compareWorker(cluster.GetWorker())
		}
	}
	for _, s := range h.services() {
		if s.joined && h.copyOf != "" { // one service's evidence holds for both
			s.unusable = "this host is a copy of " + h.copyOf + ", which is running with the same identity"
		}
		s.joined = s.joined && s.unusable == ""
	}
	return h.checkReadmission()
}

// skipRetired leaves out a disabled service beside an enabled one, unless the command line asks for it. Setup does not
// enable it, because the administrator may have retired it.
func (h *host) skipRetired() {
	hasEnabled := slices.ContainsFunc(h.services(), func(s *service) bool { return s.joined && h.isEnabled(s.unit) })
	for _, s := range h.services() {
		if s.joined && !h.isEnabled(s.unit) && !h.record.isPending("start "+string(s.role)) {
			h.note("%s is disabled. To start it, run systemctl enable --now %[1]s.", s.unit)
			s.joined = h.isRequested(s) || !hasEnabled
		}
	}
}

// compareWorker looks for evidence that a worker with a valid certificate has moved, or is a copy.
func (h *host) compareWorker(w *clusterpb.MemberWorker) {
	if !isConnected(w) || !h.isForeign(w.GetHost()) {
		return
	}
	// A readdressed worker stays registered at its earlier address while it runs, and for some seconds afterwards.
	if h.listensOn(w.GetHost()) {
		h.redirectsWorker = true
		return
	}
	// A token decides the case of an original behind a firewall, unless a master's data depends on the decision.
	isDecidedByToken := h.Join != "" && !h.master.joined
	if isDecidedByToken || h.answers(w.GetHost()) {
		h.copyOf = w.GetHost()
	}
}

// compareMaster looks for evidence that a master with a valid certificate is not the member that it claims to be.
func (h *host) compareMaster(cluster *clusterpb.CheckJoinReply) {
	if own := raftnode.ClusterIDOf(h.path(masterDir)); own != "" && own != cluster.GetClusterId() {
		h.master.unusable = "the cluster was restored from a backup without it"
		return
	}
	for _, m := range cluster.GetMasters() {
		isElsewhere := m.GetId() == h.record.ID && m.GetRpc() != "" && h.isForeign(hostOf(m.GetRpc()))
		if isElsewhere && h.reachable(h.ctx, m.GetRpc()) == nil {
			h.copyOf = hostOf(m.GetRpc())
		}
	}
}

// answers reports whether a host exists: it accepts or refuses a connection.
func (h *host) answers(name string) bool {
	err := h.reachable(h.ctx, net.JoinHostPort(config.Unbracket(name), join.DefaultPort))
	return err == nil || errors.Is(err, syscall.ECONNREFUSED)
}

func isConnected(w *clusterpb.MemberWorker) bool { return w != nil && !w.GetSilent() }

// checkReadmission returns an error for a service with an unusable identity, unless the command line replaces it.
func (h *host) checkReadmission() error {
	var problems []error
	for _, s := range h.services() {
		admitsItself := s.role == authority.Worker && h.Worker && h.master.joined
		switch {
		case s.unusable == "":
		case h.Join != "", admitsItself:
			h.note("The %s on this host is not a member, because %s.", s.role, s.unusable)
		default:
			problems = append(problems, fmt.Errorf("%s is not a member: %s. To add it, get a TOKEN from clusterctl "+
				"tokens create --role %[1]s, and run clusterd setup --join TOKEN@HOST. To retire it, run systemctl "+
				"disable --now %[3]s", s.role, s.unusable, s.unit))
		}
	}
	return errors.Join(problems...)
}

// ask returns the cluster as a service sees it. The masters of the command line are asked first, because those that
// the host remembers may belong to a cluster that a restore has replaced.
func (h *host) ask(s *service) (*clusterpb.CheckJoinReply, error) {
	own, err := authority.Load(h.credentialsIn(s.dir))
	if err != nil {
		return nil, err
	}
	if named := slices.Concat(h.invitation.Masters, atPort(h.CurrentMasters, join.DefaultPort)); len(named) > 0 {
		if cluster, err := h.checkMember(h.ctx, own, named, h.workerID()); hasResponded(err) {
			return cluster, err
		}
	}
	return h.checkMember(h.ctx, own, h.rememberedMasters(own), h.workerID())
}

// hasResponded reports whether an error of ask, which may be nil, is the response of a master.
func hasResponded(err error) bool { return status.Code(err) != codes.Unknown }

// rememberedMasters returns the gRPC addresses at which this host has known masters.
func (h *host) rememberedMasters(own *authority.Credentials) []string {
	hosts := slices.Clone(h.record.Site.Masters)
	if h.record.Master {
		hosts = append(hosts, h.record.Address)
	}
	for _, address := range slices.Concat(own.Bundle().Seeds, h.record.SparkAddresses, h.mastersOfWorker()) {
		hosts = append(hosts, hostOf(address))
	}
	addresses := atPort(hosts, join.DefaultPort)
	// Masters that were installed by hand may have another port.
	if first, err := join.ParseInvitation(h.workerConf.get(token.Variable), authority.Worker); err == nil {
		addresses = append(addresses, first.Masters...)
	}
	return sortedSet(addresses)
}

// mastersOfWorker returns the Spark addresses at which the worker looks for masters.
func (h *host) mastersOfWorker() []string {
	configured, err := discovery.ParseMasterURL(h.workerConf.get("MASTERS"))
	if err != nil || !h.record.Worker {
		return nil
	}
	list := discovery.NewMasterList(configured)
	_ = list.Load(h.path(workerDir, learnedMastersFile)) // the worker does without a corrupt file too
	_, learned, _ := list.Addresses()
	return slices.Concat(configured, learned)
}

// workerID returns "" if the worker has never started.
func (h *host) workerID() string {
	id, _ := os.ReadFile(h.path(workerDir, workerIDFile))
	return strings.TrimSpace(string(id))
}

func atPort(hosts []string, port string) (addresses []string) {
	for _, name := range hosts {
		addresses = append(addresses, net.JoinHostPort(config.Unbracket(name), port))
	}
	return addresses
}

func sortedSet(items []string) []string { return slices.Compact(slices.Sorted(slices.Values(items))) }

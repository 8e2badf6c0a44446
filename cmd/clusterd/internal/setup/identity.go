package setup

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterd/internal/ownhost"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
)

// identify decides the host's cluster, services, address and ID.
func (h *host) identify() error {
	r := &h.record
	r.Master, r.Worker = h.master.joined, h.worker.joined || h.Worker
	switch {
	case h.restored != nil:
		return h.identifyFirst()
	case h.Join != "":
		return h.identifyJoining()
	case h.isMember() && len(h.Masters) > 0 && !slices.Equal(h.Masters, r.Named):
		return errors.New("this host already belongs to a cluster, which was not created here with these names. To " +
			"add masters, run clusterd setup --join on them; clusterd setup without arguments shows how. If their " +
			"addresses have changed, use --masters")
	case h.isMember() && len(h.Masters) == 0, h.master.joined:
		return h.followAddress()
	case len(h.Masters) == 0:
		return errors.New("no cluster specified: list the masters of a new one, as in clusterd setup m1 m2 m3 " +
			"--worker, or use --join")
	case h.worker.joined, r.Fingerprint != "" && !r.isPending(createStep):
		return fmt.Errorf("master's data not found: this host has been set up for a cluster, but %s has no "+
			"certificate. Mount its disk, or use --join with a new master token. To create another cluster, stop the "+
			"services and move %s away", masterDir, dataDir)
	}
	return h.identifyFirst()
}

func (h *host) identifyFirst() error {
	r := &h.record
	r.Master, r.Named = true, h.Masters
	self, err := h.findSelf(h.Masters)
	if err != nil {
		return err
	}
	if self < 0 {
		return fmt.Errorf("this host is not among the masters %s: run this command on the first, and use names or "+
			"addresses of their own network interfaces. This host has %s", strings.Join(h.Masters, ", "),
			config.LocalHost(nil))
	}
	others := slices.Delete(slices.Clone(h.Masters), self, self+1)
	for _, other := range others {
		if h.reachable(h.ctx, net.JoinHostPort(config.Unbracket(other), join.DefaultPort)) == nil {
			return fmt.Errorf("%s already serves port %s: if it is a master, join its cluster with the command that "+
				"clusterd setup prints there", other, join.DefaultPort)
		}
	}
	if self > 0 { // automation that runs one command on all hosts would otherwise create a cluster on each
		return fmt.Errorf("this host is not the first in the list: run this command on %s, and then the command that "+
			"it prints on this host", h.Masters[0])
	}
	if err := h.chooseAddress(h.Masters[self], others); err != nil {
		return err
	}
	if h.restored == nil {
		r.Site = site{SparkHomes: h.SparkHomes, Libraries: h.Libraries, Pins: pinned, InState: true}
		if r.Worker && len(h.SparkHomes) == 0 {
			r.Site.SparkHomes = config.SplitList(h.workerConf.edited(homesVariable))
		}
	}
	r.Site.Masters = append([]string{r.Address}, others...)
	r.SparkAddresses = h.sparkAddresses(r.Site.Masters)
	return h.chooseID(h.Masters[self], others, nil)
}

// parseJoin reads --join, and checks that the token is of this host's cluster.
func (h *host) parseJoin() error {
	if h.Join == "" {
		return nil
	}
	text, _, _ := strings.Cut(h.Join, "@")
	t, err := token.Parse(text)
	if err != nil {
		return fmt.Errorf("--join: %w", err)
	}
	h.tokenRole, h.tokenFingerprint = authority.Role(t.Role.String()), t.Fingerprint
	if h.invitation, err = join.ParseInvitation(h.Join, h.tokenRole); err != nil {
		return fmt.Errorf("--join: %w", err)
	}
	if h.isInOtherCluster(t.Fingerprint) {
		return errors.New("this host already belongs to another cluster than that of the token")
	}
	return nil
}

func (h *host) identifyJoining() (err error) {
	r := &h.record
	r.Master, r.Worker = r.Master || h.isRequested(&h.master), r.Worker || h.isRequested(&h.worker)
	givesUpMaster := h.master.unusable != ""
	needsToken := h.addsMaster() || !h.isMember() || givesUpMaster
	if !needsToken {
		return h.followAddress()
	}
	worker := h.cluster.GetWorker()
	if h.cluster, err = h.checkCluster(); err != nil {
		return err
	}
	h.cluster.Worker, h.clusterDNSName = worker, h.cluster.GetDnsName()
	r.Named, r.Restored, r.Fingerprint = nil, "", h.tokenFingerprint
	if r.Site, err = parseSite(h.cluster.GetSetup()); err != nil {
		return err
	}
	return h.placeAmong(h.cluster)
}

// isInOtherCluster reports whether this host has joined another cluster than that of a CA.
func (h *host) isInOtherCluster(fingerprint string) bool {
	return h.isMember() && fingerprint != h.record.Fingerprint && !h.trusts(fingerprint)
}

// trusts reports whether the host's credentials have a CA, which a rotation may have added since the host joined.
func (h *host) trusts(fingerprint string) bool {
	for _, dir := range []string{masterDir, workerDir} {
		if credentials, err := authority.Load(h.credentialsIn(dir)); err == nil {
			return credentials.Bundle().Trusts(fingerprint)
		}
	}
	return false
}

// placeAmong decides the address and the ID of a host that joins.
func (h *host) placeAmong(cluster *clusterpb.CheckJoinReply) error {
	r, name := &h.record, ""
	others := slices.Clone(r.Site.Masters)
	if i := slices.IndexFunc(others, h.isOwn); i >= 0 {
		name = others[i]
		others = slices.Delete(others, i, i+1)
	}
	var peers, addresses []string
	for _, m := range cluster.GetMasters() {
		if m.GetSpark() != "" {
			peers, addresses = append(peers, hostOf(m.GetSpark())), append(addresses, m.GetSpark())
		}
	}
	address := name
	if h.worker.joined && h.isOwn(r.Address) { // a master that is added must not move the worker
		address = r.Address
	}
	if err := h.chooseAddress(address, peers); err != nil {
		return err
	}
	if isForming := len(cluster.GetMasters()) < len(r.Site.Masters); isForming {
		addresses = append(addresses, h.sparkAddresses(others)...)
	}
	if r.Master {
		addresses = append(addresses, h.sparkAddresses([]string{r.Address})...)
	}
	r.SparkAddresses = sortedSet(addresses)
	if h.addsWorker() && h.worker.unusable == "" && slices.Contains(cluster.GetWorkerHosts(), r.Address) {
		return fmt.Errorf("duplicate worker: the cluster already has a live worker at %s", r.Address)
	}
	if !r.Master {
		return nil
	}
	return h.chooseID(name, others, cluster.GetMasters())
}

func (h *host) sparkAddresses(hosts []string) (all []string) {
	for _, name := range hosts {
		port := defaultSparkPort
		if name == h.record.Address {
			port = h.sparkPort()
		}
		all = append(all, net.JoinHostPort(config.Unbracket(name), port))
	}
	return all
}

// chooseAddress decides what this host advertises. listed is its name among the masters, or "".
func (h *host) chooseAddress(listed string, peers []string) error {
	file, edited := h.editedAddress()
	address := cmp.Or(h.Host, edited, listed)
	switch {
	case edited != "" && edited != address:
		return fmt.Errorf("conflicting settings: --host is %q, but %s has the address %q; remove one of them", h.Host,
			file.path, edited)
	case config.IsWildcard(address):
		return fmt.Errorf("invalid address %s: other hosts need one name or address of this host", address)
	case address == "":
		address = h.addressTowards(h.ctx, peers)
	case !h.isOwn(address) && edited != "":
		return fmt.Errorf("invalid address %q in %s: this host does not have it; correct or remove it", address,
			file.path)
	case !h.isOwn(address):
		return fmt.Errorf("invalid address %q: it does not resolve to a network interface of this host", address)
	case ownhost.IsMisleadingLoopback(h.ctx, address) && edited != "":
		return fmt.Errorf("%s in %s resolves to a loopback address: remove it, or correct /etc/hosts", edited,
			file.path)
	case ownhost.IsMisleadingLoopback(h.ctx, address):
		h.loopbackName, address = address, h.addressTowards(h.ctx, peers)
		h.note("%s resolves to a loopback address here, so this host uses %s. Keep that address fixed.",
			h.loopbackName, address)
		// Without a peer, no route shows which network the other hosts will be in.
		if others := otherAddresses(address); len(peers) == 0 && len(others) > 0 {
			h.note("This host also has %s. If other hosts reach it there, interrupt setup, and repeat it with --host.",
				strings.Join(others, ", "))
		}
	}
	if config.IsExplicitLoopback(address) && len(peers) > 0 {
		return fmt.Errorf("other hosts cannot reach %s: use a name or an address of this host's network", address)
	}
	if config.IsExplicitLoopback(address) {
		h.note("Only this host can reach %s, so no other host can join or use this cluster.", address)
	}
	h.record.Address = hostOf(net.JoinHostPort(config.Unbracket(address), join.DefaultPort)) // IPv6 needs brackets
	return nil
}

// editedAddress returns the address that the administrator has given this host, or "", and the file for it.
func (h *host) editedAddress() (*envFile, string) {
	if h.record.Master {
		return h.masterConf, cmp.Or(h.masterConf.edited("SPARK_MASTER_HOST"), editedAddress(h.masterConf))
	}
	return h.workerConf, editedAddress(h.workerConf)
}

var hostFlag = regexp.MustCompile(`--host[= ]+(\S+)`)

// editedAddress returns the address that the administrator has given a service in its file, or "".
func editedAddress(file *envFile) string {
	address := cmp.Or(file.edited("SPARK_LOCAL_HOSTNAME"), file.edited("SPARK_LOCAL_IP"))
	if m := hostFlag.FindStringSubmatch(file.get("WORKER_FLAGS")); m != nil {
		address = m[1]
	}
	if config.IsWildcard(address) { // the service then advertises its default
		return ""
	}
	return address
}

// chooseID decides the ID of this host's master, and checks that no running master has it.
func (h *host) chooseID(listed string, others []string, members []*clusterpb.MasterAddress) error {
	hostname, err := os.Hostname()
	if err != nil {
		return err
	}
	var running, down []string
	sharesHostnames := false
	for _, m := range members {
		isSetAside := h.master.unusable != "" && m.GetRpc() == h.at(join.DefaultPort)
		if m.GetRpc() != "" && !isSetAside {
			running = append(running, m.GetId())
		} else {
			down = append(down, m.GetId())
		}
		sharesHostnames = sharesHostnames || addressID.MatchString(m.GetId())
	}
	taken := slices.Concat(others, running)
	if sharesHostnames { // a hostname is then no sign that this host replaces a master
		taken = append(taken, down...)
	}
	id := h.masterConf.edited("FIRESTEEL_MASTER_ID")
	switch {
	case id == "":
		id = deriveID(listed, hostname, h.record.Address, taken)
	case !IDPattern.MatchString(id):
		return fmt.Errorf("invalid FIRESTEEL_MASTER_ID %q in %s: use up to 63 letters, digits, dots, dashes and "+
			"underscores", id, h.masterConf.path)
	}
	if slices.Contains(running, id) {
		return fmt.Errorf("duplicate master ID: %s is already running; change FIRESTEEL_MASTER_ID in %s", id,
			h.masterConf.path)
	}
	if slices.Contains(down, id) {
		h.note("This host takes the place of the master %s, which is down.", id)
	}
	h.record.ID = id
	return nil
}

package setup

import (
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/cmd/clusterd/internal/ownhost"
)

// SeedsVariable has the default of clusterd master --join.
const SeedsVariable = "FIRESTEEL_GOSSIP_SEEDS"

// followAddress gives a member a new address if it no longer has the recorded one, or if --host asks for another.
func (h *host) followAddress() error {
	r := &h.record
	isLost := h.isForeign(r.Address)
	// A name that resolves to loopback stands for the address that an earlier run has chosen.
	isRequested := h.Host != "" && h.Host != r.Address && !ownhost.IsMisleadingLoopback(h.ctx, h.Host)
	if !isLost && !isRequested {
		return nil
	}
	if file, edited := h.editedAddress(); edited != "" && !isLost {
		h.note("--host is not applied, because %s has the address %s.", file.path, edited)
		return nil
	}
	return h.chooseAddress("", h.otherMasters())
}

// hasMoved reports whether this run changes the address of the services that have joined.
func (h *host) hasMoved() bool { return h.isMember() && h.record.Address != h.previousAddress }

// otherMasters returns the best known hosts of the other masters.
func (h *host) otherMasters() []string {
	hosts := slices.Clone(h.CurrentMasters)
	for _, m := range h.cluster.GetMasters() {
		if m.GetRpc() != "" {
			hosts = append(hosts, hostOf(m.GetRpc()))
		}
	}
	if len(hosts) == 0 {
		hosts = h.record.Site.Masters
	}
	return slices.DeleteFunc(sortedSet(hosts), func(name string) bool {
		isFormer := name == h.previousAddress && !slices.Contains(h.CurrentMasters, name)
		return isFormer || h.isOwn(name)
	})
}

// hasLostItsMasters reports whether the worker knows no running master, although setup does.
func (h *host) hasLostItsMasters() bool {
	knowsBetter := h.cluster != nil || len(h.CurrentMasters) > 0
	if !h.worker.joined || !knowsBetter || isConnected(h.cluster.GetWorker()) {
		return false
	}
	return !slices.ContainsFunc(h.mastersOfWorker(), func(address string) bool {
		return slices.Contains(h.CurrentMasters, hostOf(address)) || h.reachable(h.ctx, address) == nil
	})
}

// updateSparkAddresses gives the masters' current addresses to the worker of a member, if it is new or redirected.
func (h *host) updateSparkAddresses() error {
	r := &h.record
	if h.worker.joined && h.hasMoved() {
		h.redirectsWorker = true
	}
	if h.hasLostItsMasters() {
		if h.workerConf.edited("MASTERS") != "" {
			return fmt.Errorf("no master is reachable at MASTERS in %s: correct or remove it", h.workerConf.path)
		}
		h.redirectsWorker = true
	}
	isAddedBesideMaster := h.master.joined && h.addsWorker()
	if !isAddedBesideMaster && !h.redirectsWorker {
		return nil
	}
	addresses := h.sparkAddresses(h.CurrentMasters)
	for _, m := range h.cluster.GetMasters() {
		if m.GetSpark() != "" {
			addresses = append(addresses, m.GetSpark())
		}
	}
	if r.Master {
		addresses = append(addresses, h.sparkAddresses([]string{r.Address})...)
	}
	if someAreAbsent := len(sortedSet(addresses)) < len(r.SparkAddresses); someAreAbsent {
		addresses = append(addresses, r.SparkAddresses...)
	}
	r.SparkAddresses = sortedSet(addresses)
	return nil
}

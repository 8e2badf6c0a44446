package reference

import "context"

// MasterFault is a failure of a host's master that leaves its worker running.
type MasterFault struct {
	Name string
	// Inject returns the function that ends the fault.
	Inject func(*Host) (repair func())
}

// The faults of a master. A killed one stays down until its repair, as if systemd could not restart it.
var (
	Kill        = MasterFault{Name: "SIGKILL", Inject: (*Host).killMaster}
	Hang        = MasterFault{Name: "hang", Inject: (*Host).hangMaster}
	DropPackets = MasterFault{Name: "dropped packets", Inject: (*Host).dropPacketsOfMaster}
)

func (h *Host) killMaster() (repair func()) {
	h.network.must(h.service(masterUnit).Kill())
	return func() {
		ctx, cancel := context.WithTimeout(h.network.t.Context(), startTimeout)
		defer cancel()
		h.startUntilReady(ctx, h.service(masterUnit))
	}
}

func (h *Host) hangMaster() (repair func()) {
	h.network.must(h.service(masterUnit).Stop())
	return func() { h.network.must(h.service(masterUnit).Cont()) }
}

// dropPacketsOfMaster drops the packets that its account sends to other hosts, and theirs to its ports.
func (h *Host) dropPacketsOfMaster() (repair func()) {
	n, uid := h.network, h.Root().Output("id -u "+MasterAccount)
	rule := " uidrange " + uid + "-" + uid + " blackhole"
	h.Root().Output("ip rule add" + rule)
	for _, other := range n.hosts {
		for _, port := range []uint16{7077, 7078, 8080, 15002} {
			n.must(n.net.DropToPort(other.link, h.link, port))
		}
	}
	return func() {
		h.Root().Output("ip rule delete" + rule)
		_, err := n.net.Heal()
		n.must(err)
	}
}

// PowerOff ends all services of a host, without a packet that would tell the other hosts.
func (h *Host) PowerOff() {
	h.network.must(h.network.net.Isolate(h.link))
	for _, service := range h.services {
		h.network.must(service.Kill())
	}
}

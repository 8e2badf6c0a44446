package netns

import "slices"

// Drop drops all packets that go from one host to another, in that direction only, until Heal.
func (n *Net) Drop(from, to *Host) error { return n.fw.drop([]cut{{from: from.IP, to: to.IP}}) }

// Cut drops all packets between two groups of hosts, both ways, until Heal.
func (n *Net) Cut(some, others []*Host) error {
	var cuts []cut
	for _, a := range some {
		for _, b := range others {
			cuts = append(cuts, cut{from: a.IP, to: b.IP}, cut{from: b.IP, to: a.IP})
		}
	}
	return n.fw.drop(cuts)
}

// DropToPort drops the packets from one host to a port of another, until Heal.
func (n *Net) DropToPort(from, to *Host, port uint16) error {
	return n.fw.drop([]cut{{from: from.IP, to: to.IP, port: port}})
}

// DropLarge drops the packets of more than size bytes that a host sends, without an ICMP error, until Heal.
func (n *Net) DropLarge(from *Host, size uint16) error {
	var cuts []cut
	for _, to := range append(n.Hosts(), n.outside) {
		cuts = append(cuts, cut{from: from.IP, to: to.IP, above: size})
	}
	return n.fw.drop(cuts)
}

// DropLargeTo is DropLarge for the packets that a host receives.
func (n *Net) DropLargeTo(to *Host, size uint16) error {
	var cuts []cut
	for _, from := range append(n.Hosts(), n.outside) {
		cuts = append(cuts, cut{from: from.IP, to: to.IP, above: size})
	}
	return n.fw.drop(cuts)
}

// Isolate cuts a host off from all others and from the outside.
func (n *Net) Isolate(h *Host) error {
	others := slices.DeleteFunc(append(n.Hosts(), n.outside), func(o *Host) bool { return o == h })
	return n.Cut([]*Host{h}, others)
}

// Heal ends all cuts and returns how many packets were dropped since the last Heal. A cut that
// dropped none had no effect.
func (n *Net) Heal() (dropped uint64, err error) { return n.fw.heal() }

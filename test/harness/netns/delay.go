package netns

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
)

const (
	delayDevice = "delay"
	delayTable  = 100  // the routing table that leads into the device
	delayQueue  = 4096 // packets
)

// Delay adds to the round trip between two groups of hosts, which may overlap, until undo is called. A
// network has one delay at a time. The packets pass through this process by a TUN device, because many
// kernels lack netem.
func (n *Net) Delay(some, others []*Host, roundTrip time.Duration) (undo func() error, err error) {
	links, err := n.router.links()
	if err != nil {
		return nil, err
	}
	device := &netlink.Tuntap{LinkAttrs: netlink.LinkAttrs{Name: delayDevice}, Mode: netlink.TUNTAP_MODE_TUN,
		Flags: netlink.TUNTAP_NO_PI, Queues: 1, NonPersist: true}
	if err := n.router.do(func() error { return links.LinkAdd(device) }); err != nil {
		links.Close()
		return nil, fmt.Errorf("create a TUN device: %w", err)
	}
	go forwardLate(device.Fds[0], roundTrip/2)
	errs := []error{n.router.do(acceptAnySource), links.LinkSetMTU(device, MTU), links.LinkSetUp(device),
		links.RouteAdd(&netlink.Route{LinkIndex: device.Index, Dst: ipNet(n.prefix), Table: delayTable})}
	rules := delayRules(some, others)
	for _, r := range rules {
		errs = append(errs, links.RuleAdd(r))
	}
	undo = func() (err error) {
		defer links.Close()
		for _, r := range rules {
			err = errors.Join(err, links.RuleDel(r))
		}
		time.Sleep(roundTrip) // the queued packets arrive
		return errors.Join(err, device.Fds[0].Close())
	}
	if err := errors.Join(errs...); err != nil {
		return nil, errors.Join(fmt.Errorf("delay packets: %w", err), undo())
	}
	return undo, nil
}

// acceptAnySource disables the reverse path filter, which would drop the packets that leave the device.
func acceptAnySource() (err error) {
	for _, device := range []string{"all", delayDevice} {
		err = errors.Join(err, os.WriteFile("/proc/sys/net/ipv4/conf/"+device+"/rp_filter", []byte("0"), 0o644))
	}
	return err
}

// delayRules selects packets by the line on which they arrive, so that they are delayed only once.
func delayRules(some, others []*Host) map[cut]*netlink.Rule {
	rules := map[cut]*netlink.Rule{}
	add := func(from, to *Host) {
		r := netlink.NewRule()
		r.IifName, r.Dst, r.Table = from.line, ipNet(netip.PrefixFrom(to.IP, 32)), delayTable
		rules[cut{from: from.IP, to: to.IP}] = r
	}
	for _, a := range some {
		for _, b := range others {
			add(a, b)
			add(b, a)
		}
	}
	return rules
}

// forwardLate writes each packet back to the device after a delay, until the device is closed.
func forwardLate(device *os.File, delay time.Duration) {
	type packet struct {
		data []byte
		due  time.Time
	}
	queue := make(chan packet, delayQueue)
	defer close(queue)
	go func() {
		for p := range queue {
			time.Sleep(time.Until(p.due))
			_, _ = device.Write(p.data) // otherwise it is lost, as on any network
		}
	}()
	buffer := make([]byte, MTU)
	for {
		size, err := device.Read(buffer)
		if err != nil {
			return
		}
		queue <- packet{data: slices.Clone(buffer[:size]), due: time.Now().Add(delay)}
	}
}

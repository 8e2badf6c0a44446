package diagnose

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// network says which machines cannot connect to a target, and which find another machine by its name.
func network(all []*Machine, targets []Target) (string, []Finding) {
	byAddress, hosts := map[string]Target{}, map[string]string{}
	for _, t := range targets {
		byAddress[t.Address] = t
	}
	for _, m := range all {
		hosts[m.Name()] = m.Report.GetHostname()
	}
	type failed struct{ from, reasons []string }
	failures, tried, connections := map[string]*failed{}, map[string]int{}, 0
	out := advertised(all, targets)
	var forwarded []string
	for _, m := range all {
		indirect := m.Forwarded(targets)
		if indirect {
			forwarded = append(forwarded, m.Name())
		}
		for _, d := range m.Report.GetDialed() {
			t, ok := byAddress[d.GetAddress()]
			if !ok || indirect && strings.HasPrefix(t.Machine, "master ") {
				continue
			}
			connections++
			tried[t.Address]++
			if f, ok := loopback(m, d, t, hosts[t.Machine]); ok {
				out = append(out, f)
				continue
			}
			if f, ok := ownLoopback(m, d, t); ok && !slices.Contains(out, f) {
				out = append(out, f)
			}
			if d.GetProblem() == "" {
				continue
			}
			f := failures[t.Address]
			if f == nil {
				f = &failed{}
				failures[t.Address] = f
			}
			f.from = append(f.from, m.Name())
			if !slices.Contains(f.reasons, d.GetProblem()) {
				f.reasons = append(f.reasons, d.GetProblem())
			}
		}
	}
	if len(forwarded) > 0 {
		out = append(out, Finding{Level: Warning,
			Text: groups(map[string][]string{"the masters' advertised addresses are unreachable": forwarded}) +
				"; another address is in use, such as that of a Service or port forwarder",
			Advice: "if that is not intended, open the masters' ports or correct their --host"})
	}
	for _, t := range targets {
		f := failures[t.Address]
		if f == nil {
			continue
		}
		finding := Finding{Level: Problem, Where: strings.Join(f.from, ", "),
			Text:   fmt.Sprintf("cannot connect to %s at %s: %s", t.What, t.Address, f.reasons[0]),
			Advice: "open the port in the firewall, and check that the hostname resolves"}
		if len(f.from) == tried[t.Address] && len(all) > 1 {
			finding.Where = t.Machine
			finding.Text = fmt.Sprintf("no host can connect to %s at %s: %s", t.What, t.Address, f.reasons[0])
			finding.Advice = "check that the process is running, and that it advertises an address that other hosts " +
				"can reach"
		} else if len(f.from) > 3 {
			finding.Where = fmt.Sprintf("%d hosts", len(f.from))
		}
		if host, _, _ := net.SplitHostPort(t.Address); config.IsExplicitLoopback(host) {
			finding.Advice = "check that the process is running; if it is on another host, restart it with --host " +
				"set to an address that is not a loopback address"
		} else if strings.HasPrefix(t.Machine, "master ") {
			finding.Advice += "; a master's --host sets the address that it advertises"
		}
		out = append(out, finding)
	}
	return fmt.Sprintf("%s between hosts succeeded", units.Plural(connections, "connection")), out
}

// loopback finds a name that leads a machine to itself instead of to the target, as the line
// "127.0.1.1 HOSTNAME" does that Debian writes to /etc/hosts.
func loopback(m *Machine, d *clusterpb.Dialed, t Target, targetHost string) (Finding, bool) {
	if targetHost == "" || targetHost == m.Report.GetHostname() || !resolvedToLoopback(d) {
		return Finding{}, false
	}
	host, _, err := net.SplitHostPort(d.GetAddress())
	if err != nil {
		return Finding{}, false
	}
	return Finding{Level: Problem, Where: m.Name(),
		Text: fmt.Sprintf("%s, the host of %s, resolves to the local address %s", host, t.What,
			strings.Join(d.GetIps(), ", ")),
		Advice: "correct /etc/hosts or DNS"}, true
}

// ownLoopback finds a daemon whose advertised name resolves to loopback on its own machine, so that it
// listens only there unless it has --bind. This shows before any other host has joined the cluster.
func ownLoopback(m *Machine, d *clusterpb.Dialed, t Target) (Finding, bool) {
	host, _, err := net.SplitHostPort(d.GetAddress())
	if err != nil || t.Machine != m.Name() || config.IsExplicitLoopback(host) || !resolvedToLoopback(d) {
		return Finding{}, false
	}
	return Finding{Level: Warning, Where: m.Name(),
		Text: fmt.Sprintf("its hostname %s resolves to the loopback address %s, which other hosts cannot connect to",
			host, strings.Join(d.GetIps(), ", ")),
		Advice: "map the name to the host's network address in /etc/hosts, and restart the daemon"}, true
}

func resolvedToLoopback(d *clusterpb.Dialed) bool {
	return len(d.GetIps()) > 0 && !slices.ContainsFunc(d.GetIps(), func(ip string) bool {
		a, err := netip.ParseAddr(ip)
		return err != nil || !a.IsLoopback()
	})
}

package diagnose

import (
	"fmt"
	"net"
	"slices"

	"github.com/firesteel/firesteel/internal/config"
)

// advertised finds hosts that are unusable although a connection to them succeeds: wildcard and
// loopback addresses lead each machine to itself, and Spark rejects some hostnames in URLs.
func advertised(all []*Machine, targets []Target) (out []Finding) {
	for _, t := range targets {
		host, _, err := net.SplitHostPort(t.Address)
		if err != nil {
			continue
		}
		f := Finding{Level: Problem, Where: t.Machine,
			Advice: "set --host to a hostname or IP address that other hosts can use"}
		switch err := config.CheckSparkHost(host); {
		case config.IsWildcard(host):
			f.Text = fmt.Sprintf("advertises the wildcard address %s, which other hosts cannot connect to", host)
		case net.ParseIP(host).IsLoopback() && severalHosts(all):
			f.Text = fmt.Sprintf("advertises the loopback address %s, which other hosts cannot connect to", host)
		case err != nil:
			f.Text = err.Error()
		default:
			continue
		}
		if !slices.Contains(out, f) {
			out = append(out, f)
		}
	}
	if !slices.ContainsFunc(all, func(m *Machine) bool { return m.Worker }) {
		out = append(out, Finding{Level: Warning,
			Text:   "connections from workers were not tested: no worker has reported",
			Advice: "if Firesteel workers are running, their logs show which master address fails"})
	}
	return out
}

func severalHosts(all []*Machine) bool {
	return slices.ContainsFunc(all, func(m *Machine) bool {
		return m.Report.GetHostname() != all[0].Report.GetHostname()
	})
}

package diagnose

import (
	"fmt"

	"github.com/firesteel/firesteel/lib/units"
)

// nearLimit is the percentage of a limit from which its use is reported.
const nearLimit = 80

// connections returns a finding for each limit on open files or connections that a daemon is close to.
func connections(m *Machine) (out []Finding) {
	files := m.Report.GetOpenFiles()
	raise := fmt.Sprintf("raise the open file limit to %d or more (LimitNOFILE in the systemd unit, or ulimit -Hn), "+
		"and restart %s", max(2*files, minOpenFiles), m.Name())
	check := func(used, limit uint64, what, consequence, advice string) {
		if limit == 0 || float64(used) < float64(limit)*nearLimit/100 {
			return
		}
		f := Finding{Level: Warning, Where: m.Name(), Advice: advice,
			Text: fmt.Sprintf("%s of at most %s %s; at the limit, %s", units.Count(int64(used)),
				units.Count(int64(limit)), what, consequence)}
		if used >= limit {
			f.Level = Problem
		}
		out = append(out, f)
	}
	check(m.Report.GetOpenFilesUsed(), files, "open files are in use", "connections and disk writes fail", raise)
	for _, p := range m.Report.GetPorts() {
		advice := fmt.Sprintf("%s; this port gets a fixed share of it, up to %s connections", raise,
			units.Count(p.GetMaxLimit()))
		if p.GetLimit() >= p.GetMaxLimit() {
			advice = "this limit cannot be raised: find the hosts with most connections (ss -tn), and stop unneeded " +
				"clients or split the cluster"
		}
		check(uint64(p.GetOpen()), uint64(p.GetLimit()), "connections are open on the port for "+p.GetPort(),
			"the master closes connections", advice)
	}
	return out
}

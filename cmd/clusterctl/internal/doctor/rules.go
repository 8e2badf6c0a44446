package doctor

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/scheduler"
)

// quorum returns what is wrong with the masters as a whole.
func (d *doctor) quorum() []diagnose.Finding {
	const name = "masters"
	var out []diagnose.Finding
	s := d.status
	for _, u := range s.Unreachable {
		f := diagnose.Finding{Check: name, Level: diagnose.Problem, Where: u.Address, Text: u.Problem,
			Advice: "check that the master is running, and that --address is correct"}
		if u.OtherCluster != "" {
			f.Text = fmt.Sprintf("the masters belong to different clusters, which schedule independently: %s and %s",
				u.OtherCluster, s.Cluster)
			f.Advice = "list the masters of only one cluster in --address; to merge the clusters, see " +
				"docs/operations/masters.md"
		}
		out = append(out, f)
	}
	if s.Leader == "" {
		return append(out, diagnose.Finding{Check: name, Level: diagnose.Problem, Text: "the cluster " +
			"has no leader. " + s.Problem,
			Advice: "start masters until a majority of the voters is running"})
	}
	if s.Problem != "" {
		out = append(out, diagnose.Finding{Check: name, Level: diagnose.Warning, Text: s.Problem})
	}
	for _, m := range s.Masters {
		if m.Member && !m.Healthy {
			out = append(out, diagnose.Finding{Check: name, Level: diagnose.Warning, Where: "master " + m.ID,
				Text: "unhealthy" + output.Because(m.Problem), Advice: "see the node's log"})
		} else if m.Member && !m.Alive {
			out = append(out, diagnose.Finding{Check: name, Level: diagnose.Warning, Where: "master " + m.ID,
				Text:   "replicates the log, but is missing from gossip",
				Advice: "check its gossip key and gossip port (TCP and UDP), or restart it with --join"})
		}
	}
	if s.Voters > 0 && s.FailureTolerance == 0 && !s.FilesLimitTolerance() {
		out = append(out, diagnose.Finding{Check: name, Level: diagnose.Warning,
			Text:   "no failure tolerance: the cluster loses its quorum if one more master fails",
			Advice: "keep at least three masters healthy (docs/operations/masters.md)"})
	}
	if len(out) == 0 {
		out = append(out, diagnose.Finding{Check: name, Text: s.Leader + " is the leader; " + s.Quorum()})
	}
	return out
}

// workerStates returns why workers get no work.
func (d *doctor) workerStates(canGrow bool) []diagnose.Finding {
	const name = "workers"
	var out []diagnose.Finding
	add := func(level diagnose.Level, where, text, advice string) {
		out = append(out, diagnose.Finding{Check: name, Level: level, Where: where, Text: text, Advice: advice})
	}
	if d.status.Workers.Alive == 0 && !canGrow {
		add(diagnose.Problem, "", "no worker is ALIVE, so applications get no executors",
			"start workers with the addresses of these masters (docs/operations/production.md)")
	}
	for _, w := range d.workers {
		switch {
		case w.State == "DEAD" && strings.Contains(w.Reason, "certificate revoked"):
			add(diagnose.Warning, "worker "+w.ID, "DEAD"+output.Because(w.Reason),
				"it is eventually removed from the list; to readmit its host, join it with a new token")
		case w.State == "DEAD" && w.Pool != "":
			add(diagnose.Warning, "worker "+w.ID, "DEAD"+output.Because(w.Reason),
				"its pool replaces it on demand; find the cause in its output at the provider")
		case w.State == "DEAD":
			add(diagnose.Warning, "worker "+w.ID, "DEAD"+output.Because(w.Reason),
				"restart it; otherwise it is eventually removed from the list")
		case w.DiskFull != 0 && w.Suspected == 0:
			add(diagnose.Problem, "worker "+w.ID, w.Condition()+", excluded from scheduling: "+w.Problem,
				"free up disk space; the worker then gets work again by itself")
		case w.Broken != 0 && w.Suspected == 0:
			add(diagnose.Problem, "worker "+w.ID, w.Condition()+": "+w.Problem,
				"repair Spark, Java or the storage; the worker then gets work again by itself")
		case w.Suspected != 0, w.Quarantined != 0:
			add(diagnose.Warning, "worker "+w.ID, w.Condition()+", excluded from scheduling: "+w.Problem,
				"see the node's log")
		case w.Agent != nil && w.Agent.Start == fsm.AgentRolledBack.String():
			add(diagnose.Warning, "worker "+w.ID, "its last reload failed"+output.Because(w.Agent.Detail),
				"fix the installed binary or the configuration, then run clusterctl worker reload "+w.ID)
		}
	}
	for _, r := range d.status.RefusedWorkers {
		add(diagnose.Problem, strings.Join(r.Workers, ", "),
			fmt.Sprintf("registration rejected for %s: %s", units.Plural(r.Count, "worker"), r.Reason),
			"see docs/operations/masters.md")
	}
	for _, w := range d.status.Waiting {
		if id := cmp.Or(w.Driver, w.App); w.Nowhere {
			add(diagnose.Warning, "", id+" is pending and fits on no worker: "+w.Reason,
				"clusterctl explain "+id)
		} else if w.Cause == scheduler.Deadlocked.String() {
			add(diagnose.Problem, id, w.Reason, "clusterctl explain "+id)
		} else if w.Driver != "" && w.Cause == scheduler.WorkersUnconfirmed.String() {
			add(diagnose.Warning, id, "it cannot start: "+w.Reason, "clusterctl explain "+id)
		}
	}
	if len(out) == 0 {
		t := d.status.Workers
		add(diagnose.OK, "", fmt.Sprintf("%d ALIVE; %d of %d cores are free", t.Alive, t.Cores-t.CoresUsed, t.Cores),
			"")
	}
	return out
}

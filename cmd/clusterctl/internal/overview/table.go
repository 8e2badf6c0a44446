package overview

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/lib/units"
)

func (s *Status) Table(t *output.Table) {
	t.Line("Cluster   %s, term %d, index %d", output.Cell(s.Cluster), s.Term, s.Index)
	if s.Leader == "" {
		t.Line("Leader    NONE: changes are not accepted. Showing the possibly outdated state of %s",
			s.AnsweredBy)
	} else {
		t.Line("Leader    %s; %s", s.Leader, s.Quorum())
	}
	if s.LoginWarning != "" {
		t.Line("Warning   %s", s.LoginWarning)
	}
	if s.Insecure {
		t.Line("INSECURE  anyone who can reach this cluster's ports can run code on it: see " +
			"docs/operations/security.md")
	}
	if s.Problem != "" {
		t.Line("Problem   %s", output.Cell(s.Problem))
	}
	if s.SettingsProblem != "" {
		t.Line("Problem   %s", output.Cell(s.SettingsProblem))
	}
	if problem := s.installationProblem(); problem != "" {
		t.Line("Problem   %s", output.Cell(problem))
	}
	if s.Stale && s.Leader != "" {
		t.Line("Stale     showing the possibly outdated state of %s%s", s.AnsweredBy, output.Because(s.StaleReason))
	}
	if s.Upgrade != "" {
		t.Line("Upgrade   %s", s.Upgrade)
	}
	w := s.Workers
	t.Line("Workers   %d alive, %d decommissioned, %d dead", w.Alive, w.Decommissioned, w.Dead+w.Unknown)
	for _, v := range s.WorkerVersions {
		t.Line("          %s", v.text())
	}
	for _, r := range s.RefusedWorkers {
		t.Line("          %d REJECTED at "+
			"registration (%s): %s", r.Count, output.Cell(strings.Join(r.Workers, ", ")), r.Reason)
	}
	t.Line("Cores     %d of %d used", w.CoresUsed, w.Cores)
	t.Line("Memory    %s of %s used", units.MiB(w.MemoryUsedMB), units.MiB(w.MemoryMB))
	t.Line("Apps      %d running, %d waiting, %d completed", s.Apps.Running, s.Apps.Waiting, s.Apps.Completed)
	t.Line("Drivers   %d running, %d waiting, %d completed", s.Drivers.Running, s.Drivers.Waiting, s.Drivers.Completed)
	t.Line("")
	masterRows(t, s.Masters)
	if len(s.Unreachable) > 0 {
		t.Line("")
		for _, u := range s.Unreachable {
			if u.OtherCluster != "" {
				t.Line("%s is ignored: %s", u.Address, u.Problem)
				continue
			}
			t.Line("%s is unreachable: %s", u.Address, u.Problem)
		}
	}
	s.filesTable(t)
	s.troubleTable(t)
}

// installationProblem returns "" unless a worker has a broken installation.
func (s *Status) installationProblem() string {
	broken := slices.DeleteFunc(slices.Clone(s.Unhealthy), func(w unhealthyJSON) bool { return w.Broken == 0 })
	if len(broken) == 0 {
		return ""
	}
	return fmt.Sprintf("broken installation on %d of %s, which limits or stops their Spark work; worker %s: %s",
		len(broken), units.Plural(s.Workers.Alive+s.Workers.Decommissioned, "worker"), broken[0].Worker,
		broken[0].Reason)
}

// namedWorkers is how many workers of one release are listed by name.
const namedWorkers = 5

func (v versionsJSON) text() string {
	if len(v.Workers) > namedWorkers {
		return fmt.Sprintf("%s: %d workers", output.Cell(v.Version), len(v.Workers))
	}
	return output.Cell(v.Version) + ": " + strings.Join(v.Workers, ", ")
}

// troubleTable shows suspected and quarantined workers, and what waits for resources.
func (s *Status) troubleTable(t *output.Table) {
	if s.RemovalsPaused > 0 {
		t.Line("\nMany workers failed at once: worker removal is paused until %s",
			time.UnixMilli(int64(s.RemovalsPaused)).Format(time.TimeOnly))
	}
	if len(s.Unhealthy) > 0 {
		t.Line("")
		var rows [][]string
		for _, d := range s.Unhealthy {
			what := "quarantined until " + time.UnixMilli(int64(d.Quarantined)).Format(time.TimeOnly)
			if d.Suspected != 0 {
				what = "unresponsive for " + t.Age(d.Suspected)
			} else if d.Restarting != 0 {
				what = "restarting for " + t.Age(d.Restarting)
			} else if d.DiskFull != 0 {
				what = "low on disk space for " + t.Age(d.DiskFull)
			} else if d.Broken != 0 {
				what = "broken installation for " + t.Age(d.Broken)
			}
			rows = append(rows, []string{d.Worker, what, d.Reason})
		}
		t.Rows([]string{"WORKER", "EXCLUDED", "REASON"}, rows)
	}
	if len(s.Waiting) > 0 {
		t.Line("")
		objects.PendingRows(t, s.Waiting)
	}
}

func masterRows(t *output.Table, masters []Master) {
	var rows [][]string
	for _, m := range masters {
		rows = append(rows, []string{m.ID, m.role(), m.health(), strconv.FormatUint(m.Lag, 10), m.Version, m.RPC,
			m.Spark, m.Problem, m.Web, m.REST})
	}
	t.Rows([]string{"MASTER", "ROLE", "HEALTH", "LAG", "VERSION", "GRPC", "SPARK", "PROBLEM", "|", "WEB", "REST"}, rows)
}

func (m *Masters) Table(t *output.Table) { masterRows(t, m.Masters) }

// Package queues renders queues, changes of their configuration, and usage reports.
package queues

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/files/queuefile"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/units"
)

// mostRows limits lists of work in the table format. The other formats are complete.
const mostRows = 20

func firstRows(t *output.Table, heading []string, rows [][]string) {
	if t.Wide || len(rows) <= mostRows {
		t.Rows(heading, rows)
		return
	}
	t.Rows(heading, rows[:mostRows])
	t.Line("... and %d more (use -o wide)", len(rows)-mostRows)
}

var loadHeading = []string{"SHARE", "ENTITLED", "RUNNING", "WAITING", "ALLOCATED", "PENDING"}

func loadCells(l view.QueueLoad) []string {
	return []string{view.Percent(l.Share), view.Percent(l.Entitlement), output.Itoa(l.Running), output.Itoa(l.Waiting),
		view.AmountText(l.Allocated), l.PendingText()}
}

// List renders all queues.
func List(t *output.Table, list *view.QueueList) {
	if !list.Enabled {
		t.Line("Queues are disabled: applications get resources in the order of their submission.")
		t.Line("Run clusterctl queues enable to share the cluster fairly between users.")
		return
	}
	var rows [][]string
	for _, q := range list.Queues {
		row := append([]string{q.Name, q.Setting("weight"), q.Setting("guaranteed"), q.Setting("max")},
			loadCells(q.QueueLoad)...)
		rows = append(rows, append(row, q.Setting("preemptible"), q.Setting("labels"), q.Access()))
	}
	heading := append([]string{"QUEUE", "WEIGHT", "GUARANTEED", "MAX"}, loadHeading...)
	t.Rows(append(heading, "|", "PREEMPTIBLE", "LABELS", "ACCESS"), rows)
	t.Line("")
	t.Line("Capacity: %s. Preemption: %s.", cmp.Or(view.AmountText(list.Capacity), "no workers"), list.Preemption)
}

// Details renders one queue.
func Details(t *output.Table, q *view.QueueDetail) {
	t.Rows(append([]string{"QUEUE"}, loadHeading...), [][]string{append([]string{q.Name}, loadCells(q.QueueLoad)...)})
	rows := [][]string{{"access", q.Access()}}
	for _, s := range q.Settings {
		if s.Key != "users" && s.Key != "groups" {
			rows = append(rows, []string{s.Key, s.Value})
		}
	}
	t.Line("")
	t.Rows([]string{"SETTING", "VALUE"}, rows)
	if rows = nil; len(q.Holders) > 0 {
		for _, h := range q.Holders {
			rows = append(rows, append([]string{h.User}, loadCells(h.QueueLoad)...))
		}
		t.Line("")
		t.Rows(append([]string{"USER"}, loadHeading...), rows)
	}
	if rows = nil; len(q.PendingWork) > 0 {
		for _, w := range q.PendingWork {
			rows = append(rows, []string{cmp.Or(w.Driver, w.App), w.AppName, w.Reason})
		}
		t.Line("")
		firstRows(t, []string{"WAITING", "NAME", "REASON"}, rows)
	}
}

// Changed renders the result of enabling, disabling or applying a configuration, without its warnings.
func Changed(t *output.Table, c *view.QueuesChanged) {
	marks := map[string]string{queuefile.Added: "+", queuefile.Removed: "-"}
	for _, d := range c.Changes {
		switch before, after := cmp.Or(d.Old, "(not set)"), cmp.Or(d.New, "(not set)"); {
		case d.Action != queuefile.Changed:
			t.Line("%s queue %s", marks[d.Action], d.Queue)
		case d.Queue == "":
			t.Line("~ %s: %s -> %s", d.Key, before, after)
		default:
			t.Line("~ queue %s: %s: %s -> %s", d.Queue, d.Key, before, after)
		}
	}
	if len(c.Changes) > 0 {
		t.Line("")
	}
	if c.Enabled && len(c.Moves) > 0 {
		var rows [][]string
		for _, m := range c.Moves {
			rows = append(rows, []string{m.ID, m.Name, m.User, m.From, m.To})
		}
		firstRows(t, []string{"MOVES", "NAME", "USER", "FROM", "TO"}, rows)
		t.Line("")
	}
	t.Line("%s", outcome(c))
}

func outcome(c *view.QueuesChanged) string {
	queues := units.Plural(len(c.Queues), "queue")
	if len(c.Queues) <= 5 {
		queues += ": " + strings.Join(c.Queues, ", ")
	}
	switch {
	case !c.Changed && !c.Enabled:
		return "No changes: queues are already disabled."
	case !c.Changed:
		return fmt.Sprintf("No changes: queues are already enabled with this configuration (%s).", queues)
	case c.DryRun && !c.Enabled:
		return "Dry run: queues would be disabled. Nothing was changed."
	case c.DryRun:
		return fmt.Sprintf("Dry run: the cluster would have %s. Nothing was changed.", queues)
	case !c.Enabled:
		return "Queues disabled. The configuration is retained for clusterctl queues enable."
	case c.WasEnabled:
		return fmt.Sprintf("Configuration applied as revision %d (%s).", c.Revision, queues)
	case len(c.Changes) == 0:
		return fmt.Sprintf("Queues enabled with the stored configuration (%s).", queues)
	}
	return fmt.Sprintf("Queues enabled (%s).", queues)
}

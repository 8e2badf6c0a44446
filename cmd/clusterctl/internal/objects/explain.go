package objects

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Explain fetches the reasons why an application or a driver is pending.
func Explain(ctx context.Context, cl *client.Client, id string, stale bool) (out *view.Report, _ error) {
	switch a, d, err := FindAppOrDriver(ctx, cl, id, stale); {
	case err != nil:
		return nil, err
	case a != nil:
		out = a.Report()
	default:
		out = d.Report()
	}
	if out.Ended != 0 {
		return out, nil
	}
	reply, err := cl.Admin().Explain(ctx, &clusterpb.ExplainRequest{Id: out.ID, Stale: stale})
	out.Add(reply)
	return out, err
}

// capacityText returns an amount for people, "" if there is none.
func capacityText(c view.Capacity) string {
	var parts []string
	if c.Cores > 0 {
		parts = append(parts, units.Plural(c.Cores, "core"))
	}
	if c.MemoryMB > 0 {
		parts = append(parts, units.MiB(c.MemoryMB))
	}
	for _, name := range slices.Sorted(maps.Keys(c.Resources)) {
		parts = append(parts, fmt.Sprintf("%d %s", c.Resources[name], name))
	}
	return strings.Join(parts, ", ")
}

// Explanation renders the result of Explain.
func Explanation(t *output.Table, e *view.Report) {
	state := "has been " + e.State + " for " + t.Age(e.Since)
	if e.Ended != 0 {
		state = "ended " + t.Age(e.Ended) + " ago, " + e.State + output.Because(output.FirstLine(e.Message))
	}
	t.Line("%s%s %s", e.ID, output.Because(nameOf(e.Name, cmp.Or(e.Owner, e.User))), state)
	if e.ServerID != "" && e.Ended == 0 {
		t.Line("Its queries run on the Spark Connect server %s (%s), whose sessions share its executors.", e.Server,
			e.ServerID)
	}
	if len(e.Explanations) == 0 && e.Ended == 0 {
		t.Line("Nothing is pending.")
	}
	for i := range e.Explanations {
		reportEntry(t, &e.Explanations[i])
	}
	if e.Driver != nil {
		t.Line("")
		reachability(t, e.Driver)
	}
}

// nameOf returns what a person calls an application or a driver.
func nameOf(name, user string) string {
	if user == "" || name == "" {
		return name + user
	}
	return name + " of " + user
}

func reportEntry(t *output.Table, x *view.ReportEntry) {
	t.Line("")
	t.Line("Cause    %s: %s", x.Cause, x.Reason)
	t.Line("Advice   %s", output.Cell(x.Advice))
	if needs := capacityText(x.Needs); needs != "" {
		t.Line("Needs    %s%s on one worker, %s", missingExecutors(x), needs, output.Cell(x.Release))
	}
	if x.Same > 0 {
		t.Line("Others   %d pending with the same requirements", x.Same)
	}
	for i := range x.Nearest {
		heading := "        "
		if i == 0 {
			heading = "Nearest "
		}
		nearbyWorker(t, heading, &x.Nearest[i])
	}
}

// missingExecutors says which executors an application lacks.
func missingExecutors(x *view.ReportEntry) string {
	profile := ""
	if x.Profile != 0 {
		profile = fmt.Sprintf(" of resource profile %d", x.Profile)
	}
	switch {
	case x.Missing == 1:
		return "1 executor" + profile + " with "
	case x.Missing > 0:
		return units.Plural(x.Missing, "executor") + profile + ", each with "
	case profile != "":
		return "executors" + profile + ", each with "
	}
	return ""
}

func nearbyWorker(t *output.Table, heading string, n *view.NearbyWorker) {
	text := "has enough free resources"
	if lacks := capacityText(n.Lacks); lacks != "" {
		text = "lacks " + lacks
	}
	switch small := capacityText(n.LacksEmpty); small {
	case "":
	case capacityText(n.Lacks):
		text += " even if it is empty"
	default:
		text += "; it would lack " + small + " if it were empty"
	}
	if n.Obstacle != "" {
		text += "; it accepts no new work because it is " + n.Obstacle
	}
	t.Line("%s worker %s %s", heading, n.Worker, text)
	for _, h := range n.Holders {
		holder := h.App + h.Driver + output.Because(nameOf(h.Name, h.User))
		t.Line("            %s holds %s there", holder, capacityText(h.Uses))
	}
}

func reachability(t *output.Table, r *view.Reachability) {
	if r.NotTried != "" {
		t.Line("Driver   %s; reachability from workers is unknown: %s", r.Address, r.NotTried)
	}
	var connected []string
	for _, d := range r.Tried {
		if d.Problem == "" {
			connected = append(connected, d.Worker)
			continue
		}
		t.Line("Driver   %s CANNOT be reached from worker %s: %s", r.Address, d.Worker, d.Problem)
	}
	if len(connected) > 0 {
		t.Line("Driver   %s can be reached from %s", r.Address, strings.Join(connected, ", "))
	}
}

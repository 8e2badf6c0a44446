package ui

import (
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/lib/units"
)

// driverRow is a driver in a table.
type driverRow struct {
	views.Driver
	record *fsm.Driver // for the links to its logs
}

// driverRows returns the active drivers, then the completed ones, each in reverse order.
func (v *view) driverRows(drivers []*fsm.Driver) []*driverRow {
	return v.firstDriverRows(drivers, len(drivers))
}

// firstDriverRows returns the first n of driverRows.
func (v *view) firstDriverRows(drivers []*fsm.Driver, n int) (rows []*driverRow) {
	for _, d := range activeFirst(drivers, func(d *fsm.Driver) bool { return d.State.Ends() })[:n] {
		rows = append(rows, &driverRow{v.driver(d), d})
	}
	return rows
}

// driverColumns returns the columns of all driver tables.
func (v *view) driverColumns(rows []*driverRow) []column[driverRow] {
	columns := []column[driverRow]{
		textColumn("name", "Driver", "", (*driverRow).Name).
			showing(func(r *driverRow) cell { return linkCell(v.driverLink(r.record), "cut") }),
		textColumn("id", "Submission ID", "p3", func(r *driverRow) string { return r.ID }).
			showing(func(r *driverRow) cell { return cell{Text: r.ID, Class: "id w"} }),
		stateColumn((*driverRow).Condition),
		userColumn(v, "p2", (*driverRow).Principal),
		textColumn("queue", "Queue", "p2 w", (*driverRow).Placement),
		textColumn("worker", "Worker", "p2", func(r *driverRow) string { return v.workerLink(r.Worker).Text }).
			showing(func(r *driverRow) cell { return linkCell(v.workerLink(r.Worker), "") }),
		textColumn("supervised", "Supervised", "p2", (*driverRow).supervisedText),
		numberColumn("cores", "Cores", "p2", func(r *driverRow) int64 { return int64(r.record.CoresHeld()) },
			func(r *driverRow) string { return units.Count(r.record.CoresHeld()) }),
		numberColumn("memory", "Memory", "p2", func(r *driverRow) int64 { return int64(r.MemoryMB) },
			func(r *driverRow) string { return units.MiB(r.MemoryMB) }),
		numberColumn("submitted", "Submitted", "p3", func(r *driverRow) int64 { return int64(r.Submitted) },
			func(r *driverRow) string { return layout.Clock(int64(r.Submitted), v.Now) }),
		numberColumn("for", "Duration", "", func(r *driverRow) int64 { return r.Duration(v.Now) },
			func(r *driverRow) string { return v.duration(r.Duration(v.Now), r.Ended) }),
	}
	if !slices.ContainsFunc(rows, func(r *driverRow) bool { return r.Placement() != "" }) {
		return without(columns, "queue")
	}
	return columns
}

func (r *driverRow) supervisedText() string {
	switch {
	case !r.Supervise:
		return ""
	case len(r.Runs) > 1:
		return fmt.Sprintf("yes, run %d", len(r.Runs))
	}
	return "yes"
}

// drivers is the page of all drivers except servers, active ones first.
func drivers(v *view) page {
	all := v.read.Work().Drivers
	rows := v.firstDriverRows(all, v.rowsToBuild(len(all)))
	l := newList(v, "driver", rows, v.driverColumns(rows),
		func(r *driverRow) string {
			worker := v.workerLink(r.Worker).Text
			return strings.Join([]string{r.Name(), r.ID, r.Owner, r.User, r.Placement(), r.Condition(), worker}, " ")
		},
		func(r *driverRow, state string) bool { return r.State == state || state == ended && r.Ended != 0 })
	l.countUnbuilt(len(all))
	return page{Title: "Drivers of " + v.server.name(), Nav: "drivers/", Parts: []part{
		{"", "filter", filter{Title: "Drivers", Hint: "name, ID, user, queue, worker", Query: l.Query,
			Sort: v.query.Get("sort"), States: choices(l.State,
				slices.Concat(views.DriverStates, []string{ended})...)}},
		listPart("list", len(l.Rows), l),
	}}
}

package ui

import (
	"cmp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/lib/units"
)

// appRow is an application in a table.
type appRow struct {
	views.App
	record *fsm.App // for its resource profiles and measurements
}

// appRows returns the active applications, then the completed ones, each newest first.
func (v *view) appRows(apps []*fsm.App) []*appRow { return v.firstAppRows(apps, len(apps)) }

// firstAppRows returns the first n of appRows.
func (v *view) firstAppRows(apps []*fsm.App, n int) (rows []*appRow) {
	for _, a := range activeFirst(apps, func(a *fsm.App) bool { return a.State.Ended() })[:n] {
		rows = append(rows, &appRow{v.app(a), a})
	}
	return rows
}

// appColumns returns the columns of all application tables.
func (v *view) appColumns(rows []*appRow) []column[appRow] {
	columns := []column[appRow]{
		textColumn("name", "Name", "", func(r *appRow) string { return v.applicationLink(r.record).Text }).
			showing(func(r *appRow) cell { return linkCell(v.applicationLink(r.record), "cut") }),
		textColumn("id", "Application ID", "p3", func(r *appRow) string { return r.ID }).
			showing(func(r *appRow) cell { return cell{Text: r.ID, Class: "id w"} }),
		stateColumn((*appRow).Condition),
		userColumn(v, "p2", (*appRow).Principal),
		textColumn("queue", "Queue", "p2 w", func(r *appRow) string { return r.Placement() }),
		textColumn("spark", "Spark", "p2 w", func(r *appRow) string { return shortRelease(r.Release) }),
		numberColumn("executors", "Executors", "p2", func(r *appRow) int64 { return int64(r.RunningExecutors) },
			(*appRow).executorsText),
		numberColumn("cores", "Cores", "", func(r *appRow) int64 { return int64(r.heldCores()) }, nil).
			showing(func(r *appRow) cell {
				if r.heldCores() == 0 {
					return cell{}
				}
				return cell{Text: units.Count(r.Cores), Class: "m " + v.coresBar(r.record)}
			}),
		numberColumn("memory", "Executor memory", "p2", func(r *appRow) int64 { return int64(r.MemoryMB) },
			func(r *appRow) string { return units.MiB(r.MemoryMB) }),
		textColumn("resources", "Resources", "p3", (*appRow).resourcesText),
		numberColumn("submitted", "Submitted", "p3", func(r *appRow) int64 { return int64(r.Submitted) },
			func(r *appRow) string { return layout.Clock(int64(r.Submitted), v.Now) }),
		numberColumn("for", "Duration", "", func(r *appRow) int64 { return r.Duration(v.Now) },
			func(r *appRow) string { return v.duration(r.Duration(v.Now), r.Ended) }),
	}
	if !slices.ContainsFunc(rows, func(r *appRow) bool { return r.Placement() != "" }) {
		return without(columns, "queue")
	}
	return columns
}

func (r *appRow) heldCores() int32 {
	if r.Ended != 0 {
		return 0
	}
	return r.Cores
}

// executorsText returns how many executors are running, and how many are requested: "3 of 6".
func (r *appRow) executorsText() string {
	if r.Ended != 0 {
		return ""
	}
	if n, _ := views.Requested(r.record); n > int(r.RunningExecutors) {
		return units.Count(r.RunningExecutors) + " of " + units.Count(n)
	}
	return units.Count(r.RunningExecutors)
}

// resourcesText returns the custom resources of one executor of each resource profile: "none or 1 gpu".
func (r *appRow) resourcesText() string {
	var needs []string
	for _, p := range r.record.Profiles {
		if text := cmp.Or(resources(p.Resources), "none"); !slices.Contains(needs, text) {
			needs = append(needs, text)
		}
	}
	if text := strings.Join(needs, " or "); text != "none" {
		return text
	}
	return ""
}

// ended is the choice of all final states.
const ended = "ended"

// applications is the page of all applications except those of servers, active ones first.
func applications(v *view) page {
	all := v.read.Work().Apps
	rows := v.firstAppRows(all, v.rowsToBuild(len(all)))
	l := newList(v, "application", rows, v.appColumns(rows),
		func(r *appRow) string {
			return strings.Join([]string{r.Name, r.ID, r.Owner, r.User, r.Placement(), r.Condition(),
				shortRelease(r.Release)}, " ")
		},
		func(r *appRow, state string) bool { return r.State == state || state == ended && r.Ended != 0 })
	l.countUnbuilt(len(all))
	return page{Title: "Applications of " + v.server.name(), Nav: "apps/", Parts: []part{
		{"", "filter", filter{Title: "Applications", Hint: "name, ID, user, queue, version", Query: l.Query,
			Sort: v.query.Get("sort"), States: choices(l.State, slices.Concat(views.AppStates, []string{ended})...)}},
		listPart("list", len(l.Rows), l),
	}}
}

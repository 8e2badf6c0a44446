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

// serverRow is an on-demand server in a table.
type serverRow struct {
	views.Server
	record *fsm.Driver
}

// serverRows returns the live servers, then the stopped ones, each in reverse order.
func (v *view) serverRows(servers []*fsm.Driver) (rows []*serverRow) {
	for _, stopped := range []bool{false, true} {
		for _, d := range slices.Backward(servers) {
			if d.State.Ends() == stopped {
				rows = append(rows, &serverRow{v.read.Server(d), d})
			}
		}
	}
	return rows
}

func (r *serverRow) name() string { return views.ServerName(r.record.Server.Key) }

// serverColumns returns the columns of all server tables.
func (v *view) serverColumns(rows []*serverRow) []column[serverRow] {
	columns := []column[serverRow]{
		textColumn("name", "Server", "", (*serverRow).name).
			showing(func(r *serverRow) cell { return linkCell(v.driverLink(r.record), "cut") }),
		textColumn("kind", "Kind", "p3 w", func(r *serverRow) string { return r.Service.KindName() }),
		stateColumn((*serverRow).Condition),
		userColumn(v, "p2", func(r *serverRow) string { return r.Service.User }),
		textColumn("queue", "Queue", "p2 w", func(r *serverRow) string { return r.Placement() }),
		textColumn("spark", "Spark", "p3 w", func(r *serverRow) string { return shortRelease(r.Release) }),
		textColumn("worker", "Worker", "p2", func(r *serverRow) string { return v.workerLink(r.Worker).Text }).
			showing(func(r *serverRow) cell { return linkCell(v.workerLink(r.Worker), "") }),
		numberColumn("cores", "Cores", "p2", func(r *serverRow) int64 { return int64(r.Allocated) },
			func(r *serverRow) string { return units.Count(r.Allocated) }),
		numberColumn("idle", "Idle for", "p2", func(r *serverRow) int64 { return v.idleFor(r.IdleSince) },
			func(r *serverRow) string { return v.idleText(r.IdleSince) }),
		numberColumn("for", "Duration", "p2", func(r *serverRow) int64 { return r.Duration(v.Now) },
			func(r *serverRow) string { return v.duration(r.Duration(v.Now), r.Ended) }),
		{Key: "ui", Title: "UI", Class: "p2 w", Cell: func(r *serverRow) cell { return v.uiCell(r.App) }},
	}
	if !slices.ContainsFunc(rows, func(r *serverRow) bool { return r.Placement() != "" }) {
		return without(columns, "queue")
	}
	return columns
}

func (v *view) idleFor(since views.Time) int64 {
	if since == 0 {
		return 0
	}
	return v.Now - int64(since)
}

func (v *view) idleText(since views.Time) string {
	if since == 0 {
		return ""
	}
	return layout.Since(int64(since), v.Now)
}

// withStop adds the column of stop buttons if the user may stop any of the servers.
func (v *view) withStop(columns []column[serverRow], rows []*serverRow, back string) []column[serverRow] {
	if !slices.ContainsFunc(rows, func(r *serverRow) bool { return v.killDriver(r.record) != nil }) {
		return columns
	}
	return append(columns, actionColumn(v, back, func(r *serverRow) []*question {
		return []*question{v.killDriver(r.record)}
	}))
}

// runningServers returns the newest servers that have a worker. Pending ones are listed with their reason.
func (v *view) runningServers() excerpt {
	all := slices.DeleteFunc(slices.Collect(v.state.Servers()), (*fsm.Driver).Waiting)
	slices.SortFunc(all, func(a, b *fsm.Driver) int { return cmp.Compare(a.Seq, b.Seq) })
	rows := v.serverRows(all[max(0, len(all)-newest):])
	return excerpt{Root: v.Root, All: len(all),
		table: tableOf(rows, v.serverColumns(rows), func(r *serverRow) string { return "server-" + r.ID })}
}

// servers is the page of all Spark Connect servers and History Servers, live ones first.
func servers(v *view) page {
	rows := v.serverRows(v.read.Work().Servers)
	l := newList(v, "server", rows, v.withStop(v.serverColumns(rows), rows, "servers"),
		func(r *serverRow) string {
			return strings.Join([]string{r.name(), r.ID, r.Service.KindName(), r.Placement(), r.Condition(),
				v.workerLink(r.Worker).Text}, " ")
		},
		func(r *serverRow, state string) bool { return r.Service.State == state })
	states := slices.Concat(views.LiveServerStates, []string{views.ServerStopped})
	return page{Title: "Servers of " + v.server.name(), Nav: "servers/", Parts: []part{
		{"", "filter", filter{Title: "Servers", Hint: "name, ID, user, queue, worker", Query: l.Query,
			Sort: v.query.Get("sort"), States: choices(l.State, states...)}},
		listPart("list", len(l.Rows), l),
	}}
}

package ui

import (
	"github.com/firesteel/firesteel/fsm"
)

// maxServers is how many Spark Connect servers the overview lists.
const maxServers = 30

// connectServers returns the table of live Spark Connect servers, by user and name.
func (v *view) connectServers() excerpt {
	out := excerpt{Root: v.Root}
	var rows []*driverRow
	for d := range v.state.Services() {
		if d.Service.Key.Kind != fsm.ServiceConnect {
			continue
		}
		if out.All++; len(rows) < maxServers {
			rows = append(rows, &driverRow{v.driver(d), d})
		}
	}
	name := func(r *driverRow) string { return r.Service.Label() }
	columns := []column[driverRow]{
		textColumn("name", "Server", "", name).
			showing(func(r *driverRow) cell { return linkCell(v.link("driver/", "driverId", r.ID, name(r)), "cut") }),
		textColumn("user", "User", "", func(r *driverRow) string { return r.Service.User }),
		stateColumn(func(r *driverRow) string { return r.Service.State }),
		textColumn("release", "Version", "p2", func(r *driverRow) string { return r.Release }),
		textColumn("worker", "Worker", "p2", func(r *driverRow) string { return r.Worker }).
			showing(func(r *driverRow) cell { return linkCell(v.workerLink(r.Worker), "") }),
		numberColumn("for", "Duration", "p2", func(r *driverRow) int64 { return r.Duration(v.Now) },
			func(r *driverRow) string { return v.duration(r.Duration(v.Now), r.Ended) }),
	}
	out.table = tableOf(rows, columns, func(r *driverRow) string { return "server-" + r.ID })
	return out
}

package view

import (
	"cmp"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/access"
)

// Server is an on-demand server: its driver together with its application.
type Server struct {
	Driver
	App       *fsm.App // nil unless it has a live application
	IdleSince Time     // 0 unless it is idle
	Allocated int      // the cores of its driver and its executors
}

// Server returns the view of a driver that is an on-demand server.
func (r *Reader) Server(d *fsm.Driver) Server {
	s := Server{Driver: DriverOf(r.Driver(d))}
	if d.Waiting() || d.State.Ends() {
		return s
	}
	s.IdleSince, s.Allocated = s.Service.IdleSince, d.CoresHeld()
	for a := range r.state.AppsOfDriver(d) {
		s.App, s.Allocated = a, s.Allocated+a.Cores
	}
	return s
}

// Condition returns the server's state with what restricts it: "READY (idle)", "STARTING (opening its port)".
func (s Server) Condition() string {
	return condition(s.Service.State, qualifier{"held", s.HeldBy != ""}, qualifier{"idle", s.Service.Idle()},
		qualifier{s.Service.Step, s.Service.Step != ""})
}

// ServerOf returns the driver of the server that an application belongs to, if there is one.
func (r *Reader) ServerOf(a *fsm.App) (*fsm.Driver, bool) {
	if a.DriverID == "" {
		return nil, false
	}
	if r.servers == nil {
		r.servers = map[string]*fsm.Driver{}
		for d := range r.state.CompletedDrivers() {
			if d.Workload() == fsm.WorkloadServer {
				r.servers[d.ID] = d
			}
		}
	}
	d, ok := r.state.DriverOf(a)
	if !ok {
		d, ok = r.servers[a.DriverID]
	}
	return d, ok && d.Workload() == fsm.WorkloadServer && access.SeesDriver(r.ctx, d)
}

// ServerName returns the name to show for a server, which includes its user: "ana/etl", "ana/(history)".
func ServerName(k fsm.ServerKey) string {
	name := cmp.Or(k.Name, "(spare)")
	if k.Kind != fsm.ConnectServer {
		name = "(" + string(k.Kind) + ")"
	}
	if k.User == "" {
		return name
	}
	return k.User + "/" + name
}

// KindName returns the product name of the server.
func (s *Service) KindName() string {
	if s.Kind == string(fsm.HistoryServer) {
		return "History Server"
	}
	return "Spark Connect"
}

// WorkCounts is the number of live applications, drivers and servers. A server counts only as a server.
type WorkCounts struct{ Apps, Drivers, PendingDrivers, Servers int }

// WorkCounts counts the live work of all users.
func (r *Reader) WorkCounts() WorkCounts {
	c := WorkCounts{r.state.AppCount(), r.state.DriverCount(), r.state.WaitingDriverCount(), 0}
	for d := range r.state.Servers() {
		c.Servers++
		c.Drivers--
		if d.Waiting() {
			c.PendingDrivers--
		}
		for range r.state.AppsOfDriver(d) {
			c.Apps--
		}
	}
	return c
}

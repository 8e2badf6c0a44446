package view

import (
	"cmp"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// States of an on-demand server.
const (
	ServerPending  = "PENDING"  // it has no worker yet
	ServerStarting = "STARTING" // it accepts no connections yet
	ServerReady    = "READY"
	ServerWarming  = "WARMING" // a spare that is running its warm-up queries
	ServerSpare    = "SPARE"   // a warm spare
	ServerStopping = "STOPPING"
	ServerStopped  = "STOPPED"
)

// LiveServerStates are the states of servers that have not stopped.
var LiveServerStates = []string{ServerPending, ServerStarting, ServerReady, ServerWarming, ServerSpare, ServerStopping}

// Service describes a driver that is an on-demand server.
type Service struct {
	Kind  string `json:"kind"` // connect or history
	User  string `json:"user"` // for a spare, the user for whom it is reserved, if any
	Name  string `json:"name"` // empty for a spare
	State string `json:"state"`
	// IdleSince is when a READY server was found to be idle; null unless it is idle.
	IdleSince Time `json:"idleSince"`
	// Jobs are the drivers of the Connect jobs that have a session on it.
	Jobs []string `json:"jobs"`
	// Step is what a starting server is doing; empty once it can run a query.
	Step string `json:"step"`
	// RequestedName is the name by which clients request it, which several servers can have.
	RequestedName string `json:"requestedName"`
	Catalog       string `json:"catalog"` // its team catalog, if any
	Purpose       string `json:"purpose"` // whom it serves: sessions, jobs or run
}

var purposes = map[fsm.ServerPurpose]string{fsm.ForAllSessions: "sessions", fsm.ForJobs: "jobs", fsm.ForOneRun: "run"}

// ServerWaitText explains why a Connect job cannot start its server yet.
func ServerWaitText(wait fsm.ServerWait) string {
	if wait == fsm.WaitsForRoom {
		return "another Spark Connect server would leave no room for an executor until other jobs have completed"
	}
	return "the user has reached spark.firesteel.connect.maxServersPerUser; see clusterctl connect list"
}

// CatalogWaitText explains why a Connect job that has a server cannot begin yet.
const CatalogWaitText = "only one server at a time can open it, and another one is running"

// OfJobs reports whether the server is for Connect jobs instead of notebooks.
func (s *Service) OfJobs() bool {
	return s.Purpose == purposes[fsm.ForOneRun] || s.Purpose == purposes[fsm.ForJobs]
}

// Idle reports whether the server is idle. It then holds memory, but no core.
func (s *Service) Idle() bool { return s.IdleSince != 0 }

// Condition returns the state with what qualifies it: "READY", "READY (idle)".
func (s *Service) Condition() string { return condition(s.State, qualifier{"idle", s.Idle()}) }

// ServerState returns the state of a driver that is an on-demand server.
func ServerState(d *fsm.Driver) string {
	switch s := d.Server; {
	case d.State.Ends():
		return ServerStopped
	case d.Ending():
		return ServerStopping
	case d.Waiting():
		return ServerPending
	case s.Port == 0:
		return ServerStarting
	case !s.Key.Spare():
		return ServerReady
	case s.Warm:
		return ServerSpare
	}
	return ServerWarming
}

// JobsOf returns the running Connect jobs that have a session on a server, and that the caller may see.
func (r *Reader) JobsOf(server *fsm.Driver) (jobs []*fsm.Driver) {
	for _, session := range server.Sessions {
		d, live := r.state.Driver(session.Run)
		if live && !server.State.Ends() && access.SeesDriver(r.ctx, d) && !slices.Contains(jobs, d) {
			jobs = append(jobs, d)
		}
	}
	return jobs
}

func (r *Reader) serviceView(d *fsm.Driver) *clusterpb.ServiceView {
	if d.Workload() != fsm.WorkloadServer {
		return nil
	}
	k, role := d.Server.Key, d.Server.Role()
	v := &clusterpb.ServiceView{Kind: string(k.Kind), User: k.User, Name: k.Name, State: ServerState(d),
		Step: r.stepOf(d), RequestedName: role.Name, Catalog: role.Catalog, Purpose: purposes[role.Purpose]}
	if v.GetState() == ServerReady {
		v.IdleSinceMs = d.Server.IdleSince
	}
	for _, job := range r.JobsOf(d) {
		v.Jobs = append(v.Jobs, job.ID)
	}
	return v
}

// stepOf returns what keeps a server that has a worker from running its first query, or "".
func (r *Reader) stepOf(d *fsm.Driver) string {
	if d.State != fsm.DriverRunning || d.Ending() {
		return ""
	}
	var app *fsm.App
	for a := range r.state.AppsOfDriver(d) {
		app = a
	}
	switch {
	case d.Server.Port == 0 && app == nil:
		return "starting its JVM"
	case d.Server.Port == 0:
		return "opening its port"
	case app != nil && app.Started == 0 && app.Cores > 0:
		return "starting its first executor"
	case app != nil && app.Started == 0 && len(app.Profiles) > 0 && app.Profiles[0].Target > 0:
		return "waiting for capacity for its first executor"
	case ServerState(d) == ServerWarming:
		return "running warm-up queries"
	}
	return ""
}

func serviceOf(v *clusterpb.ServiceView) *Service {
	if v == nil {
		return nil
	}
	ofOlderMaster := fsm.ServerKey{Kind: fsm.ServerKind(v.GetKind()), Name: v.GetName()}.Base().Name
	return &Service{Kind: v.GetKind(), User: v.GetUser(), Name: v.GetName(), State: v.GetState(),
		IdleSince: Time(v.GetIdleSinceMs()), Jobs: list(v.GetJobs()), Step: v.GetStep(),
		RequestedName: cmp.Or(v.GetRequestedName(), ofOlderMaster), Catalog: v.GetCatalog(), Purpose: v.GetPurpose()}
}

// Label returns the name to show for the server.
func (s *Service) Label() string { return cmp.Or(s.Name, "(spare)") }

// driverException returns why a driver ended, if that is known.
func driverException(d *fsm.Driver) string {
	switch {
	case d.Workload() == fsm.WorkloadServer && d.State == fsm.DriverFinished &&
		d.Server.Withdrawn == fsm.WithdrawnRunEnded:
		return history.Withdrawal(d.Server.Withdrawn).Text()
	case d.Workload() == fsm.WorkloadServer && d.State == fsm.DriverFinished && !d.Ending():
		return cmp.Or(d.Exception, "it was idle for its timeout")
	case d.Workload() != fsm.WorkloadServer || d.State != fsm.DriverKilled:
	case d.Server.Withdrawn != "":
		return cmp.Or(history.Withdrawal(d.Server.Withdrawn).Text(), d.Exception)
	case d.KilledBy != nil:
		return "killed by " + d.KilledBy.Who()
	case d.EvictRequested:
		return "its worker was drained"
	}
	return d.Exception
}

// ServerList is a list of on-demand servers.
type ServerList struct {
	Index     uint64   `json:"index"`
	Servers   []Driver `json:"servers"`
	NotListed int      `json:"notListed"` // stopped servers that were omitted
}

// ConnectServersOf returns the Spark Connect servers among the drivers that a filter selects.
func ConnectServersOf(reply *clusterpb.ListDriversReply, f Filter) *ServerList {
	servers := slices.DeleteFunc(slices.Clone(reply.GetDrivers()), func(d *clusterpb.DriverView) bool {
		s := d.GetService()
		return s.GetKind() != string(fsm.ConnectServer) || f.User != "" && s.GetUser() != f.User
	})
	f.User = ""
	all := DriverListOf(&clusterpb.ListDriversReply{Drivers: servers}, f)
	return &ServerList{Index: reply.GetIndex(), Servers: all.Drivers, NotListed: all.NotListed}
}

// ServerLabel returns a server's name and state for the details of its driver; "" for other drivers.
func (d Driver) ServerLabel() string {
	if d.Service == nil {
		return ""
	}
	return d.Service.Kind + " " + d.Service.Label() + ", " + d.Service.Condition()
}

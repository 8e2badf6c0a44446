package settings

import (
	"cmp"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/files/schedulefile"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
)

// work is something that will start later, and then gets the stored settings.
type work struct {
	jobconf.Work
	dependent *clusterpb.Dependent
	owner     access.Caller // has only a claimed name on a cluster without authentication
	// request is the submission of its driver. It is nil for a notebook, and for a driver that has been admitted.
	request *driverspec.Request
	uploads *fsm.Uploads // that the state retains for it; may be nil
}

// needsServer reports whether the work starts a Spark Connect server.
func (w work) needsServer() bool {
	return w.Server || w.IsConnectJob()
}

// workOf returns the schedules, the live drivers that depend on later settings, and the next submission and notebook of
// each user.
func (d Deps) workOf(s *fsm.State) (all []work) {
	for sc := range s.Schedules() {
		if w, runs := d.ofSchedule(s, sc); runs {
			all = append(all, w)
		}
	}
	for driver := range s.Drivers() {
		if w, depends := ofDriver(driver); depends {
			all = append(all, w)
		}
	}
	for _, user := range d.submitters(s) {
		w := work{Work: jobconf.Work{User: user.User}, owner: user,
			request:   &driverspec.Request{AppResource: "file:/application.jar", MainClass: "Main"},
			dependent: &clusterpb.Dependent{Kind: "user", Id: user.User, Owner: user.User}}
		all = append(all, w)
		if d.ServesConnect {
			w.Server, w.request = true, nil
			all = append(all, w)
		}
	}
	return all
}

// ofSchedule returns the next run of a schedule, unless that fails with any settings.
func (d Deps) ofSchedule(s *fsm.State, sc *fsm.Schedule) (_ work, runs bool) {
	request, err := schedulefile.Request(sc.Spec, time.Now())
	owner := &access.Caller{User: sc.Admission.Principal}
	if err == nil && d.Secured {
		owner, err = access.OwnerOfSchedule(s, sc, time.Now())
	}
	if err != nil || s.OwnerRemoved(sc) {
		return work{}, false
	}
	return work{Work: jobconf.OfSchedule(sc), owner: *owner, request: driverspec.FromProto(request),
		uploads:   sc.Uploads,
		dependent: &clusterpb.Dependent{Kind: "schedule", Id: sc.Key.String(), Owner: sc.Admission.Principal}}, true
}

// ofDriver returns the next start of a driver, or of its server. A driver keeps its properties, but it gets the storage
// directory from its worker, and a Connect job gets the site's defaults with each new server.
func ofDriver(d *fsm.Driver) (_ work, depends bool) {
	isServer := d.Serves(fsm.ConnectServer) && !d.IsSpare()
	startsLater := d.Workload() != fsm.WorkloadServer && (d.Supervise || d.Waiting())
	if depends = isServer || startsLater; !depends || d.Ending() {
		return work{}, false
	}
	description, err := messages.DecodeDriverDescription(d.Description, javaser.DefaultLimits())
	if err != nil { // a detached job has none
		return work{}, false
	}
	properties := driverspec.CommandOf(&description.Command).Properties()
	w := work{owner: access.Caller{User: d.Admission.Principal, Groups: d.Admission.Groups},
		dependent: &clusterpb.Dependent{Kind: "driver", Id: d.ID, Name: d.AppName, Owner: d.Admission.Principal,
			Running: d.State == fsm.DriverRunning}}
	if !isServer {
		w.Work = jobconf.Work{User: d.Owner, NoSite: d.Workload() != fsm.WorkloadConnectJob, Properties: properties,
			Fixed: jobconf.FixedForDriver(d, properties)}
		return w, true
	}
	w.dependent.Kind, w.dependent.Name = "server", d.Server.Key.Name
	w.Work = jobconf.Work{User: cmp.Or(d.Owner, d.Server.Key.User), Server: true, Properties: map[string]string{}}
	for _, key := range config.SplitList(properties[serverjar.GivenProperty]) {
		w.Properties[key] = properties[key]
	}
	return w, properties[serverjar.ByJobProperty] != "true" // otherwise its job stands for it
}

// submitters returns the users who can submit. Without authentication, one user without a name stands for all.
func (d Deps) submitters(s *fsm.State) (all []access.Caller) {
	if !d.Secured {
		return []access.Caller{{}}
	}
	listed := map[string]bool{}
	add := func(user string, role fsm.Role, groups []string) {
		if role.Person() && role >= fsm.RoleSubmitter && !listed[user] {
			listed[user], all = true, append(all, access.Caller{User: user, Groups: groups})
		}
	}
	for u := range s.Users() {
		if u.Removed == 0 {
			add(u.Name, u.Role, u.Groups())
		}
	}
	for token := range s.Tokens() {
		if _, _, managed := s.Grants(token); !managed && token.Check(time.Now().UnixMilli()) == nil {
			add(token.User, token.Role, token.Groups)
		}
	}
	return all
}

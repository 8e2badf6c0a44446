package admin_test

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/test/testutil/bomb"
)

// surfaceCase is a state of the cluster with one application or driver to look at.
type surfaceCase struct {
	condition  string // its state, with qualifiers
	cause      string // why it is pending; "" if it is not
	maxDrivers int
	setUp      func(s *surfaces) (id string) // worker w has 8 cores
}

func cores(n int) func(*fsm.App) { return func(a *fsm.App) { a.Profiles[0].Cores = n } }
func unlimited(*fsm.QueueSpec)   {}

// largerThanWorker returns an application that only the workers of a pool can run.
func largerThanWorker(s *surfaces) string {
	s.Do(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{{Name: "burst", Max: 1,
		Worker: fsm.PoolWorker{Cores: 16, MemoryMB: 1024, Releases: []string{fsmtest.Release}}}}}, nil)
	return s.app(cores(9)).ID
}

func completedApp(state fsm.AppState) surfaceCase {
	return surfaceCase{condition: state.String(), setUp: func(s *surfaces) string {
		a := s.running("w")
		s.Finish(a, state)
		return a.ID
	}}
}

func completedDriver(state fsm.DriverState) surfaceCase {
	return surfaceCase{condition: state.String(), setUp: func(s *surfaces) string {
		id := s.driver("w")
		s.Do(&fsm.DriverStateChanged{ID: id, State: state, At: now(), Retained: 10}, nil)
		return id
	}}
}

// limited is an application behind another one of the same user, in a queue with a limit.
func limited(cause string, limit func(*fsm.QueueSpec)) surfaceCase {
	return surfaceCase{condition: "WAITING", cause: cause, setUp: func(s *surfaces) string {
		s.queue(limit)
		s.running("w")
		return s.app(func(a *fsm.App) { a.Admission.Priority = 5 }).ID
	}}
}

// preempt has a new application claim the worker from another one.
func preempt(s *surfaces) (victim, claimant string) {
	s.queue(unlimited)
	victim, claimant = s.running("w", cores(8)).ID, s.app().ID
	s.Do(&fsm.PreemptExecutors{At: now(), Claims: []fsm.Claim{{WorkerID: "w", Cores: 1, MemoryMB: 128,
		For:     fsm.Claimant{AppID: claimant, Queue: "etl", User: "ana"},
		Victims: []fsm.Victim{{AppID: victim, Reason: fsm.PreemptPriority}}}}}, nil)
	return victim, claimant
}

var oneCore = 1

var appCases = []surfaceCase{
	{condition: "RUNNING", setUp: func(s *surfaces) string { return s.running("w").ID }},
	completedApp(fsm.AppFinished), completedApp(fsm.AppFailed), completedApp(fsm.AppKilled),
	{"WAITING", "WAITS_FOR_ROOM", 0, func(s *surfaces) string {
		s.running("w", cores(8))
		return s.app().ID
	}},
	{"WAITING", "NO_WORKERS", 0, func(s *surfaces) string {
		s.Do(&fsm.WorkerLost{ID: "w", At: now(), Reason: "stopped"}, nil)
		return s.app().ID
	}},
	{"WAITING", "NO_RELEASE", 0, func(s *surfaces) string {
		return s.app(func(a *fsm.App) { a.Release = "3.4/2.12" }).ID
	}},
	{"WAITING", "TOO_LARGE", 0, func(s *surfaces) string { return s.app(cores(9)).ID }},
	{"WAITING", "CORES_MAX_TOO_SMALL", 0, func(s *surfaces) string {
		return s.app(cores(2), func(a *fsm.App) { a.MaxCores = 1 }).ID
	}},
	{"WAITING", "WORKERS_UNCONFIRMED", 0, func(s *surfaces) string {
		s.Do(&fsm.SuspectWorker{ID: "w", Since: now(), Reason: "no heartbeat", At: now()}, nil)
		return s.app().ID
	}},
	{"WAITING", "DISK_FULL", 0, func(s *surfaces) string {
		s.Do(&fsm.SetDiskPressure{ID: "w", Reason: "work directory /w: 1 MiB of 1 GiB are free", At: now()}, nil)
		return s.app().ID
	}},
	{"WAITING", "WAITS_FOR_POOL", 0, func(s *surfaces) string { return largerThanWorker(s) }},
	{"WAITING", "POOL_FAILING", 0, func(s *surfaces) string {
		id := largerThanWorker(s)
		s.Do(&fsm.FailPool{PoolID: 1, Error: "quota exceeded", At: now() + 60_000}, nil)
		return id
	}},
	{"RUNNING", "CRASH_LOOP", 0, func(s *surfaces) string {
		a := s.app()
		for id := range 10 {
			s.Place(a, "w")
			s.Report(a, id, fsm.ExecutorRunning)
			s.Report(a, id, fsm.ExecutorExited, 1)
		}
		return a.ID
	}},
	{"RUNNING", "DRIVER_UNREACHABLE", 0, func(s *surfaces) string {
		a := s.running("w")
		s.Do(&fsm.ExecutorStateChanged{AppID: a.ID, State: fsm.ExecutorExited, Message: "connection refused",
			DriverUnreachable: true, At: now(), MaxRetries: 10, Retained: 10}, nil)
		s.Place(a, "w")
		return a.ID
	}},
	{"WAITING", "NO_LABELS", 0, func(s *surfaces) string {
		s.queue(unlimited)
		return s.app(func(a *fsm.App) { a.Admission.Labels = []string{"ssd"} }).ID
	}},
	{"WAITING", "OTHER_USERS_ACCOUNT", 0, func(s *surfaces) string {
		w, _ := s.State().Worker("w")
		restarted := *w
		restarted.Incarnation = "unprivileged"
		restarted.SharedAccount = "1000"
		s.Do(&fsm.RegisterWorker{Worker: restarted}, nil)
		s.Do(&fsm.AddUser{Name: "first", Role: fsm.RoleSubmitter, At: now(),
			Token:  fsm.Token{ID: "first", Hash: make([]byte, sha256.Size)},
			Secret: fsm.UserSecret{Salt: make([]byte, sha256.Size), KeyID: "key"}}, nil)
		s.Do(&fsm.ClaimAccount{WorkerID: "w", User: "first"}, nil)
		return s.app().ID
	}},
	{"WAITING (held)", "HELD", 0, func(s *surfaces) string {
		s.queue(unlimited)
		id := s.app().ID
		s.Do(&fsm.HoldWork{ID: id, Operator: true, At: now()}, nil)
		return id
	}},
	limited("QUEUE_MAX", func(q *fsm.QueueSpec) { q.Max.Cores = &oneCore }),
	limited("USER_MAX", func(q *fsm.QueueSpec) { q.MaxPerUser.Cores = &oneCore }),
	limited("USER_MAX_APPS", func(q *fsm.QueueSpec) { q.MaxAppsPerUser = 1 }),
	{"WAITING", "DEADLOCK", 0, func(s *surfaces) string {
		driver := s.driver("w")
		return s.app(cores(8), func(a *fsm.App) { a.DriverID = driver }).ID
	}},
	{"WAITING", "RESERVED", 0, func(s *surfaces) string {
		_, claimant := preempt(s)
		return claimant
	}},
	{"RUNNING (preempting)", "", 0, func(s *surfaces) string {
		victim, _ := preempt(s)
		return victim
	}},
	{"RUNNING", "HEADROOM", 0, func(s *surfaces) string {
		s.queue(unlimited)
		config := *s.State().QueueConfig()
		config.Preemption.Headroom = 25
		s.Do(&fsm.ConfigureQueues{Config: config, At: now()}, nil)
		a := s.running("w", cores(4), func(a *fsm.App) { a.Profiles[0].Target = 2 })
		s.Do(&fsm.ApplyPlan{At: now(), Executors: []fsm.ExecutorPlacement{
			{AppSeq: a.Seq, WorkerID: "w", Cores: 4}}}, nil)
		s.Do(&fsm.PreemptExecutors{At: now(), Claims: []fsm.Claim{{WorkerID: "w",
			Victims: []fsm.Victim{{AppID: a.ID, Reason: fsm.PreemptFairShare}}}}}, nil)
		s.Report(a, 0, fsm.ExecutorExited, 0)
		return a.ID
	}},
	{"WAITING (idle)", "IDLE", 0, func(s *surfaces) string {
		s.queue(unlimited)
		id := s.app().ID
		s.Do(&fsm.SetActivity{AppID: id, Activity: fsm.AppIdle, At: now()}, nil)
		return id
	}},
}

var driverCases = []surfaceCase{
	{condition: "RUNNING", setUp: func(s *surfaces) string { return s.driver("w") }},
	completedDriver(fsm.DriverFinished), completedDriver(fsm.DriverFailed), completedDriver(fsm.DriverKilled),
	completedDriver(fsm.DriverError),
	{"SUBMITTED", "TOO_MANY_DRIVERS", 1, func(s *surfaces) string { // with 7 free cores
		s.driver("w")
		return s.driver("")
	}},
	{"SUBMITTED", "TOO_LARGE", 0, func(s *surfaces) string {
		return s.driver("", func(d *fsm.Driver) { d.Cores = 9 })
	}},
	{"RELAUNCHING", "LAST_RUN_MAY_LIVE", 0, func(s *surfaces) string {
		s.Do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: "lost", Host: "h", Port: 1, Cores: 1, MemoryMB: 128,
			Kind: fsm.WorkerFiresteel, Releases: []string{fsmtest.Release}, Incarnation: "1", DriverLeaseMS: 60_000}},
			nil)
		id := s.driver("lost", func(d *fsm.Driver) { d.Supervise = true })
		s.Do(&fsm.WorkerLost{ID: "lost", At: now(), Reason: "no heartbeat", MayStillRun: true}, nil)
		return id
	}},
	{"RELAUNCHING", "START_FAILED", 0, func(s *surfaces) string {
		s.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
		id := s.driver("w")
		s.Do(&fsm.DriverStateChanged{ID: id, WorkerID: "w", State: fsm.DriverError, Exception: "the server is down",
			At: now(), RetryAt: now() + 60_000}, nil)
		return id
	}},
	{"SUBMITTED", "WAITS_FOR_PREDECESSOR", 0, func(s *surfaces) string {
		first := s.driver("w")
		return s.driver("", func(d *fsm.Driver) { d.Job = &fsm.DetachedJob{Folder: "f", After: first} })
	}},
	{"SUBMITTED", "SET_ASIDE", 0, func(s *surfaces) string {
		id := s.driver("")
		d, _ := s.State().Driver(id)
		d.FailedOn = []fsm.FailedStart{{WorkerID: "w"}}
		bomb.Text(&d.FailedOn[0].WorkerID) // the scheduler panics when it reads this
		return id
	}},
	{"SUBMITTED", "NO_ROOM_FOR_EXECUTOR", 0, func(s *surfaces) string {
		s.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
		s.queue(unlimited)
		wide := func(d *fsm.Driver) { d.Requires = []fsm.Requirement{{Cores: 7, HeapMB: 128}} }
		s.driver("w", wide)
		return s.driver("", wide)
	}},
	{"SUBMITTED", "DRIVER_SHARE", 0, func(s *surfaces) string {
		s.queue(unlimited)
		s.driver("w", func(d *fsm.Driver) { d.Cores = 4 })
		return s.driver("", func(d *fsm.Driver) { d.Admission.Priority = -2 })
	}},
	{"SUBMITTED (held)", "HELD", 0, func(s *surfaces) string {
		s.queue(unlimited)
		id := s.driver("")
		s.Do(&fsm.HoldWork{ID: id, At: now()}, nil)
		return id
	}},
}

func (c surfaceCase) state() string { return strings.Fields(c.condition)[0] }

// A new state or cause needs a case.
func TestSurfaceCasesAreComplete(t *testing.T) {
	t.Parallel()
	for _, cause := range scheduler.Causes() {
		if !slices.ContainsFunc(slices.Concat(appCases, driverCases),
			func(c surfaceCase) bool { return c.cause == cause.String() }) {
			t.Errorf("no case has the cause %s", cause)
		}
	}
	for kind, all := range map[string]struct {
		states []string
		cases  []surfaceCase
	}{"application": {view.AppStates, appCases}, "driver": {view.DriverStates, driverCases}} {
		for _, state := range all.states {
			if !slices.ContainsFunc(all.cases, func(c surfaceCase) bool { return c.state() == state }) {
				t.Errorf("no case has a %s in the state %s", kind, state)
			}
		}
	}
}

// clusterctl, gRPC, the HTTP API, /json/, the web UI and the metrics show the same.
func TestSurfacesAgree(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	clusterctl := buildClusterctl(t)
	for kind, cases := range map[string][]surfaceCase{"app": appCases, "driver": driverCases} {
		for _, c := range cases {
			t.Run(kind+" "+c.condition+" "+c.cause, func(t *testing.T) {
				t.Parallel()
				s := newSurfaces(t, clusterctl, c.maxDrivers)
				s.Worker("w")
				id := c.setUp(s)
				if kind == "app" {
					s.checkApp(id, c)
				} else {
					s.checkDriver(id, c)
				}
				if c.cause != "" {
					s.checkPending(kind, id, c.cause)
				}
			})
		}
	}
	for name, test := range map[string]func(*surfaces){
		"workers": checkWorkers, "drained executor": checkDrainedExecutor, "preempted executor": checkPreemptedExecutor,
		"large sizes": checkLargeSizes, "privacy": checkPrivacy, "view ACLs": checkViewACLs,
		"memory advice": checkMemoryAdvice, "events": checkEvents, "exit code": checkExitCode,
		"rejected request": checkRejectedRequest,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newSurfaces(t, clusterctl, 0))
		})
	}
}

func checkRejectedRequest(s *surfaces) {
	s.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	s.Worker("w")
	driver := s.driver("w")
	a := s.running("w", func(a *fsm.App) { a.DriverID = driver })
	const reason = "RequestExecutors: malformed spark message"
	s.Do(&fsm.NoteRejection{AppID: a.ID, Rejection: &fsm.Rejection{Reason: reason, At: now()}}, nil)
	for _, got := range []string{s.cli("explain", a.ID), s.cli("explain", driver), s.cli("events", "-o", "json"),
		s.get("/v1/explain?id=" + a.ID)} {
		if !strings.Contains(got, "REQUEST_REJECTED") || !strings.Contains(got, reason) {
			s.t.Errorf("output = %s, want REQUEST_REJECTED with its reason", got)
		}
	}
}

// sameJSON checks that a clusterctl command and a path of the HTTP API return what gRPC has returned.
func (s *surfaces) sameJSON(fromGRPC any, path string, command ...string) {
	s.t.Helper()
	text, err := json.Marshal(fromGRPC)
	s.must(err)
	want := decode[any](s, string(text))
	outputs := map[string]string{path: s.get(path), "clusterctl": s.cli(append(command, "-o", "json")...)}
	for surface, got := range outputs {
		if !reflect.DeepEqual(decode[any](s, got), want) {
			s.t.Errorf("%s returns\n%s\nbut gRPC returns\n%s", surface, got, text)
		}
	}
}

func (s *surfaces) checkApp(id string, c surfaceCase) {
	list, err := s.grpc.ListApps(s.t.Context(), &clusterpb.ListAppsRequest{})
	s.must(err)
	apps := view.AppListOf(list, view.Filter{All: true})
	s.sameJSON(apps, "/v1/apps?all=true", "app", "list", "--all")
	reply, err := s.grpc.ShowApp(s.t.Context(), &clusterpb.ShowAppRequest{Id: id})
	s.must(err)
	a := view.AppDetailOf(reply)
	s.sameJSON(a, "/v1/apps/"+id, "app", "show", id)
	if !slices.ContainsFunc(apps.Apps, func(listed view.App) bool { return reflect.DeepEqual(listed, a.App) }) {
		s.t.Errorf("the list %+v does not have %+v", apps.Apps, a.App)
	}
	record, _ := view.Lookup(s.State()).FindApp(id)
	s.checkAdmission(a.Admission, record.Admission, a.Condition(), c)
	s.checkRendered("app", id, a.State, a.Ended != 0, a.Attributes())
	s.contains("app list", s.cli("app", "list", "--all"), row(id, a.Name, "ana", a.Placement(), c.condition))
	s.contains("/apps/", s.page("/apps/"), row(a.Name, id, c.condition, "ana", a.Placement()))
	s.contains("the page", s.page("/app/?appId="+id), "State "+c.condition)

	gauges := decode[struct {
		Gauges map[string]struct{ Value any }
	}](s, s.get("/metrics/applications/json/")).Gauges
	for _, x := range append(a.Attributes(), view.Attribute{Key: "status", Value: a.State}) {
		if x.Value == true {
			x.Value = 1
		}
		got := gauges[fmt.Sprintf("application.%s.%d.%s", a.Name, a.Submitted, x.Key)].Value
		if x.Key != "" && fmt.Sprint(got) != fmt.Sprint(x.Value) {
			s.t.Errorf("the gauge %s is %v, want %v", x.Key, got, x.Value)
		}
	}
	counts := map[string]int{`_by_condition{condition="held"}`: 0, `_by_condition{condition="idle"}`: 0,
		`_by_condition{condition="preempting"}`: 0, `{state="waiting"}`: 0, `{state="running"}`: 0}
	for _, listed := range view.AppListOf(list, view.Filter{}).Apps {
		counts[`{state="`+strings.ToLower(listed.State)+`"}`]++
		if _, qualifier, ok := strings.Cut(listed.Condition(), " ("); ok {
			counts[`_by_condition{condition="`+strings.TrimSuffix(qualifier, ")")+`"}`]++
		}
	}
	for series, n := range counts {
		s.checkMetric("apps"+series, n)
	}
}

func (s *surfaces) checkDriver(id string, c surfaceCase) {
	list, err := s.grpc.ListDrivers(s.t.Context(), &clusterpb.ListDriversRequest{})
	s.must(err)
	drivers := view.DriverListOf(list, view.Filter{All: true})
	s.sameJSON(drivers, "/v1/drivers?all=true", "driver", "list", "--all")
	reply, err := s.grpc.ShowDriver(s.t.Context(), &clusterpb.ShowDriverRequest{Id: id})
	s.must(err)
	d := view.DriverDetailOf(reply)
	s.sameJSON(d, "/v1/drivers/"+id, "driver", "show", id)
	if !slices.ContainsFunc(drivers.Drivers, func(e view.Driver) bool { return reflect.DeepEqual(e, d.Driver) }) {
		s.t.Errorf("the list %+v does not have %+v", drivers.Drivers, d.Driver)
	}
	record, _ := view.Lookup(s.State()).FindDriver(id)
	s.checkAdmission(d.Admission, record.Admission, d.Condition(), c)
	s.checkRendered("driver", id, d.State, d.Ended != 0, d.Attributes())
	s.contains("driver list", s.cli("driver", "list", "--all"), row(id, c.condition), row("ana", d.Placement()))
	s.contains("/drivers/", s.page("/drivers/"), row(id, c.condition, "ana", d.Placement()))
	s.contains("the page", s.page("/driver/?driverId="+id), "State "+c.condition)
	if d.Ended == 0 {
		s.checkMetric(`drivers{state="`+strings.ToLower(d.State)+`"}`,
			len(view.DriverListOf(list, view.Filter{States: []string{d.State}}).Drivers))
	}
}

// row returns adjacent cells of a table. Empty ones are omitted.
func row(cells ...string) string { return strings.Join(strings.Fields(strings.Join(cells, " ")), " ") }

// checkAdmission compares a view with the record, so that the surfaces cannot agree on a wrong value.
func (s *surfaces) checkAdmission(got view.Admission, stored fsm.Admission, condition string, c surfaceCase) {
	want := view.Admission{User: "root", Owner: "ana", Queue: stored.Queue, Priority: int32(stored.Priority),
		Labels: append([]string{}, stored.Labels...), HeldBy: []string{"", "owner", "operator"}[stored.Hold]}
	if !reflect.DeepEqual(got, want) || condition != c.condition {
		s.t.Errorf("got %s %+v, want %s %+v", condition, got, c.condition, want)
	}
}

// checkRendered checks the state and the attributes in clusterctl show, on the page and in /json/.
func (s *surfaces) checkRendered(kind, id, state string, completed bool, attributes []view.Attribute) {
	texts := []string{"State " + state, "User ana", "Spark user root"}
	want := map[string]any{"state": state, "owner": "ana"}
	for _, a := range attributes {
		texts = append(texts, a.Label+" "+a.Text())
		if a.Key != "" {
			want[a.Key] = a.Value
		}
	}
	s.contains(kind+" show", s.cli(kind, "show", id), texts...)
	s.contains("the page", s.page("/"+kind+"/?"+kind+"Id="+id), texts...)
	key := "active" + kind + "s"
	if completed {
		key = "completed" + kind + "s"
	}
	entries := decode[map[string][]map[string]any](s, s.get("/json/"+key))[key]
	i := slices.IndexFunc(entries, func(e map[string]any) bool { return e["id"] == id })
	if i < 0 {
		s.t.Fatalf("/json/%s does not have %s: %v", key, id, entries)
	}
	for k, value := range want {
		if got := entries[i][k]; fmt.Sprint(got) != fmt.Sprint(value) {
			s.t.Errorf("/json/ has %s=%v, want %v", k, got, value)
		}
	}
}

func (s *surfaces) checkMetric(series string, want int) {
	s.t.Helper()
	if line := fmt.Sprintf("\nfiresteel_%s %d\n", series, want); !strings.Contains(s.get("/metrics"), line) {
		s.t.Errorf("/metrics does not have %q", line)
	}
}

// checkPending checks that all surfaces give one cause, with the same reason.
func (s *surfaces) checkPending(kind, id, cause string) {
	explained, err := s.grpc.Explain(s.t.Context(), &clusterpb.ExplainRequest{Id: id})
	s.must(err)
	if len(explained.GetExplanations()) != 1 {
		s.t.Fatalf("explanations: %v, want %s", explained, cause)
	}
	x := explained.GetExplanations()[0]
	reason, advice := x.GetWaiting().GetReason(), x.GetAdvice()
	if reason == "" || advice == "" {
		s.t.Errorf("the reason is %q, and the advice %q", reason, advice)
	}
	got := map[string][]string{"gRPC Explain": {x.GetWaiting().GetCause() + ": " + reason}}
	add := func(surface, about, cause, reason string) {
		if about == id {
			got[surface] = append(got[surface], cause+": "+reason)
		}
	}
	for _, x := range decode[view.Report](s, s.cli("explain", id, "-o", "json")).Explanations {
		add("clusterctl explain", id, x.Cause, x.Reason)
	}
	for _, x := range decode[view.Explained](s, s.get("/v1/explain?id="+id)).Explanations {
		add("/v1/explain", id, x.Cause, x.Reason)
	}
	s.contains("clusterctl explain", s.cli("explain", id), cause, reason, advice, "ana")
	onPages := strings.ReplaceAll(reason, "driver-0", "org.example.Main") // IDs become links with names
	s.contains("the page", s.page("/"+kind+"/?"+kind+"Id="+id), onPages)
	surfaces, pending := []string{"gRPC Explain", "clusterctl explain", "/v1/explain"}, 0

	status, err := s.grpc.Status(s.t.Context(), &clusterpb.ClusterStatusRequest{})
	s.must(err)
	for _, w := range status.GetWaiting() {
		add("gRPC Status", cmp.Or(w.GetDriverId(), w.GetAppId()), w.GetCause(), w.GetReason())
	}
	for _, w := range decode[struct{ Waiting []view.Pending }](s, s.cli("status", "-o", "json")).Waiting {
		add("clusterctl status", cmp.Or(w.Driver, w.App), w.Cause, w.Reason)
	}
	for _, w := range decode[view.Waiting](s, s.get("/v1/waiting")).Waiting {
		add("/v1/waiting", cmp.Or(w.Driver, w.App), w.Cause, w.Reason)
	}
	if kind == "driver" {
		add("show", id, cause, decode[view.Driver](s, s.get("/v1/drivers/"+id)).WaitsFor)
	} else {
		for _, w := range decode[view.AppDetail](s, s.get("/v1/apps/"+id)).Waiting {
			add("show", w.App, w.Cause, w.Reason)
		}
	}
	// An application that is idle or has executors has an explanation, but is not pending.
	if cause != scheduler.Idle.String() && cause != scheduler.Headroom.String() {
		surfaces, pending = append(surfaces, "gRPC Status", "clusterctl status", "/v1/waiting", "show"), 1
		s.contains("the overview", s.page("/"), onPages)
	}
	want := map[string][]string{}
	for _, surface := range surfaces {
		want[surface] = []string{cause + ": " + reason}
	}
	if !reflect.DeepEqual(got, want) {
		s.t.Errorf("got  %q\nwant %q", got, want)
	}
	s.checkMetric(fmt.Sprintf("waiting_%ss{reason=%q}", kind, strings.ToLower(cause)), pending)
}

func checkWorkers(s *surfaces) {
	want := map[string]string{"alive": "ALIVE", "suspect": "ALIVE (suspect)", "drained": "DECOMMISSIONED",
		"lost": "DEAD", "reloading": "ALIVE (restarting)"}
	for id := range want {
		s.Worker(id)
	}
	s.Do(&fsm.SuspectWorker{ID: "suspect", Since: now(), Reason: "no heartbeat", At: now()}, nil)
	s.Do(&fsm.DecommissionWorkers{IDs: []string{"drained"}, At: now()}, nil)
	s.Do(&fsm.SetRestarting{ID: "reloading", Restarting: true, At: now()}, nil)
	s.Do(&fsm.WorkerLost{ID: "lost", At: now(), Reason: "stopped"}, nil)
	list, err := s.grpc.ListWorkers(s.t.Context(), &clusterpb.ListWorkersRequest{})
	s.must(err)
	s.sameJSON(view.WorkerListOf(list, view.Filter{}), "/v1/workers", "worker", "list")
	table, page := s.cli("worker", "list"), s.page("/workers/")
	for id, condition := range want {
		s.contains("worker list", table, row(id, condition))
		s.contains("/workers/", page, row(id, condition))
	}
	for _, w := range decode[struct{ Workers []struct{ ID, State string } }](s, s.get("/json/")).Workers {
		if w.State != strings.Fields(want[w.ID])[0] {
			s.t.Errorf("/json/ has %+v", w)
		}
	}
	s.contains("the overview", s.page("/"), "3 ALIVE, 1 DECOMMISSIONED, 1 DEAD")
	for series, n := range map[string]int{`workers{state="alive"}`: 3, `workers{state="decommissioned"}`: 1,
		`workers{state="dead"}`: 1, "workers_suspected": 1, "workers_restarting": 1} {
		s.checkMetric(series, n)
	}
}

// checkActiveExecutor checks that the DECOMMISSIONED executor of an application is listed as active.
func (s *surfaces) checkActiveExecutor(app string, texts ...string) {
	reply, err := s.grpc.ShowApp(s.t.Context(), &clusterpb.ShowAppRequest{Id: app})
	s.must(err)
	s.sameJSON(view.AppDetailOf(reply).ExecutorList(false), "/v1/apps/"+app+"/executors", "app", "executors", app)
	s.contains("app executors", s.cli("app", "executors", app), texts...)
	s.contains("the page", s.page("/app/?appId="+app), append(texts, "Executors 1")...)
	s.contains("/v1/executors", s.get("/v1/executors"), `"state":"DECOMMISSIONED"`)
	s.checkMetric(`executors{state="decommissioned"}`, 1)
}

func checkDrainedExecutor(s *surfaces) {
	s.Worker("w")
	a := s.running("w")
	s.Do(&fsm.DecommissionWorkers{IDs: []string{"w"}, At: now()}, nil)
	s.checkActiveExecutor(a.ID, "0 DECOMMISSIONED")
}

func checkPreemptedExecutor(s *surfaces) {
	s.Worker("w")
	victim, claimant := preempt(s)
	s.checkActiveExecutor(victim, "0 DECOMMISSIONED (preempted)",
		"preempted for "+claimant+" of user ana in queue etl: it has a higher priority")
	s.contains("/v1/apps", s.get("/v1/apps/"+victim), `"preempted":"priority"`, `"preemptedExecutors":1`)
}

func checkExitCode(s *surfaces) {
	s.Worker("w")
	a := s.running("w")
	s.Report(a, 0, fsm.ExecutorExited, 137)
	const reason = "killed (SIGKILL), usually by the OOM killer"
	s.contains("app show", s.cli("app", "show", a.ID), "Exit code 137: "+reason)
	s.contains("the page", s.page("/app/?appId="+a.ID), "Exit code 137: "+reason)
	s.contains("/v1/apps", s.get("/v1/apps/"+a.ID), `"exitReason":"`+reason)
}

func checkEvents(s *surfaces) {
	s.Worker("w")
	victim, _ := preempt(s)
	s.Do(&fsm.MoveWork{ID: victim, Priority: new(3), At: now()}, nil)
	largerThanWorker(s)
	s.Do(&fsm.AddInstance{Name: "b1", PoolID: s.State().Pools()[0].ID, At: now()}, nil)
	s.Do(&fsm.AddUser{Name: "bob", Role: fsm.RoleSubmitter, Secret: fsm.UserSecret{Salt: make([]byte, 16)},
		Token: fsm.Token{ID: "t1", Hash: make([]byte, 32)}, At: now()}, nil)
	type keys struct {
		User, Queue, Pool string
		Priority          int
	}
	for kind, want := range map[string]keys{"APP_MOVED": {Queue: "etl", Priority: 3}, "USER_ADDED": {User: "bob"},
		"WORKER_REQUESTED": {Pool: "burst"}} {
		for surface, text := range map[string]string{"/v1/events": s.get("/v1/events?kind=" + kind),
			"clusterctl": s.cli("events", "--kind", kind, "-o", "json")} {
			if got := decode[struct{ Events []keys }](s, text).Events; !slices.Equal(got, []keys{want}) {
				s.t.Errorf("%s: got %s, want one event with %+v", surface, text, want)
			}
		}
	}
}

func checkLargeSizes(s *surfaces) {
	s.Do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: "w", Host: "h", Port: 1, Cores: 8, MemoryMB: 12800 << 10,
		Kind: fsm.WorkerFiresteel, Releases: []string{fsmtest.Release}, Incarnation: "1"}}, nil)
	s.contains("status", s.cli("status"), "12.5 TiB")
	s.contains("worker list", s.cli("worker", "list"), "12.5 TiB")
	s.contains("the overview", s.page("/"), "12.5 TiB")
	s.contains("/workers/", s.page("/workers/"), "12.5 TiB")
}

package ui

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const teamBuild = "4.1/2.13@4.3"

// teamCluster is a small cluster with queues that several users have worked on for a month.
type teamCluster struct {
	*fakeMaster
	workers                      []string
	server, serverApp, shell     string // of ana
	pending, bensPending, report string
}

func teamUsers(*fsm.State, bool) []*clusterpb.UserView {
	return []*clusterpb.UserView{
		{Name: "ana", Role: "submitter", Groups: []string{"analytics", "research"}, Oidc: true, Tokens: []string{"a"}},
		{Name: "ben", Role: "submitter", Groups: []string{"analytics"}, Tokens: []string{"b", "c"}},
		{Name: "eve", Role: "viewer"}, {Name: "olga", Role: "operator", Oidc: true},
	}
}

func (c *teamCluster) submit(user, queue, name string, at int64, service *fsm.Server, on string) string {
	var done fsm.DriverSubmittedResult
	c.do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-20261217062957-", Width: 4}, Driver: fsm.Driver{
		Cores: 1, MemoryMB: 2048, MainClass: "org.acme.Main", AppName: name, Release: teamBuild, Submitted: at,
		Owner: user, Server: service, Admission: fsm.Admission{Principal: user, Queue: queue}}}, &done)
	if on != "" {
		c.do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: done.DriverID, WorkerID: on}}, At: at + 100}, nil)
	}
	return done.DriverID
}

func (c *teamCluster) run(user, queue, name, driver string, at int64, executors int) string {
	var done fsm.AppRegistered
	c.do(&fsm.RegisterApplication{ID: fsm.IDPattern{Prefix: "app-20261217063002-", Width: 4}, Retained: 200,
		App: fsm.App{Name: name, User: user, Owner: user, MaxCores: fsm.Unlimited, Release: teamBuild, DriverID: driver,
			DriverHost: "d.example", DriverPort: 1 + int(c.index%60000), Submitted: at, UIURL: "http://d.example:4040",
			Admission: fsm.Admission{Principal: user, Queue: queue},
			Profiles:  []fsm.Profile{{Cores: 2, MemoryMB: 4 << 10, Target: executors}}}}, &done)
	a, _ := c.State().App(done.AppID)
	for i := range executors {
		w := c.workers[i%len(c.workers)]
		c.do(&fsm.ApplyPlan{At: at + 100,
			Executors: []fsm.ExecutorPlacement{{AppSeq: a.Seq, WorkerID: w, Cores: 2}}}, nil)
		c.do(&fsm.ExecutorStateChanged{AppID: a.ID, ID: i, State: fsm.ExecutorRunning, At: at + 2000, MaxRetries: 10,
			WorkerID: w}, nil)
	}
	return a.ID
}

func (c *teamCluster) serve(kind fsm.ServerKind, user, name string, at int64) (driver, app string) {
	driver = c.submit(user, "default", "Spark Connect server", at,
		&fsm.Server{Key: fsm.ServerKey{Kind: kind, User: user, Name: name}}, c.workers[len(user)%2])
	c.do(&fsm.ReportServer{ID: driver, Port: 15002}, nil)
	if kind == fsm.ConnectServer {
		app = c.run(user, "default", "Spark Connect server", driver, at+5000, 1)
	}
	return driver, app
}

func team(t testing.TB) *teamCluster {
	t.Helper()
	c := &teamCluster{fakeMaster: newMaster(t), workers: []string{"w1", "w2"}}
	c.connect = "sc://cluster.example:15002"
	c.do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	for _, id := range c.workers {
		c.do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: id, Host: id + ".example", Port: 7079, Cores: 16,
			MemoryMB: 64 << 10, Kind: fsm.WorkerFiresteel, Releases: []string{teamBuild}, Incarnation: "i",
			Registered: now - 800*hour, Version: "0.9.0"}}, nil)
	}
	c.do(&fsm.ConfigureQueues{At: now - 800*hour, Config: fsm.QueueConfig{Preemption: fsm.DefaultPreemption(),
		Queues: []fsm.QueueSpec{fsm.NewQueue("default"), fsm.NewQueue("etl")}}}, nil)
	names := []string{"ana", "ben", "nightly-etl", "chen", "dara", "farid", hostile}
	for i := range int64(84) {
		at := now - (85-i)*8*hour
		id := c.run(names[i%7], []string{"default", "etl"}[i%2], fmt.Sprint("backfill-", i), "", at, 1+int(i*5%4))
		c.do(&fsm.FinishApplication{AppID: id, State: fsm.AppFinished, At: at + (7-i%7)*hour, Retained: 200}, nil)
	}
	stopped, app := c.serve(fsm.ConnectServer, "ana", "scratch", now-5*hour)
	c.do(&fsm.FinishApplication{AppID: app, State: fsm.AppFinished, At: now - 4*hour, Retained: 200}, nil)
	c.do(&fsm.DriverStateChanged{ID: stopped, State: fsm.DriverFinished, At: now - 4*hour, Retained: 200}, nil)
	c.server, c.serverApp = c.serve(fsm.ConnectServer, "ana", "default", now-2*hour)
	c.do(&fsm.SetServerIdle{ID: c.server, Idle: true, At: now - 9*minute}, nil)
	c.serve(fsm.ConnectServer, "ben", "dbt", now-hour)
	c.serve(fsm.HistoryServer, "chen", "logs", now-7*minute)
	c.shell = c.run("ana", "default", "ana-shell", "", now-50*minute, 3)
	c.report = c.submit("ben", "etl", "weekly-report", now-20*minute, nil, "w1")
	c.run("ben", "etl", "weekly-report", c.report, now-19*minute, 2)
	c.pending = c.submit("ana", "etl", "churn-model", now-6*minute, nil, "")
	c.bensPending = c.submit("ben", "etl", "load-rates", now-8*minute, nil, "")
	if err := c.State().Invariants(); err != nil {
		t.Fatal(err)
	}
	c.measure()
	return c
}

// as returns the web UI of a secured cluster for a user who has logged in.
func as(s http.Handler, user string, role fsm.Role) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller := &access.Caller{User: user, Role: role, Managed: true}
		s.ServeHTTP(w, r.WithContext(access.WithCaller(r.Context(), caller)))
	})
}

// seenBy returns the web UI for the submitter ana, the operator olga, or anyone on an open cluster.
func (c *teamCluster) seenBy(user string) http.Handler {
	s := newServer(c.fakeMaster, config.Master{})
	if role, ok := map[string]fsm.Role{"ana": fsm.RoleSubmitter, "olga": fsm.RoleOperator}[user]; ok {
		return as(s, user, role)
	}
	return s
}

// pages returns the pages to look at in a browser, by user and name.
func (c *teamCluster) pages() map[string]map[string]string {
	return map[string]map[string]string{
		"ana": {"me": "/me/", "overview": "/", "usage": "/usage/", "servers": "/servers/",
			"events": "/events/?q=ana%2F", "server": "/driver/?driverId=" + c.server, "app": "/app/?appId=" + c.shell,
			"move": "/confirm/?ask=move&id=" + c.shell},
		"olga":   {"users": "/users/", "find": "/find/?q=an", "queue": "/queue/?name=etl"},
		"anyone": {"me": "/me/?user=" + url.QueryEscape(hostile)},
	}
}

func shows(t *testing.T, s http.Handler, path string, texts ...string) {
	t.Helper()
	page := visible(t, s, path)
	for _, text := range texts {
		text, absent := strings.CutPrefix(text, "!")
		if strings.Contains(page, text) == absent {
			t.Errorf("%s has %q: %t\n%s", path, text, absent, page)
		}
	}
}

func TestMyWork(t *testing.T) {
	t.Parallel()
	c := team(t)
	open := newServer(c.fakeMaster, config.Master{})
	// Ben submitted first, but he already has a share of the queue.
	shows(t, as(open, "ana", fsm.RoleSubmitter), "/me/", "churn-model 1 of 2 in etl", "ana-shell RUNNING",
		"ana/default Spark Connect READY (idle)", "ana/scratch server ana FINISHED", "Hold…", "Move…", "Stop…",
		"m2.example:7078 login", "pyspark-client==4.3.*", `eval "$(clusterctl env --connect)"`,
		"sc://cluster.example:15002", "Core-hours per day", "ana (submitter)Log out", "!weekly-report", "!ben/dbt",
		"!Master log", "clusterctl submit job.py", "firesteel.session()", "relative paths in users/ana/default.")
	shows(t, as(open, "ben", fsm.RoleSubmitter), "/me/", "load-rates 2 of 2 in etl", "!Drivers without")
	shows(t, as(open, "ben", fsm.RoleSubmitter), "/me/?user=ana", "Work of ana", "ana-shell", "!Hold…", "!Stop…",
		"!Spark UI", "!Connect from")
	shows(t, as(open, "eve", fsm.RoleViewer), "/me/", "No applications, drivers or servers", "!clusterctl env")

	shows(t, open, "/me/", "Enter the name", "export SPARK_REMOTE=sc://cluster.example:15002", "!Log out", "!Log in")
	shows(t, open, "/me/?user="+url.QueryEscape("a b';$(x)"),
		"'sc://cluster.example:15002/;user_id=a%20b%27%3B%24%28x%29'")
	c.connect = ""
	shows(t, open, "/me/", "no Spark Connect gateway", "pyspark --master spark://m1.example:7077,")
}

func TestQueuePositions(t *testing.T) {
	t.Parallel()
	c := team(t)
	s := as(newServer(c.fakeMaster, config.Master{}), "ana", fsm.RoleSubmitter)
	urgent := c.submit("ana", "etl", "urgent", now-minute, nil, "")
	shows(t, s, "/me/", "churn-model 1 of 3 in etl", "urgent 2 of 3 in etl")
	c.do(&fsm.MoveWork{ID: urgent, Priority: new(5), At: now}, nil)
	shows(t, s, "/me/", "urgent 1 of 3 in etl", "churn-model 2 of 3 in etl")
	c.do(&fsm.HoldWork{ID: urgent, At: now}, nil)
	shows(t, s, "/me/", "churn-model 1 of 2 in etl", "urgent in etl", "Resume…")
	// Without queues, the order is that of the submissions.
	c.do(&fsm.ConfigureQueues{Disable: true, At: now}, nil)
	shows(t, s, "/me/", "churn-model 1 of 3 ", "urgent 3 of 3 ", "!Hold…", "!Move…")
}

func TestAServerAppearsOnce(t *testing.T) {
	t.Parallel()
	c := team(t)
	s := as(newServer(c.fakeMaster, config.Master{}), "olga", fsm.RoleOperator)
	for path, want := range map[string]int{"/": 1, "/servers/": 1, "/find/?q=ana": 1, "/me/?user=ana": 1, "/apps/": 0,
		"/drivers/": 0} {
		page := visible(t, s, path)
		for _, name := range []string{"ana/default", "ana/scratch"} {
			if n := strings.Count(page, name); n != want || strings.Contains(page, "Spark Connect server ") {
				t.Errorf("%s has %s %d times, or a generic name:\n%s", path, name, n, page)
			}
		}
	}
	shows(t, s, "/", "Applications 2Drivers 3Servers 3", "chen/(history) History Server",
		"churn-model driver ana", "load-rates driver ben")
	shows(t, s, "/events/", "Server ana/default was submitted", "The application of server ana/default registered. ana",
		"Application weekly-report registered. ben", "Launched executor 0 of ben/dbt")
	shows(t, s, "/app/?appId="+c.serverApp, "RUNNING (idle) for 9 min", "Stop server ana/default?")
	shows(t, s, "/driver/?driverId="+c.server, "READY (idle) for 9 min", "temporary views")
	shows(t, s, "/queue/?name=etl", "churn-model ana")
	shows(t, s, "/find/?q=report", "weekly-report application ben")
	c.submit("ana", "etl", "similar", now-minute, nil, "")
	shows(t, s, "/", "churn-model and 1 more driver ana", "load-rates driver ben")
}

// The time of an idle application is not its age, and the time of a pending one excludes its idleness.
func TestIdleAndPendingTimes(t *testing.T) {
	t.Parallel()
	c := team(t)
	s := newServer(c.fakeMaster, config.Master{})
	c.do(&fsm.SetActivity{AppID: c.shell, Activity: fsm.AppIdle, At: now - 12*minute}, nil)
	c.do(&fsm.SetActivity{AppID: c.shell, Activity: fsm.AppIdleUnobserved, At: now - 11*minute}, nil)
	shows(t, s, "/app/?appId="+c.shell, "RUNNING (idle) for 12 min")
	for id := range 3 {
		c.do(&fsm.ExecutorStateChanged{AppID: c.shell, ID: id, State: fsm.ExecutorKilled, At: now - 10*minute,
			MaxRetries: 10, Retained: 10}, nil)
	}
	c.do(&fsm.SetActivity{AppID: c.shell, Activity: fsm.AppActive, At: now - minute}, nil)
	shows(t, s, "/app/?appId="+c.shell, "RUNNING for 50 min", "Pending since 10:41:07")
	shows(t, s, "/", " 1 min Running applications")
}

func TestUsageAndUsersPages(t *testing.T) {
	t.Parallel()
	f := newMaster(t)
	open := newServer(f, config.Master{})
	f.do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	shows(t, open, "/usage/?range=never&of=x", "No usage of this resource")
	w := f.worker("w", 64, 512<<10, nil)
	midnight := now - now%(24*hour)
	for i := range 7 { // user i has 4 cores from 22:00 yesterday for i+1 hours
		id := f.app("job", fmt.Sprint("user", i), 1, now-midnight+2*hour+100, nil, w)
		f.do(&fsm.FinishApplication{AppID: id, State: fsm.AppFinished, At: midnight + int64(i-1)*hour}, nil)
	}
	f.app("shell", "user0", 1, 30*minute+100, nil, w)
	shows(t, open, "/usage/?range=7d", "2 others", "15 Dec 0 0 0 0 0 0 0", "16 Dec 8.00 8.00 8.00 8.00 8.00 12.0 52.0",
		"17 Dec 20.0 16.0 12.0 8.00 4.00 2.00 62.0", "user6 24.6% 28.0 56.0 0", "Total 100% 114 228 0")
	shows(t, open, "/usage/?range=24h&user=user1&of=memory", "Usage of user1",
		"22:00 8.00 8.00 23:00 8.00 8.00 00:00 0 0")
	shows(t, open, "/usage/?by=queue", "(none) 100% 114")
	shows(t, open, "/users/", "user0 1 0 0 4 6.00", "no authentication")

	secured := newServer(team(t).fakeMaster, config.Master{})
	shows(t, as(secured, "olga", fsm.RoleOperator), "/users/", "ana submitter analytics, research SSO, 1 token 1 1 1 ",
		"ben submitter analytics 2 tokens 1 1 1 ", hostile+" not a managed user")
	shows(t, as(secured, "olga", fsm.RoleOperator), "/users/?state=viewer", "eve viewer", "!analytics")
	shows(t, as(secured, "ana", fsm.RoleSubmitter), "/users/", "Permission denied", "!analytics")
}

// Without authentication, the forms are for the same clients as the operations of the HTTP API.
func TestOpenClusterLimitsWhoHoldsWork(t *testing.T) {
	t.Parallel()
	c := team(t)
	s := newServer(c.fakeMaster, config.Master{})
	confirm := "/confirm/?ask=hold&id=" + c.shell + "&back=me&user=ana"
	if page := get(t, s, confirm).Body.String(); !strings.Contains(page, `action="../app/hold/"`) ||
		!strings.Contains(page, `name="back" value="me"`) || !strings.Contains(page, `href="../me/?user=ana"`) {
		t.Errorf("the confirmation does not lead back: %s", page)
	}
	s.cfg.Actions.Allow = web.AllowLocal
	shows(t, s, confirm, "clusterctl app hold "+c.shell)
	for _, verb := range []string{"hold", "resume", "move"} {
		w := httptest.NewRecorder()
		r := httptest.NewRequest(http.MethodPost, "/app/"+verb+"/?id="+c.shell, nil)
		web.Handler(c, s.cfg.Actions).ServeHTTP(w, r)
		if w.Code != http.StatusForbidden {
			t.Errorf("%s from another host: %d", verb, w.Code)
		}
	}
}

// The pages stay small with thousands of users, and with one user who has thousands of pending drivers.
func TestManyUsers(t *testing.T) {
	t.Parallel()
	c := team(t)
	for i := range 2100 {
		c.submit(fmt.Sprint("user", i), "default", "job", now-minute, nil, "")
		c.submit("ana", "default", "job", now-2*minute, nil, "")
	}
	s := as(newServer(c.fakeMaster, config.Master{}), "ana", fsm.RoleOperator)
	shows(t, s, "/users/", "the first 2,000 of 2,109 users")
	shows(t, s, "/me/", "Pending 2,101, 50 shown", " of 4,200 in default")
	if size := get(t, s, "/me/").Body.Len(); size > 100_000 {
		t.Errorf("/me/ has %d bytes", size)
	}
}

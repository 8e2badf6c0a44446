package gateway

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/rpc/authority"
	"google.golang.org/grpc/codes"
)

// testRuns has drivers in a real state, and records the sessions that the gateway releases.
type testRuns struct {
	*fsmtest.Machine
	*servers.Manager
	released chan runSession
}

type runSession struct {
	server   servers.Server
	user, id string
}

// Hold responds as during an upgrade, when the gateway releases the sessions itself.
func (r testRuns) Hold(context.Context, servers.Server, servers.ConnectJob) (bool, error) {
	return false, nil
}

func (r testRuns) ReleaseSession(_ context.Context, server servers.Server, user, id string) error {
	r.released <- runSession{server, user, id}
	return nil
}

func (c *testCluster) withRuns() testRuns {
	m := fsmtest.New(c.T)
	m.Do(&fsm.SetTicketKey{Key: []byte("0123456789abcdef")}, nil)
	m.Worker("w")
	r := testRuns{m, servers.New(servers.Deps{Replica: &fsmtest.Replica{OnState: m.State, OnSubscribe: m.Subscribe}}),
		make(chan runSession, 10)}
	fsmtest.Override(&c.gateway.deps.Replica).OnState, c.gateway.deps.Runs = m.State, r
	return r
}

// run starts a Connect client, and returns its ID and token.
func (r testRuns) run(g *Gateway, client fsm.ConnectClient) (id, token string) {
	var done fsm.DriverSubmittedResult
	r.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "job-"},
		Driver: fsm.Driver{MemoryMB: 1, Submitted: 1, Release: fsmtest.Release, Client: &client}}, &done)
	r.Do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: done.DriverID, WorkerID: "w"}}}, nil)
	d, _ := r.State().Driver(done.DriverID)
	return d.ID, g.deps.Secrets.OfConnectClient(r.State(), d)
}

func TestTokenOfARunReachesOnlyItsServerWhileItLasts(t *testing.T) {
	ca, err := authority.New()
	if err != nil {
		t.Fatal(err)
	}
	master, err := ca.Credentials(authority.Master, "m1")
	if err != nil {
		t.Fatal(err)
	}
	for name, secured := range map[string]*authority.Credentials{"secured": master, "open": nil} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t, secured)
			runs := c.withRuns()
			as := func(token string) testClient { return c.client().with("authorization", "Bearer "+token) }
			id, token := runs.run(c.gateway, fsm.ConnectClient{User: "bob", Server: "etl", Verified: true})
			other, unverified := runs.run(c.gateway, fsm.ConnectClient{User: "bob", Server: "etl"})

			as(token).ok(executePlan, query) // the message claims to be ana's
			as(token).with("server", "etl").ok(executePlan, query)
			as(token).with("server", "default").fails(executePlan, query, codes.PermissionDenied, "only the server etl")
			as(strings.Replace(token, id, other, 1)).fails(executePlan, query, codes.Unauthenticated, "running driver")
			if secured != nil {
				as(unverified).fails(executePlan, query, codes.Unauthenticated, "submitted without a token")
			}
			all := c.all()
			if len(all) != 1 || all[0].Key != (fsm.ServerKey{Kind: fsm.ConnectServer, User: "bob", Name: "etl"}) ||
				(all[0].spec.By.User == "bob") != (secured != nil) {
				t.Fatalf("%d servers, the first for %+v", len(all), all[0].spec)
			}

			runs.Do(&fsm.KillDriver{ID: id, Retained: 10}, nil)
			as(token).ok(executePlan, query) // the script may handle SIGTERM
			if len(runs.released) != 0 {
				t.Fatal("a session was released during its run")
			}
			runs.Do(&fsm.DriverStateChanged{ID: id, State: fsm.DriverKilled, Retained: 10}, nil)
			if got, want := <-runs.released, (runSession{all[0].Server, "ana", sessionID}); got != want {
				t.Errorf("released %+v, want %+v", got, want)
			}
			as(token).fails(reattachExecute, query, codes.Unauthenticated, "does not belong to a running driver")
		})
	}
}

func TestJobRetriesDuringAnOutage(t *testing.T) {
	c := newTestCluster(t, nil)
	_, token := c.withRuns().run(c.gateway, fsm.ConnectClient{User: "bob", Server: "etl"})
	job := c.client().with("authorization", "Bearer "+token)
	c.noLeader.Store(true)
	job.fails(executePlan, query, codes.Unavailable, "no leader")
	c.noLeader.Store(false)
	c.unreachable.Store(true)
	job.fails(executePlan, query, codes.Unavailable, "unreachable from this master")
}

func TestRunOfAScheduleWaitsForTheQueriesOfThePreviousOne(t *testing.T) {
	c := newTestCluster(t, nil)
	runs, key := c.withRuns(), fsm.ScheduleKey{Name: "nightly"}
	runs.released = make(chan runSession) // a release lasts until the test receives it
	c.gateway.deps.Runs = runs
	runs.Do(&fsm.PutSchedules{Schedules: []fsm.NewSchedule{{Name: key.Name, Spec: &fsm.ScheduleSpec{}}}}, nil)
	start := func(due int64) *fsm.Driver {
		sc, _ := runs.State().Schedule(key)
		var done fsm.DriverSubmittedResult
		runs.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "job-"},
			Step: &fsm.ScheduleStep{Key: key, Version: sc.Version, Due: due, Through: due},
			Driver: fsm.Driver{MemoryMB: 1, Release: fsmtest.Release,
				Client: &fsm.ConnectClient{User: "u", Server: "s"}},
		}, &done)
		runs.Do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: done.DriverID, WorkerID: "w"}}}, nil)
		d, _ := runs.State().Driver(done.DriverID)
		return d
	}
	first := start(1)
	c.gateway.releaseAfter(servers.Server{}, servers.ConnectJob{Run: first, Session: sessionID})
	runs.Do(&fsm.DriverStateChanged{ID: first.ID, State: fsm.DriverKilled}, nil)
	second := start(2)
	impatient, cancel := context.WithCancel(t.Context())
	cancel()
	if c.gateway.awaitEarlierRuns(impatient, second) == nil {
		t.Error("the second run proceeds before the session of the first is released")
	}
	<-runs.released
	if err := c.gateway.awaitEarlierRuns(t.Context(), second); err != nil {
		t.Error(err)
	}
}

func (testRuns) SettingsOf(*fsm.Driver) map[string]string {
	return map[string]string{"spark.sql.session.timeZone": "Japan", "spark.executor.memory": "3g",
		"spark.firesteel.catalog": "sales", "spark.firesteel.python.requirements": "tiny"}
}

func TestSessionOfARunGetsItsSettingsBeforeItsFirstCall(t *testing.T) {
	for name, test := range map[string]struct {
		method  string
		request []byte
		memory  string
	}{
		"without a builder": {method: executePlan, request: query, memory: "3g"},
		"with its own": {method: configure, request: setRequest(true, "spark.executor.memory", "4g"),
			memory: "4g"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t, nil)
			_, token := c.withRuns().run(c.gateway, fsm.ConnectClient{User: "bob", Server: "etl"})
			job := c.client().with("authorization", "Bearer "+token)
			setErr := func(err error) { c.mu.Lock(); defer c.mu.Unlock(); c.openingErr = err }
			setErr(errors.New("the worker is reloading"))
			job.fails(test.method, test.request, codes.Unavailable, "reloading")
			setErr(nil)
			job.ok(test.method, test.request)
			job.ok(executePlan, query)

			want := map[string]string{"spark.executor.memory": test.memory, "spark.firesteel.catalog": "sales"}
			if got := c.all()[0].spec.Properties; !maps.Equal(got, want) {
				t.Errorf("settings of the server = %v, want %v", got, want)
			}
			if len(c.openings) != 2 {
				t.Fatalf("%d openings, want one that failed and one that succeeded", len(c.openings))
			}
			o := c.openings[1]
			if o.Resumed || o.Python != "3.11" || o.Settings["spark.sql.session.timeZone"] != "Japan" ||
				o.Settings["spark.firesteel.python.requirements"] != "tiny" {
				t.Errorf("opening = %+v, want a new session with the submission's settings", o)
			}
		})
	}
}

func TestRestartedScriptRetriesUntilItsRestartIsRecorded(t *testing.T) {
	c := newTestCluster(t, nil)
	runs := c.withRuns()
	id, token := runs.run(c.gateway, fsm.ConnectClient{User: "bob", Server: "etl"})
	job := c.client().with("authorization", "Bearer "+token).with("restarts", "1")
	job.fails(executePlan, query, codes.Unavailable, "not recorded yet")
	runs.Do(&fsm.NoteRestarts{ID: id, WorkerID: "w", Count: 1}, nil)
	job.ok(executePlan, query)
}

package servers

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/view"
)

const inTeamCatalog = "firesteel.catalog=sales"

func newCleanCluster(t *testing.T, maxPerUser int) *cluster {
	c := newCluster(t, config.ConnectServers{MaxPerUser: maxPerUser})
	c.Do(&fsm.SetCluster{ID: "new", Format: fsm.NewestFormat()}, nil)
	return c
}

func (c *cluster) runWith(settings string) Spec {
	spec := specWith(settings)
	spec.Job = c.job()
	return spec
}

// nextSession returns another session of the current process of a run.
func (c *cluster) nextSession(spec Spec) Spec {
	run, _ := c.State().Driver(spec.Job.Run.ID)
	spec.Job = &ConnectJob{Run: run, User: "ana", Session: spec.Job.Session + "-next"}
	return spec
}

func (c *cluster) serverFor(spec Spec) Server {
	c.t.Helper()
	server, err := c.startSuitable(c.t.Context(), spec)
	if err != nil {
		c.t.Fatal(err)
	}
	return server
}

func (c *cluster) end(id string) {
	c.Do(&fsm.DriverStateChanged{ID: id, State: fsm.DriverKilled, Retained: 10}, nil)
}

// awaitDriver waits until a live or completed driver meets a condition.
func (c *cluster) awaitDriver(id string, done func(*fsm.Driver) bool) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	defer cancel()
	var d *fsm.Driver
	err := c.awaitState(ctx, func(s *fsm.State) bool {
		var live bool
		if d, live = s.Driver(id); !live {
			d, _ = s.CompletedDriver(id)
		}
		return done(d)
	})
	if err != nil {
		c.t.Fatalf("%v; the driver is %+v", err, d)
	}
}

func endedWithRun(d *fsm.Driver) bool { return d.Server.Withdrawn == fsm.WithdrawnRunEnded }

func TestEachRunHasItsOwnServerUntilItEnds(t *testing.T) {
	t.Parallel()
	for _, settings := range []string{"", inTeamCatalog, "hadoop.hive.metastore.uris=thrift://h",
		"sql.catalogImplementation=in-memory"} {
		c := newCleanCluster(t, 0)
		c.worker("w", 8, "4.3")
		first, second := c.runWith(settings), c.runWith(settings)
		ofFirst, ofNotebook, ofSecond := c.serverFor(first), c.serverFor(specWith(settings)), c.serverFor(second)
		if ofFirst.ID == ofNotebook.ID || ofSecond.ID == ofNotebook.ID || ofFirst.ID == ofSecond.ID {
			t.Fatalf("%s: the servers are %s, %s and %s", settings, ofFirst.ID, ofNotebook.ID, ofSecond.ID)
		}
		if got := c.serverFor(c.nextSession(first)); got.ID != ofFirst.ID {
			t.Errorf("%s: the second session of a run got %s, want %s", settings, got.ID, ofFirst.ID)
		}
		c.schedule()
		c.end(first.Job.Run.ID)
		go c.NewReleases().Run(t.Context()) // a new leader, which has seen no event
		c.awaitDriver(ofFirst.ID, endedWithRun)
		if names := c.State().ServersBeside(ofFirst.Key); len(names) != 2 {
			t.Errorf("%s: the remaining servers are %q, want two", settings, names)
		}
	}
}

func TestRestartedScriptGetsANewServerAfterTheOldOneHasExited(t *testing.T) {
	t.Parallel()
	c := newCleanCluster(t, 0)
	c.worker("w", 8, "4.3")
	spec := c.runWith(inTeamCatalog)
	old := c.serverFor(spec)
	c.schedule()
	c.Do(&fsm.NoteRestarts{ID: spec.Job.Run.ID, WorkerID: "w", Count: 1}, nil)
	go c.NewReleases().Run(t.Context())
	c.awaitDriver(old.ID, endedWithRun)
	spec = c.nextSession(spec)
	atOnce, cancel := context.WithCancel(t.Context())
	cancel()
	if c.awaitReleases(atOnce, spec) == nil || c.awaitReleases(atOnce, c.runWith(inTeamCatalog)) != nil {
		t.Error("want only the restarted script to wait for the exit of its former server")
	}
	c.end(old.ID)
	if d, _ := c.State().CompletedDriver(old.ID); d.State != fsm.DriverFinished {
		t.Errorf("the former server is %s", d.State)
	}
	if got := c.serverFor(spec); got.ID == old.ID || got.Role.StartedFor.Start != 2 {
		t.Errorf("got server %s with %+v", got.ID, got.Role)
	}
}

func TestRunsWaitForAServerInOrder(t *testing.T) {
	t.Parallel()
	c := newCleanCluster(t, 1)
	c.worker("w", 8, "4.3")
	reader := func() *view.Reader { return view.NewReader(c.State(), c.deps.Scheduling, time.Now()) }
	server, served := c.serverFor(c.runWith(inTeamCatalog)), make(chan Server, 2)
	run, _ := c.State().Driver(server.Role.StartedFor.Run)
	if reason := reader().DriverReason(run); !strings.HasPrefix(reason, "waiting for its server "+server.ID) {
		t.Errorf("a run whose server is pending has the reason %q", reason)
	}
	var waiting []string
	for range cap(served) {
		spec := c.runWith(inTeamCatalog)
		go func() {
			server, _ := c.startSuitable(t.Context(), spec) // after an error, it has no role
			served <- server
		}()
		c.awaitDriver(spec.Job.Run.ID, func(d *fsm.Driver) bool { return d.Client.Wait == fsm.WaitsAtLimit })
		waiting = append(waiting, spec.Job.Run.ID)
		got, _ := reader().Explain(t.Context(), spec.Job.Run.ID, nil)
		if x := got.Explanations; len(x) != 1 || !strings.Contains(x[0].Reason, "maxServersPerUser") {
			t.Errorf("explanations of a waiting run = %+v, want the limit of servers", x)
		}
	}
	for _, id := range waiting {
		c.Do(&fsm.KillDriver{ID: server.ID}, nil)
		server = <-served
		if d, _ := c.State().Driver(id); server.Role.StartedFor.Run != id || d.Client.Wait != 0 {
			t.Fatalf("%+v was served, want %s, which has %+v", server.Role, id, d.Client)
		}
	}
}

func TestRunDoesNotWaitForItself(t *testing.T) {
	t.Parallel()
	c := newCleanCluster(t, 1)
	c.worker("w", 8, "4.3")
	spec := c.runWith(inTeamCatalog)
	c.serverFor(spec)
	spec = c.nextSession(spec)
	spec.Properties = specWith("firesteel.catalog=other").Properties
	if got := c.nameFor(spec); !strings.HasPrefix(got, "too many Spark Connect servers") {
		t.Errorf("the second session got %q, want the error of the limit", got)
	}
}

// Whether there is capacity for another server is for the scheduler to decide.
func TestRunStartsItsServerBesideALargeExecutor(t *testing.T) {
	t.Parallel()
	for _, first := range []string{"executor.cores=8", "executor.memory=640g"} {
		c := newCleanCluster(t, 0)
		c.worker("large", 8, "4.3")
		c.worker("small", 4, "4.3")
		c.serverFor(c.runWith(inTeamCatalog + " " + first))
		second, err := c.choose(t.Context(), c.runWith(inTeamCatalog))
		if err != nil {
			t.Fatal(err)
		}
		if server, wait, err := c.startInTurn(t.Context(), second); server.ID == "" {
			t.Errorf("beside a run with %s: no server was started; wait = %d, error = %v", first, wait, err)
		}
	}
}

func TestEachDueRunGetsASpareForItsCatalog(t *testing.T) {
	t.Parallel()
	l := leaderWith(t, config.ConnectServers{MaxAutoWarm: 4}, 8)
	var due time.Time
	for name, catalog := range map[string]string{"a": "sales", "b": "sales", "c": "", "d": ""} {
		due = l.scheduleJob(name, "512m")
		sc, _ := l.State().Schedule(fsm.ScheduleKey{Name: name})
		l.Do(&fsm.PutSchedules{Schedules: []fsm.NewSchedule{{Name: name, Spec: sc.Spec,
			Catalog: &fsm.FixedCatalog{Name: catalog}}}}, nil)
	}
	check := func(want string) {
		var catalogs []string
		for _, w := range l.spares.wanted(l.State(), due) {
			catalogs = append(catalogs, w.catalog)
		}
		if got := fmt.Sprintf("%q", catalogs); got != want {
			t.Errorf("spares for %s, want %s", got, want)
		}
	}
	check(`["sales" "sales" "" ""]`)
	sc, _ := l.State().Schedule(fsm.ScheduleKey{Name: "a"})
	l.Do(&fsm.AdvanceSchedule{Step: fsm.ScheduleStep{Key: sc.Key, Version: sc.Version, Due: due.UnixMilli()}}, nil)
	check(`["sales" "" ""]`)
}

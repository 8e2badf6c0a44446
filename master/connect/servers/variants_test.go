package servers

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
)

func specWith(settings string) Spec {
	spec := connectSpec("ana")
	spec.Properties = map[string]string{}
	for _, setting := range strings.Fields(settings) {
		key, value, _ := strings.Cut(setting, "=")
		spec.Properties["spark."+key] = value
	}
	python := appconf.PythonSettings(spec.Properties)
	maps.DeleteFunc(spec.Properties, func(key, _ string) bool { return python[key] != "" })
	return spec
}

// job returns the session of a new running Connect client.
func (c *cluster) job() *ConnectJob {
	var done fsm.DriverSubmittedResult
	c.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "job-"}, Driver: fsm.Driver{MemoryMB: 1, Release: fsmtest.Release,
		Client: &fsm.ConnectClient{User: "ana", Server: DefaultName}}}, &done)
	c.Do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: done.DriverID, WorkerID: "w"}}}, nil)
	d, _ := c.State().Driver(done.DriverID)
	return &ConnectJob{Run: d, User: "ana", Session: d.ID}
}

func (c *cluster) nameFor(spec Spec) string {
	server, err := c.startSuitable(c.t.Context(), spec)
	if err != nil {
		return err.Error()
	}
	return server.Key.Name
}

func TestRequirementsDoNotRuleOutASpare(t *testing.T) {
	t.Parallel()
	l := newLeader(t, 1, 8)
	if id := l.warm(); l.start(specWith("firesteel.python.requirements=tiny pyspark.python=/a")).ID != id {
		t.Error("the spare was not assigned")
	}
}

func TestNotebookGetsOnlyAServerWithItsSettings(t *testing.T) {
	t.Parallel()
	const team = inTeamCatalog + " "
	for _, test := range []struct{ first, second, beside, after string }{
		{"", "", "same", "same"},
		{"jars.packages=a:b:1", "jars.packages=a:b:1", "same", "same"},
		{"", "sql.catalogImplementation=hive", "same", "same"},
		{"", "dynamicAllocation.enabled=true", "same", "same"},
		{"pyspark.python=/a", "firesteel.python.requirements=tiny", "same", "same"},
		{"executorEnv.TARGET=test", "executorEnv.TARGET=prod", "default+2", "default"},
		{"executorEnv.TARGET=test", "", "default+2", "default"},
		{"", "executor.memory=900m", "default+2", "default"},
		{"shop.mode=a", "", "default+2", "default"},
		{"sql.session.timeZone=UTC", "", "default+2", "default"},
		{"sql.warehouse.dir=/a", "", "default+2", "default"},
		{team + "jars=a.jar", team, "default@sales+2", "default@sales"},
		{"", team, "default@sales", "default@sales"},
	} {
		for inUse, want := range map[bool]string{true: test.beside, false: test.after} {
			c := newCleanCluster(t, 0)
			c.worker("w", 8, "4.3")
			first := c.run(c.serverFor(specWith(test.first)), &jvm{hasSession: inUse})
			second := c.serverFor(specWith(test.second))
			got := second.Key.Name
			if second.ID == first.ID {
				got = "same"
			}
			isReplaced := want == first.Key.Name
			if got != want || c.isRunning(first) == isReplaced {
				t.Errorf("%+v, in use %t: got %q, and the first server is running: %t", test, inUse, got,
					c.isRunning(first))
			}
		}
	}
}

func TestNotebookThatOnlyNamesAServerGetsItsSettings(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name, first, second string
		joins               bool
	}{
		{name: "etl", first: "executorEnv.A=1", joins: true},
		{name: DefaultName, first: "executorEnv.A=1", joins: true},
		{name: "", first: "executorEnv.A=1"},
		{name: "etl", first: "executorEnv.A=1", second: "executorEnv.B=1"},
		{name: "etl", first: inTeamCatalog},
	} {
		c := newCleanCluster(t, 0)
		c.worker("w", 8, "4.3")
		first := specWith(test.first)
		first.Name = test.name
		server := c.run(c.serverFor(first), &jvm{})
		second := specWith(test.second)
		second.Name = test.name
		second, err := c.Complete(t.Context(), second)
		if err != nil {
			t.Fatal(err)
		}
		if joins := c.serverFor(second).ID == server.ID; joins != test.joins {
			t.Errorf("%+v: joins = %t", test, joins)
		}
	}
}

func TestNotebookGetsNoOutdatedServer(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*cluster, *atomic.Bool){
		"a loaded file": func(_ *cluster, filesChanged *atomic.Bool) { filesChanged.Store(true) },
		"a setting of the site": func(c *cluster, _ *atomic.Bool) {
			c.deps.Settings.ConnectServers.Properties = map[string]string{"spark.executorEnv.A": "1"}
		},
	} {
		c := newCleanCluster(t, 0)
		var filesChanged atomic.Bool
		c.serverAnswering(func(request []byte) ([]byte, error) {
			if bytes.Contains(request, []byte(serverjar.OutdatedProperty)) {
				return responseWith(strconv.FormatBool(filesChanged.Load()))
			}
			return new(jvm).answer(request)
		})
		_, before := c.Suitable(t.Context(), specWith(""))
		change(c, &filesChanged)
		if _, after := c.Suitable(t.Context(), specWith("")); !before || after {
			t.Errorf("the server suits before a change of %s: %t, and after it: %t", name, before, after)
		}
	}
}

func TestNotebookGetsTheSparkVersionOfItsClient(t *testing.T) {
	t.Parallel()
	c := newCleanCluster(t, 0)
	c.worker("w", 8, "4.1", "4.3")
	for _, test := range []struct{ client, want string }{
		{"4.1.0", "default"}, {"4.3.0", "default+2"}, {"4.0.1", "default"}, {"4.2.0", "default+2"},
	} {
		spec := specWith("")
		spec.Version = test.client
		if got := c.nameFor(spec); got != test.want {
			t.Errorf("a client of %s got %q, want %q", test.client, got, test.want)
		}
	}
}

func TestServerThatMixesSessionsHasOnlyTheFirst(t *testing.T) {
	t.Parallel()
	c := newCleanCluster(t, 0)
	c.worker("w", 8, "4.3")
	j := &jvm{mixesSessions: true, hasSession: true}
	first := c.run(c.serverFor(specWith("")), j)
	if _, err := c.Configure(t.Context(), first, Opening{Spec: specWith(""), Session: "a"}); err != nil {
		t.Fatal(err)
	}
	if second := c.serverFor(specWith("")); second.ID == first.ID || !c.isRunning(first) || len(j.clients) > 0 {
		t.Errorf("the second session got %s beside %s, which has the clients %q", second.ID, first.ID, j.clients)
	}
}

func TestSessionsOfOneClientShareACache(t *testing.T) {
	t.Parallel()
	c := newCleanCluster(t, 0)
	c.worker("w", 8, "4.3")
	j := &jvm{}
	server := c.run(c.serverFor(specWith("")), j)
	job := c.runWith("")
	for _, o := range []Opening{
		{Spec: specWith(""), Session: "a"},
		{Spec: specWith(""), Session: "b", Parent: "a"},
		{Spec: specWith(""), Session: "c", Resumed: true},
		{Spec: job, Session: "d"},
	} {
		if _, err := c.Configure(t.Context(), server, o); err != nil {
			t.Fatal(err)
		}
	}
	if want := []string{"a a", "b a", "d " + job.Job.Run.RunID + "/1"}; !slices.Equal(j.clients, want) {
		t.Errorf("clients = %q, want %q", j.clients, want)
	}
}

func TestLaterSessionOfAJob(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		first, second string
		joins         bool
	}{
		{first: "jars=a.jar", joins: true},
		{first: "shop.mode=a", second: "shop.mode=b", joins: true},
		{first: "sql.warehouse.dir=/a"},
		{second: "jars=a.jar"},
		{second: "executor.memory=3g"},
	} {
		c := newCleanCluster(t, 0)
		c.worker("w", 8, "4.3")
		spec := c.runWith(test.first)
		first := c.serverFor(spec)
		spec = c.nextSession(spec)
		spec.Properties = specWith(test.second).Properties
		if joins := c.serverFor(spec).ID == first.ID; joins != test.joins {
			t.Errorf("%+v: joins = %t", test, joins)
		}
	}
}

// A job of 0.9.0 can be running on a server of notebooks during the upgrade.
func TestJobKeepsItsSharedServerUntilALeaderHasReleasedItsSession(t *testing.T) {
	t.Parallel()
	c := newCleanCluster(t, 0)
	c.worker("w", 4, "4.3")
	server := c.start(specWith(""))
	c.schedule()
	spec := c.runWith("")
	c.Do(&fsm.AttachSession{ServerID: server.ID, Session: spec.Job.record(), At: 1}, nil)
	if got := c.serverFor(c.nextSession(spec)); got.ID != server.ID {
		t.Errorf("its next session got %s, want %s", got.ID, server.ID)
	}
	replace := &fsm.WithdrawServer{ID: server.ID, Reason: fsm.WithdrawnReplaced}
	if err := c.Try(replace, nil); err == nil || !strings.Contains(err.Error(), fsm.RefusalServerBusy) {
		t.Errorf("replacement of the server: error = %v, want that it is busy", err)
	}
	c.end(spec.Job.Run.ID)
	go c.NewReleases().Run(t.Context()) // a new leader, which has seen no event
	if err := c.awaitReleases(t.Context(), spec); err != nil {
		t.Fatal(err)
	}
	c.Do(replace, nil)
}

// The submission of a server rewrites some properties, which must not make it differ from its own request.
func TestEverySettingFindsItsServerAgain(t *testing.T) {
	t.Parallel()
	for _, setting := range strings.Fields(`jars=/a.jar,/b/*.jar files=/a#b archives=a.zip submit.pyFiles=/a.py
		app.name=etl driver.memory=600m driver.cores=2 driver.extraJavaOptions=-Da=b driver.extraClassPath=/a
		driver.extraLibraryPath=/a executor.cores=2 executor.memory=2G task.cpus=2 sql.extensions=a.B plugins=a.B
		plugins.defaultList=a.B eventLog.enabled=true eventLog.dir=/a firesteel.priority=1 ui.view.acls=bob
		firesteel.driverEnv.A=1 hadoop.fs.s3a.secret.key=k shop.empty= shop.reference=${env:A} sql.warehouse.dir=a
		dynamicAllocation.enabled=false dynamicAllocation.maxExecutors=1 executorEnv.FIRESTEEL_SPARK_VERSION=4.3`) {
		c := newCleanCluster(t, 0)
		c.worker("w", 8, "4.3")
		if first, second := c.serverFor(specWith(setting)), c.serverFor(specWith(setting)); first.ID != second.ID {
			t.Errorf("%s: two equal sessions got two servers", setting)
		}
	}
}

package servers

import (
	"bytes"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/view"
	pb "github.com/firesteel/firesteel/master/connect/connectpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// jvm responds to the masters as a Connect server does. test/e2e/differential has the real one.
type jvm struct {
	mixesSessions, keepsCatalog bool

	mu         sync.Mutex
	hasSession bool
	clients    []string // the values of serverjar.ClientProperty
}

func (j *jvm) answer(request []byte) ([]byte, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	has := func(text string) bool { return bytes.Contains(request, []byte(text)) }
	switch {
	case has(serverjar.SeparatesSessionsProperty) && j.mixesSessions:
		return nil, status.Error(codes.Internal, "[SQL_CONF_NOT_FOUND] "+serverjar.SeparatesSessionsProperty)
	case has(serverjar.SeparatesSessionsProperty):
		return responseWith("true")
	case has(storage.TakesTurnsProperty):
		return responseWith(strconv.FormatBool(!j.keepsCatalog))
	case has(serverjar.InUseProperty):
		return responseWith(strconv.FormatBool(j.hasSession))
	}
	var config pb.ConfigRequest
	_ = proto.Unmarshal(request, &config) // other requests have no pairs
	for _, pair := range config.GetOperation().GetSet().GetPairs() {
		if pair.GetKey() == serverjar.ClientProperty {
			j.clients = append(j.clients, pair.GetValue())
		}
	}
	return nil, nil
}

// run makes a server ready.
func (c *cluster) run(server Server, j *jvm) Server {
	c.launch(server.ID, 512, c.listen(j.answer))
	return server
}

func (c *cluster) isRunning(server Server) bool {
	d, live := c.State().Driver(server.ID)
	return live && !d.Ending()
}

// beginWait returns when a job is waiting for its catalog. The channel gets the result of the wait.
func (c *cluster) beginWait(server Server, spec Spec) <-chan error {
	c.t.Helper()
	done := make(chan error, 1)
	go func() { done <- c.AwaitCatalog(c.t.Context(), server, *spec.Job) }()
	c.awaitDriver(spec.Job.Run.ID, func(d *fsm.Driver) bool { return d.Client.Wait != 0 })
	return done
}

func (c *cluster) reasonOf(spec Spec) string {
	run, _ := c.State().Driver(spec.Job.Run.ID)
	return view.NewReader(c.State(), c.deps.Scheduling, time.Now()).DriverReason(run)
}

func (c *cluster) holderFor(server Server, spec Spec) string {
	c.t.Helper()
	holder, err := c.claimCatalog(c.t.Context(), server, *spec.Job)
	if err != nil {
		c.t.Fatal(err)
	}
	if holder == nil {
		return ""
	}
	return holder.ID
}

func TestJobLeavesTheServerOfANotebookAlone(t *testing.T) {
	t.Parallel()
	for _, hasSession := range []bool{true, false} {
		for _, settings := range []string{"", "jars=a.jar", "executor.memory=2g", "sql.warehouse.dir=/other"} {
			c := newCleanCluster(t, 0)
			c.worker("w", 8, "4.3")
			ofNotebook := c.run(c.serverFor(specWith("")), &jvm{hasSession: hasSession})
			job := c.runWith(settings)
			own := c.run(c.serverFor(job), &jvm{})
			if own.Role.Purpose != fsm.ForOneRun || !c.isRunning(ofNotebook) || c.holderFor(own, job) != "" {
				t.Errorf("a job with %q got %+v; the notebook's server is running: %t", settings, own.Role,
					c.isRunning(ofNotebook))
			}
		}
	}
}

func TestJobAtTheLimitWaitsForAnUnusedServerOfNotebooks(t *testing.T) {
	t.Parallel()
	for _, settings := range []string{"", inTeamCatalog} {
		c := newCleanCluster(t, 1)
		c.worker("w", 8, "4.3")
		ofNotebook := c.run(c.serverFor(specWith(settings)), &jvm{})
		choice, err := c.choose(t.Context(), c.runWith(""))
		if err != nil || choice.replace != nil || c.obstacle(c.State(), choice) != fsm.WaitsAtLimit {
			t.Errorf("beside %s, the job has chosen %+v (%v), want it to wait", ofNotebook.Key.Name, choice, err)
		}
	}
}

func TestJobsWaitInOrderForACatalogOfOneJVM(t *testing.T) {
	t.Parallel()
	kind := func() *jvm { return &jvm{keepsCatalog: true} }
	c := newCleanCluster(t, 0)
	c.worker("w", 16, "4.3")
	ofNotebook := c.run(c.serverFor(specWith("")), kind())
	first, second := c.runWith(""), c.runWith("")
	ofFirst, ofSecond := c.run(c.serverFor(first), kind()), c.run(c.serverFor(second), kind())
	secondDone, firstDone := c.beginWait(ofSecond, second), c.beginWait(ofFirst, first)
	if reason := c.reasonOf(first); !strings.HasPrefix(reason, "waiting for its catalog: only one server") {
		t.Errorf("the reason is %q", reason)
	}
	if !c.isRunning(ofNotebook) {
		t.Error("the unused server of a notebook was stopped")
	}
	c.Do(&fsm.KillDriver{ID: ofNotebook.ID}, nil)
	if got := c.holderFor(ofFirst, first); got != ofNotebook.ID {
		t.Errorf("the holder is %q, want the server that has not exited yet", got)
	}
	c.end(ofNotebook.ID)
	if err := <-firstDone; err != nil || c.reasonOf(first) != "" || c.holderFor(ofSecond, second) != ofFirst.ID {
		t.Fatalf("want only the first job to continue: %v, %q", err, c.reasonOf(first))
	}
	c.run(c.serverFor(specWith("")), kind())
	if got := c.holderFor(ofFirst, c.nextSession(first)); got != "" {
		t.Errorf("a job that has the catalog waits for %s", got)
	}
	c.end(ofSecond.ID)
	if err := <-secondDone; err == nil {
		t.Error("the wait of a lost server has succeeded")
	}
}

func TestJobKeepsACatalogOfOneJVMAfterAFailover(t *testing.T) {
	t.Parallel()
	c := newCleanCluster(t, 0)
	c.worker("w", 8, "4.3")
	earlier, later := c.runWith(""), c.runWith("")
	ofLater := c.run(c.serverFor(later), &jvm{keepsCatalog: true})
	if got := c.holderFor(ofLater, later); got != "" {
		t.Fatalf("the only server waits for %s", got)
	}
	ofEarlier := c.run(c.serverFor(earlier), &jvm{keepsCatalog: true})
	for range 2 {
		if got := c.holderFor(ofEarlier, earlier); got != ofLater.ID {
			t.Errorf("the earlier job waits for %q, want %s", got, ofLater.ID)
		}
		c.Manager = New(c.deps)
		if got := c.holderFor(ofLater, c.nextSession(later)); got != "" {
			t.Errorf("a new session of the job with the catalog waits for %s", got)
		}
	}
}

func TestJobWaitsOnlyForServersWithItsCatalog(t *testing.T) {
	t.Parallel()
	const ofSite = "hadoop.javax.jdo.option.ConnectionURL=jdbc:derby:/srv/db"
	for _, test := range []struct {
		user, name, notebook, job string
		waits                     bool
	}{
		{waits: true},
		{name: "other"},
		{user: "bob"},
		{notebook: inTeamCatalog},
		{job: inTeamCatalog},
		{job: "sql.catalogImplementation=in-memory"},
		{job: ofSite},
		{user: "bob", notebook: ofSite, job: ofSite, waits: true},
	} {
		c := newCleanCluster(t, 0)
		c.worker("w", 8, "4.3")
		notebook := specWith(test.notebook)
		notebook.Name, notebook.By.User = test.name, test.user
		c.run(c.serverFor(notebook), &jvm{keepsCatalog: true})
		job := c.runWith(test.job)
		own := c.run(c.serverFor(job), &jvm{keepsCatalog: test.job == ofSite})
		if holder := c.holderFor(own, job); (holder != "") != test.waits {
			t.Errorf("%+v: the holder is %q", test, holder)
		}
	}
}

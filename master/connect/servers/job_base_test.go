package servers

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/internal/storage"
	pb "github.com/firesteel/firesteel/master/connect/connectpb"
	"google.golang.org/protobuf/proto"
)

// runOfProject returns a job whose submission has a project; "" for none.
func (c *cluster) runOfProject(project string) Spec {
	spec := c.runWith("")
	c.startOf(spec.Job.Run).properties = map[string]string{appconf.PythonProjectKey: project,
		appconf.ConnectClientKey: "default"}
	return spec
}

// settingsOfOpening opens a job's session on a new server, and returns the keys that it sets there, in order.
func (c *cluster) settingsOfOpening(o Opening) (server Server, keys []string) {
	c.t.Helper()
	var mu sync.Mutex
	server = c.serverFor(o.Spec)
	machine := &jvm{}
	c.launch(server.ID, 512, c.listen(func(request []byte) ([]byte, error) {
		mu.Lock()
		defer mu.Unlock()
		var call pb.ConfigRequest
		if proto.Unmarshal(request, &call) == nil {
			for _, pair := range call.GetOperation().GetSet().GetPairs() {
				keys = append(keys, pair.GetKey())
			}
		}
		return machine.answer(request)
	}))
	o.User, o.Session = "ana", o.Spec.Job.Session
	if _, err := c.Configure(c.t.Context(), server, o); err != nil {
		c.t.Fatal(err)
	}
	return server, keys
}

func TestServerEntersTheDirectoryOfItsJobUnlessThatIsPinned(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		created int
		base    string
		wants   bool
	}{
		"new cluster":      {created: 10, wants: true},
		"upgraded cluster": {created: 9, wants: true},
		"pinned schedule":  {created: 9, base: driverspec.ServerBase},
	} {
		c := newCluster(t, config.ConnectServers{}, &fsm.SetCluster{ID: "id", Format: test.created})
		c.worker("w", 8, "4.3")
		spec := c.runOfProject("p")
		c.startOf(spec.Job.Run).properties[appconf.PathBaseKey] = test.base
		_, keys := c.settingsOfOpening(Opening{Spec: spec})
		if got := slices.Contains(keys, storage.BaseProjectProperty); got != test.wants {
			t.Errorf("%s: base moved = %t, want %t", name, got, test.wants)
		}
	}
}

// The mark comes last, so that the next gateway repeats an opening that a failover has interrupted.
func TestEveryServerOfAJobGetsItsBaseAfterItsCatalogsAndBeforeItsMark(t *testing.T) {
	t.Parallel()
	c := newCleanCluster(t, 0)
	c.worker("w", 8, "4.3")
	const ofSubmission, ofBuilder = "spark.sql.catalog.a.warehouse", "spark.sql.catalog.b.warehouse"
	want := []string{serverjar.ClientProperty, ofSubmission, ofBuilder,
		storage.BaseProjectProperty, serverjar.HoldProperty}
	o := Opening{Spec: c.runOfProject("p"), Settings: map[string]string{ofSubmission: "a"},
		OfBuilder: map[string]string{ofBuilder: "b", "spark.app.name": "etl"}}
	for _, which := range []string{"first server", "replacement"} {
		server, keys := c.settingsOfOpening(o)
		if !slices.Equal(keys, want) {
			t.Errorf("%s: settings = %q, want %q", which, keys, want)
		}
		c.end(server.ID)
		o.Spec = c.nextSession(o.Spec)
	}
}

func TestNoticeOfLocalStorageOmitsTheRelativePathsOfAJobWithItsOwnBase(t *testing.T) {
	t.Parallel()
	c := newCleanCluster(t, 0)
	c.worker("w", 8, "4.3")
	st := c.NewStorage()
	for dir, want := range map[string]string{
		"": "Tables are stored in /dir", driverspec.NotebookJobDir: storage.LocalNotice + "/dir",
	} {
		spec := c.runOfProject("")
		c.startOf(spec.Job.Run).properties[appconf.JobDirKey] = dir
		server := c.serverFor(spec)
		c.launch(server.ID, 512, c.listen(func([]byte) ([]byte, error) {
			return responseWith(fmt.Sprintf("\t%s/dir\n", storage.LocalNotice))
		}))
		notices, err := st.Open(t.Context(), server)
		if err != nil || !slices.Equal(notices, []Notice{{Text: want}}) {
			t.Errorf("directory %q: notices = %+v (%v), want %q", dir, notices, err, want)
		}
	}
}

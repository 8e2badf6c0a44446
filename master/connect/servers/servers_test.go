package servers

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/view"
)

func TestRacingCallersShareOneServer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, config.ConnectServers{Properties: map[string]string{"spark.a": "1", "spark.b": "1"}})
		c.worker("w", 4, "4.3")
		spec := connectSpec("ana")
		spec.Properties = map[string]string{"spark.b": "2", "spark.driver.supervise": "true", "spark.master": "local"}
		var servers [8]Server
		var callers sync.WaitGroup
		for i := range servers {
			callers.Go(func() {
				var err error
				if servers[i], err = c.Ensure(t.Context(), spec); err != nil {
					t.Error(err)
				}
			})
		}
		synctest.Wait()
		c.launch("driver-0", 1024, 4000)
		callers.Wait()
		started := 0
		for _, s := range servers {
			if started += count(s.New); s.ID != "driver-0" || !s.Ready || s.Token == "" {
				t.Errorf("%+v", s)
			}
		}
		d, _ := c.State().Driver("driver-0")
		p := c.Properties(servers[0])
		if started != 1 || c.State().DriverCount() != 1 || d.Supervise || d.Admission.Principal != "ana" ||
			p["spark.a"] != "1" || p["spark.b"] != "2" || p["spark.master"] != "spark://127.0.0.1:1" {
			t.Errorf("%d callers have started %+v with %v", started, d, p)
		}
		var snapshot bytes.Buffer
		if err := c.State().Write(&snapshot); err != nil || strings.Contains(snapshot.String(), servers[0].Token) {
			t.Errorf("the token is in the state: %v", err)
		}
		if other := c.start(connectSpec("bob")); other.Token == servers[0].Token {
			t.Error("two servers have one token")
		}
	})
}

func TestServerWithoutCapacityIsWithdrawn(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		driverMemory      string
		cores, executorMB int
		want              string
	}{
		"large driver":   {"64g", 4, 0, "its driver cannot be placed: asks for 1 core and 65536 MiB"},
		"large executor": {"1g", 4, 65536, "its first executor cannot be placed: asks for"},
		"last core":      {"1g", 1, 1024, "its first executor cannot be placed: deadlock"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, config.ConnectServers{})
				c.worker("w", test.cores, "4.3")
				spec := connectSpec("ana")
				spec.Properties = map[string]string{"spark.driver.memory": test.driverMemory}
				server, began := c.start(spec), time.Now()
				if test.executorMB > 0 {
					c.launch(server.ID, test.executorMB, 4000)
				}
				_, err := c.Await(t.Context(), server)
				if _, ok := errors.AsType[*UnplacedError](err); !ok || !strings.Contains(err.Error(), test.want) ||
					time.Since(began) > 5*time.Second {
					t.Errorf("after %s: %v", time.Since(began), err)
				}
				if _, live := c.Find(spec.Key()); live || c.LastEnd(spec.Key()).Withdrawn != fsm.WithdrawnUnplaced {
					t.Errorf("not withdrawn: %v", c.LastEnd(spec.Key()))
				}
			})
		})
	}
}

// A worker can read only the uploads that are recorded with the driver.
func TestServerKeepsItsUploads(t *testing.T) {
	t.Parallel()
	c := newCluster(t, config.ConnectServers{})
	c.worker("w", 4, "4.3")
	spec, digest := connectSpec("ana"), strings.Repeat("a", 64)
	spec.Properties = map[string]string{"spark.jars": "upload://no-digest/lib.jar"}
	if _, err := c.Start(t.Context(), spec); fsm.RefusalCode(err) != fsm.CodeInvalid {
		t.Errorf("a malformed URL: %v", err)
	}
	spec.Properties["spark.jars"] = "upload://" + digest + "/lib.jar"
	server := c.start(spec)
	d, _ := c.State().Driver(server.ID)
	if d.Uploads == nil || !slices.Equal(d.Uploads.SHA256, []string{digest}) {
		t.Errorf("uploads: %+v", d.Uploads)
	}
}

func TestFailedServerIsExplained(t *testing.T) {
	t.Parallel()
	c := newCluster(t, config.ConnectServers{})
	c.worker("w", 4, "4.3")
	server := c.start(connectSpec("ana"))
	c.schedule()
	c.Do(&fsm.DriverStateChanged{ID: server.ID, State: fsm.DriverFailed, Exception: "exit code 1", Retained: 1}, nil)
	_, err := c.Await(t.Context(), server)
	for _, err := range []error{err, c.Ended(t.Context(), server)} {
		if _, ok := errors.AsType[*EndedError](err); !ok ||
			!strings.Contains(err.Error(), "exit code 1: java.lang.IllegalStateException: no catalog;") {
			t.Errorf("got %v", err)
		}
	}
	if _, err := c.Dial(t.Context(), server); !errors.Is(err, ErrNotReady) {
		t.Errorf("Dial: %v", err)
	}
	server = c.start(connectSpec("ana"))
	c.schedule()
	c.Do(&fsm.DriverStateChanged{ID: server.ID, State: fsm.DriverFailed, Exception: "exit code 137", Retained: 1}, nil)
	if err := c.Ended(t.Context(), server); !strings.Contains(err.Error(), "exit code 137; see") {
		t.Errorf("after SIGKILL: %v", err)
	}
}

func TestReleaseOfServer(t *testing.T) {
	t.Parallel()
	c := newCluster(t, config.ConnectServers{})
	c.worker("old", 4, "3.5")
	if _, err := c.Start(t.Context(), connectSpec("ana")); !errors.Is(err, ErrNoRelease) {
		t.Errorf("with Spark 3 only: %v", err)
	}
	c.worker("w", 4, "4.0", "4.2")
	for client, want := range map[string]string{"3.5.9": "4.0", "4.0.1": "4.0", "4.1.0": "4.2", "4.3.0": "4.2",
		"": "4.2"} {
		spec := connectSpec("user " + client)
		spec.Version = client
		if got := c.start(spec).Version; !strings.HasPrefix(got, want) {
			t.Errorf("client %q: got %s, want %s", client, got, want)
		}
	}
	for pin, want := range map[string]string{"4.0.1": "4.0.1", "3.5.9": "", "newest": ""} {
		spec := connectSpec("pinned " + pin)
		spec.Version, spec.Properties = "4.2.0", map[string]string{"spark.executorEnv.FIRESTEEL_SPARK_VERSION": pin}
		if got, err := c.Start(t.Context(), spec); got.Version != want || want == "" && !errors.Is(err, ErrNoRelease) {
			t.Errorf("pinned to %s: got %q, %v", pin, got.Version, err)
		}
	}
}

func TestRejectedServers(t *testing.T) {
	t.Parallel()
	c := newCluster(t, config.ConnectServers{MaxPerUser: 1})
	c.worker("w", 4, "4.3")
	c.Do(&fsm.ConfigureQueues{Config: fsm.DefaultQueueConfig()}, nil)
	c.start(connectSpec("bob"))
	with := func(key, value string) func(*Spec) {
		return func(s *Spec) { s.Properties = map[string]string{key: value} }
	}
	for want, change := range map[string]func(*Spec){
		"invalid server name":     func(s *Spec) { s.Name = "a b" },
		"invalid user name":       func(s *Spec) { s.By.Claimed = "a\nb" },
		"too many Spark Connect":  func(s *Spec) { s.By.Claimed, s.Name = "bob", "second" },
		"invalid Spark property":  with("spark.a=b", "c"),
		"invalid server settings": with("spark.driver.memory", "much"),
		"queue not found":         with("spark.firesteel.queue", "none"),
	} {
		spec := connectSpec("ana")
		change(&spec)
		if _, err := c.Start(t.Context(), spec); fsm.RefusalCode(err) == fsm.CodeOK ||
			!strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: got %v", want, err)
		}
	}
	if n := c.State().DriverCount(); n != 1 {
		t.Errorf("%d drivers", n)
	}
}

func TestStepsOfAStartingServer(t *testing.T) {
	t.Parallel()
	c := newCluster(t, config.ConnectServers{})
	c.worker("w", 2, "4.3")
	id := c.start(connectSpec("ana")).ID
	want := func(condition string) {
		t.Helper()
		d, _ := c.State().Driver(id)
		if got := view.NewReader(c.State(), c.deps.Scheduling, time.Now()).Server(d).Condition(); got != condition {
			t.Errorf("got %q, want %q", got, condition)
		}
	}
	want("PENDING")
	c.schedule()
	want("STARTING (starting its JVM)")
	register := c.AppRequest(1)
	register.App.DriverID, register.App.Profiles = id, []fsm.Profile{{Cores: 1, MemoryMB: 1024, Target: 1}}
	c.Do(register, nil)
	want("STARTING (opening its port)")
	c.Do(&fsm.ReportServer{ID: id, Port: 4000}, nil)
	want("READY (waiting for capacity for its first executor)")
	c.schedule()
	want("READY (starting its first executor)")
	for a := range c.State().Apps() {
		c.Do(&fsm.ExecutorStateChanged{AppID: a.ID, WorkerID: "w", State: fsm.ExecutorRunning, At: now()}, nil)
	}
	want("READY")
}

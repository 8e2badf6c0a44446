package servers

import (
	"context"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master/submission"
	"github.com/firesteel/firesteel/master/submission/admission"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/spark/releases"
)

// cluster is a Manager with the real state machine, submission and scheduler. The test plays the workers.
type cluster struct {
	*fsmtest.Machine
	*Manager
	t     *testing.T
	ports int // of applications' drivers
}

// newCluster applies the commands in earlier, such as the creation of a cluster, in format 1.
func newCluster(t *testing.T, servers config.ConnectServers, earlier ...fsm.Command) *cluster {
	c := &cluster{Machine: fsmtest.NewInFormat(t, 1), t: t}
	for _, command := range earlier {
		c.Do(command, nil)
	}
	c.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	c.Do(&fsm.SetTicketKey{Key: []byte("0123456789abcdef")}, nil)
	settings := config.Master{ConnectServers: servers, RetainedDrivers: 10}
	replica := admission.NewLimiter(&settings, c.Machine).Wrap(c.Machine)
	c.Manager = New(Deps{
		Log: fsmtest.Logger(), Settings: settings, Scheduling: scheduler.DefaultSettings(), Replica: replica,
		Stderr: func(context.Context, string) (string, error) {
			return "INFO starting\njava.lang.IllegalStateException: no catalog\n\tat x.Y\nINFO shutdown\n", nil
		},
		Submission: submission.New(submission.Deps{
			Log: fsmtest.Logger(), Settings: settings, Replica: replica,
			MastersURL:   func() string { return "spark://127.0.0.1:1" },
			NextDriverID: func() (fsm.IDPattern, error) { return fsm.IDPattern{Prefix: "driver-"}, nil },
			Submitted:    func(bool, error) {},
			PinUploads: func(_ context.Context, digests []string) (*fsm.Uploads, error) {
				return &fsm.Uploads{SHA256: digests}, nil
			},
		}),
	})
	return c
}

// labelOf returns the label of a feature release for Scala 2.13.
func labelOf(t *testing.T, feature string) string {
	for _, table := range releases.Tables() {
		for _, r := range table.Releases() {
			if table.Scala() == "2.13" && r.Version[:len(feature)] == feature {
				return releases.Label(table.Build(), r.Version)
			}
		}
	}
	t.Fatalf("no table of Spark %s", feature)
	return ""
}

// worker registers a worker on loopback with 1 GiB for each core.
func (c *cluster) worker(id string, cores int, features ...string) {
	w := fsm.Worker{ID: id, Host: "127.0.0.1", Port: 7000 + c.State().WorkerCount(), Cores: cores,
		MemoryMB: 1024 * cores, Kind: fsm.WorkerFiresteel, Incarnation: "1", Releases: []string{fsmtest.Release}}
	for _, feature := range features {
		w.Releases = append(w.Releases, labelOf(c.t, feature))
	}
	c.Do(&fsm.RegisterWorker{Worker: w}, nil)
}

func (c *cluster) schedule() {
	out := scheduler.Plan(c.State(), scheduler.DefaultSettings(), scheduler.Input{At: now()})
	c.Do(&out.Plan, nil)
}

// launch places a server, registers its application, and reports its port.
func (c *cluster) launch(id string, executorMB, port int) {
	c.t.Helper()
	c.schedule()
	c.ports++
	register := c.AppRequest(c.ports)
	register.App.DriverID, register.App.Profiles = id, []fsm.Profile{{Cores: 1, MemoryMB: executorMB, Target: 1}}
	c.Do(register, nil)
	c.schedule()
	c.Do(&fsm.ReportServer{ID: id, Port: port}, nil)
}

func connectSpec(user string) Spec {
	return Spec{Kind: fsm.ConnectServer, By: admission.Submitter{Claimed: user}}
}

func (c *cluster) start(spec Spec) Server {
	c.t.Helper()
	server, err := c.Start(c.t.Context(), spec)
	if err != nil {
		c.t.Fatal(err)
	}
	return server
}

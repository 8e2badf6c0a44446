package submission

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/processtag"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/wire"
)

// newServer returns a server that can make commands and commits none.
func newServer(tb testing.TB) *Server {
	tb.Helper()
	settings, err := config.LoadMaster(config.MasterFlags{}, config.Env{})
	if err != nil {
		tb.Fatal(err)
	}
	return New(Deps{Settings: settings, NextDriverID: func() (fsm.IDPattern,
		error) {
		return fsm.IDPattern{Prefix: "driver-"}, nil
	}})
}

func newestTable() *releases.Table {
	tables := releases.Tables()
	return tables[len(tables)-1]
}

// descriptionOf returns what Spark's submission client sends for a driver with these JVM options.
func descriptionOf(opts ...string) *messages.DriverDescription {
	return &messages.DriverDescription{
		JarURL: "file:/x/app.jar", MemoryMB: 512, Cores: 1, ResourceReqs: []messages.ResourceRequirement{{Name: "gpu",
			Amount: 2, NumParts: 1}},
		Command: messages.Command{
			MainClass: "org.apache.spark.deploy.worker.DriverWrapper",
			Arguments: []string{"{{WORKER_URL}}", "{{USER_JAR}}", "org.acme.Main", "1"},
			JavaOpts:  opts, Environment: map[string]string{"A": "1"},
		},
	}
}

// What Spark's client says by RPC is known by its date for as long as it may come again; without
// one only for as long as one client asks, since the next process may have its address.
func TestNamesOfRPCSubmissions(t *testing.T) {
	t.Parallel()
	dated, undated := descriptionOf("-D"+submitTime+"=1"), descriptionOf()
	a, b := wire.Address{Host: "h", Port: 1}, wire.Address{Host: "h", Port: 2}
	if n := rpcKey(a, dated); n.keep != ownKeyFor || n != rpcKey(a, descriptionOf("-D"+submitTime+"=1")) {
		t.Errorf("%+v", n)
	}
	if n := rpcKey(a, undated); n.keep != undatedKeyFor || n.keep <= submissionTimeout {
		t.Errorf("%+v", n)
	}
	keys := map[string]bool{}
	for _, n := range []requestKey{rpcKey(a, dated), rpcKey(b, dated), rpcKey(a, undated), rpcKey(b, undated),
		rpcKey(a, descriptionOf("-D"+submitTime+"=2"))} {
		keys[n.text] = true
	}
	if len(keys) != 5 {
		t.Errorf("%d different keys", len(keys))
	}
}

// A driver that submits another one sends its environment, with the tag that its worker ends its
// processes by.
func TestSubmittedDriverHasNoProcessTag(t *testing.T) {
	t.Parallel()
	submitted := descriptionOf()
	submitted.Command.Environment[processtag.Variable] = "of-the-submitter/1"
	cmd, err := newServer(t).driverCommand(submittedDriver{driver: submitted, label: "build",
		table: newestTable()})
	if err != nil {
		t.Fatal(err)
	}
	kept, err := messages.DecodeDriverDescription(cmd.Driver.Description, javaser.DefaultLimits())
	if err != nil || !maps.Equal(kept.Command.Environment, map[string]string{"A": "1"}) {
		t.Errorf("environment %v, %v", kept.Command.Environment, err)
	}
}

// If no driver can be killed, for want of a leader, the answer has one reason and not one for each.
func TestKillAllFails(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	for range 3 {
		m.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-", Width: 4},
			Driver: fsm.Driver{Cores: 1, MemoryMB: 1, Release: "build"}}, nil)
	}
	s := newServer(t)
	fsmtest.Override(&s.deps.Replica).OnState, fsmtest.Override(&s.deps.Replica).OnReadBarrier = m.State,
		func(context.Context) error { return nil }
	s.deps.ProposeOnce = func(context.Context, string, fsm.Command, any) (uint64, error) {
		return 0, errors.New("the log is closed")
	}
	if err := s.KillAll(t.Context()); err == nil || strings.Count(err.Error(), "closed") != 1 {
		t.Errorf("got %v", err)
	}
}

//go:build realspark

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/released"
	"github.com/firesteel/firesteel/test/harness/scripted"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"github.com/google/uuid"
)

// lastUnsupported is 0.9.0, the last release from which no rolling upgrade works.
const lastUnsupported = "2cb43f2f"

// newOlderWorker returns a cluster of the previous release, whose only worker runs the clusterd of lastUnsupported.
func newOlderWorker(t *testing.T, cfg cluster.Config) (f *fixture, previous, current version) {
	previous, current = versions(t, released.Latest())
	older := version{name: lastUnsupported, clusterd: released.Program(t, lastUnsupported, "./cmd/clusterd")}
	cfg.Masters = 1
	cfg.Workers = 1
	f = newFixture(t, previous, cfg)
	f.startMasters(0)
	f.install(older)
	f.startWorker(f.Workers[0])
	return f, previous, current
}

// startSupervised starts a supervised driver, and returns its ID and its process.
func (f *fixture) startSupervised(name string) (string, *scripted.Process) {
	f.Helper()
	submission := f.driver(name)
	submission.Properties["spark.driver.supervise"] = "true"
	id := f.submit(submission, "RUNNING")
	process, err := f.drivers.WaitProcess(f.ctx, name, 1)
	f.must(err)
	return id, process
}

// restartOnlyMaster restarts the master with a version.
func (f *fixture) restartOnlyMaster(v version) {
	f.Helper()
	f.install(v)
	f.must(f.Masters[0].Term(f.ctx))
	f.must(f.Masters[0].Start())
	f.until(v, "clusterctl worker list")
}

func (f *fixture) reloadWith(v version) error {
	f.install(v)
	_, err := f.try(v, "clusterctl worker reload "+f.Workers[0].ID)
	return err
}

func (f *fixture) expectResponse(p *scripted.Process) {
	f.Helper()
	f.must(p.Send("say alive"))
	_, err := p.WaitLine(f.ctx, "alive")
	f.must(err)
}

// A supervisor and a driver outlast reloads, so they can be older than the previous release.
func TestOlderDriverOutlastsTwoUpgrades(t *testing.T) {
	t.Parallel()
	f, previous, current := newOlderWorker(t, cluster.Config{})
	id, process := f.startSupervised("older")
	f.must(f.reloadWith(previous))
	f.restartOnlyMaster(current)
	f.until(current, "clusterctl worker reload "+f.Workers[0].ID)
	f.expectResponse(process)
	f.waitDriver(id, "RUNNING")
	f.startSupervised("current")

	f.must(process.Send("exit 1"))
	restarted, err := f.drivers.WaitProcess(f.ctx, "older", 2)
	f.must(err)
	if restarted.Run != process.Run {
		t.Errorf("the older driver was restarted in %s, want %s", restarted.Run, process.Run)
	}
}

func TestOlderWorkerIsRefusedWithTheUpgradeStep(t *testing.T) {
	t.Parallel()
	f, _, current := newOlderWorker(t, cluster.Config{})
	w := f.Workers[0]
	_, process := f.startSupervised("older")
	mark := w.Process().Mark()
	f.restartOnlyMaster(current)

	const reason = "older than 0.10.0.*upgrade-from-earlier.md"
	_, err := w.Process().WaitNext(f.ctx, mark, regexp.MustCompile(reason))
	f.must(err)
	f.until(current, "clusterctl status | grep 'REJECTED.*"+reason+"'")
	f.until(current, "clusterctl doctor --no-canary | grep 'registration rejected.*older than 0.10.0'")
	if logged := f.Masters[0].Process().Find(regexp.MustCompile(reason)); len(logged) != 1 {
		t.Errorf("the leader has logged the refusal %d times, want once", len(logged))
	}
	f.expectResponse(process)
}

// countVisits prints how often a session has run it. It exits without closing the session.
const countVisits = `import os, sys
from pyspark.sql import SparkSession
spark = SparkSession.builder.remote(sys.argv[1]).getOrCreate()
spark.conf.set("visits", int(spark.conf.get("visits", "0")) + 1)
print(spark.conf.get("visits"), flush=True)
os._exit(0)
`

func TestOlderConnectServerKeepsOnlyItsSession(t *testing.T) {
	t.Parallel()
	connect, err := spark.FindConnectClient()
	scope.Must(t, err)
	f, previous, current := newOlderWorker(t, cluster.Config{Homes: []spark.Release{connect.Server},
		Cores: 8, Memory: 8192, MasterArgs: cluster.ConnectArgs})
	f.must(os.WriteFile(filepath.Join(f.home, "visit.py"), []byte(countVisits), 0o644))
	gateway, err := f.ConnectBalancer(f.ctx)
	f.must(err)
	visit := func(server, session string) string {
		return fmt.Sprintf("no_grpc_proxy=127.0.0.1 %s visit.py 'sc://%s/;user_id=ana;server=%s;session_id=%s'",
			connect.Python, gateway, server, session)
	}
	open := uuid.NewString()
	f.expect(previous, visit("older", open), "^1$")
	f.must(f.reloadWith(previous))
	f.restartOnlyMaster(current)
	f.until(current, "clusterctl worker reload "+f.Workers[0].ID)

	f.expect(current, visit("older", open), "^2$")
	f.expect(current, visit("older", uuid.NewString()), "^1$")
	f.expect(current, "clusterctl connect list", `older\+2`)
	f.expect(current, visit("older", open), "^3$")
}

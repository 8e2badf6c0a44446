//go:build realspark

package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/scripted"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// TestSparkDrivers runs drivers of both releases in cluster mode. Each fails once and is restarted
// in place, has an application that ends with it, and is killed. The worker of one is killed
// before: the driver is restarted on another worker with another application, and clients find it
// by the ids of both runs.
func TestSparkDrivers(t *testing.T) {
	f := begin(t)
	df := f.driverFixture()
	type sparkDriver struct {
		release  spark.Release
		name, id string
		process  *scripted.Process
		app      string
	}
	var drivers []*sparkDriver
	releases := oneRelease(0)
	for i, r := range releases[max(0, len(releases)-2):] {
		a := &sparkDriver{release: r, name: "driver-" + r.Version}
		a.id = df.submit(i, df.spark(r, a.name).Supervised())
		drivers = append(drivers, a)
	}
	startApp := func(a *sparkDriver, n int) {
		t.Helper()
		a.process = df.process(a.name, n)
		a.app = df.send(a.process, "app", "app")
		if got := df.send(a.process, "work", "work"); got != "100" {
			t.Errorf("%s: its application counted %s of 100", a.name, got)
		}
		masters := df.send(a.process, "conf spark.master", "conf")
		for _, m := range f.Masters {
			if !strings.Contains(masters, m.Spark()) {
				t.Errorf("%s knows the masters %q, and not %s", a.name, masters, m.Spark())
			}
		}
	}
	for _, a := range drivers {
		first := df.process(a.name, 1)
		if first.Run != a.id {
			t.Errorf("the first run of %s is %s", a.id, first.Run)
		}
		f.must(first.Send("exit 3"))
	}
	for _, a := range drivers {
		startApp(a, 2)
		if a.process.Run != a.id {
			t.Errorf("%s was run again in its place as %s", a.id, a.process.Run)
		}
		df.waitDriver(a.id, "RUNNING")
	}
	endByKill := func(a *sparkDriver, n int, id string) {
		t.Helper()
		df.kill(n, id)
		f.must(a.process.WaitEnded(f.ctx))
		df.waitDriver(a.id, "KILLED")
		df.waitDriverOnAll(a.id, "KILLED", true)
		// FINISHED if Spark's shutdown hook unregistered it first.
		if s := df.appState(a.app); s != "KILLED" && s != "FINISHED" {
			t.Errorf("the application of %s, which was killed, is %s", a.id, s)
		}
		f.must(f.Cluster.Run.WaitGone(f.ctx, cluster.ExecutorOf(a.app)))
	}
	stays, moves := drivers[len(drivers)-1], drivers[0]
	if stays != moves {
		endByKill(stays, 1, stays.id)
	}
	// The worker of the other driver is killed. Its processes end with it, and the driver is
	// restarted on the other worker.
	from := df.waitDriver(moves.id, "RUNNING").WorkerID
	old, oldApp := moves.process, moves.app
	f.must(f.worker(from).Kill())
	f.must(old.WaitEnded(f.ctx))
	startApp(moves, 3)
	if s := df.appState(oldApp); s != "FAILED" {
		t.Errorf("the application of the lost run is %s", s)
	}
	run := moves.process.Run
	if run == moves.id || moves.app == oldApp {
		t.Errorf("after the loss of its worker run %s of %s has the application %s; before: %s", run, moves.id,
			moves.app, oldApp)
	}
	for _, id := range []string{moves.id, run} {
		if a := df.waitDriver(id, "RUNNING"); a.WorkerID == from {
			t.Errorf("%s runs on %s, which is dead", id, a.WorkerID)
		}
	}
	endByKill(moves, 2, run)
	df.waitDriver(run, "KILLED")
	df.checkOverlaps()
	f.quiet()
}

// TestDriverStates ends drivers in all possible ways and checks their final states, which are those
// of Spark's Master. State and reason are the same on every master, and after a failover.
func TestDriverStates(t *testing.T) {
	f := begin(t)
	df := f.driverFixture()
	// The release's own DriverWrapper exits with code 1 for a missing main class and for one that
	// throws.
	noClass := df.spark(suite.releases[0], "no-class")
	noClass.MainClass = "org.example.ThereIsNone"
	noJar := df.scripted("no-jar")
	noJar.Resource = "file:///there/is/no.jar"
	ids := map[string]string{}
	for i, d := range []client.Submission{
		noClass, df.spark(suite.releases[len(suite.releases)-1], "throws", "throw it did not work"), noJar,
		df.scripted("well", "exit 0"), df.scripted("badly", "exit 5"), df.scripted("endsOnTerm"),
		df.scripted("ignoresTerm", "ignore-term"),
		df.scripted("large").With("spark.driver.cores", "1000"),
	} {
		name := d.Args[2]
		ids[name] = df.submit(i, d)
	}
	if a := df.waitDriver(ids["large"], "SUBMITTED"); a.WorkerID != "" || !strings.Contains(a.Message, "cores") {
		t.Errorf("what waits for a worker that there is not: %+v", a)
	}
	df.kill(0, ids["large"])
	endsOnTerm, ignoresTerm := df.process("endsOnTerm", 1), df.process("ignoresTerm", 1)
	_, err := ignoresTerm.WaitLine(f.ctx, "ignore-term")
	f.must(err)
	for i, l := range []*scripted.Process{endsOnTerm, ignoresTerm} {
		if a := df.waitDriver(l.Run, "RUNNING"); a.WorkerID == "" {
			t.Errorf("it runs nowhere: %+v", a)
		}
		df.kill(i, l.Run)
		asked := time.Now()
		f.must(l.WaitEnded(f.ctx))
		if took := time.Since(asked); l == ignoresTerm && took < terminateTimeout-time.Second/2 {
			t.Errorf("%v was given %v to end, not %v", l, took, terminateTimeout)
		}
	}
	want := map[string]string{
		"no-class": "FAILED", "throws": "FAILED", "no-jar": "ERROR", "well": "FINISHED", "badly": "FAILED",
		"endsOnTerm": "KILLED", "ignoresTerm": "KILLED", "large": "KILLED",
	}
	why := map[string]string{}
	for name, state := range want {
		a := df.waitDriver(ids[name], state)
		why[name] = a.Exception()
		df.waitDriverOnAll(ids[name], state, true)
		if a, err := client.KillDriver(f.ctx, df.bases[0], ids[name]); err != nil || a.Success {
			t.Errorf("%s has ended, and is asked to: %+v, %v", name, a, err)
		}
	}
	if !strings.Contains(why["no-jar"], "/there/is/no.jar") {
		t.Errorf("the reason of an ERROR is %q", why["no-jar"])
	}
	f.must(f.WaitQuiet(f.ctx))
	f.killLeader()
	f.leader()
	for _, m := range f.Masters {
		if !m.Running() {
			continue
		}
		for name, state := range want {
			a, err := client.WaitDriverStatus(f.ctx, []string{m.REST()}, ids[name], client.InState(state))
			f.must(err)
			if a.Exception() != why[name] {
				t.Errorf("after a failover %s says of %s %q, not %q", m.ID, name, a.Exception(), why[name])
			}
		}
		if a, err := client.DriverStatus(f.ctx, m.REST(), "driver-of-another-cluster"); err != nil || a.Success ||
			a.DriverState != "" {
			t.Errorf("a driver of another cluster: %+v, %v", a, err)
		}
	}
	df.checkOverlaps()
	f.quiet()
}

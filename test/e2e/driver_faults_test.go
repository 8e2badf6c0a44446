//go:build realspark

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/scripted"
)

// driverLease is that of TestDriverLease's workers. A worker can be marked DEAD after
// leaseWorkerTimeout, and still come back within the lease on a busy machine.
const (
	driverLease        = 16 * time.Second
	leaseWorkerTimeout = 7 * time.Second
)

// TestDriverLease: two processes of a supervised driver never run at the same time, also if its
// worker is cut off from all masters or frozen. The driver continues if the worker comes back
// within the lease; else it ends there before it is restarted elsewhere. An outage of the whole
// quorum ends supervised drivers after the lease, and no others.
func TestDriverLease(t *testing.T) {
	t.Parallel()
	df, network := leaseCluster(t)
	f := df.fixture
	ids := map[string]string{}
	on := func(name string) *cluster.Worker { return f.worker(df.waitDriver(ids[name], "RUNNING").WorkerID) }
	begin := func(n int, name string) {
		ids[name] = df.submit(n, df.scripted(name).Supervised())
		df.process(name, 1)
	}
	a, b := "a", "b"
	begin(0, a)
	for begin(1, b); on(b) == on(a); begin(1, b) { // it was placed on the same worker
		df.kill(2, ids[b])
		df.waitDriver(ids[b], "KILLED")
		delete(ids, b)
		b += "b"
	}
	latest := func() map[string]*scripted.Process {
		now := map[string]*scripted.Process{}
		for _, l := range df.Processes("") {
			if ids[l.Name] != "" {
				now[l.Name] = l
			}
		}
		return now
	}
	// continued checks that the same processes still run, and that the masters have the drivers as
	// RUNNING again.
	continued := func(what string, before map[string]*scripted.Process) {
		t.Helper()
		for name, l := range before {
			if s := df.waitDriver(ids[name], "RUNNING"); s.WorkerID == "" {
				t.Errorf("%s: %+v", what, s)
			}
			if !l.Ended().IsZero() || len(df.Processes(name)) > 1 &&
				df.Processes(name)[len(df.Processes(name))-1] != l {
				t.Errorf("%s: %s was ended: %v", what, name, df.Processes(name))
			}
		}
	}

	before := latest()
	wa, wb := on(a), on(b)
	began := time.Now()
	disturb := func() {
		cutOff(f, network, wa)
		f.must(wb.Stop())
		for _, name := range []string{a, b} {
			if s := df.waitDriver(ids[name], "RELAUNCHING"); s.Message == "" {
				t.Errorf("a driver that waits for the end of its previous run does not say so: %+v", s)
			}
		}
	}
	restore := func() {
		f.must(wb.Cont())
		reconnect(f, network, wa)
	}
	disturb()
	restore()
	continued(fmt.Sprintf("healed after %v", time.Since(began)), before)
	if on(a) != wa || on(b) != wb {
		t.Errorf("the drivers are on %s and %s, and were on %s and %s", on(a).ID, on(b).ID, wa.ID, wb.ID)
	}
	_, err := f.WaitWhole(f.ctx)
	f.must(err)

	began = time.Now()
	disturb()
	for _, name := range []string{a, b} {
		l := df.process(name, 2)
		if old := before[name]; l.Run == old.Run || old.Ended().IsZero() {
			t.Errorf("%s: %v, then %v", name, old, l)
		} else {
			t.Logf("%s: ended %v after the fault, restarted %v after it", name,
				old.Ended().Sub(began).Round(time.Millisecond), l.Started.Sub(began).Round(time.Millisecond))
		}
		for _, id := range []string{ids[name], l.Run} {
			df.waitDriver(id, "RUNNING")
		}
		if w := on(name); w == wa || w == wb {
			t.Errorf("%s runs on %s, which is lost", name, w.ID)
		}
	}
	restore()
	_, err = f.WaitWhole(f.ctx)
	f.must(err)

	ids["plain"] = df.submit(0, df.scripted("plain"))
	df.process("plain", 1)
	before = latest()
	outage(df, func() { delay.For(f.ctx, driverLease/4) })
	continued("after a short outage", before)
	began = time.Now()
	outage(df, func() {
		for _, name := range []string{a, b} {
			f.must(before[name].WaitEnded(f.ctx))
		}
		t.Logf("without a quorum supervised drivers were ended after %v", time.Since(began).Round(time.Millisecond))
	})
	for _, name := range []string{a, b} {
		df.process(name, 3)
	}
	continued("after a long outage", map[string]*scripted.Process{"plain": before["plain"]})
	for i, name := range []string{a, b, "plain"} {
		df.kill(i, ids[name])
		df.waitDriver(ids[name], "KILLED")
	}
	df.checkOverlaps()
	f.quiet()
}

// leaseCluster starts a cluster with a short lease, on a network of its own if that is possible.
func leaseCluster(t *testing.T) (*driverFixture, *netns.Net) {
	t.Helper()
	run, err := proc.NewRun("")
	if err != nil {
		t.Fatal(err)
	}
	network, err := netns.New()
	if err != nil && !errors.Is(err, netns.ErrUnavailable) {
		t.Fatal(err)
	}
	c, err := cluster.New(cluster.Config{
		Binary: suite.binary, Run: run, Workers: 3, Cores: 4, Homes: suite.releases, Net: network,
		Properties: map[string]string{
			"spark.firesteel.worker.driverLease": driverLease.String(), "spark.worker.driverTerminateTimeout": "1s",
			"spark.firesteel.worker.quarantine.enabled": "false", "spark.worker.timeout": leaseWorkerTimeout.String(),
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	ownCluster(t, c, network)
	f := newFixture(t, c)
	f.must(c.Start())
	_, err = c.WaitWhole(f.ctx)
	f.must(err)
	return f.driverFixture(), network
}

// ownCluster stops a cluster at the end of its test, and keeps its logs if the test failed.
func ownCluster(t *testing.T, c *cluster.Cluster, network *netns.Net) {
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		for _, w := range c.Workers {
			_ = w.Cont() // a frozen process cannot end
		}
		if err := c.Stop(ctx); err != nil && !t.Failed() {
			t.Error(err)
		}
		if network != nil {
			if err := network.Close(); err != nil {
				t.Error(err)
			}
		}
		if t.Failed() {
			t.Logf("logs of this test's own cluster are in %s", c.Run.Dir)
			return
		}
		if err := os.RemoveAll(c.Run.Dir); err != nil {
			t.Error(err)
		}
	})
}

// cutOff cuts a worker off from all masters, or freezes it if the network cannot be cut.
func cutOff(f *fixture, network *netns.Net, w *cluster.Worker) {
	f.Helper()
	if network == nil {
		f.must(w.Stop())
		return
	}
	var masters []*netns.Host
	for _, m := range f.Masters {
		masters = append(masters, m.Host())
	}
	f.must(network.Cut([]*netns.Host{w.Host()}, masters))
}

func reconnect(f *fixture, network *netns.Net, w *cluster.Worker) {
	f.Helper()
	if network == nil {
		f.must(w.Cont())
		return
	}
	dropped, err := network.Heal()
	f.must(err)
	if dropped == 0 {
		f.Error("the cut dropped no packet")
	}
}

// outage kills all masters, calls meanwhile, and starts them again.
func outage(df *driverFixture, meanwhile func()) {
	df.Helper()
	for _, m := range df.Masters {
		df.must(m.Kill())
	}
	meanwhile()
	df.must(df.Start())
	_, err := df.WaitWhole(df.ctx)
	df.must(err)
}

// waitCompleted waits until no driver is active and at least n with a prefix of the main class have
// ended, and returns those by id.
func (df *driverFixture) waitCompleted(class string, n int) map[string]client.DriverInfo {
	df.Helper()
	var all map[string]client.DriverInfo
	_, err := df.WaitState(df.ctx, fmt.Sprintf("the end of %d drivers", n), func(b client.MasterState) error {
		all = map[string]client.DriverInfo{}
		for _, d := range b.CompletedDrivers {
			if strings.HasPrefix(d.MainClass, class) {
				all[d.ID] = d
			}
		}
		if len(b.ActiveDrivers) > 0 || len(all) < n {
			return fmt.Errorf("%d are active, %d have ended", len(b.ActiveDrivers), len(all))
		}
		return nil
	})
	df.must(err)
	return all
}

// TestSubmissionsDuringFailovers submits 200 drivers, by REST with idempotency keys and by Spark's
// RPC, while ten leaders are killed one after the other. Clients without an answer retry with
// another master. Afterwards there are exactly 200 drivers with the ids that clients got, and each
// ran exactly once.
func TestSubmissionsDuringFailovers(t *testing.T) {
	f := begin(t)
	df := f.driverFixture()
	const byREST, byRPC, kills = 150, 50, 10
	var spark []string
	for _, m := range f.Masters {
		spark = append(spark, m.Spark())
	}
	var next atomic.Int64
	var mu sync.Mutex
	names, attempts := map[string]string{}, 0 // names by id
	take := func(name, id string, tries int) {
		mu.Lock()
		defer mu.Unlock()
		if other, ok := names[id]; ok {
			t.Errorf("%s and %s were both told %s", name, other, id)
		}
		names[id] = name
		attempts += tries
	}
	submitOne := func(n int) error {
		name := fmt.Sprintf("one-%d", n)
		d := df.scripted(name, "exit 0")
		if n < byREST {
			id, tries, err := client.SubmitWithRetry(f.ctx, df.bases, n, d, name)
			if err == nil {
				take(name, id, tries)
			}
			return err
		}
		id, tries, err := client.SubmitRPCWithRetry(f.ctx, spark, d)
		if err == nil {
			take(name, id, tries)
		}
		return err
	}
	// Enough that some are under way at each kill, and few enough that they last until the last
	// one.
	const atOnce = 8
	pace := make(chan struct{}, atOnce)
	var clients sync.WaitGroup
	for range atOnce {
		clients.Go(func() {
			for range pace {
				if err := submitOne(int(next.Add(1)) - 1); err != nil {
					t.Error(err)
				}
			}
		})
	}
	failovers := 0
	for n := range byREST + byRPC {
		if n%((byREST+byRPC)/kills) == (byREST+byRPC)/kills/2 {
			v, _ := f.killLeader()
			failovers++
			f.must(v.Master.Start())
		}
		pace <- struct{}{}
	}
	close(pace)
	clients.Wait()
	all := df.waitCompleted("one-", byREST+byRPC)
	for id, d := range all {
		if d.State != "FINISHED" || names[id] == "" {
			t.Errorf("driver %s (%s) is %s, and was submitted as %q", id, d.MainClass, d.State, names[id])
		}
	}
	if len(all) != byREST+byRPC || len(names) != byREST+byRPC {
		t.Errorf("%d drivers came of %d submissions, which were told %d ids", len(all), byREST+byRPC, len(names))
	}
	for id, name := range names {
		if all := df.Processes(name); len(all) != 1 || all[0].Run != id {
			t.Errorf("%s, which is %s, was run as %v", name, id, all)
		}
	}
	t.Logf("%d drivers of %d submissions, asked for %d times during %d kills of the leader", len(all), byREST+byRPC,
		attempts, failovers)
	df.checkOverlaps()
	f.quiet()
}

// TestDriverOnFullDisk: a driver placed on a worker with a full disk runs on another one, also if
// it is not supervised.
func TestDriverOnFullDisk(t *testing.T) {
	f := begin(t)
	df := f.driverFixture()
	full := f.Workers[0]
	dir := f.WorkDir(full)
	f.must(full.Term(f.ctx))
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=1m"); err != nil {
		f.must(full.Start())
		t.Skipf("no file system can be mounted here: %v", err)
	}
	t.Cleanup(func() {
		ctx := context.Background() // the test's has ended
		f.must(full.Term(ctx))
		f.must(syscall.Unmount(dir, 0))
		f.must(repair(ctx))
	})
	f.must(full.Start())
	_, err := f.WaitWhole(f.ctx)
	f.must(err)
	ballast, err := os.Create(filepath.Join(dir, "ballast"))
	f.must(err)
	defer ballast.Close()
	if _, err := ballast.Write(make([]byte, 1<<20)); !errors.Is(err, syscall.ENOSPC) {
		t.Fatal("the disk is not full:", err)
	}
	for n := 1; ; n++ { // until one was given to it first
		name := fmt.Sprintf("full-disk-%d", n)
		id := df.submit(n, df.scripted(name, "exit 0"))
		if a := df.waitDriver(id, "FINISHED", "FAILED", "KILLED", "ERROR"); a.DriverState != "FINISHED" {
			t.Fatalf("%s: %+v", id, a)
		}
		if df.process(name, 1).Run != id {
			break
		}
	}
	f.quiet()
}

//go:build realspark

package e2e

import (
	"errors"
	"fmt"
	"regexp"
	"sync"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// TestBackToBackKills kills ten leaders, each as soon as it leads, and restarts each at once.
// Meanwhile jobs of both releases run, and drivers register during each kill. Every driver gets
// exactly one application, no executor is launched twice or lost, and after each kill the leader
// agrees with the workers about what they run.
func TestBackToBackKills(t *testing.T) {
	f := begin(t)
	jobs := f.launchAll(spark.JobConfig{Program: "rounds", Args: []string{"until"},
		Conf: map[string]string{"spark.cores.max": "1"}})
	f.atRound(jobs, nil)
	var late []*spark.Job
	simulated := newSimulatedDrivers(f)
	for i := range 10 {
		if i%3 == 1 { // a driver takes seconds to start, and registers during one of the next kills
			late = append(late, f.launch(suite.releases[i%len(suite.releases)],
				spark.JobConfig{Program: "rounds", Args: []string{"1"}, Name: fmt.Sprint(i),
					Conf: map[string]string{"spark.cores.max": "1"}}))
		}
		before := marks(jobs)
		registered := simulated.register(3)
		dead, killed := f.killLeader()
		next, err := f.WaitLeader(f.ctx, dead.Term+1)
		f.must(err)
		took := time.Since(killed)
		f.must(dead.Master.Start())
		f.must(registered())
		t.Logf("kill %d: %s -> %s after %d ms, three more drivers registered after %d ms", i+1, dead.Master.ID,
			next.Master.ID, took.Milliseconds(), time.Since(killed).Milliseconds())
		for i, j := range jobs {
			f.awaitAfter(j, before[i], spark.MasterChanged)
		}
		f.must(f.WaitWorkersAgree(f.ctx))
	}
	f.atRound(jobs, marks(jobs))
	_, err := f.WaitWhole(f.ctx)
	f.must(err)
	simulated.end()
	for _, j := range late {
		f.succeeded(j)
		f.undisturbed(j, 1)
	}
	for _, j := range jobs {
		f.undisturbed(j, 1)
	}
	f.stop(jobs...)
	f.quiet()
}

// TestLeaderKilledWhileAllocationScales kills the leader when dynamic allocation gets its first
// executor, and again when it releases the first one. The job checks that it gets and releases all
// its executors, twice.
func TestLeaderKilledWhileAllocationScales(t *testing.T) {
	f := begin(t)
	jobs := f.launchEach(oneRelease(0), spark.Dynamic(workers))
	f.await(jobs[0], spark.ExecutorAdded)
	f.killAndRestart("while the first executors are added")
	up := f.await(jobs[0], firstPhaseUp)
	f.awaitAfter(jobs[0], up.N, givenBack)
	f.killAndRestart("while executors are given back")
	for _, j := range jobs {
		f.succeeded(j)
	}
	f.quiet()
}

// Lines of the job "dynamic": it has all executors, or fewer.
var (
	firstPhaseUp = regexp.MustCompile(`^PHASE first up`)
	givenBack    = regexp.MustCompile(`^EXECUTORS [01]$`)
)

// killAndRestart kills the leader and starts it again at once.
func (f *fixture) killAndRestart(when string) {
	f.Helper()
	dead, killed := f.killLeader()
	f.must(dead.Master.Start())
	next, err := f.WaitLeader(f.ctx, dead.Term+1)
	f.must(err)
	f.Logf("%s: %s -> %s after %d ms", when, dead.Master.ID, next.Master.ID, time.Since(killed).Milliseconds())
}

// simulatedDrivers are drivers that register and stay connected.
type simulatedDrivers struct {
	*fixture
	drivers []member
}

type member struct {
	*client.App
	name, id string
}

func newSimulatedDrivers(f *fixture) *simulatedDrivers {
	c := &simulatedDrivers{fixture: f}
	f.Cleanup(func() {
		for _, d := range c.drivers {
			f.must(d.Close())
		}
	})
	return c
}

// register starts n drivers that ask all masters, and returns a function that waits for their
// answers.
func (c *simulatedDrivers) register(n int) (wait func() error) {
	c.Helper()
	var masters []string
	for _, m := range c.Masters {
		masters = append(masters, m.Spark())
	}
	from := len(c.drivers)
	for range n {
		app, err := client.NewApp(client.AppConfig{})
		c.must(err)
		c.drivers = append(c.drivers, member{App: app, name: fmt.Sprintf("simulated-%d", len(c.drivers))})
	}
	errs := make([]error, n)
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() {
			// A real driver repeats a registration after 20 s, this one after 0.2 s. Both must get
			// one application.
			d := &c.drivers[from+i]
			d.id, _, errs[i] = d.Register(c.ctx, d.name, masters, 200*time.Millisecond)
		})
	}
	return func() error { wg.Wait(); return errors.Join(errs...) }
}

// end checks that every driver has exactly the application whose id it got, and ends them.
func (c *simulatedDrivers) end() {
	c.Helper()
	b, err := c.State(c.ctx)
	c.must(err)
	ids := map[string]string{}
	for _, d := range c.drivers {
		if other := d.OtherIDs(); len(other) > 0 {
			c.Errorf("%s was told that it is %s, then %v", d.name, d.id, other)
		}
		if a, ok := b.Active(d.name); !ok || a.ID != d.id || named(b, d.name) != 1 {
			c.Errorf("%s was told that it is %s; the leader has %+v, %d of its name", d.name, d.id, a, named(b, d.name))
		}
		if other := ids[d.id]; other != "" {
			c.Errorf("%s and %s were both told that they are %s", d.name, other, d.id)
		}
		ids[d.id] = d.name
		c.must(d.Unregister())
	}
	_, err = c.WaitState(c.ctx, "the end of the simulated drivers", func(b client.MasterState) error {
		for _, d := range c.drivers {
			if a, ok := b.Completed(d.id); !ok || a.State != "FINISHED" {
				return fmt.Errorf("%s is %+v", d.name, a)
			}
		}
		return nil
	})
	c.must(err)
}

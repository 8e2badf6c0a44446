package health

import (
	"io"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// stepwise runs a test in virtual time on a cluster in the newest format, whose monitor is past its
// grace periods and has just heard the workers w1, w2 and w3. The monitor does not run: the test
// calls pass.
func stepwise(t *testing.T, test func(t *testing.T, c *testCluster)) {
	inVirtualTime(t, func(t *testing.T) {
		c := newTestCluster(t, "w1", "w2", "w3")
		defer func() { c.stop() }()
		time.Sleep(10 * time.Second)
		for w := range c.State().Workers() {
			c.monitor.SessionStarted(w.ID, w.Incarnation, goHeartbeat)
		}
		test(t, c)
	})
}

// pass lets the monitor decide once, after heartbeats of some workers, and waits for its probes and
// commits.
func (c *testCluster) pass(heard ...string) {
	for _, id := range heard {
		c.monitor.Heard(id)
	}
	c.monitor.checkAll(c.ctx)
	c.monitor.tasks.Wait()
}

// makeUnreachable lets 2 s pass in which w1 sends nothing, and fails its probes from then on.
func (c *testCluster) makeUnreachable() {
	c.answer = func() error { return errTimeout }
	time.Sleep(2 * time.Second)
	c.pass("w2", "w3")
}

func (c *testCluster) worker(id string) *fsm.Worker {
	w, _ := c.State().Worker(id)
	return w
}

// reregister registers a changed worker without telling the monitor.
func (c *testCluster) reregister(id string, change func(*fsm.Worker)) {
	next := *c.worker(id)
	change(&next)
	c.Do(&fsm.RegisterWorker{Worker: next}, nil)
}

func (c *testCluster) lose(id string) { c.Do(&fsm.WorkerLost{ID: id, At: now(), Retained: 10}, nil) }

// enableShuffleService restarts an empty worker with an external shuffle service.
func (c *testCluster) enableShuffleService(id string) {
	c.reregister(id, func(w *fsm.Worker) { w.Incarnation, w.ShuffleService = "2", true })
	c.monitor.SessionStarted(id, "2", goHeartbeat)
}

// leaveShuffleFiles returns an application whose only executor has run on a worker, and has exited.
func (c *testCluster) leaveShuffleFiles(id string) *fsm.App {
	a := c.run(nil, id)
	c.Report(a, 0, fsm.ExecutorKilled)
	return a
}

func (c *testCluster) checkAvoids(when string, want ...string) {
	c.t.Helper()
	got := slices.DeleteFunc([]string{"w1", "w2", "w3"}, func(id string) bool { return !c.monitor.Avoided(id) })
	if !slices.Equal(got, want) {
		c.t.Errorf("%s: avoided = %v, want %v", when, got, want)
	}
}

// watchLog returns a function that compares the messages that the monitor has logged since its last
// call.
func (c *testCluster) watchLog() (check func(want ...string)) {
	var got []string
	collect := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.MessageKey {
			c.locked(func() { got = append(got, a.Value.String()) })
		}
		return a
	}
	c.monitor.deps.Log = slog.New(slog.NewTextHandler(io.Discard, &slog.HandlerOptions{ReplaceAttr: collect}))
	return func(want ...string) {
		c.t.Helper()
		c.mu.Lock()
		defer c.mu.Unlock()
		if !slices.Equal(got, want) {
			c.t.Errorf("log = %q, want %q", got, want)
		}
		got = nil
	}
}

package telemetry

import (
	"context"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/internal/utilization"
)

var testShares = utilization.QueueShares{{Queue: "etl", Share: 0.25, Entitlement: 0.5}}

func queueDeps(c *testCluster, dir string) HistoryDeps {
	d := c.deps(filepath.Join(dir, "usage.history"), nil)
	d.QueueFile = filepath.Join(dir, "queues.history")
	d.Sample = func(_ context.Context, at time.Time) (utilization.Sample, bool) {
		return utilization.Sample{At: at.UnixMilli(), Queues: &testShares}, true
	}
	return d
}

// passes lets virtual time pass.
func passes(d time.Duration) func() { return func() { time.Sleep(d + time.Second) } }

func countShares(t *testing.T, h *History) (n int) {
	t.Helper()
	for _, s := range h.Samples() {
		if s.Queues == nil {
			continue
		}
		if n++; !reflect.DeepEqual(*s.Queues, testShares) {
			t.Fatalf("shares %+v", *s.Queues)
		}
	}
	return n
}

func TestQueueSharesSurviveRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := queueDeps(&testCluster{}, t.TempDir())
		run(d, passes(2*time.Minute))
		text, _ := os.ReadFile(d.QueueFile)
		const want = "firesteel queue history 1\n" +
			`{"at":946684860000,"queues":[{"queue":"etl","share":0.25,"entitlement":0.5}]}` + "\n"
		if !strings.HasPrefix(string(text), want) {
			t.Errorf("the file has %s", text)
		}
		if err := appendTo(d.QueueFile, []byte(`{"at":94668`)); err != nil {
			t.Fatal(err)
		}
		run(d, passes(time.Minute))
		restarted := OpenHistory(d)
		if n := countShares(t, restarted); n != 3 {
			t.Errorf("%d samples have shares after a torn write, want 3", n)
		}

		joined := queueDeps(&testCluster{others: map[string]*History{"m1": restarted}}, t.TempDir())
		run(joined, passes(time.Minute))
		if n := countShares(t, OpenHistory(joined)); n != 4 {
			t.Errorf("%d samples have shares on a new master, want 4", n)
		}
	})
}

func TestOldQueueSharesAreThinned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := queueDeps(&testCluster{}, t.TempDir())
		run(d, passes(time.Hour))
		passes(48 * time.Hour)()
		h := run(d, passes(time.Minute))
		text, _ := os.ReadFile(d.QueueFile)
		if n, lines := countShares(t, h), strings.Count(string(text), "\n"); n != 5 || lines != 6 {
			t.Errorf("%d samples have shares and the file has %d lines, want 5 and 6", n, lines)
		}
	})
}

func TestQueueHistoryOfNewerReleaseIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const newer = "firesteel queue history 2\nanother layout"
		d := queueDeps(&testCluster{}, t.TempDir())
		if err := os.WriteFile(d.QueueFile, []byte(newer), 0o600); err != nil {
			t.Fatal(err)
		}
		h := run(d, passes(time.Minute))
		if text, _ := os.ReadFile(d.QueueFile); string(text) != newer || countShares(t, h) != 1 {
			t.Errorf("the file now has %q", text)
		}
	})
}

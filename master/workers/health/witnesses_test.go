package health

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func TestWitnessesAreFewHealthyFiresteelWorkers(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		c.reregister("w2", func(w *fsm.Worker) { w.Incarnation, w.Kind = "2", fsm.WorkerJVM })
		c.makeUnreachable()
		if got := c.monitor.witnesses(); !slices.Equal(got, []string{"w3"}) {
			t.Errorf("witnesses = %v, want w3", got)
		}
		for _, id := range []string{"w4", "w5", "w6"} {
			c.monitor.SessionStarted(id, c.Worker(id).Incarnation, goHeartbeat)
		}
		if got := c.monitor.witnesses(); len(got) != 3 {
			t.Errorf("witnesses = %v, want three", got)
		}
	})
}

func TestOneWitnessThatGetsAResponseSuffices(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		c.monitor.deps.AskWitness = func(ctx context.Context, id string, _ []string, _ time.Duration) map[string]bool {
			if id == "w3" {
				<-ctx.Done()
				return nil
			}
			return map[string]bool{"a": id == "w1", "b": id == "w2", "c": false}
		}
		got := c.monitor.askWitnesses(c.ctx, []string{"a", "b", "c", "d"})
		if want := map[string]bool{"a": true, "b": true, "c": false}; !maps.Equal(got, want) {
			t.Errorf("responses = %v, want %v", got, want)
		}
	})
}

package sharesim

import (
	"errors"
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

// With the default timings and limits, shares become fair and preemption stops, also if the users arrive so
// slowly that the first of them runs out of rounds.
func TestSteadyDemand(t *testing.T) {
	t.Parallel()
	for _, demand := range []struct{ users, apart, settled int }{{4, 60, 300}, {12, 0, 0}, {7, 60, 2 * 3600}} {
		config := fsm.DefaultQueueConfig()
		c := New(4, 16, &config)
		if err := c.Run(Steady(demand.users, demand.apart), demand.settled+4000); err != nil {
			t.Fatal(err)
		}
		if c.Unfairness() > 1 || c.LastPreempted > demand.settled {
			t.Errorf("%+v: %.2f executors from the entitlement, last preemption at %d s", demand, c.Unfairness(),
				c.LastPreempted)
		}
	}
}

func TestDay(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	config, jobs := fsm.DefaultQueueConfig(), Day(0, true)
	fifo, fair := New(8, 16, nil), New(8, 16, &config)
	if err := errors.Join(fifo.Run(jobs, 24*3600), fair.Run(jobs, 24*3600)); err != nil {
		t.Fatal(err)
	}
	if 10*fair.SmallWait(95) > fifo.SmallWait(95) || fair.Utilization() < 0.95*fifo.Utilization() {
		t.Errorf("small jobs wait %d s at a utilization of %.3f; without queues %d s at %.3f", fair.SmallWait(95),
			fair.Utilization(), fifo.SmallWait(95), fifo.Utilization())
	}
}

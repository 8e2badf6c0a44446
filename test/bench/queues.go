package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/test/bench/sharesim"
)

// queueRows measure fair sharing. They simulate time and tasks, so their figures do not depend on the
// machine.
func queueRows() []Row {
	return []Row{
		{Name: "queues-steady", Title: "steady demand of users who want all cores, simulated",
			Goal: "every share within one executor; preemption stops", Limit: 10 * time.Minute, Run: steadyRow},
		{Name: "queues-day", Title: "a simulated day with the arrivals and sizes of the SWIM trace FB-2009",
			Goal:  "p95 wait of small jobs <= 0.1x FIFO, at >= 95% of its utilization",
			Limit: 20 * time.Minute, Run: dayRow},
	}
}

const simulatedWorkers, simulatedCores = 8, 16

func steadyRow(context.Context, *Bench) (lines []Line, err error) {
	const hours = 6
	for _, demand := range []struct{ users, apart int }{{4, 60}, {12, 0}, {12, 60}} {
		config := fsm.DefaultQueueConfig()
		c := sharesim.New(simulatedWorkers, simulatedCores, &config)
		if err := c.Run(sharesim.Steady(demand.users, demand.apart), hours*3600); err != nil {
			return lines, err
		}
		subject := fmt.Sprintf("%d users, %d s apart", demand.users, demand.apart)
		last := Most(subject+", last preemption", "last_s", "s", float64(c.LastPreempted), hours*3600/2, 1)
		last.Figure += fmt.Sprintf(" of %d h (%d executors in all)", hours, c.Preempted)
		lines = append(lines, Most(subject+", largest distance from the entitlement", "executors", "executors",
			c.Unfairness(), 1, 1), last)
	}
	return lines, nil
}

func dayRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	config := fsm.DefaultQueueConfig()
	for _, limited := range []bool{true, false} {
		for seed := range uint64(min(b.Jobs, 3)) {
			fifo, fair := sharesim.New(simulatedWorkers, simulatedCores, nil),
				sharesim.New(simulatedWorkers, simulatedCores, &config)
			jobs := sharesim.Day(seed, limited)
			if err := errors.Join(ctx.Err(), fifo.Run(jobs, 24*3600), fair.Run(jobs, 24*3600)); err != nil {
				return lines, err
			}
			subject := fmt.Sprintf("day %d, jobs without a core limit", seed+1)
			if limited {
				subject = fmt.Sprintf("day %d, one core per task", seed+1)
			}
			wait := Most(subject+", p95 wait of small jobs", "ratio", "times FIFO",
				float64(fair.SmallWait(95))/float64(fifo.SmallWait(95)), 0.1, 1)
			wait.Figure += fmt.Sprintf(" (%d s against %d s)", fair.SmallWait(95), fifo.SmallWait(95))
			used := Least(subject+", utilization", "ratio", "times FIFO",
				fair.Utilization()/fifo.Utilization(), 0.95, 1)
			used.Figure += fmt.Sprintf(" (%.1f%% against %.1f%%)", 100*fair.Utilization(), 100*fifo.Utilization())
			lines = append(lines, wait, used)
		}
	}
	return lines, nil
}

// manyQueues returns a configuration in which each user has one queue.
func manyQueues(queues, users int) (config fsm.QueueConfig, names []string) {
	config.Preemption = fsm.DefaultPreemption()
	for i := range queues {
		config.Queues = append(config.Queues, fsm.NewQueue(fmt.Sprint("team", i)))
	}
	for i := range users {
		names = append(names, fmt.Sprint("user", i))
		q := &config.Queues[i%queues]
		q.Users = append(q.Users, names[i])
	}
	return config, names
}

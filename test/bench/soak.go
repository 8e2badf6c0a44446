package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const (
	soakLength  = 20_000 // jobs
	soakClients = 4
	// soakSamples is how often memory is read. The figures are medians of a tenth of the samples,
	// because resident memory varies with garbage collection.
	soakSamples = 100
	// soakGrowth is the largest ratio of the memory at the end to that at half time.
	soakGrowth = 1.05
)

func soakRows() []Row {
	return []Row{{Name: "soak", Title: "memory of the leader and a worker's agent over 20,000 jobs, without restarts",
		Goal: "<= 1.05x in the second half", Limit: 3 * time.Hour, Run: soakRow}}
}

// footprint is the memory of one process over time.
type footprint struct {
	name     string
	pid      int
	resident []float64
	// anonymous excludes mapped files, such as the Raft log, which the kernel can evict.
	anonymous []float64
}

func (f *footprint) sample() error {
	m, err := memoryOfPID(f.name, f.pid)
	f.resident, f.anonymous = append(f.resident, m.RSS), append(f.anonymous, m.Anonymous)
	return err
}

func (f *footprint) lines() []Line {
	return []Line{growthLine("Firesteel, "+f.name+", resident", f.resident),
		growthLine("Firesteel, "+f.name+", without mapped files", f.anonymous)}
}

// growthLine compares the last tenth of the samples with the tenth that ends at half time.
func growthLine(subject string, mib []float64) Line {
	tenth := func(n int) float64 { return middle(mib[(n-1)*len(mib)/10 : n*len(mib)/10]) }
	first, half, last := tenth(1), tenth(5), tenth(10)
	l := Most(subject, "growth", "x", last/half, soakGrowth, 1)
	l.Figure += fmt.Sprintf(" (%s, %s and %s MiB)", number(first), number(half), number(last))
	l.Values["first_MiB"], l.Values["half_MiB"], l.Values["last_MiB"] = first, half, last
	return l
}

func soakRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	// Completed applications hold their cores until their executors have exited.
	config := cluster.Config{Workers: 1, Homes: []spark.Release{b.Release}, Cores: 8 * soakClients, Memory: 256 << 10}
	err = b.withCluster(ctx, config, func(c *cluster.Cluster) error {
		jobs, err := newSoakJobs(ctx, c, b.scala())
		if err != nil {
			return err
		}
		defer jobs.masters.Close()
		before, err1 := c.WaitWhole(ctx)
		agentPID, err2 := c.Workers[0].AgentPID(ctx)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		leader := &footprint{name: "leader", pid: before.Master.Process().PID()}
		agent := &footprint{name: "agent", pid: agentPID}
		total := cmp.Or(b.Soak, soakLength)
		for i := range soakSamples {
			from, to := i*total/soakSamples, (i+1)*total/soakSamples
			if err := cmp.Or(jobs.runRange(ctx, from, to), leader.sample(), agent.sample()); err != nil {
				return err
			}
			b.Say("    %d jobs: leader %.0f MiB (%.0f without files), agent %.0f MiB (%.0f)", to,
				leader.resident[i], leader.anonymous[i], agent.resident[i], agent.anonymous[i])
		}
		lines = append(leader.lines(), agent.lines()...)
		after, err := c.WaitWhole(ctx)
		if err == nil && after.Master != before.Master {
			err = fmt.Errorf("the leadership has moved from %s to %s", before.Master.ID, after.Master.ID)
		}
		return err
	})
	return lines, err
}

// runRange runs the jobs with the numbers from from up to, but not including, to.
func (j *soakJobs) runRange(ctx context.Context, from, to int) error {
	var taken atomic.Int64
	var clients sync.WaitGroup
	errs := make([]error, soakClients)
	for i := range soakClients {
		clients.Go(func() {
			for errs[i] == nil {
				n := from + int(taken.Add(1)) - 1
				if n >= to {
					return
				}
				errs[i] = j.run(ctx, n)
			}
		})
	}
	clients.Wait()
	return errors.Join(errs...)
}

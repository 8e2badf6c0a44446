package traffic

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/test/harness/check"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Target is a cluster under test, and what all its traffic shares.
type Target struct {
	Cluster *cluster.Cluster
	// Host is the address of simulated drivers and workers. All members of the cluster must reach
	// it.
	Host string
	// Recorder records what clients do and see.
	Recorder *check.Recorder
	// Problem reports something that a correct cluster never does.
	Problem func(format string, args ...any)
	// Seed makes the random choices repeatable.
	Seed uint64
	// Auth is how simulated drivers and workers authenticate; the zero value: not at all.
	Auth auth.Settings
	// RESTServers are the masters' URLs with credentials; nil if none are needed.
	RESTServers []string
	// StartJob starts a real job on a user's host; nil starts it beside this process.
	StartJob func(spark.JobConfig) (*spark.Job, error)
}

// random returns a generator for one kind of traffic.
func (t Target) random(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(t.Seed, stream)) }

// masters returns host:port of the masters' Spark ports.
func (t Target) masters() []string {
	var all []string
	for _, m := range t.Cluster.Masters {
		all = append(all, m.Spark())
	}
	return all
}

func between(rng *rand.Rand, low, high time.Duration) time.Duration {
	return low + time.Duration(rng.Int64N(int64(high-low)))
}

// TableOf returns the class table of the newest Spark release for a Scala version, "2.12" or
// "2.13".
func TableOf(scala string) (*releases.Table, error) {
	var found *releases.Table
	for _, t := range releases.Tables() {
		if t.Scala() == scala {
			found = t // the newest is the last
		}
	}
	if found == nil {
		return nil, fmt.Errorf("no class table for Scala %q", scala)
	}
	return found, nil
}

// StartSimulatedWorker starts the n-th simulated worker of a target. Some of its executors exit by
// themselves.
func StartSimulatedWorker(ctx context.Context, t Target, table *releases.Table, n, cores int) (*Worker, error) {
	return StartWorker(ctx, WorkerConfig{
		Host: t.Host, Masters: t.masters(), Table: table, Cores: cores, Heartbeat: 5 * time.Second,
		Retry: 500 * time.Millisecond, Auth: t.Auth,
		Exits: t.random(100 + uint64(n)), Recorder: t.Recorder, Problem: t.Problem,
	})
}

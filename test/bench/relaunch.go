package bench

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// relaunchRow uses a new cluster for each round, because a worker that fails often is quarantined.
func relaunchRow(ctx context.Context, b *Bench) (_ []Line, err error) {
	var s Samples
	config := cluster.Config{Workers: 2, Homes: []spark.Release{b.Release}}
	for len(s) < b.Losses && err == nil {
		err = b.withCluster(ctx, config, func(c *cluster.Cluster) error {
			took, err := b.relaunchOnce(ctx, c)
			if err == nil {
				s = append(s, took)
			}
			return err
		})
	}
	return []Line{s.Line(ours, Bounds{P99: 10 * time.Second})}, err
}

// relaunchOnce kills the worker of a supervised driver, and returns the time until the driver is RUNNING on the other.
func (b *Bench) relaunchOnce(ctx context.Context, c *cluster.Cluster) (time.Duration, error) {
	java, err := idleJava(c.Run)
	if err != nil {
		return 0, err
	}
	servers := []string{c.Masters[0].REST()}
	driver := client.Submission{Version: b.Release.Version, Resource: "file://" + java + "/bin/java", MainClass: "Idle",
		Environment: map[string]string{"JAVA_HOME": java}}.With("spark.driver.memory", "128m").Supervised()
	id, err := client.Submit(ctx, servers[0], driver, "")
	if err != nil {
		return 0, err
	}
	if err := sleep(ctx, grace); err != nil {
		return 0, err
	}
	first, err := client.WaitDriverStatus(ctx, servers, id, client.InState("RUNNING"))
	if err != nil {
		return 0, err
	}
	victim := c.Workers[0]
	if victim.ID != first.WorkerID {
		victim = c.Workers[1]
	}
	began := time.Now()
	if err := victim.Process().Signal(syscall.SIGKILL); err != nil {
		return 0, err
	}
	_, err = client.WaitDriverStatus(ctx, servers, id, func(s client.SubmissionResponse) error {
		if s.WorkerID == victim.ID {
			return errors.New("it is still on the killed worker")
		}
		return client.InState("RUNNING")(s)
	})
	return time.Since(began), err
}

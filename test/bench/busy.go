package bench

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const (
	spinners    = 4
	busyWorkers = 4
)

// Log messages of masters.
var (
	workerLost = regexp.MustCompile(`msg="worker lost"`)
	leading    = regexp.MustCompile(`msg=leading\b`)
)

// busyRow keeps all cores busy and counts lost workers and leader changes in the masters' logs. At
// the end it kills a worker to check that the logs still have the expected message.
func busyRow(ctx context.Context, b *Bench) ([]Line, error) {
	var lost, changes int
	err := b.withCluster(ctx, cluster.Config{Workers: busyWorkers, Homes: []spark.Release{b.Release}},
		func(c *cluster.Cluster) error {
			elected := logged(c, leading)
			if elected == 0 {
				return errors.New("no master has logged that it leads, so leader changes cannot be counted")
			}
			stop, err := spin(c.Run)
			if err != nil {
				return err
			}
			err = b.stayBusy(ctx)
			lost, changes = logged(c, workerLost), logged(c, leading)-elected
			stop()
			if err != nil {
				return err
			}
			return checkLossIsLogged(ctx, c, lost)
		})
	if err != nil {
		return nil, err
	}
	what := fmt.Sprintf("%s, %d workers, %d spinning processes, %v: ", ours, busyWorkers, spinners, b.Busy)
	return []Line{zero(what+"workers declared dead", "lost", lost),
		zero(what+"leader changes", "changes", changes)}, nil
}

func spin(run *proc.Run) (stop func(), err error) {
	var all []*proc.Process
	stop = func() {
		for _, p := range all {
			_ = p.Signal(9) // the run kills them in any case
		}
	}
	for range spinners {
		p, err := run.Start(proc.Config{Name: "spinner", Path: "/bin/sh", Args: []string{"-c", "while :; do :; done"}})
		if err != nil {
			stop()
			return nil, err
		}
		all = append(all, p)
	}
	return stop, nil
}

func (b *Bench) stayBusy(ctx context.Context) error {
	const step = time.Minute
	for left := b.Busy; left > 0; left -= step {
		if err := sleep(ctx, min(left, step)); err != nil {
			return err
		}
		if left > step {
			b.Say("    busy for another %v", left-step)
		}
	}
	return nil
}

// logged returns how many lines of all masters match.
func logged(c *cluster.Cluster, re *regexp.Regexp) int {
	n := 0
	for _, m := range c.Masters {
		if p := m.Process(); p != nil {
			n += len(p.Find(re))
		}
	}
	return n
}

// checkLossIsLogged kills a worker and waits until a master logs the loss.
func checkLossIsLogged(ctx context.Context, c *cluster.Cluster, before int) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := c.Workers[0].Kill(); err != nil {
		return err
	}
	return client.Poll(ctx, "a master to log a lost worker", func(context.Context) error {
		if logged(c, workerLost) <= before {
			return errors.New("not logged")
		}
		return nil
	})
}

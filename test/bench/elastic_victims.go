package bench

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/test/harness/cluster"
)

// maxVictimRounds is the number of overloads of each kind in a full run.
const maxVictimRounds = 20

// overloadKinds are the commands that exhaust the worker, with the cause that the exit message must give.
var overloadKinds = []struct{ name, command, cause string }{
	{"heap", "hold 1800", "borrowing beyond its heap"},
	{"off-heap", "hold_native 1800", "unreserved off-heap memory"},
	{"Python", "hold_python 4 450", "Python or other child processes"},
}

// resident is a long-lived application with one executor of 512 MiB.
type resident struct {
	*heapDriver
	name, settings, load string
	pid                  int // of its executor after load
	exits                int // of its executors
}

// start begins a new application, in the same driver if it has one.
func (r *resident) start(ctx context.Context, b *Bench, c *cluster.Cluster) (err error) {
	if r.heapDriver == nil {
		if r.heapDriver, err = startHeapDriver(c, b.Release, r.name); err != nil {
			return err
		}
	}
	if err := r.run(ctx, c, 512, r.settings, r.load); err != nil {
		return err
	}
	r.exits = 0
	r.pid, err = r.executor()
	return err
}

// victimsRow has one application exhaust a worker beside two that stay within their reservations. One of these
// is the largest process, and far above its heap. The other is close to its reservation.
func victimsRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	config := heapSetup{release: b.Release, memory: 3840, limit: 3840}.config(elasticHeap)
	config.Properties["spark.firesteel.submission.countNonHeapMemory"] = "true"
	config.Properties["spark.deploy.maxExecutorRetries"] = "-1"
	all := []*resident{
		{name: "culprit", settings: "spark.cores.max=4", load: "hold 1"},
		{name: "off-heap", settings: "spark.memory.offHeap.enabled=true spark.memory.offHeap.size=1600m " +
			"spark.rdd.compress=false",
			load: "cache_off_heap 1500"},
		{name: "small", load: "hold 350"},
	}
	rounds := min(b.Kills, maxVictimRounds)
	wrong, named := make([]int, len(overloadKinds)), make([]int, len(overloadKinds))
	err = b.withCluster(ctx, config, func(c *cluster.Cluster) error {
		for _, r := range all {
			if err := r.start(ctx, b, c); err != nil {
				return err
			}
		}
		for round := range rounds * len(overloadKinds) {
			kind := round % len(overloadKinds)
			exit, lost, err := b.exhaust(ctx, all[0], all[1:], overloadKinds[kind].command)
			if err != nil {
				return err
			}
			if wrong[kind] += lost; strings.Contains(exit, overloadKinds[kind].cause) {
				named[kind]++
			}
			b.Say("    %d, %s: %d wrong victims; %.200s", round+1, overloadKinds[kind].name, lost, exit)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for i, kind := range overloadKinds {
		lines = append(lines, Line{Subject: kind.name, Runs: rounds, Goal: "0 wrong, every cause named",
			Rating: rating(wrong[i] == 0 && named[i] == rounds),
			Figure: fmt.Sprintf("%d wrong victims; the cause was named %d times", wrong[i], named[i]),
			Values: map[string]float64{"wrong": float64(wrong[i]), "named": float64(named[i])}})
	}
	return lines, nil
}

// exhaust runs one overload. It returns the exit message of the culprit's executor, and how many neighbors
// have lost theirs.
func (b *Bench) exhaust(ctx context.Context, culprit *resident, neighbors []*resident, command string) (
	exit string, lost int, err error) {
	switch _, err = culprit.do(ctx, command); {
	case errors.Is(err, errCommand):
		line, errExit := culprit.job.WaitFor(ctx, regexp.MustCompile(fmt.Sprintf(
			`Executor updated: %s/%d is now (?:EXITED|FAILED|KILLED|LOST) (.*)`, culprit.app, culprit.exits)))
		if errExit != nil {
			return "", 0, errors.Join(err, errExit)
		}
		exit, err = line.Match[1], nil
		culprit.exits++
	case err == nil:
		err = culprit.start(ctx, b, culprit.cluster) // releases its memory
	}
	for _, n := range neighbors {
		if pid, _ := n.executor(); pid != n.pid && err == nil { // 0 without an executor
			lost, err = lost+1, n.start(ctx, b, n.cluster)
		}
	}
	if err == nil && lost == 0 && !strings.Contains(exit, "spark.firesteel.worker.memoryLimit") {
		err = fmt.Errorf("%s has not reached the memory limit: %q", command, exit)
	}
	return exit, lost, err
}

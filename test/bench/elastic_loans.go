package bench

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// overheadMiB is Spark's default allowance for the non-heap memory of a small executor.
const overheadMiB = 384

func residentMiB(pid int) (int, error) {
	m, err := memoryOfPID("the executor", pid)
	return int(m.RSS), err
}

// overloadsRow sizes the executors so that the one within its request is the larger process when the worker
// reaches its limit. By default the kernel would kill that one.
func overloadsRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	setup := heapSetup{release: b.Release, memory: 2816, limit: 2816}
	for kind, rounds := range [2]int{fixedHeap: b.Originals, elasticHeap: b.Kills} {
		err := b.withCluster(ctx, setup.config(heapKind(kind)), func(c *cluster.Cluster) error {
			overloads, killed, err := b.overload(ctx, c, rounds)
			if err != nil {
				return err
			}
			l := Line{Subject: heapKind(kind).String(), Runs: rounds,
				Figure: fmt.Sprintf("%d killed within their request; %d kills at the limit", killed, overloads),
				Values: map[string]float64{"killed": float64(killed), "overloads": float64(overloads)}}
			if heapKind(kind) == elasticHeap {
				l.Goal, l.Rating = "0 killed", rating(killed == 0)
				if overloads+killed < rounds {
					err = fmt.Errorf("only %d of %d rounds have reached the memory limit", overloads+killed, rounds)
				}
			}
			lines = append(lines, l)
			return err
		})
		if err != nil {
			return lines, err
		}
	}
	return lines, nil
}

// overload counts the borrowers that the kernel has killed, and the lost executors of their neighbor.
func (b *Bench) overload(ctx context.Context, c *cluster.Cluster, rounds int) (overloads, killed int, err error) {
	neighbor, errNeighbor := startHeapDriver(c, b.Release, "neighbor")
	borrower, errBorrower := startHeapDriver(c, b.Release, "borrower")
	if err := errors.Join(errNeighbor, errBorrower); err != nil {
		return 0, 0, err
	}
	progress, pid := b.progress(rounds), 0
	for round := range rounds {
		if pid == 0 {
			if err := neighbor.run(ctx, c, 1536, "", "hold 1350"); err != nil {
				return 0, 0, err
			}
			if pid, err = neighbor.executor(); err != nil {
				return 0, 0, err
			}
		}
		err := borrower.run(ctx, c, 512, "", "hold 1700")
		if errors.Is(err, errCommand) {
			var exit proc.Line
			exit, err = borrower.job.WaitFor(ctx, regexp.MustCompile(`Executor updated: `+borrower.app+
				`/0 is now (EXITED|FAILED|KILLED|LOST).*`))
			if strings.Contains(exit.Text, "spark.firesteel.worker.memoryLimit") {
				overloads++
			}
		}
		if err != nil {
			return 0, 0, err
		}
		if now, _ := neighbor.executor(); now != pid { // 0 without an executor
			killed, pid = killed+1, 0
		}
		progress(round + 1)
	}
	return overloads, killed, nil
}

// returnRow compares with the fixed heap that the same job needs.
func returnRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	const request, job = 512, "hold 1400"
	err = b.eachJDK(func(name string, s heapSetup) error {
		return b.withBothHeaps(ctx, s, func(clusters [2]*cluster.Cluster) error {
			var pids [2]int
			for kind, mib := range [2]int{fixedHeap: 4 * request, elasticHeap: request} {
				d, err := startHeapDriver(clusters[kind], s.release, "borrower")
				if err != nil {
					return err
				}
				if err := d.run(ctx, clusters[kind], mib, "", job); err != nil {
					return err
				}
				if pids[kind], err = d.executor(); err != nil {
					return err
				}
			}
			took, peak, err := awaitResident(ctx, pids[elasticHeap], request+overheadMiB)
			kept, errKept := residentMiB(pids[fixedHeap])
			if err = errors.Join(err, errKept); err != nil {
				return err
			}
			l := Most(fmt.Sprint(name, ", ", elasticHeap), "s", "s", took.Seconds(), returnGoalSeconds, 1)
			l.Figure += fmt.Sprintf(" (from %d MiB)", peak)
			lines = append(lines, l,
				Most(fmt.Sprint(name, ", ", fixedHeap, " of 2 GiB"), "mib", "MiB still resident", float64(kept), 0, 1))
			return nil
		})
	})
	return lines, err
}

// awaitResident waits until the resident memory of a process has fallen to some MiB, and returns the first reading.
func awaitResident(ctx context.Context, pid, mib int) (took time.Duration, first int, err error) {
	ctx, cancel := context.WithTimeout(ctx, 3*returnGoalSeconds*time.Second)
	defer cancel()
	began := time.Now()
	if first, err = residentMiB(pid); err == nil && first <= mib {
		err = errors.New("the executor has not borrowed")
	}
	now := first
	for err == nil && now > mib {
		if err = sleep(ctx, 500*time.Millisecond); err == nil {
			now, err = residentMiB(pid)
		}
	}
	if err != nil {
		return 0, first, fmt.Errorf("wait for the return of a loan, at %d MiB resident: %w", now, err)
	}
	return time.Since(began), first, nil
}

// The mix has four users, who each run two applications in a row on a worker with 2 GiB. Tasks mostly wait, so
// that memory is the bottleneck even on two cores. Every fourth application needs the full request.
const (
	mixUsers, mixAppsPerUser = 4, 2
	mixRequest               = 1024
	mixWait                  = "sleep 25"
	mixSkewed, mixOrdinary   = "hold 700", "hold 100"
)

func mixRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	setup := heapSetup{release: b.Release, memory: 2 * mixRequest, limit: 4096}
	err = b.withBothHeaps(ctx, setup, func(clusters [2]*cluster.Cluster) error {
		users, err := b.startMixUsers(ctx, clusters[fixedHeap])
		if err != nil {
			return err
		}
		err = users[0].run(ctx, clusters[fixedHeap], mixRequest/2, "", mixSkewed)
		if err == nil || !outOfMemory.MatchString(err.Error()) {
			return fmt.Errorf("the skewed job must run out of memory with a halved fixed heap, got %v", err)
		}
		if _, err := users[0].do(ctx, "stop"); err != nil {
			return err
		}
		var perHour [2]float64
		for kind, request := range [2]int{fixedHeap: mixRequest, elasticHeap: mixRequest / 2} {
			began := time.Now()
			failed := b.runMix(ctx, users, clusters[kind], request)
			perHour[kind] = float64(mixUsers*mixAppsPerUser-failed) / time.Since(began).Hours()
			lines = append(lines, Line{Subject: fmt.Sprintf("%v, requests of %d MiB", heapKind(kind), request),
				Goal: "0 failed", Rating: rating(failed == 0), Runs: mixUsers * mixAppsPerUser,
				Figure: fmt.Sprintf("%.0f applications an hour, %d failed", perHour[kind], failed),
				Values: map[string]float64{"per_hour": perHour[kind], "failed": float64(failed)}})
		}
		if perHour[fixedHeap] == 0 {
			return errors.New("no application has finished with a fixed heap")
		}
		lines = append(lines, Least("throughput", "ratio", "x", perHour[elasticHeap]/perHour[fixedHeap], mixGoal, 1))
		return ctx.Err()
	})
	return lines, err
}

// startMixUsers starts the drivers, and warms them up with an application in local mode.
func (b *Bench) startMixUsers(ctx context.Context, c *cluster.Cluster) (users []*heapDriver, err error) {
	for i := range mixUsers {
		d, err := startHeapDriver(c, b.Release, fmt.Sprint("user", i))
		if err != nil {
			return nil, err
		}
		users = append(users, d)
	}
	for _, d := range users {
		if err := d.run(ctx, c, mixRequest, "spark.master=local", "hold 1", "stop"); err != nil {
			return nil, err
		}
	}
	return users, nil
}

// runMix returns the number of failed applications.
func (b *Bench) runMix(ctx context.Context, users []*heapDriver, c *cluster.Cluster, request int) int {
	var failed atomic.Int32
	var group sync.WaitGroup
	for i, user := range users {
		group.Go(func() {
			for app := range mixAppsPerUser {
				job := mixOrdinary
				if app == i {
					job = mixSkewed
				}
				err := user.run(ctx, c, request, "", job, mixWait)
				if _, errStop := user.do(ctx, "stop"); errors.Join(err, errStop) != nil {
					failed.Add(1)
					b.Say("    %v", errors.Join(err, errStop))
				}
			}
		})
	}
	group.Wait()
	return int(failed.Load())
}

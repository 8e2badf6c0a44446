package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/test/e2e/tasks"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"
)

const (
	// growthFactor is how much larger the second size of a growth row is than the first.
	growthFactor = 10
	// linearGrowth is the largest ratio of two costs that counts as proportional to growthFactor.
	linearGrowth = 12
	// growthRuns is the number of runs of which a growth row takes the median.
	growthRuns = 5
	// fillers is the number of concurrent requests that fill a cluster.
	fillers = 8
)

// growthRows measure costs at a usual size, and at ten times that size.
func growthRows() []Row {
	const limit = 20 * time.Minute
	return []Row{
		{Name: "growth-files", Title: "an upload, and an idle leader, beside 200 and 2,000 stored files",
			Goal: "an upload <= 1.5x; <= 2 CPU seconds a minute", Limit: limit, Run: storedFilesRow},
		{Name: "growth-storage", Title: "storage ls and storage cp, with ten times the files or bytes",
			Goal: "<= 12x", Limit: limit, Run: storageGrowthRow},
		{Name: "growth-project", Title: "the worker's CPU time for a repeated project of 1,999 and 19,990 files",
			Goal: "<= 12x", Limit: limit, Run: projectGrowthRow},
		{Name: "growth-state",
			Title: "requests and pages, with ten times the drivers, applications, users, secrets and queues",
			Goal:  "<= 12x", Limit: limit, Run: stateGrowthRow},
		{Name: "growth-tasks", Title: "20,000 tasks of true, 4 at a time, against xargs -P",
			Goal: "<= 1.5x", Limit: limit, Run: xargsRow},
	}
}

// user is a user of a cluster, with clusterctl and the HTTP API.
type user struct {
	*cluster.Cluster
	control string
	token   string          // empty on an unsecured cluster
	at      *cluster.Master // gets the requests
}

// withUser calls f with the administrator of a new cluster, whose requests go to the leader.
func (b *Bench) withUser(ctx context.Context, config cluster.Config, f func(*user) error) error {
	control, err := cluster.BuildControl(ctx, b.Dir)
	if err != nil {
		return err
	}
	return b.withCluster(ctx, config, func(c *cluster.Cluster) error {
		leader, err := c.WaitLeader(ctx, 0)
		if err != nil {
			return err
		}
		return f(&user{Cluster: c, control: control, token: c.Secrets.Admin, at: leader.Master})
	})
}

// run runs clusterctl in the run's directory.
func (u *user) run(ctx context.Context, args ...string) error {
	var said strings.Builder
	cmd := exec.CommandContext(ctx, u.control, args...)
	cmd.Dir = u.Run.Dir
	cmd.Env = append(tasks.Env(u.Cluster, u.at), token.Variable+"="+u.token)
	cmd.Stderr = &said
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("clusterctl %s: %w: %s", strings.Join(args, " "), err, &said)
	}
	return nil
}

// request sends a body of bytes as it is, and any other but nil as JSON. It returns the response.
func (u *user) request(ctx context.Context, method, path string, body any) ([]byte, error) {
	data, isRaw := body.([]byte)
	if !isRaw && body != nil {
		var err error
		if data, err = json.Marshal(body); err != nil {
			return nil, err
		}
	}
	r, err := http.NewRequestWithContext(ctx, method, u.at.Web()+path, bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	if !isRaw {
		r.Header.Set("Content-Type", "application/json")
	}
	if u.token != "" {
		r.Header.Set("Authorization", "Bearer "+u.token)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s: %s: %.300s", method, path, response.Status, content)
	}
	return content, err
}

// masterPIDs returns the process IDs of the masters.
func (u *user) masterPIDs() (pids []int) {
	for _, m := range u.Masters {
		pids = append(pids, m.Process().PID())
	}
	return pids
}

// fill calls add concurrently for the numbers from one up to another. It stops after an error.
func fill(from, to int, add func(i int) error) error {
	group, failed := errgroup.WithContext(context.Background())
	group.SetLimit(fillers)
	for i := from; i < to && failed.Err() == nil; i++ {
		group.Go(func() error { return add(i) })
	}
	return group.Wait()
}

// writeFiles creates a directory with files of a size, of which a subdirectory has at most perDir.
func writeFiles(dir string, count, size, perDir int) error {
	return fill(0, count, func(i int) error {
		parent := dir
		if count > perDir {
			parent = filepath.Join(dir, fmt.Sprint("d", i/perDir))
		}
		if err := os.MkdirAll(parent, 0o755); err != nil {
			return err
		}
		content := bytes.Repeat(fmt.Appendf(nil, "%07d\n", i), size/8)
		return os.WriteFile(filepath.Join(parent, fmt.Sprintf("part-%05d-8f3a2b1c-c000.txt", i)), content, 0o644)
	})
}

// cpuTime returns the CPU time of processes, without their children. Unlike /proc, it is not rounded to 10 ms.
func cpuTime(pids []int) (sum time.Duration) {
	const schedulerClock = 2 // see clock_getcpuclockid(3)
	for _, pid := range pids {
		var t unix.Timespec
		if unix.ClockGettime(int32(^pid<<3|schedulerClock), &t) == nil {
			sum += time.Duration(t.Nano())
		}
	}
	return sum
}

// cost is the median duration of an operation, and the median CPU time of some processes during it.
type cost struct{ wall, cpu time.Duration }

func costOf(runs int, pids []int, operation func() error) (cost, error) {
	var wall, cpu Samples
	for range runs {
		began, before := time.Now(), cpuTime(pids)
		if err := operation(); err != nil {
			return cost{}, err
		}
		wall = append(wall, time.Since(began))
		cpu = append(cpu, cpuTime(pids)-before)
	}
	return cost{wall: wall.Median(), cpu: cpu.Median()}, nil
}

// costLine compares the costs at two sizes. It rates the CPU time, which depends less on other load.
func costLine(subject string, costs []cost, limit float64, runs int) Line {
	small, large := costs[0], costs[1]
	line := Most(subject, "cpu_ratio", "x", float64(large.cpu)/float64(small.cpu), limit, runs)
	line.Figure += fmt.Sprintf(" (CPU %s and %s ms; elapsed %s and %s ms)", millis(small.cpu), millis(large.cpu),
		millis(small.wall), millis(large.wall))
	line.Values["small_cpu_ms"] = ms(small.cpu)
	line.Values["large_cpu_ms"] = ms(large.cpu)
	line.Values["small_ms"] = ms(small.wall)
	line.Values["large_ms"] = ms(large.wall)
	return line
}

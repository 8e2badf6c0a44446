// Command taskbench measures how fast tasks without work run, and how much memory tasks take that wait.
// It prints one JSON object. scripts/bench runs it.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/task"
	"github.com/firesteel/firesteel/task/executor"
)

var nothing = task.Func("nothing", func(_ context.Context, n int) (int, error) { return n, nil })

var wait = task.Func("wait", func(ctx context.Context, _ string) (struct{}, error) {
	<-ctx.Done()
	return struct{}{}, ctx.Err()
})

// measured is what the program prints.
type measured struct {
	Executors      int     `json:"executors"`
	Tasks          int     `json:"tasks"`
	Seconds        float64 `json:"seconds"`
	TasksPerSecond float64 `json:"tasks_per_second"`
	Queued         int     `json:"queued"`
	// DriverMiB is the resident memory of the driver while tasks wait, in MiB.
	DriverMiB float64 `json:"driver_mib"`
}

func main() {
	executor.Main()
	m := measured{}
	flag.IntVar(&m.Executors, "executors", 4, "`number` of executors, each with one core")
	flag.IntVar(&m.Tasks, "tasks", 200_000, "`number` of tasks to run")
	flag.IntVar(&m.Queued, "queued", 100_000, "`number` of tasks that wait while the memory is measured")
	flag.Parse()
	if err := measure(context.Background(), &m); err != nil {
		fmt.Fprintln(os.Stderr, "taskbench:", err)
		os.Exit(1)
	}
	if err := json.NewEncoder(os.Stdout).Encode(m); err != nil {
		fmt.Fprintln(os.Stderr, "taskbench:", err)
		os.Exit(1)
	}
}

func measure(ctx context.Context, m *measured) error {
	c, err := task.Open(ctx, task.Config{Cores: 1, MemoryMiB: 256, Executors: m.Executors})
	if err != nil {
		return err
	}
	defer c.Close(nil)
	if err := count(ctx, c, m.Tasks/10); err != nil { // the executors start meanwhile
		return err
	}
	if m.DriverMiB, err = memory(ctx, c, m.Queued); err != nil {
		return err
	}
	started := time.Now()
	if err := count(ctx, c, m.Tasks); err != nil {
		return err
	}
	m.Seconds = time.Since(started).Seconds()
	m.TasksPerSecond = float64(m.Tasks) / m.Seconds
	return nil
}

// count runs tasks and checks that each result comes once.
func count(ctx context.Context, c *task.Cluster, tasks int) error {
	seen := make([]bool, tasks)
	for r := range task.Each(ctx, c, nothing, numbers(tasks), task.Options{}) {
		if r.Err != nil {
			return r.Err
		}
		if r.Value != r.Index || seen[r.Index] {
			return fmt.Errorf("task %d has the result %d, or a second one", r.Index, r.Value)
		}
		seen[r.Index] = true
	}
	for i, ok := range seen {
		if !ok {
			return fmt.Errorf("task %d has no result", i)
		}
	}
	return nil
}

func numbers(n int) func(func(int) bool) {
	return func(yield func(int) bool) {
		for i := range n {
			if !yield(i) {
				return
			}
		}
	}
}

// memory returns the resident memory of this process in MiB while so many tasks wait.
func memory(ctx context.Context, c *task.Cluster, tasks int) (mib float64, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	inputs := func(yield func(string) bool) {
		for i := range tasks {
			if !yield(fmt.Sprintf("/data/in/recording-%08d.wav", i)) {
				return
			}
		}
		mib, err = resident()
		cancel()
	}
	for range task.Each(ctx, c, wait, inputs, task.Options{}) {
	}
	debug.FreeOSMemory()
	return mib, err
}

func resident() (mib float64, err error) {
	text, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == "VmRSS:" {
			kib, err := strconv.ParseFloat(fields[1], 64)
			return kib / 1024, err
		}
	}
	return 0, fmt.Errorf("/proc/self/status has no VmRSS")
}

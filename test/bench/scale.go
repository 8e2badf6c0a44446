package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/files/queuefile"
	"github.com/firesteel/firesteel/test/e2e/tasks"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/traffic"
)

const (
	smallFleet, largeFleet, largestFleet = 500, 5000, 9000

	largeLeaderMiB          = 250
	fleetQueues, fleetUsers = 100, 1000
)

// scaleRows measure clusters with thousands of simulated workers.
func scaleRows() (rows []Row) {
	for _, kind := range []workerKind{stockWorkers, firesteelWorkers} {
		row := func(name, title, goal string, measure func(context.Context, *Bench, *fleet) ([]Line, error)) Row {
			return Row{
				Name: "scale-" + name + "-" + strings.ToLower(string(kind)), Title: fmt.Sprintf(title, kind),
				Goal: goal, Limit: 6 * time.Minute,
				Run: func(ctx context.Context, b *Bench) (lines []Line, err error) {
					err = b.withFleet(ctx, kind, func(f *fleet) (err error) {
						lines, err = measure(ctx, b, f)
						return err
					})
					return lines, err
				},
			}
		}
		rows = append(rows,
			row("growth", "application throughput and the leader's memory with 500, 5,000 and 9,000 %s workers",
				">= 0.9x and 0.8x that with 500; 5,000: <= 250 MiB, and >= 0.8x with 100 queues", measureGrowth),
			row("faults", "5,000 %s workers and 50,000 executors: SIGKILL of the leader, then of all workers",
				"a new executor within 1 s, no worker lost; every response within 0.5 s", measureFaults))
	}
	return rows
}

// measureGrowth measures one cluster at each size.
func measureGrowth(ctx context.Context, b *Bench, f *fleet) (lines []Line, err error) {
	var base float64
	for _, step := range []struct {
		workers     int
		factor, mib float64
	}{{smallFleet, 0, 0}, {largeFleet, 0.9, largeLeaderMiB}, {largestFleet, 0.8, 0}} {
		if err := f.growTo(ctx, step.workers); err != nil {
			return lines, err
		}
		churn, err := b.fleetChurn(ctx, f, f.String(), nil)
		if err != nil {
			return lines, err
		}
		if base == 0 {
			base = churn.Rate()
		}
		footprint, err := f.footprint(ctx, step.mib)
		lines = append(append(append(lines, churn.lines(step.factor*base)...),
			Most(f.String()+", registration p99", "p99_ms", "ms", ms(churn.RegistrationP99), 0, churn.Apps)),
			footprint...)
		if err == nil && step.workers == largeFleet {
			var queues []Line
			queues, err = measureQueues(ctx, b, f)
			lines = append(lines, queues...)
		}
		if err != nil {
			return lines, err
		}
	}
	return lines, nil
}

// fleetChurn measures the throughput of applications that users submit in turn.
func (b *Bench) fleetChurn(ctx context.Context, f *fleet, name string, users []string) (Churn, error) {
	load := traffic.ChurnConfig{Users: users, InFlight: inFlight, Warm: b.Measure / 5, Measure: b.Measure * 2 / 3}
	churn, err := measureBy(ctx, f.drivers.Churn, Churn{Name: name}, load, f.Processes())
	b.Say("    %s", churn)
	if err == nil && churn.Apps == 0 {
		err = errors.New("no application completed: measure for longer (-measure)")
	}
	return churn, err
}

// footprint returns the leader's peak memory, its descriptors and the size of its data directory.
func (f *fleet) footprint(ctx context.Context, limitMiB float64) ([]Line, error) {
	leader, err := f.WaitLeader(ctx, 0)
	if err != nil {
		return nil, err
	}
	process := leader.Master.Process()
	memory, err1 := memoryOf(process)
	descriptors, err2 := os.ReadDir(fmt.Sprintf("/proc/%d/fd", process.PID()))
	disk := diskMiB(f.DataDir(leader.Master))
	line := Most(f.String()+", leader's peak memory", "peak_MiB", "MiB", memory.Peak, limitMiB, 1)
	line.Figure += fmt.Sprintf(" (%d descriptors, %s MiB on disk)", len(descriptors), number(disk))
	line.Values["descriptors"], line.Values["disk_MiB"] = float64(len(descriptors)), disk
	return []Line{line}, errors.Join(err1, err2)
}

// diskMiB returns the size of the files below a directory. It skips those that are deleted meanwhile.
func diskMiB(dir string) (mib float64) {
	_ = filepath.Walk(dir, func(_ string, info os.FileInfo, err error) error {
		if err == nil && info.Mode().IsRegular() {
			mib += float64(info.Size()) / (1 << 20)
		}
		return nil
	})
	return mib
}

// measureQueues measures the same users with and without queues, and leaves queues disabled.
func measureQueues(ctx context.Context, b *Bench, f *fleet) ([]Line, error) {
	config, users := manyQueues(fleetQueues, fleetUsers)
	file := filepath.Join(f.Run.Dir, "queues.yaml")
	control, err := cluster.BuildControl(ctx, b.Dir)
	if err = errors.Join(err, os.WriteFile(file, []byte(queuefile.Format(&config)), 0o600)); err != nil {
		return nil, err
	}
	measure := func(name string, command ...string) (Churn, error) {
		cmd := exec.CommandContext(ctx, control, command...)
		cmd.Env = tasks.Env(f.Cluster, f.Masters[0])
		if out, err := cmd.CombinedOutput(); err != nil {
			return Churn{}, fmt.Errorf("clusterctl %s: %w: %s", strings.Join(command, " "), err, out)
		}
		return b.fleetChurn(ctx, f, fmt.Sprintf("%s, %d users, %s", f, fleetUsers, name), users)
	}
	with, err := measure(fmt.Sprint(fleetQueues, " queues"), "queues", "apply", file)
	if err != nil {
		return nil, err
	}
	without, err := measure("no queues", "queues", "disable")
	if err != nil {
		return nil, err
	}
	return append(with.lines(0.8*without.Rate()), without.lines(0)...), nil
}

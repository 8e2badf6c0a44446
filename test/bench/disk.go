package bench

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/test/e2e/tasks"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
)

const diskRounds = 5

func diskRows() []Row {
	return []Row{{
		Name:  "disk-full",
		Title: "a task fills a worker's disk (1 GiB in memory) at full speed, beside another user's tasks",
		Goal:  "the victim loses no task; the worker is schedulable again in <= 30 s", Limit: 2 * time.Minute,
		Run: diskFullRow,
	}}
}

func diskFullRow(ctx context.Context, b *Bench) ([]Line, error) {
	worst := tasks.Filled{LeastFree: 1 << 62}
	err := b.withRun(func(run *proc.Run) error {
		control, err := cluster.BuildControl(ctx, run.Dir)
		if err != nil {
			return err
		}
		return tasks.WithSmallDisk(ctx, run, b.Binary, control, func(d *tasks.SmallDisk) error {
			for range diskRounds {
				f, err := d.Fill(ctx, `dd if=/dev/zero of="$TMPDIR/big" bs=1M count=1100; sleep 15`)
				if err != nil {
					return err
				}
				if !strings.Contains(f.Told, diskspace.StopFull) {
					return fmt.Errorf("the owner was not told why the task was stopped: %s", f.Told)
				}
				worst.Recovery, worst.LeastFree = max(worst.Recovery, f.Recovery), min(worst.LeastFree, f.LeastFree)
				worst.LostTasks += f.LostTasks
			}
			return nil
		})
	})
	if err != nil {
		return nil, err
	}
	lost := Most("tasks that the victim lost", "lost", "tasks", float64(worst.LostTasks), 0, diskRounds)
	lost.Goal, lost.Rating = "0 tasks", rating(worst.LostTasks == 0)
	return []Line{lost,
		Most("its start -> a new task has run, slowest", "recovery_s", "s", worst.Recovery.Seconds(), 30, diskRounds),
		Least("least free space", "free_mib", "MiB", float64(worst.LeastFree>>20), 0, diskRounds),
	}, nil
}

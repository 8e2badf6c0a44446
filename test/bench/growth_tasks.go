package bench

import (
	"bytes"
	"context"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/test/harness/cluster"
)

const xargsTasks = 20_000

// xargsRow lets both take turns. The two workers have four cores.
func xargsRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withProgram(ctx, "./cmd/clusterctl", func(c *cluster.Cluster, control string) error {
		list := filepath.Join(c.Run.Dir, "inputs")
		if err := os.WriteFile(list, bytes.Repeat([]byte("x\n"), xargsTasks), 0o600); err != nil {
			return err
		}
		var ours, theirs Samples
		for range min(b.Jobs, taskRuns) {
			_, took, err := timeProgram(ctx, c, control, "run", "--each", "@"+list, "--", "true")
			if err != nil {
				return err
			}
			ours = append(ours, took)
			if _, took, err = timeProgram(ctx, c, "xargs", "-P4", "-n1", "-a", list, "true"); err != nil {
				return err
			}
			theirs = append(theirs, took)
		}
		ratio := float64(ours.Median()) / float64(theirs.Median())
		lines = []Line{ours.Line(ourTasks, Bounds{}), theirs.Line("xargs -P", Bounds{}),
			Most("Firesteel / xargs", "ratio", "x", ratio, 1.5, len(ours))}
		return nil
	})
	return lines, err
}

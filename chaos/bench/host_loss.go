package bench

import (
	"context"
	"errors"

	"github.com/firesteel/firesteel/chaos/internal/trial"
	"github.com/firesteel/firesteel/internal/testing/testtool/scope"
)

// hostLossGoal is the largest ratio of a job's delay to that on stock Spark.
const hostLossGoal = 0.2

// hostLossRow pauses and cuts off the host of a client-mode application's only executor. It needs
// root.
func hostLossRow(ctx context.Context, b *Bench) ([]Line, error) {
	own, err := b.hostLossDelays(ctx, trial.StartFiresteel, b.Jobs)
	lines := []Line{own.Line(ours, Bounds{})}
	if err != nil || !b.Original {
		return lines, err
	}
	stock, err := b.hostLossDelays(ctx, trial.StartStock, b.Originals)
	lines = append(lines, stock.Line(b.Release.String(), Bounds{}))
	if err != nil || len(stock) == 0 {
		return lines, err
	}
	ratio := own.Median().Seconds() / stock.Median().Seconds()
	return append(lines, Most("ratio of the medians", "ratio", "x", ratio, hostLossGoal, len(own))), nil
}

// hostLossDelays measures each round on a new site.
func (b *Bench) hostLossDelays(ctx context.Context, start func(scope.T, trial.Config) *trial.Site,
	rounds int) (delays Samples, err error) {
	config := trial.Config{Release: b.Release, Workloads: []trial.Workload{trial.Client}, Clusterd: b.Binary}
	for len(delays) < rounds && err == nil {
		err = errors.Join(scope.Run(ctx, func(line string) { b.Say("    %s", line) }, func(t scope.T) {
			results, err := start(t, config).Outlast(t.Context(), trial.ExecutorHostPaused)
			scope.Must(t, err)
			if results[0].Failed() {
				t.Fatalf("the job did not survive the loss of its executor: %s", results[0].Outcome)
			}
			delays = append(delays, results[0].Delay)
		})...)
	}
	return delays, err
}

package bench

import (
	"context"
	"errors"
	"time"

	"github.com/firesteel/firesteel/test/chaos/trial"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// hostFault is a fault of the host of a client-mode application's only executor. It needs root.
type hostFault struct {
	job    trial.Workload
	goal   float64 // the largest ratio of the job's delay to that on stock Spark
	inject func(context.Context, *trial.Site) ([]trial.Result, error)
}

var (
	hostLoss = hostFault{job: trial.ReplacingClient, goal: 0.2,
		inject: func(ctx context.Context, s *trial.Site) ([]trial.Result, error) {
			return s.Outlast(ctx, trial.ExecutorHostPaused)
		}}
	hostCut = hostFault{job: trial.Client, goal: 1.1,
		inject: func(ctx context.Context, s *trial.Site) ([]trial.Result, error) {
			return s.Endure(ctx, trial.ExecutorHostCut, 10*time.Second)
		}}
)

func (f hostFault) row(ctx context.Context, b *Bench) ([]Line, error) {
	own, err := f.delays(ctx, b, trial.StartFiresteel, b.Jobs)
	lines := []Line{own.Line(ours, Bounds{})}
	if err != nil || !b.Original {
		return lines, err
	}
	stock, err := f.delays(ctx, b, trial.StartStock, b.Originals)
	lines = append(lines, stock.Line(b.Release.String(), Bounds{}))
	if err != nil || len(stock) == 0 {
		return lines, err
	}
	ratio := own.Median().Seconds() / stock.Median().Seconds()
	return append(lines, Most("ratio of the medians", "ratio", "x", ratio, f.goal, len(own))), nil
}

// delays measures each round on a new site.
func (f hostFault) delays(ctx context.Context, b *Bench, start func(scope.T, trial.Config) *trial.Site,
	rounds int) (delays Samples, err error) {
	config := trial.Config{Release: b.Release, Workloads: []trial.Workload{f.job}, Clusterd: b.Binary}
	for len(delays) < rounds && err == nil {
		err = errors.Join(scope.Run(ctx, func(line string) { b.Say("    %s", line) }, func(t scope.T) {
			results, err := f.inject(t.Context(), start(t, config))
			scope.Must(t, err)
			if results[0].Failed() {
				t.Fatalf("the job did not survive the fault: %s", results[0].Outcome)
			}
			delays = append(delays, results[0].Delay)
		})...)
	}
	return delays, err
}

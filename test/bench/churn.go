package bench

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/original"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/harness/traffic"
)

// Churn is one measurement of traffic.Churn.
type Churn struct {
	Name string `json:"name"`
	traffic.ChurnResult
	MasterCPU time.Duration `json:"masterCPU"` // of all masters during the measurement
}

// String returns the figures on one line.
func (c Churn) String() string {
	return fmt.Sprintf("%-44s %7.0f apps/s  failed %d  CPU an app: masters %.2f ms, client %.2f ms", c.Name, c.Rate(),
		c.Failed, c.perApp(c.MasterCPU), c.perApp(c.ClientCPU))
}

// plus returns the sum of two measurements, under the name of c.
func (c Churn) plus(other Churn) Churn {
	c.Apps += other.Apps
	c.Failed += other.Failed
	c.Took += other.Took
	c.ClientCPU += other.ClientCPU
	c.MasterCPU += other.MasterCPU
	return c
}

// ChurnOurs measures three masters.
func ChurnOurs(ctx context.Context, binary string, c traffic.ChurnConfig) (Churn, error) {
	out := Churn{Name: fmt.Sprintf("Firesteel, three masters, %d workers", c.Workers)}
	run, err := proc.NewRun("")
	if err != nil {
		return out, err
	}
	defer run.Sweep()
	cl, err := cluster.New(cluster.Config{Binary: binary, Run: run})
	if err != nil {
		return out, err
	}
	if err := cl.Start(); err != nil {
		return out, err
	}
	if _, err := cl.WaitWhole(ctx); err != nil {
		return out, err
	}
	for _, m := range cl.Masters {
		c.Masters = append(c.Masters, m.Spark())
	}
	return measure(ctx, out, c, cl.Processes())
}

// ChurnOriginal measures Spark's own Master without persistence.
func ChurnOriginal(ctx context.Context, r spark.Release, c traffic.ChurnConfig) (Churn, error) {
	out := Churn{Name: fmt.Sprintf("Spark %s, one master, nothing kept, %d workers", r.Version, c.Workers)}
	run, err := proc.NewRun("")
	if err != nil {
		return out, err
	}
	defer run.Sweep()
	cl, err := original.New(original.Config{Run: run, Release: r})
	if err != nil {
		return out, err
	}
	if err := cl.Start(); err != nil {
		return out, err
	}
	if err := cl.WaitWhole(ctx); err != nil {
		return out, err
	}
	c.Masters = []string{strings.TrimPrefix(cl.URL(), "spark://")}
	return measure(ctx, out, c, cl.Processes())
}

func measure(ctx context.Context, out Churn, c traffic.ChurnConfig, masters []*proc.Process) (Churn, error) {
	return measureBy(ctx, traffic.Churn, out, c, masters)
}

func measureBy(ctx context.Context, churn func(context.Context, traffic.ChurnConfig) (traffic.ChurnResult, error),
	out Churn, c traffic.ChurnConfig, masters []*proc.Process) (Churn, error) {
	var before time.Duration
	c.Began = func() { before = cpuOf(masters) }
	c.Ended = func() { out.MasterCPU = cpuOf(masters) - before }
	var err error
	if out.ChurnResult, err = churn(ctx, c); err != nil {
		return out, fmt.Errorf("%s: %w", out.Name, err)
	}
	return out, nil
}

func cpuOf(processes []*proc.Process) time.Duration {
	var sum time.Duration
	for _, p := range processes {
		if s, err := procstat.Read(p.PID()); err == nil {
			sum += s.CPU
		}
	}
	return sum
}

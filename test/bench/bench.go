package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Options are how long and how often to measure.
type Options struct {
	Kills     int           // rounds of each fault of a leader
	Losses    int           // rounds of each fault of a worker
	Jobs      int           // small jobs of each kind
	Original  bool          // measure Spark's own Master and Worker too
	Originals int           // rounds of failovers of Spark's own Master, which take up to a minute each
	Measure   time.Duration // of each churn without Turns, after a warm-up of the same time
	Busy      time.Duration
	Settle    time.Duration // before memory is read
	Turns     int           // rounds in which the modes of security take turns
	Passes    int           // schedule passes of each kind and size
	Soak      int           // jobs of the soak row; 0 is 20,000
	JDKs      string        // comma-separated home directories, for the rows that compare JDKs; "" is JDK 17
	Trace     string        // file with a SWIM trace, for pools-trace

	TPCHScale    float64 // scale factor of the tpch rows
	TPCHRounds   int     // rounds in each application of tpch-late and tpch-options
	TPCHVariants string  // comma-separated parts of the names of the variants of tpch-options; "" is all
}

// Full returns the options for the figures in the documentation. All rows take several hours.
func Full() Options {
	return Options{
		Kills: 50, Losses: 20, Jobs: 5, Original: true, Originals: 2, Turns: 40,
		Measure: 15 * time.Second, Busy: 10 * time.Minute, Settle: 150 * time.Second, Passes: 100,
		TPCHScale: 1, TPCHRounds: 4,
	}
}

// Quick returns options to see that all rows work. Their figures say little.
func Quick() Options {
	return Options{
		Kills: 4, Losses: 2, Jobs: 1, Original: true, Originals: 1, Turns: 3,
		Measure: 4 * time.Second, Busy: 20 * time.Second, Settle: 10 * time.Second, Passes: 10,
		TPCHScale: 0.01, TPCHRounds: 2, Soak: 200,
	}
}

// Bench runs rows.
type Bench struct {
	Options
	Binary  string        // clusterd
	Release spark.Release // of jobs, and of Spark's own Master and Worker
	Dir     string        // for the files of runs; those of a row that failed are kept
	Keep    bool          // keep the files of all rows
	Say     func(format string, args ...any)
	Each    func(Report) // called after every row with the report so far; may be nil
}

// Run measures the rows in their order. Failures of rows are in the report; the error is that of
// the context.
func (b *Bench) Run(ctx context.Context, rows []Row) (Report, error) {
	r := Report{Machine: ThisMachine(), Options: b.Options, Original: b.Release.String(), Begin: LoadNow()}
	for i, row := range rows {
		if ctx.Err() != nil {
			break
		}
		b.Say("[%d/%d] %s: %s", i+1, len(rows), row.Name, row.Title)
		result := b.runRow(ctx, row)
		for _, l := range result.Lines {
			b.Say("    %s: %s  %s", l.Subject, l.Figure, l.Rating)
		}
		if result.Error != "" {
			b.Say("    failed: %s", result.Error)
		}
		r.Rows = append(r.Rows, result)
		r.End = LoadNow()
		if b.Each != nil {
			b.Each(r)
		}
	}
	return r, ctx.Err()
}

func (b *Bench) runRow(ctx context.Context, row Row) (out Result) {
	out = Result{Name: row.Name, Title: row.Title, Goal: row.Goal, Begin: LoadNow()}
	ctx, cancel := context.WithTimeout(ctx, row.Limit)
	defer cancel()
	defer func() {
		if p := recover(); p != nil {
			out.Error = fmt.Sprintf("panic: %v\n%s", p, debug.Stack())
		}
		out.End = LoadNow()
	}()
	lines, err := row.Run(ctx, b)
	out.Lines = lines
	if err != nil {
		out.Error = err.Error()
	}
	return out
}

// withRun calls f with a run, kills its processes afterwards, and removes its files unless f
// failed.
func (b *Bench) withRun(f func(*proc.Run) error) error {
	run, err := proc.NewRun(b.Dir)
	if err != nil {
		return err
	}
	defer run.Sweep() // also when f panics
	if err := f(run); err != nil {
		return fmt.Errorf("%w (logs in %s)", err, run.Dir)
	}
	run.Sweep()
	if b.Keep {
		b.Say("    logs in %s", run.Dir)
		return nil
	}
	return os.RemoveAll(run.Dir)
}

// withCluster calls f with a Firesteel cluster in which all masters and workers are alive.
func (b *Bench) withCluster(ctx context.Context, c cluster.Config, f func(*cluster.Cluster) error) error {
	return b.withRun(func(run *proc.Run) error {
		c.Binary, c.Run = b.Binary, run
		cl, err := cluster.New(c)
		if err != nil {
			return err
		}
		if err := cl.Start(); err != nil {
			return err
		}
		if err := wholeWithin(ctx, cl, time.Minute); err != nil {
			return err
		}
		return f(cl)
	})
}

func wholeWithin(ctx context.Context, c *cluster.Cluster, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_, err := c.WaitWhole(ctx)
	return err
}

// progress returns a function that prints the number of completed rounds about every ten seconds.
func (b *Bench) progress(rounds int) func(done int) {
	last := time.Now()
	return func(done int) {
		if time.Since(last) >= 10*time.Second && done < rounds {
			b.Say("    %d of %d rounds", done, rounds)
			last = time.Now()
		}
	}
}

// ErrOptions means that the options are invalid.
var ErrOptions = errors.New("invalid options")

// Check returns ErrOptions if an option is invalid.
func (o Options) Check() error {
	if o.Kills < 1 || o.Losses < 1 || o.Jobs < 1 || o.Originals < 1 || o.Passes < 1 || o.Measure <= 0 ||
		o.Soak < 0 || o.Busy <= 0 || o.Settle < 0 {
		return fmt.Errorf("%w: every number of rounds and every duration must be positive: %+v", ErrOptions, o)
	}
	if !(o.TPCHScale >= 0.01) || o.TPCHRounds < 2 { // also rejects NaN
		return fmt.Errorf("%w: -tpch-scale must be at least 0.01, and -tpch-rounds at least 2", ErrOptions)
	}
	return nil
}

// sleep waits for a duration, and returns an error if the context ends first.
func sleep(ctx context.Context, d time.Duration) error {
	if !delay.For(ctx, d) {
		return ctx.Err()
	}
	return nil
}

// writeFileAtomic writes a file by renaming a temporary one.
func writeFileAtomic(path string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return atomicfile.WriteUnsynced(path, data, 0o644)
}

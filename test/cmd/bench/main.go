// Command bench measures what Firesteel promises. scripts/bench prepares the machine and runs it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/test/bench"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

func main() {
	cfg, err := parse(os.Args[1:], os.Stderr)
	switch {
	case errors.Is(err, flag.ErrHelp):
		return
	case err != nil:
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(2)
	}
	// SIGHUP too, unless it runs under nohup, so that its processes end with the terminal.
	ctx, stop := signal.NotifyContext(context.Background(), signals()...)
	defer stop()
	spark.UseDefaultJVM = true // the figures are those that users see
	if err := cfg.run(ctx, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		stop()
		os.Exit(1)
	}
}

func signals() []os.Signal {
	all := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		all = append(all, syscall.SIGHUP)
	}
	return all
}

// resultsDir is the default directory of reports. git ignores it.
const resultsDir = "bench-results"

type config struct {
	bench.Options
	rows []bench.Row
	json string
	keep bool
}

// parse parses the command line. -quick only changes the defaults of the other flags.
func parse(args []string, usage io.Writer) (config, error) {
	c := config{Options: bench.Full()}
	for _, a := range args {
		if a == "-quick" || a == "--quick" || a == "-quick=true" || a == "--quick=true" {
			c.Options = bench.Quick()
		}
	}
	f := flag.NewFlagSet("bench", flag.ContinueOnError)
	f.SetOutput(usage)
	f.Bool("quick", false, "few and short rounds, to see that all rows work; the figures say little")
	only := f.String("only", "",
		"only these `ROWS`, comma-separated, or all whose names begin with them: "+strings.Join(bench.Names(
			bench.All()), ", "))
	f.StringVar(&c.json, "json", "", "write the report to `FILE` (default: a new one in "+resultsDir+")")
	f.BoolVar(&c.keep, "keep", false, "keep the logs of all rows, not only of those that failed")
	f.BoolVar(&c.Original, "original", c.Original, "measure Spark's own Master and Worker too")
	f.IntVar(&c.Kills, "kills", c.Kills, "`ROUNDS` of each fault of a leader; ten times as many for quorum-tail")
	f.IntVar(&c.Losses, "losses", c.Losses, "`ROUNDS` of each fault of a worker, and of quorum-rolling")
	f.IntVar(&c.Jobs, "jobs", c.Jobs,
		"number of small jobs without a fault, and of as many at a kill; rounds of quorum-gray and quorum-far;\n"+
			"runs of each variant of the headline, start and tpch rows")
	f.IntVar(&c.Originals, "originals", c.Originals,
		"`ROUNDS` of failovers of Spark's own Master with ZooKeeper, up to a minute each")
	f.IntVar(&c.Passes, "passes", c.Passes, "schedule passes of each kind and size")
	f.StringVar(&c.JDKs, "jdks", "",
		"comma-separated `HOMES` of the JDKs for elastic-cpu and elastic-return (default: JDK 17)")
	f.StringVar(&c.Trace, "trace", "", "`FILE` with a SWIM trace, for pools-trace")
	f.Float64Var(&c.TPCHScale, "tpch-scale", c.TPCHScale, "scale `FACTOR` of the tpch rows")
	f.IntVar(&c.TPCHRounds, "tpch-rounds", c.TPCHRounds,
		"`ROUNDS` of queries in each application of tpch-late and tpch-options; the second half counts as late")
	f.StringVar(&c.TPCHVariants, "tpch-variants", "",
		"only the variants of tpch-options whose names contain one of these comma-separated `WORDS`")
	f.DurationVar(&c.Measure, "measure", c.Measure, "how long each churn is measured, after a warm-up of the same time")
	f.DurationVar(&c.Busy, "busy", c.Busy, "how long the cores are kept busy, DNS is down, or packets are delayed")
	f.DurationVar(&c.Settle, "settle", c.Settle, "how long processes are idle before their memory is read")
	if err := f.Parse(args); err != nil {
		return c, err
	}
	if f.NArg() > 0 {
		return c, fmt.Errorf("%w: unexpected argument %q", bench.ErrOptions, f.Arg(0))
	}
	if c.json == "" {
		c.json = filepath.Join(resultsDir, time.Now().UTC().Format("20060102-150405")+".json")
	}
	var err error
	if c.rows, err = bench.Select(bench.All(), *only); err != nil {
		return c, err
	}
	return c, c.Check()
}

func (c config) run(ctx context.Context, out io.Writer) error {
	began := time.Now()
	say := func(format string, args ...any) {
		fmt.Fprintf(out, "%7.1fs  %s\n", time.Since(began).Seconds(), fmt.Sprintf(format, args...))
	}
	releases, err := spark.Default()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "firesteel-bench-")
	if err != nil {
		return fmt.Errorf("make a directory for the runs: %w", err)
	}
	// For temporary files of all child processes, some of which have other accounts.
	if err := errors.Join(os.Chmod(dir, 0o711), os.Setenv("TMPDIR", dir)); err != nil {
		return fmt.Errorf("make a directory for the runs: %w", err)
	}
	say("building clusterd")
	binary, err := cluster.Build(ctx, dir)
	if err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	commit := commit(ctx)
	b := &bench.Bench{Options: c.Options, Binary: binary, Release: releases[0], Dir: dir, Keep: c.keep, Say: say}
	b.Each = func(r bench.Report) {
		r.Commit = commit
		if err := r.WriteFile(c.json); err != nil {
			say("%v", err)
		}
	}
	report, stopped := b.Run(ctx, c.rows)
	report.Commit = commit
	return errors.Join(stopped, c.finish(out, report, dir))
}

// finish prints the report and writes it to a file. It keeps the files of rows that failed.
func (c config) finish(out io.Writer, r bench.Report, dir string) error {
	err := errors.Join(r.Print(out), r.WriteFile(c.json))
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "as JSON: %s\n", c.json)
	if files, err := r.WriteHeadline(strings.TrimSuffix(c.json, ".json")); err != nil {
		return err
	} else if len(files) > 0 {
		fmt.Fprintf(out, "table and chart: %s\n", strings.Join(files, ", "))
	}
	if n := r.Failed(); n > 0 {
		return fmt.Errorf("%d rows could not be measured; their logs are in %s", n, dir)
	}
	if c.keep {
		fmt.Fprintf(out, "logs: %s\n", dir)
		return nil
	}
	return os.RemoveAll(dir)
}

// commit returns the commit of the source, with "+" if files were changed, or "" without git.
func commit(ctx context.Context) string {
	head, err := exec.CommandContext(ctx, "git", "rev-parse", "--short", "HEAD").Output()
	if err != nil {
		return ""
	}
	name := strings.TrimSpace(string(head))
	if changed, err := exec.CommandContext(ctx, "git", "status", "--porcelain",
		"--untracked-files=no").Output(); err != nil || len(changed) > 0 {
		name += "+"
	}
	return name
}

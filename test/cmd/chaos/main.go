// Command chaos injects faults into a cluster of real processes and verifies its behaviour.
// scripts/chaos prepares the machine and runs it. It exits with 0 for PASS, 1 for FAIL, 2 for a
// wrong command line.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/test/chaos/fault"
	"github.com/firesteel/firesteel/test/harness/scripted"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// errUsage means that the command line is wrong.
var errUsage = errors.New("the command line cannot be used")

func main() {
	scripted.RunIfRequested()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "chaos:", err)
	}
	switch {
	case errors.Is(err, errUsage):
		os.Exit(2)
	case err != nil:
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) > 0 {
		switch args[0] {
		case suitesOption:
			return runSuites(ctx, args[1:])
		case monthOption:
			return runMonth(ctx, args[1:])
		}
	}
	cfg, err := configure(args)
	if err != nil {
		return fmt.Errorf("%w: %w", errUsage, err)
	}
	_, err = fault.Run(ctx, cfg)
	return err
}

func configure(args []string) (fault.Config, error) {
	flags := flag.NewFlagSet("chaos", flag.ContinueOnError)
	seed := flags.Uint64("seed", 0, "determines the faults; 0 draws a random one and prints it")
	minutes := flags.Float64("minutes", 5, "how long faults are injected")
	faults := flags.String("faults", "", fmt.Sprintf("kinds of faults, comma-separated; empty means all of %v",
		fault.Kinds()))
	network := flags.String("netns", string(fault.Auto),
		"run each process in a network namespace of its own, to cut its network (needs root): auto, on, off")
	jobs := flags.Bool("jobs", true, "run real Spark jobs of two releases, and a Spark Connect client")
	rate := flags.Int("rate", 10, "simulated drivers started each second")
	stock := flags.Bool("stock-workers", false, "add simulated stock Spark Workers, and have no managed users")
	upgrade := flags.Bool("upgrade", true, "start with a rolling upgrade from the last release (needs the git history)")
	each := flags.Bool("each-kind", false, "continue after --minutes until each kind of fault has been injected")
	race := flags.Bool("race", false, "build the daemons with the race detector")
	commit := flags.String("commit", "", "test the programs of this commit instead of the source tree")
	report := flags.String("report", "", "file for the HTML report (default: bench-results/chaos-SEED.html)")
	if err := flags.Parse(args); err != nil {
		return fault.Config{}, err
	}
	cfg := fault.Config{
		Out: os.Stdout, Seed: *seed, For: time.Duration(*minutes * float64(time.Minute)),
		Network: fault.Network(*network), Rate: *rate, Jobs: *jobs,
		ManagedUsers: !*stock, Upgrade: *upgrade, Race: *race, Commit: *commit, EachKind: *each,
	}
	if cfg.Seed == 0 {
		cfg.Seed = rand.Uint64N(1e9) + 1
	}
	cfg.ReportFile = cmp.Or(*report, fmt.Sprintf("bench-results/chaos-%d.html", cfg.Seed))
	switch {
	case *race && *commit != "":
		return cfg, errors.New("--race cannot be combined with --commit")
	case flags.NArg() > 0:
		return cfg, fmt.Errorf("unexpected argument %q", flags.Arg(0))
	case cfg.For <= 0 || cfg.Rate <= 0:
		return cfg, fmt.Errorf("--minutes %g and --rate %d must be above 0", *minutes, *rate)
	case cfg.Network != fault.Auto && cfg.Network != fault.On && cfg.Network != fault.Off:
		return cfg, fmt.Errorf("--netns %q: use auto, on or off", *network)
	}
	var err error
	if cfg.Faults, err = fault.ParseKinds(*faults); err != nil {
		return cfg, err
	}
	cfg.Releases, err = spark.Default()
	return cfg, err
}

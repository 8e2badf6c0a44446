package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/firesteel/firesteel/test/e2e/sparksuites"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// suitesOption, as the first argument, runs Spark's own test suites instead of random faults.
const suitesOption = "--spark-suites"

func runSuites(ctx context.Context, args []string) error {
	cfg, err := configureSuites(args)
	if err != nil {
		return fmt.Errorf("%w: %w", errUsage, err)
	}
	return sparksuites.Run(ctx, cfg)
}

func configureSuites(args []string) (sparksuites.Config, error) {
	cfg := sparksuites.Config{Out: os.Stdout}
	flags := flag.NewFlagSet("chaos "+suitesOption, flag.ContinueOnError)
	releases := flags.String("releases", strings.Join(spark.DefaultVersions, ","),
		"Spark releases whose suites run, comma-separated")
	suites := flags.String("suites", "",
		"suites to run, such as DistributedSuite,scheduler.BarrierTaskContextSuite; empty means all")
	flags.Func("test", "full name of a test to run; may be repeated", func(name string) error {
		cfg.Tests = append(cfg.Tests, name)
		return nil
	})
	flags.DurationVar(&cfg.KillEvery, "kill-every", 3*time.Second, "time between two kills of a leader; 0 kills none")
	if err := flags.Parse(args); err != nil {
		return cfg, err
	}
	if flags.NArg() > 0 {
		return cfg, fmt.Errorf("unexpected argument %q", flags.Arg(0))
	}
	if *suites != "" {
		cfg.Suites = strings.Split(*suites, ",")
	}
	for version := range strings.SplitSeq(*releases, ",") {
		r, err := spark.Find(version)
		if err != nil {
			return cfg, err
		}
		cfg.Releases = append(cfg.Releases, r)
	}
	return cfg, nil
}

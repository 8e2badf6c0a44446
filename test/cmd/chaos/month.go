package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/test/chaos/month"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const monthOption = "--month"

// runMonth is scripts/chaos --month.
func runMonth(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("chaos --month", flag.ContinueOnError)
	times := flags.Int("times", 3, "how often all steps run, each time with a new cluster")
	steps := flags.String("steps", "", fmt.Sprintf("only these steps, comma-separated, of %v", month.Steps()))
	short := flags.Bool("short", false, "only one job of each release, and no others at each step")
	if err := flags.Parse(args); err != nil {
		return fmt.Errorf("%w: %w", errUsage, err)
	}
	c := month.Config{Out: os.Stdout, Short: *short}
	if *steps != "" {
		c.Only = strings.Split(*steps, ",")
	}
	for _, s := range c.Only {
		if !slices.Contains(month.Steps(), s) {
			return fmt.Errorf("%w: --steps %q: the steps are %v", errUsage, s, month.Steps())
		}
	}
	var err error
	if c.Releases, err = spark.Default(); err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "firesteel-bin-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if c.Clusterd, err = cluster.Build(ctx, dir); err != nil {
		return err
	}
	if c.Next, err = cluster.BuildNext(ctx, filepath.Join(dir, "next")); err != nil {
		return err
	}
	if c.Clusterctl, err = cluster.BuildControl(ctx, dir); err != nil {
		return err
	}
	for i := range *times {
		fmt.Printf("month %d of %d\n", i+1, *times)
		if err := month.Run(ctx, c); err != nil {
			return err
		}
	}
	fmt.Println("PASS")
	return nil
}

package bench

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/bench/tpch"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Goals as ratios to stock Spark.
const (
	tpchAppGoal   = 0.75
	tpchLateGoal  = 1.0
	tpchCometGoal = 0.5
)

// appQueries are a scan with an aggregation, a join, and a join that spills. All are in
// tpch.Tuning.
var appQueries = []int{1, 3, 18}

func tpchRows() []Row {
	return []Row{
		{
			Name: "tpch-queries", Title: "the 22 queries derived from TPC-H, in one client-mode application",
			Goal: "every answer equals DuckDB's", Limit: 3 * time.Hour, Run: tpchQueriesRow,
		},
		{
			Name: "tpch-app", Title: "three queries, twice, in one client-mode application: spark-submit -> exit",
			Goal: fmt.Sprintf("<= %vx of stock Spark", tpchAppGoal), Limit: time.Hour, Run: tpchAppRow,
		},
		{
			Name: "tpch-late", Title: "the late rounds of an application that repeats three queries",
			Goal: "not slower than stock Spark", Limit: 2 * time.Hour, Run: tpchLateRow,
		},
		{
			Name: "tpch-options", Title: "an executor without each JVM option that workers add, and with huge pages",
			Goal: "shows which options slow down a long application", Limit: 6 * time.Hour, Run: tpchOptionsRow,
		},
		{
			Name: "tpch-comet", Title: "the second round of the 22 queries with the Comet recipe, at equal memory",
			Goal:  fmt.Sprintf("<= %vx of stock Spark without Comet", tpchCometGoal),
			Limit: 4 * time.Hour, Run: tpchCometRow,
		},
	}
}

func tpchQueriesRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withTPCH(ctx, b.Release, b.Original, func(t *tpchBench) error {
		variants := t.bothSides()
		if err := t.measure(ctx, variants, 1, tpch.All); err != nil {
			return err
		}
		lines = slices.Concat(wholeApplication(0), queryHalves("", 0, 0), eachQuery()).compare(variants)
		return nil
	})
	return lines, err
}

func tpchAppRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withTPCH(ctx, b.Release, b.Original, func(t *tpchBench) error {
		variants := t.bothSides()
		if err := t.measure(ctx, variants, 2, appQueries); err != nil {
			return err
		}
		lines = slices.Concat(wholeApplication(tpchAppGoal), queryTimes("second round", 1, appQueries, 0)).
			compare(variants)
		return nil
	})
	return lines, err
}

func tpchLateRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withTPCH(ctx, b.Release, b.Original, func(t *tpchBench) error {
		variants := t.bothSides()
		if err := t.measure(ctx, variants, b.TPCHRounds, appQueries); err != nil {
			return err
		}
		lines = lateRounds(b.TPCHRounds, tpchLateGoal).compare(variants)
		return nil
	})
	return lines, err
}

func tpchCometRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	release, err := spark.Find(tpch.CometSpark)
	if err != nil {
		return nil, err
	}
	recipe, totalMiB, err := writeCometRecipe(b.Dir)
	if err != nil {
		return nil, err
	}
	err = b.withTPCH(ctx, release, b.Original, func(t *tpchBench) error {
		variants := t.bothSides()
		comet := variants[0]
		comet.name, comet.check = ours+" with Comet", usedComet
		comet.options = []string{"--properties-file", recipe, "--load-spark-defaults", "--conf", noBorrowing}
		for _, stock := range variants[1:] {
			stock.options = []string{"--executor-memory", fmt.Sprint(totalMiB, "m")}
		}
		if err := t.measure(ctx, variants, 2, tpch.All); err != nil {
			return err
		}
		lines = slices.Concat(queryHalves("second round, ", 1, tpchCometGoal), wholeApplication(0)).compare(variants)
		return nil
	})
	return lines, err
}

// writeCometRecipe writes the manual's properties to a file, and returns the sum of their heap,
// off-heap and overhead sizes.
func writeCometRecipe(dir string) (path string, totalMiB int, err error) {
	page, err := os.ReadFile(tpch.CometPage) // scripts/bench runs in the root of the source tree
	if err != nil {
		return "", 0, err
	}
	recipe, err := tpch.CometRecipe(string(page))
	if err != nil {
		return "", 0, err
	}
	sizes := []string{"spark.executor.memory", "spark.memory.offHeap.size", "spark.executor.memoryOverhead"}
	for line := range strings.Lines(recipe) {
		if f := strings.Fields(line); len(f) == 2 && slices.Contains(sizes, f[0]) {
			size, err := config.ParseMemoryMiB(f[1])
			if err != nil {
				return "", 0, fmt.Errorf("%s in %s: %w", f[0], tpch.CometPage, err)
			}
			totalMiB += size
		}
	}
	classPath, err := tpch.CometClassPath() // stock Spark runs on the same home
	if err != nil {
		return "", 0, err
	}
	path, recipe = filepath.Join(dir, "comet.conf"), recipe+classPath
	return path, totalMiB, os.WriteFile(path, []byte(recipe), 0o644)
}

func usedComet(r *tpch.Result) error {
	for _, q := range slices.Concat(r.Rounds...) {
		if !q.Comet {
			return fmt.Errorf("the plan of query %d has no Comet operator", q.Number)
		}
	}
	return usedArchives(r)
}

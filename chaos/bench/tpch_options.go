package bench

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/chaos/internal/tpch"
)

// Parts of an executor's command line.
const (
	thresholdOption = "-XX:Tier4"
	loanAgentOption = "-javaagent:"
)

// heapOption matches the options that a worker gives to an elastic heap, except its agent and
// Spark's pool size.
var heapOption = regexp.MustCompile(`^-Xm[sx]|^-XX:(GCTimeRatio|M..HeapFreeRatio|MaxDirectMemorySize)=`)

func tpchOptionsRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withTPCH(ctx, b.Release, false, func(t *tpchBench) error {
		variants, err := t.optionVariants()
		if err != nil {
			return err
		}
		if err := t.measure(ctx, variants, b.TPCHRounds, appQueries); err != nil {
			return err
		}
		lines = slices.Concat(wholeApplication(0)[:2], lateRounds(b.TPCHRounds, 0)[:2]).compare(variants)
		return nil
	})
	return lines, err
}

// optionVariants returns variants that each differ from the defaults in one respect, and then the
// defaults.
func (t *tpchBench) optionVariants() ([]*tpchVariant, error) {
	command := t.warmUp.Executors[0].Command
	if !strings.Contains(command, loanAgentOption) {
		return nil, errors.New("memory borrowing is off on the worker; it needs permission to create cgroups")
	}
	variant := func(name string, check func(*tpch.Result) error, properties ...string) *tpchVariant {
		v := &tpchVariant{name: name, side: t.firesteel, check: check}
		for _, property := range properties {
			v.options = append(v.options, "--conf", property)
		}
		return v
	}
	const java = "spark.executor.extraJavaOptions="
	variants := []*tpchVariant{
		variant("no compiler thresholds", executorOptions(loanAgentOption, thresholdOption),
			java+"-XX:+TieredCompilation"),
		variant("fixed heap", executorOptions(thresholdOption, "GCTimeRatio"),
			"spark.executorEnv.FIRESTEEL_MEMORY_BURST=1"),
	}
	// A worker adds no heap option to a JVM that has its own, so these variants repeat the worker's
	// other options.
	for _, omitted := range []string{"-Xms", "GCTimeRatio", "HeapFreeRatio"} {
		if !strings.Contains(command, omitted) {
			continue
		}
		variants = append(variants, variant("no "+omitted, executorOptions(thresholdOption, omitted),
			java+heapOptionsWithout(command, omitted), fmt.Sprint("spark.testing.memory=", 1<<30)))
	}
	return append(variants, variant("huge pages", usedHugePages, java+"-XX:+UseTransparentHugePages"),
		variant("defaults", executorOptions(thresholdOption, "UseTransparentHugePages"))), nil
}

// heapOptionsWithout returns the heap options of a command that do not contain a text. Spark
// rejects -Xmx, so that option gets its other name.
func heapOptionsWithout(command, omitted string) string {
	options := slices.DeleteFunc(strings.Fields(command), func(option string) bool {
		return !heapOption.MatchString(option) || strings.Contains(option, omitted)
	})
	return strings.ReplaceAll(strings.Join(options, " "), "-Xmx", "-XX:MaxHeapSize=")
}

// executorOptions returns a check that the executor has an archive and one option, and lacks
// another.
func executorOptions(with, without string) func(*tpch.Result) error {
	return func(r *tpch.Result) error {
		command := r.Executors[0].Command
		if !strings.Contains(command, with) || strings.Contains(command, without) {
			return fmt.Errorf("the executor must run with %s and without %s: %s", with, without, command)
		}
		return executorUsedArchive(r)
	}
}

func usedHugePages(r *tpch.Result) error {
	if r.Executors[0].HugePagesMiB == 0 {
		return errors.New("the executor has no huge pages; set /sys/kernel/mm/transparent_hugepage/enabled to madvise")
	}
	return executorUsedArchive(r)
}

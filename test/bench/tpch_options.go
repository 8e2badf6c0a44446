package bench

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/test/bench/tpch"
)

// Parts of an executor's command line.
const (
	thresholdOption = "-XX:Tier4"
	loanAgentOption = "-javaagent:"
)

// noBorrowing is the property that keeps an executor from borrowing memory.
const noBorrowing = "spark.executorEnv.FIRESTEEL_MEMORY_BURST=1"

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
		lines = slices.Concat(wholeApplication(0), lateRounds(b.TPCHRounds, 0)).compare(variants)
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
		variant("no executor thresholds", executorOptions(loanAgentOption, thresholdOption),
			java+"-XX:+TieredCompilation"),
		variant("no driver thresholds", driverLacksThresholds, "spark.driver.extraJavaOptions=-XX:+TieredCompilation"),
		variant("fixed heap", executorOptions(thresholdOption, "GCTimeRatio"), noBorrowing),
	}
	// A worker adds no heap option to a JVM that has its own, so these variants repeat the worker's
	// other options. None has the agent; the first differs in nothing else.
	for _, omitted := range []string{"javaagent", "-Xms", "GCTimeRatio", "HeapFreeRatio"} {
		if !strings.Contains(command, omitted) {
			continue
		}
		variants = append(variants, variant("no "+omitted, executorOptions(thresholdOption, omitted),
			java+heapOptionsWithout(command, omitted), fmt.Sprint("spark.testing.memory=", 1<<30)))
	}
	variants = append(variants, variant("huge pages", usedHugePages, java+"-XX:+UseTransparentHugePages"))
	variants = slices.DeleteFunc(variants, func(v *tpchVariant) bool {
		return !slices.ContainsFunc(strings.Split(t.TPCHVariants, ","), func(part string) bool {
			return strings.Contains(v.name, part)
		})
	})
	if len(variants) == 0 {
		return nil, fmt.Errorf("%w: no variant matches -tpch-variants %s", ErrOptions, t.TPCHVariants)
	}
	return append(variants, variant("defaults", executorOptions(thresholdOption, "UseTransparentHugePages"))), nil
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
		return usedArchives(r)
	}
}

func driverLacksThresholds(r *tpch.Result) error {
	if strings.Contains(r.Driver.Command, thresholdOption) {
		return fmt.Errorf("the driver must run without %s: %s", thresholdOption, r.Driver.Command)
	}
	return usedArchives(r)
}

func usedHugePages(r *tpch.Result) error {
	if r.Executors[0].HugePagesMiB == 0 {
		return errors.New("the executor has no huge pages; set /sys/kernel/mm/transparent_hugepage/enabled to madvise")
	}
	return usedArchives(r)
}

package driverspec

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

// resourceChecks has the sizes and core counts of a driver and its executors.
var resourceChecks = []struct {
	key   string
	check func(string) error
}{
	{appconf.DriverMemoryKey, isHeapSize}, {appconf.ExecutorMemoryKey, isHeapSize},
	{"spark.driver.memoryOverhead", isSignedSize}, {"spark.executor.memoryOverhead", isSignedSize},
	{"spark.driver.maxResultSize", isSignedSize}, {"spark.executor.pyspark.memory", isSignedSize},
	{appconf.MemoryOffHeapSizeKey, isSignedSize},
	{appconf.DriverCoresKey, isCount(0)}, {appconf.ExecutorCoresKey, isCount(1)},
	{appconf.CoresMaxKey, isCount(math.MinInt32)},
}

// CheckResources returns an error that names the first size or core count that Spark could not use. Values
// that refer to variables are not checked.
func CheckResources(properties map[string]string) error {
	for _, c := range resourceChecks {
		v, set := properties[c.key]
		if !set || strings.Contains(v, "${") || placeholder.MatchString(v) {
			continue
		}
		if err := c.check(strings.TrimSpace(v)); err != nil {
			return fmt.Errorf("%s is %.70q: %w", c.key, v, err)
		}
	}
	return nil
}

var binarySuffix = regexp.MustCompile(`(?i)([kmgtp])ib?\s*$`)

// plainSize rewrites the suffixes that only recent Spark versions accept, such as Gi and GiB, as g.
func plainSize(v string) string { return binarySuffix.ReplaceAllString(v, "$1") }

func isHeapSize(v string) error {
	if isMemory(plainSize(v)) != nil {
		return errors.New("use a whole number with k, m, g or t, such as 512m or 2g")
	}
	return nil
}

func isSignedSize(v string) error { return isHeapSize(strings.TrimPrefix(v, "-")) }

func isCount(minimum int64) func(string) error {
	return func(v string) error {
		if n, err := strconv.ParseInt(v, 10, 32); err != nil || n < minimum {
			return errors.New("use a positive whole number of cores")
		}
		return nil
	}
}

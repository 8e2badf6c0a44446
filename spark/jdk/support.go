package jdk

import (
	"fmt"
	"slices"
	"strings"
)

// SupportedBy returns the feature releases of Java that a Spark version supports, in ascending order
// ("Spark runs on Java ..." in the overview of its manual). It returns none for an unknown version.
func SupportedBy(spark string) []int {
	switch n := numbers(spark); {
	case n[0] < 3:
		return nil
	case n[0] == 3:
		return []int{8, 11, 17}
	case n[0] == 4 && n[1] < 2:
		return []int{17, 21}
	}
	return []int{17, 21, 25}
}

// newestKnownSpark is the last feature release whose manual SupportedBy follows. Later ones may
// support newer versions of Java.
var newestKnownSpark = []int{4, 3}

// Problem is a reason not to use a runtime.
type Problem struct {
	Text, Advice string
	Fatal        bool // Spark cannot start, or must not
}

// Err returns the problem with its advice as an error, or nil for nil.
func (p *Problem) Err() error {
	if p == nil {
		return nil
	}
	return fmt.Errorf("%s; %s", p.Text, p.Advice)
}

// CheckSpark returns why a Spark version does not support the runtime at a path. It returns nil if
// it does, or if that is unknown.
func (r Runtime) CheckSpark(path, spark string) *Problem {
	major, supported, version := r.Major(), SupportedBy(spark), numbers(spark)
	if major == 0 || supported == nil || slices.Contains(supported, major) {
		return nil
	}
	last := len(supported) - 1
	if major > supported[last] && slices.Compare(version[:2], newestKnownSpark) > 0 {
		return nil
	}
	advice := fmt.Sprintf("install the latest update of Java %d, and set JAVA_HOME for the worker or in this Spark's "+
		"conf/spark-env.sh", supported[last])
	if major < supported[0] {
		return &Problem{Fatal: true, Advice: advice,
			Text: fmt.Sprintf("Spark %s needs Java %d or newer, and %s is Java %d", spark, supported[0], path, major)}
	}
	others := strings.ReplaceAll(strings.Trim(fmt.Sprint(supported[:last]), "[]"), " ", ", ")
	return &Problem{Advice: advice, Text: fmt.Sprintf("Spark %s supports Java %s and %d, and %s is Java %d", spark,
		others, supported[last], path, major)}
}

// CheckDefects returns how the runtime at a path is known to corrupt data, or nil. In 25.0.0 to 25.0.2,
// G1 corrupts arrays that native code is using, as zstd does (JDK-8377811, luben/zstd-jni issue 377).
func (r Runtime) CheckDefects(path string) *Problem {
	n := numbers(r.Version)
	hasFaultyG1 := !r.OpenJ9 && n[0] == 25 && n[1] == 0 && n[2] < 3
	if !hasFaultyG1 {
		return nil
	}
	return &Problem{Fatal: true, Advice: "upgrade to Java 25.0.3 or newer",
		Text: fmt.Sprintf("%s is %v, whose default garbage collector G1 can corrupt zstd-compressed data, such as "+
			"Parquet and ORC files", path, r)}
}

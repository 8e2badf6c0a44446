package sparksuites

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/firesteel/firesteel/test/harness/spark"
)

// result is the outcome of one suite of one release.
type result struct {
	suite    Suite
	release  spark.Release
	tests    []test
	err      error    // the suite did not run to its end
	unstable []string // tests that passed when they ran once more
	original []string // tests that fail with Spark's own Master and Worker too
	faults   []string // clusters that did not end in order or left processes behind
	clusters int
	kills    int
	took     time.Duration
}

// unexplained returns the failed tests without an Exception.
func (r result) unexplained() []string {
	var names []string
	for _, t := range r.tests {
		if t.failure() != "" && r.suite.reason(r.release, t.Name) == "" {
			names = append(names, t.Name)
		}
	}
	return names
}

// defects returns the tests that failed twice and pass with Spark's own Master and Worker.
func (r result) defects() []test {
	names := r.unexplained()
	return slices.DeleteFunc(slices.Clone(r.tests), func(t test) bool {
		return !slices.Contains(names, t.Name) || slices.Contains(r.unstable, t.Name) ||
			slices.Contains(r.original, t.Name)
	})
}

// failed reports whether the suite shows a defect of Firesteel.
func (r result) failed() bool { return r.err != nil || len(r.defects()) > 0 || len(r.faults) > 0 }

func (r result) counts() (passed, failed, excepted, skipped int) {
	failed = len(r.defects())
	for _, t := range r.tests {
		switch {
		case t.Skipped != nil:
			skipped++
		case t.failure() == "", slices.Contains(r.unstable, t.Name):
			passed++
		}
	}
	return passed, failed, len(r.tests) - passed - failed - skipped, skipped
}

// String returns a line about the progress.
func (r result) String() string {
	passed, failed, excepted, _ := r.counts()
	return fmt.Sprintf("%s, Spark %s: %d passed, %d failed, %d known exceptions; %d clusters, %d leaders killed, %v",
		r.suite.Name, r.release.Version, passed, failed, excepted, r.clusters, r.kills, r.took.Round(time.Second))
}

// printTable prints a line for each suite, then every test that did not pass, with the reason.
func printTable(out io.Writer, all []result) {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "\nSpark\tpassed\tfailed\texceptions\tskipped\tclusters\tleaders killed\t  suite")
	var sum [6]int
	for _, r := range all {
		passed, failed, excepted, skipped := r.counts()
		row := [6]int{passed, failed, excepted, skipped, r.clusters, r.kills}
		for i, n := range row {
			sum[i] += n
		}
		name := r.suite.Name
		if r.err != nil {
			name += " (did not end)"
		}
		printRow(table, r.release.Version, row, name)
	}
	printRow(table, "", sum, "all")
	_ = table.Flush() // as any print to out
	for _, r := range all {
		r.printExceptions(out)
	}
}

func printRow(table io.Writer, release string, n [6]int, name string) {
	fmt.Fprintf(table, "%s\t%d\t%d\t%d\t%d\t%d\t%d\t  %s\n", release, n[0], n[1], n[2], n[3], n[4], n[5], name)
}

func (r result) printExceptions(out io.Writer) {
	if !r.failed() && len(r.unexplained()) == 0 && !slices.ContainsFunc(r.tests,
		func(t test) bool { return t.failure() != "" }) {
		return
	}
	fmt.Fprintf(out, "\n%s, Spark %s:\n", r.suite.Name, r.release.Version)
	if r.err != nil {
		fmt.Fprintf(out, "  FAILED: %s\n", short(r.err.Error()))
	}
	for _, fault := range r.faults {
		fmt.Fprintf(out, "  FAILED: a cluster did not end in order: %s\n", short(fault))
	}
	for _, t := range r.tests {
		reason := r.suite.reason(r.release, t.Name)
		switch {
		case t.failure() == "":
		case reason != "":
			fmt.Fprintf(out, "  exception: %q: %s\n", t.Name, reason)
		case slices.Contains(r.unstable, t.Name):
			fmt.Fprintf(out, "  unstable: %q passed when it ran once more, after: %.200s\n", t.Name, t.failure())
		case slices.Contains(r.original, t.Name):
			fmt.Fprintf(out, "  exception: %q fails with Spark's own Master and Worker too: %.200s\n", t.Name,
				t.failure())
		default:
			fmt.Fprintf(out, "  FAILED: %q: %s\n", t.Name, t.failure())
		}
	}
}

// short shortens each line of a text: the command line of an executor can have 30,000 characters.
func short(text string) string {
	const most = 300
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if len(line) > most {
			lines[i] = line[:most] + "..."
		}
	}
	return strings.Join(lines, "\n")
}

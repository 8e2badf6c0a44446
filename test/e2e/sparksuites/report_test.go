package sparksuites

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/spark"
)

// junit is what scalatest 3.2 writes for a suite with one test of each kind.
const junit = `<?xml version="1.0" encoding="UTF-8" ?>
<testsuite errors="0" failures="2" hostname="h" name="org.apache.spark.S" tests="4" time="1.5" timestamp="2026-12-17T09:00:00">
  <properties><property name="a" value="b"/></properties>
  <testcase name="passes" classname="org.apache.spark.S" time="1.25"></testcase>
  <testcase name="is ignored" classname="org.apache.spark.S" time="0.0"><skipped/></testcase>
  <testcase name="fails &quot;here&quot;" classname="org.apache.spark.S" time="0.1">
    <failure message="1 did not equal 2" type="class org.scalatest.exceptions.TestFailedException">stack</failure>
  </testcase>
  <testcase name="is known" classname="org.apache.spark.S" time="0.1"><failure message="" type="x">stack</failure></testcase>
  <system-out><![CDATA[]]></system-out>
</testsuite>
`

func testResult(t *testing.T) result {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "TEST-org.apache.spark.S.xml"), []byte(junit), 0o644); err != nil {
		t.Fatal(err)
	}
	tests, err := readResults(dir)
	if err != nil {
		t.Fatal(err)
	}
	s := Suite{Name: "S", Exceptions: map[string]Exception{"is known": {Reason: "for a reason", Majors: []int{3}}}}
	return result{suite: s, release: spark.Release{Version: "3.5.9"}, tests: tests, kills: 7}
}

func TestResultCountsWhatFailed(t *testing.T) {
	r := testResult(t)
	if passed, failed, excepted, skipped := r.counts(); passed != 1 || failed != 1 || excepted != 1 || skipped != 1 {
		t.Errorf("passed %d, failed %d, exceptions %d, skipped %d; want 1 of each", passed, failed, excepted, skipped)
	}
	if want := []string{`fails "here"`}; !slices.Equal(r.unexplained(), want) || !r.failed() {
		t.Errorf("unexplained %q, failed %v; want %q, true", r.unexplained(), r.failed(), want)
	}
	r.original = []string{`fails "here"`}
	if r.failed() {
		t.Error("a test that fails with Spark's own cluster too counts as a failure of Firesteel")
	}
	r.original, r.unstable = nil, r.original
	if passed, _, _, _ := r.counts(); r.failed() || passed != 2 {
		t.Errorf("a test that passes the second time: %d passed, failed %v; want 2, false", passed, r.failed())
	}
	r.release.Version = "4.3.0"
	if !r.failed() {
		t.Error("an exception for Spark 3 applies to Spark 4")
	}
}

func TestSuiteWithoutResultsOrWithFaultsFails(t *testing.T) {
	for _, r := range []result{{err: errSuiteAborted}, {faults: []string{"a process is left"}}} {
		if !r.failed() {
			t.Errorf("%+v counts as passed", r)
		}
	}
}

func TestTableNamesEachExceptionWithItsReason(t *testing.T) {
	r := testResult(t)
	var out strings.Builder
	printTable(&out, []result{r, {suite: Suite{Name: "Hangs"}, err: errors.New("it hangs")}})
	for _, want := range []string{`"is known": for a reason`, `FAILED: "fails \"here\"": 1 did not equal 2`,
		"Hangs (did not end)", "FAILED: it hangs"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the table does not say %q:\n%s", want, &out)
		}
	}
}

func TestUnknownSuiteIsRefused(t *testing.T) {
	if _, err := choose([]string{"NoSuite"}); err == nil || !strings.Contains(err.Error(), "DistributedSuite") {
		t.Errorf("error %v; want one that names the suites there are", err)
	}
	if chosen, err := choose(nil); err != nil || len(chosen) != len(Suites) {
		t.Errorf("%d suites chosen, %v; want all", len(chosen), err)
	}
}

package main

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
)

const (
	// ciMinutes is the time for the gate and the suites in CI.
	ciMinutes = 40
	unlimited = math.MaxInt
)

// touch is the changed file that concerns a suite most closely.
type touch struct {
	suite     *suite
	file      string
	closeness int
}

// Between these values, closeness is the number of elements in a guarded path, plus supportsTests.
const (
	untouched     = 0
	supportsTests = 1 // a helper or test data, in the package of the suite's tests
	declaresTests = math.MaxInt
)

// choose returns the names of the touched suites that fit into some minutes, and reports all touched
// suites. It uses the durations in the plan, so that every host makes the same choice.
func (p *plan) choose(report io.Writer, c change, minutes int) (names []string) {
	var chosen, leftOut strings.Builder
	for _, t := range p.touches(c.files) {
		switch s := t.suite; {
		case s.manual:
			fmt.Fprintf(&leftOut, "  "+suiteRow, s.name, s.minutes, t.file+" (manual)")
		case s.minutes > minutes:
			fmt.Fprintf(&leftOut, "  "+suiteRow, s.name, s.minutes, t.file)
		default:
			fmt.Fprintf(&chosen, "  "+suiteRow, s.name, s.minutes, t.file)
			names, minutes = append(names, s.name), minutes-s.minutes
		}
	}
	fmt.Fprintf(report, "Files changed %s: %d\n", c.description, len(c.files))
	fmt.Fprintf(report, "Touched suites that are selected:\n%s", cmp.Or(chosen.String(), "  none\n"))
	if leftOut.Len() > 0 {
		fmt.Fprintf(report, "Touched suites that are left out; run one with \"scripts/test SUITE\":\n%s", &leftOut)
	}
	return names
}

// touches returns the suites that files touch: the closest first, and otherwise in the plan's order.
func (p *plan) touches(files []string) (all []touch) {
	hasTests := map[string]bool{}
	for _, d := range p.tests {
		hasTests[d.file] = true
	}
	for _, s := range p.suites {
		closest := touch{suite: s}
		for _, file := range files {
			if n := p.closeness(s, file, hasTests[file]); n > closest.closeness {
				closest.file, closest.closeness = file, n
			}
		}
		if closest.closeness != untouched {
			all = append(all, closest)
		}
	}
	slices.SortStableFunc(all, func(a, b touch) int { return cmp.Compare(b.closeness, a.closeness) })
	return all
}

// closeness rates how directly a file concerns a suite. hasTests says whether it declares any test.
func (p *plan) closeness(s *suite, file string, hasTests bool) int {
	n := untouched
	for _, t := range testsOf(s) {
		if p.tests[t].file == file {
			return declaresTests
		}
		if !hasTests && contains(t.dir, file) {
			n = supportsTests
		}
	}
	// A test file cannot affect the tests of another package, but a phase may run it.
	hasPhase := slices.ContainsFunc(s.steps, func(s step) bool { return s.phase != "" })
	if strings.HasSuffix(file, "_test.go") && !hasPhase {
		return n
	}
	for _, guard := range s.guards {
		if contains(guard, file) {
			n = max(n, supportsTests+len(strings.Split(guard, "/")))
		}
	}
	return n
}

// contains reports whether a path is a file or one of its parent directories.
func contains(path, file string) bool { return strings.HasPrefix(file+"/", path+"/") }

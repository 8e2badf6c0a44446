// Command skips lists the tests that were skipped in the output of go test -json, and fails if one of
// them is not allowed to be.
//
//	skips [-short] [-strict] LIST JSON-FILE...
//
// Each line of LIST has a package, a regular expression for whole test names, and the reason.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

const (
	module = "github.com/firesteel/firesteel/"
	// longTest is the message with which tests leave themselves to the suites of scripts/test.
	longTest = "long test"
)

func main() {
	short := flag.Bool("short", false, "ignore tests that were skipped as a "+longTest)
	strict := flag.Bool("strict", false, "fail if a skipped test is not listed")
	flag.Parse()
	unlisted, err := run(os.Stdout, flag.Args(), *short)
	if err == nil && *strict && unlisted > 0 {
		err = fmt.Errorf("%d skipped tests are not in %s: make them run, or list them with a reason", unlisted,
			flag.Arg(0))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "skips:", err)
		os.Exit(1)
	}
}

// run prints the skipped tests, and returns how many of them are not listed.
func run(w io.Writer, files []string, short bool) (unlisted int, err error) {
	if len(files) == 0 {
		return 0, errors.New("usage: skips [-short] [-strict] LIST JSON-FILE")
	}
	allowed, err := readList(files[0])
	if err != nil {
		return 0, err
	}
	tests := outcomes{}
	for _, file := range files[1:] {
		if err := tests.read(file); err != nil {
			return 0, fmt.Errorf("read %s: %w", file, err)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(tests)) {
		t := tests[name]
		if !t.skipped || t.ran || short && t.message == longTest {
			continue
		}
		if i := slices.IndexFunc(allowed, func(a allowance) bool { return a.tests.MatchString(name) }); i >= 0 {
			fmt.Fprintf(w, "listed      %s: %s\n", name, allowed[i].reason)
			continue
		}
		unlisted++
		fmt.Fprintf(w, "NOT LISTED  %s: %s\n", name, t.message)
	}
	return unlisted, nil
}

// allowance is a line of the list.
type allowance struct {
	tests  *regexp.Regexp // matches "package test"
	reason string
}

func readList(file string) (all []allowance, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	for i, line := range strings.Split(string(text), "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if len(words) < 3 {
			return nil, fmt.Errorf("%s:%d: want a package, a test and a reason", file, i+1)
		}
		tests, err := regexp.Compile("^" + regexp.QuoteMeta(words[0]) + " (" + words[1] + ")$")
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
		all = append(all, allowance{tests, strings.Join(words[2:], " ")})
	}
	return all, nil
}

// outcome is what happened to a test in all runs.
type outcome struct {
	skipped, ran bool
	message      string // the last one that it logged
}

// outcomes are indexed by "package test".
type outcomes map[string]outcome

var logLine = regexp.MustCompile(`^\s+\S+\.go:\d+: (.*)`)

func (o outcomes) read(file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	for events := json.NewDecoder(f); events.More(); {
		var e struct{ Action, Package, Test, Output string }
		if err := events.Decode(&e); err != nil {
			return err
		}
		if e.Test == "" {
			continue
		}
		name := strings.TrimPrefix(e.Package, module) + " " + e.Test
		t := o[name]
		t.skipped = t.skipped || e.Action == "skip"
		t.ran = t.ran || e.Action == "pass" || e.Action == "fail"
		if m := logLine.FindStringSubmatch(e.Output); m != nil {
			t.message = m[1]
		}
		o[name] = t
	}
	return nil
}

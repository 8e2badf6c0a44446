package interfaces

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

const (
	module = "github.com/firesteel/firesteel"
	root   = "../../.." // of this tree
)

// comparisons has a function for each kind of interface. It describes the incompatible changes since
// the previous release.
var comparisons = map[string]func(*testing.T) []string{
	"commands":  compareCommands,
	"settings":  compareSettings,
	"metrics":   compareMetrics,
	"api":       compareAPI,
	"responses": compareResponses,
	"json":      compareJSON,
	"protos":    compareProtos,
	"task":      compareTask,
}

// TestInterfaces fails for each incompatible change that is not listed as intended, and for each
// entry of that list that matches no change.
func TestInterfaces(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	files(t, root, ".go") // go test caches a result until a directory that the test has listed changes
	steps := intendedBreaks(t)
	var (
		mu        sync.Mutex
		all       []string
		completed int
	)
	t.Cleanup(func() {
		if completed < len(comparisons) {
			return // an entry may belong to a comparison that did not run
		}
		for _, entry := range unusedEntries(steps, all) {
			t.Errorf("entry of %s matches no change: %s", breaksFile, entry)
		}
	})
	for name, compare := range comparisons {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			changes := compare(t)
			if unlisted := unlistedChanges(steps, changes); len(unlisted) > 0 {
				t.Errorf("incompatible changes since %s; undo them, or list them with an upgrade step in %s:\n%s",
					previous, breaksFile, strings.Join(unlisted, "\n"))
			}
			mu.Lock()
			defer mu.Unlock()
			all = append(all, changes...)
			completed++
		})
	}
}

// set is a set of descriptions of what a version offers.
type set map[string]bool

// removed describes the elements of old that today lacks. It fails if old is empty, because the
// comparison would then check nothing.
func removed(t *testing.T, old, today set) (changes []string) {
	t.Helper()
	if len(old) == 0 {
		t.Fatal("nothing was found in the release")
	}
	t.Logf("compared %d elements", len(old))
	for element := range old {
		if !today[element] {
			changes = append(changes, element+": removed")
		}
	}
	return changes
}

// run runs a program in dir and returns its standard output. Exit codes other than 0 and those in
// allowed fail the test.
func run(t *testing.T, dir string, command []string, allowed ...int) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir = dir
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil && !slices.Contains(allowed, cmd.ProcessState.ExitCode()) {
		t.Fatalf("%s: %v\n%s%s", strings.Join(command, " "), err, out, &stderr)
	}
	return string(out)
}

// readFile returns the content of a file in a source tree.
func readFile(t *testing.T, source, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(source, name))
	check(t, err)
	return string(content)
}

func lines(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

package compat

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	module = "github.com/firesteel/firesteel"
	root   = "../.." // of this tree
)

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

func lines(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
}

// exceptions returns the entries of a list in testdata. A missing list has none.
func exceptions(t *testing.T, name string) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return slices.DeleteFunc(lines(string(text)), func(line string) bool { return strings.HasPrefix(line, "#") })
}

// covered matches the changes that an entry of a list accepts. An entry is the start of a change's
// description, and "..." in it stands for any text.
func covered(entry string) *regexp.Regexp {
	pattern := strings.ReplaceAll(regexp.QuoteMeta(entry), `\.\.\.`, ".*")
	return regexp.MustCompile("^" + pattern + `($|[ .,:])`)
}

// expectOnlyAccepted fails for each incompatible change that the lists of its kind do not accept, and
// for each entry in the release's own list that accepts nothing.
func expectOnlyAccepted(t *testing.T, kind string, r release, changes []string) {
	t.Helper()
	list := kind + "-" + string(r) + ".txt"
	left := slices.Sorted(slices.Values(changes))
	accept := func(entry string) bool {
		before := len(left)
		left = slices.DeleteFunc(left, covered(entry).MatchString)
		return len(left) < before
	}
	for _, entry := range exceptions(t, list) {
		if !accept(entry) {
			t.Errorf("testdata/%s has an obsolete entry: %s", list, entry)
		}
	}
	for _, entry := range exceptions(t, kind+".txt") {
		accept(entry)
	}
	if len(left) > 0 {
		t.Errorf("incompatible changes since %s; restore these, or list them with a reason in testdata/%s:\n%s",
			r, list, strings.Join(left, "\n"))
	}
}

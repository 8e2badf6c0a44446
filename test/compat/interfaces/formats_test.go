package interfaces

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestFrozenFormats compares what pins the state formats in the tests of fsm and master: the lists of stored
// texts, and the recorded logs and data directories. Those tests would accept a rewritten file.
func TestFrozenFormats(t *testing.T) {
	t.Parallel()
	const frozenTexts = "released-texts.txt"
	pins := func(t *testing.T, source string) set {
		return recordedStates(t, source, storedTexts(t, source, frozenTexts, "reason-codes.txt"))
	}
	// A release has the formats of all earlier ones.
	old := recorded(t, "formats", func() set { return withLateLogs(pins(t, previousSource(t)), pins(t, root)) })
	expectPinnedLogs(t, old)
	changes := removed(t, old, pins(t, root))
	for text := range storedTexts(t, root, frozenTexts) {
		if !old[text] {
			changes = append(changes, text+": added to "+frozenTexts)
		}
	}
	if len(changes) > 0 {
		slices.Sort(changes)
		t.Errorf("released state formats have changed since %s; undo this, and use the next format:\n%s",
			previous, strings.Join(changes, "\n"))
	}
}

// withLateLogs adds the logs of the formats that were released without them. They must be recorded before any further
// change of package fsm.
func withLateLogs(released, present set) set {
	all := strings.Join(slices.Sorted(maps.Keys(released)), "\n")
	for pin := range present {
		m := regexp.MustCompile(`^fsm/testdata/(format-\d+)\.json\.gz`).FindStringSubmatch(pin)
		if m != nil && strings.Contains(all, "master/testdata/"+m[1]+"/") && !strings.Contains(all, m[0]) {
			released[pin] = true
		}
	}
	return released
}

// expectPinnedLogs fails if a released format has a data directory, but no logs. TestKeptLogs
// requires none for the newest format, because it cannot tell whether that is released.
func expectPinnedLogs(t *testing.T, pins set) {
	t.Helper()
	all := strings.Join(slices.Sorted(maps.Keys(pins)), "\n")
	for _, m := range regexp.MustCompile(`master/testdata/(format-\d+)/state\.json`).FindAllStringSubmatch(all, -1) {
		if logs := "fsm/testdata/" + m[1] + ".json.gz"; !strings.Contains(all, logs) {
			t.Errorf("%s not found in the release: record it before the release commit", logs)
		}
	}
}

// storedTexts returns the texts in lists of fsm/testdata, without the declarations, which may be renamed.
func storedTexts(t *testing.T, source string, lists ...string) set {
	t.Helper()
	texts := set{}
	for _, name := range lists {
		for _, line := range lines(readFile(t, source, "fsm/testdata/"+name)) {
			if _, quoted, _ := strings.Cut(line, " "); !strings.HasPrefix(line, "#") {
				texts["stored text "+quoted] = true
			}
		}
	}
	return texts
}

var recordedState = regexp.MustCompile(`^(fsm|master)/testdata/(format|legacy)-`)

// recordedStates adds the names and digests of the files with recorded states to a set, and returns it.
func recordedStates(t *testing.T, source string, into set) set {
	t.Helper()
	tree := os.DirFS(source)
	for _, dir := range []string{"fsm/testdata", "master/testdata"} {
		check(t, fs.WalkDir(tree, dir, func(name string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !recordedState.MatchString(name) {
				return err
			}
			content, err := fs.ReadFile(tree, name)
			into[fmt.Sprintf("%s with SHA-256 %x", name, sha256.Sum256(content))] = true
			return err
		}))
	}
	return into
}

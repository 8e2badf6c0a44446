package interfaces

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const breaksFile = "test/compat/interfaces/testdata/breaks.txt"

// upgradeStep is a phrase of the changelog, with the entries for the changes that it covers.
type upgradeStep struct {
	phrase  string
	entries []string
}

// parseBreaks parses the list of intended breaks, whose first lines describe the format.
func parseBreaks(text string) ([]upgradeStep, error) {
	var steps []upgradeStep
	for _, line := range lines(text) {
		content := strings.TrimSpace(line)
		phrase, isStep := strings.CutPrefix(content, "step: ")
		indented := !strings.HasPrefix(line, content)
		switch {
		case content == "" || strings.HasPrefix(content, "#"):
		case isStep:
			steps = append(steps, upgradeStep{phrase: phrase})
		case indented && len(steps) > 0:
			last := &steps[len(steps)-1]
			last.entries = append(last.entries, content)
		default:
			return nil, fmt.Errorf(`invalid line %q: want "step: PHRASE", or an indented change below one`, line)
		}
	}
	for _, step := range steps {
		if len(step.entries) == 0 {
			return nil, fmt.Errorf("step without a change: %q", step.phrase)
		}
	}
	return steps, nil
}

func intendedBreaks(t *testing.T) []upgradeStep {
	t.Helper()
	steps, err := parseBreaks(readFile(t, root, breaksFile))
	if err != nil {
		t.Fatalf("%s: %v", breaksFile, err)
	}
	return steps
}

// entryPattern matches the changes that an entry covers.
func entryPattern(entry string) *regexp.Regexp {
	pattern := strings.ReplaceAll(regexp.QuoteMeta(entry), `\.\.\.`, ".*")
	return regexp.MustCompile("^" + pattern + `($|[ :]|\.$)`)
}

// unlistedChanges returns the changes that no step covers, sorted and without duplicates.
func unlistedChanges(steps []upgradeStep, changes []string) []string {
	unlisted := slices.Compact(slices.Sorted(slices.Values(changes)))
	for _, step := range steps {
		for _, entry := range step.entries {
			unlisted = slices.DeleteFunc(unlisted, entryPattern(entry).MatchString)
		}
	}
	return unlisted
}

// unusedEntries returns the entries that cover none of the changes.
func unusedEntries(steps []upgradeStep, changes []string) (unused []string) {
	for _, step := range steps {
		for _, entry := range step.entries {
			if !slices.ContainsFunc(changes, entryPattern(entry).MatchString) {
				unused = append(unused, entry)
			}
		}
	}
	return unused
}

// missingSteps returns the phrases that the newest section of a changelog lacks. Line breaks and
// indentation do not matter.
func missingSteps(steps []upgradeStep, changelog string) (missing []string) {
	_, sections, _ := strings.Cut(changelog, "\n## ")
	newest, _, _ := strings.Cut(sections, "\n## ")
	for _, step := range steps {
		if !strings.Contains(oneLine(newest), oneLine(step.phrase)) {
			missing = append(missing, step.phrase)
		}
	}
	return missing
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

func TestChangelogHasUpgradeSteps(t *testing.T) {
	t.Parallel()
	for _, phrase := range missingSteps(intendedBreaks(t), readFile(t, root, "CHANGELOG.md")) {
		t.Errorf("upgrade step not found in the newest section of CHANGELOG.md: %q; %s quotes it", phrase, breaksFile)
	}
}

func TestListOfBreaks(t *testing.T) {
	t.Parallel()
	steps, err := parseBreaks(`# A comment.
step: Use the new key
  JSON key doubt
  setting spark.a
step: Call the new method
  proto RPC_NO_DELETE ... "Standing"
`)
	check(t, err)
	changes := []string{
		"JSON key doubt of Worker: removed",
		"JSON key doubts of status: removed",
		"setting spark.a.b: removed",
		`proto RPC_NO_DELETE Previously present RPC "Standing" on service "Quorum" was deleted.`,
	}
	const changelog = "# Changelog\n\n## 2.0\n\n### Steps\n\n- Use the\n  new key.\n\n## 1.0\n\nCall the new method.\n"
	expect := func(what string, got, want []string) {
		if !slices.Equal(got, want) {
			t.Errorf("%s = %q, want %q", what, got, want)
		}
	}
	expect("unlisted changes", unlistedChanges(steps, changes), changes[1:3])
	expect("unused entries", unusedEntries(steps, changes), []string{"setting spark.a"})
	expect("missing steps", missingSteps(steps, changelog), []string{"Call the new method"})

	for _, invalid := range []string{"  JSON key a", "step: Do it", "step: Do it\nJSON key a", "step: \n  JSON key a"} {
		if _, err := parseBreaks(invalid); err == nil {
			t.Errorf("parseBreaks(%q) succeeded, want an error", invalid)
		}
	}
}

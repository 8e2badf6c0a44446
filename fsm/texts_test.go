package fsm

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const (
	releasedTextsFile = "testdata/released-texts.txt"
	reasonCodesFile   = "testdata/reason-codes.txt"
)

// Texts that Apply stores, or returns in a result, are part of the state and its digest. If two
// releases worded one differently, their masters would diverge during a rolling upgrade.
func TestStoredTexts(t *testing.T) {
	t.Parallel()
	pinned := append(readTexts(t, releasedTextsFile), readTexts(t, reasonCodesFile)...)
	source := loadSource(t)
	for _, problem := range compareTexts(pinned, source.storedTexts(t, nil)) {
		t.Error(problem)
	}

	for _, edit := range []struct{ name, old, new, want string }{
		{"message of an executor", `at the application's request"`, `on request"`, "changed or removed"},
		{"argument of a helper", `decommissioned before it ran"`, `drained"`, "changed or removed"},
		{"format", `"worker %s does not run it"`, `"%s does not run it"`, "changed or removed"},
		{"error variable", `"the token has expired"`, `"token expired"`, "changed or removed"},
		{"name printed by fmt", `"administrator", RoleWorker`, `"admin", RoleWorker`, "changed or removed"},
		{"audit action", `"completed clear"`, `"clear"`, "changed or removed"},
		{"package history", `" was frozen"`, `" hung"`, "changed or removed"},
		{"new text", `t.history.AddFailover(f)`, `f.Reason += "new"; t.history.AddFailover(f)`, "reason code"},
	} {
		edited := source.storedTexts(t, func(b []byte) []byte {
			return bytes.ReplaceAll(b, []byte(edit.old), []byte(edit.new))
		})
		if got := strings.Join(compareTexts(pinned, edited), "\n"); !strings.Contains(got, edit.want) {
			t.Errorf("%s: replacing %s is reported as %q, want %q", edit.name, edit.old, got, edit.want)
		}
	}
}

func TestReasonCodesAreNotSentences(t *testing.T) {
	t.Parallel()
	twoWords := regexp.MustCompile(`\pL\pL\S*\s+\S*\pL\pL`)
	for _, code := range readTexts(t, reasonCodesFile) {
		if twoWords.MatchString(code.text) {
			t.Errorf("%s: %s is prose; store a reason code with arguments, and render it outside fsm",
				reasonCodesFile, code)
		}
	}
}

// storedText is a constant that can reach the state, and the declaration that contains it.
type storedText struct{ decl, text string }

func (s storedText) String() string { return s.decl + " " + strconv.Quote(s.text) }

// renamed turns the names of declarations in the frozen files into their present names.
var renamed = strings.NewReplacer("ServiceConnect", "ConnectServer", "ServiceHistory", "HistoryServer", "Service",
	"Server", "Worker.capacity", "Worker.Capacity",
	"RegisterNative", "RegisterTaskApp", "continueNative", "continueTaskApp", "NoteHoldEnd", "NoteFenceEnd")

func readTexts(t *testing.T, path string) (texts []storedText) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(b)) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		decl, quoted, _ := strings.Cut(line, " ")
		text, err := strconv.Unquote(quoted)
		if err != nil {
			t.Fatalf("%s: invalid line %s: %v", path, line, err)
		}
		texts = append(texts, storedText{renamed.Replace(decl), text})
	}
	return texts
}

// compareTexts returns one message for each difference between the pinned texts and the source.
func compareTexts(pinned, found []storedText) (problems []string) {
	added := slices.Clone(found)
	var missing []storedText
	for _, p := range pinned {
		if i := slices.Index(added, p); i >= 0 {
			added = slices.Delete(added, i, i+1)
		} else {
			missing = append(missing, p)
		}
	}
	for _, m := range missing {
		if i := slices.IndexFunc(added, func(a storedText) bool { return a.text == m.text }); i >= 0 {
			problems = append(problems, fmt.Sprintf("stored text moved to %s: %s\n"+
				"If the same commands still store it, update the declaration's name in testdata.", added[i].decl, m))
			added = slices.Delete(added, i, i+1)
			continue
		}
		problems = append(problems, fmt.Sprintf("stored text changed or removed: %s\n"+
			"Released state formats are frozen: restore it, and reword it where it is displayed.", m))
	}
	for _, a := range added {
		problems = append(problems, fmt.Sprintf("new stored text: %s\n"+
			"Store a reason code with arguments in a new format version, and render it outside fsm. "+
			"If this is such a code, add the line above to %s.", a, reasonCodesFile))
	}
	return problems
}

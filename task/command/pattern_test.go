package command

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/testtool"
	"pgregory.net/rapid"
)

// TestGlobAsBash compares random patterns with bash.
func TestGlobAsBash(t *testing.T) {
	bash, dir := testtool.Path(t, "bash"), t.TempDir()
	names := []string{"a", "b", "A", "1", "ab", "a1", "1a", "a-", "-", "]", "!", "^", "a]", ".a", "a.b", "a b", "é",
		"€", "aé", "*", "a*", `\`, "_"}
	for _, name := range names {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	atoms := rapid.SampledFrom([]string{"*", "*", "?", "?", "a", "1", ".", `\*`, `\ `, `\\`, `\.`, "[ab]", "[!a]",
		"[^a]", "[]a]", "[!]]", "[a-]", "[-a]", "[a-c]", "[c-a]", "[!é]", `[\]]`, `[\!a]`, "[a!]", "[.]", "[*]",
		"[[:digit:]]", "[[:alpha:]]", "[![:lower:]]", "[[:upper:][:digit:]_]", "[[:punct:]]", "[[:space:]]",
		"[[:alnum:]-]", "[[:xdigit:]]", "[[=a=]b]", "[[.-.]]"}) // bash misreads [[=a=]] before another bracket
	rapid.Check(t, func(t *rapid.T) {
		pattern := strings.Join(rapid.SliceOfN(atoms, 1, 3).Draw(t, "atoms"), "")
		cmd := exec.Command(bash, "-O", "nullglob", "-c",
			"for f in "+pattern+`; do if [ -f "$f" ]; then echo "$f"; fi; done`)
		cmd.Dir, cmd.Env = dir, []string{"LC_ALL=C.UTF-8"}
		out, err := cmd.Output()
		if err != nil {
			t.Fatal(err)
		}
		want := strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' })
		got, err := Glob(dir, pattern)
		got = slices.DeleteFunc(got, func(name string) bool { return !slices.Contains(names, name) }) // . and ..
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("%.80s: got %q, %v; bash has %q", pattern, got, err, want)
		}
	})
}

func FuzzPattern(f *testing.F) {
	for _, seed := range []string{"*[!é]", "[[:digit:]]*", "[[:nope:]]", `a\`, "[", "[]-a]", "[\xff]"} {
		f.Add(seed, "é1")
	}
	f.Fuzz(func(t *testing.T, pattern, name string) {
		if err := CheckPattern(pattern); err != nil && !errors.Is(err, filepath.ErrBadPattern) {
			t.Errorf("error for %q = %v, want ErrBadPattern", pattern, err)
		}
		Covers(pattern, name)
	})
}

package job

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/testtool"
)

var (
	samplePaths = []string{
		"a.b/c.d.e", "a", "/", "//x", "a.b/", ".x", "a/.x", "", "a//b/", "a.b/c", "/x", "/x/", "a b/c d.e f",
		"x'y", "{}", "{#}.{.}", "a..", "../b.c", "./", "x.tar.gz",
	}
	everyString = "{}:{.}:{/}:{//}:{/.}:{#}:{:{}}:{x}"
)

func TestReplace(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"{}": "in/a.b.wav", "{.}": "in/a.b", "{/}": "a.b.wav", "{//}": "in", "{/.}": "a.b", "{#}": "7",
		"out/{/.}.flac": "out/a.b.flac", "none": "none", "{": "{", "{{}}": "{in/a.b.wav}", "{%}": "{%}",
	} {
		if got := replace(text, "in/a.b.wav", 7); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
		if varies(text) != (strings.Contains(text, "{}") || got(text)) {
			t.Errorf("%s: varies is %t", text, varies(text))
		}
	}
}

func got(text string) bool { return replace(text, "\x00", 7) != text }

// TestReplaceAsParallel compares all replacement strings with GNU parallel's.
func TestReplaceAsParallel(t *testing.T) {
	t.Parallel()
	args := append([]string{"--will-cite", "-k", "-j1", "echo " + everyString, ":::"}, samplePaths...)
	cmd := exec.Command(testtool.Path(t, "parallel"), args...)
	cmd.Env = append(cmd.Environ(), "HOME="+t.TempDir())
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	if len(lines) != len(samplePaths) {
		t.Fatalf("%d lines of %d inputs", len(lines), len(samplePaths))
	}
	for i, input := range samplePaths {
		if got := replace(everyString, input, i+1); got != lines[i] {
			t.Errorf("%q: got %q, parallel says %q", input, got, lines[i])
		}
	}
}

func TestShellWords(t *testing.T) {
	t.Parallel()
	args := []string{"a", "", "b c", "x'y", "$HOME", "*", "--k=v,w", "é", "a\nb"}
	text := shellWords(args)
	out, err := exec.Command("sh", "-c", `printf '%s\0' `+text).Output()
	if want := strings.Join(args, "\x00") + "\x00"; err != nil || string(out) != want {
		t.Errorf("%s: the shell reads %q, %v", text, out, err)
	}
}

package job

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func all(t *testing.T, words []string, stdin string) ([]string, int, error) {
	t.Helper()
	in, err := OpenInputs(words, strings.NewReader(stdin))
	if err != nil {
		return nil, 0, err
	}
	var out []string
	for text, err := range in.All() {
		if err != nil {
			return out, in.Total, err
		}
		out = append(out, text)
	}
	return out, in.Total, nil
}

func TestInputs(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{"list": "\ufeffa b\r\n\r\nc\n\n  d\nlast", "a[1].wav": "", "b.wav": ""} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		words []string
		want  []string
		total int
	}{
		{[]string{"1..3"}, []string{"1", "2", "3"}, 3},
		{[]string{"3..-1..2"}, []string{"3", "1", "-1"}, 3},
		{[]string{"08..10"}, []string{"08", "09", "10"}, 3},
		{[]string{"0..10..5"}, []string{"0", "5", "10"}, 3},
		{[]string{"red", "1..2", "v1..2"}, []string{"red", "1", "2", "v1..2"}, 4},
		{[]string{"-", "x"}, []string{"one", "two"}, -1},
		{[]string{"@" + dir + "/list"}, []string{"a b", "c", "  d", "last"}, 4},
		{[]string{dir + "/*.wav"}, []string{dir + "/a[1].wav", dir + "/b.wav"}, 2},
		{[]string{dir + "/a[1].wav"}, []string{dir + "/a[1].wav"}, 1},
	} {
		got, total, err := all(t, c.words, "one\n\ntwo\n")
		if c.words[0] == "-" {
			c.want = append(c.want, "x")
		}
		if err != nil || total != c.total || !slices.Equal(got, c.want) {
			t.Errorf("%q: got %q, total %d, %v", c.words, got, total, err)
		}
	}
	for word, want := range map[string]string{
		dir + "/*.mp3": "no file matches", "@" + dir + "/none": "no such file", "@" + dir: "not a file",
		"1..99999999999999999999": "invalid range", "1..5..0": "invalid range", "1..9999999999999": "too many",
		"[a": "syntax error",
	} {
		if _, _, err := all(t, []string{word}, ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", word, err, want)
		}
	}
	for text, want := range map[string]string{strings.Repeat("x", 1<<20): "line 1 of the standard input exceeds",
		"a\nb\x00c\n": "line 2 of the standard input contains a NUL byte"} {
		if _, _, err := all(t, []string{"-"}, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// TestMillionInputs: a list is read while the job runs, not kept.
func TestMillionInputs(t *testing.T) {
	path := filepath.Join(t.TempDir(), "list")
	var text strings.Builder
	for i := range 1_000_000 {
		fmt.Fprintf(&text, "/data/input/%08d.wav\n", i)
	}
	if err := os.WriteFile(path, []byte(text.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	text.Reset()
	runtime.GC()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	in, err := OpenInputs([]string{"@" + path}, nil)
	if err != nil || in.Total != 1_000_000 {
		t.Fatalf("%d inputs, %v", in.Total, err)
	}
	n := 0
	for range in.All() {
		if n++; n == 500_000 {
			runtime.GC()
			runtime.ReadMemStats(&after)
		}
	}
	if used := int64(after.HeapAlloc) - int64(before.HeapAlloc); n != 1_000_000 || used > 2<<20 {
		t.Errorf("%d inputs, %d bytes in memory", n, used)
	}
}

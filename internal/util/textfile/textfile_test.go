package textfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"
)

var encodings = map[string]string{
	"UTF-8":              "a=ö\n",
	"UTF-8 with a mark":  "\xef\xbb\xbfa=ö\n",
	"Latin-1":            "a=\xf6\n",
	"UTF-16LE":           "a\x00=\x00\xf6\x00\n\x00",
	"UTF-16LE with mark": "\xff\xfea\x00=\x00\xf6\x00\n\x00",
	"UTF-16BE":           "\x00a\x00=\x00\xf6\x00\n",
	"UTF-16BE with mark": "\xfe\xff\x00a\x00=\x00\xf6\x00\n",
}

func TestDecode(t *testing.T) {
	for name, raw := range encodings {
		if got := Decode([]byte(raw)); got != "a=ö\n" {
			t.Errorf("%s: got %q", name, got)
		}
	}
	if got := Decode([]byte("# gr\xf6\xdfe\na=ö")); got != "# größe\na=ö" {
		t.Errorf("a Latin-1 comment changes the UTF-8 lines: %q", got)
	}
}

func FuzzDecode(f *testing.F) {
	for _, raw := range encodings {
		f.Add([]byte(raw))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		if got := Decode(raw); !utf8.ValidString(got) {
			t.Errorf("%q is decoded to invalid UTF-8: %q", raw, got)
		}
	})
}

func TestRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(encodings["UTF-16LE with mark"]), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := Read(path); string(got) != "a=ö\n" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := Read("/dev/zero"); !errors.Is(err, ErrTooLarge) || !strings.Contains(err.Error(), "/dev/zero") {
		t.Errorf("endless input: got %v", err)
	}
}

package textfile

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"
)

const sample = "a=ö\n"

var accepted = map[string]string{
	"UTF-8":                sample,
	"UTF-8 with a mark":    "\xef\xbb\xbfa=ö\n",
	"UTF-16LE with a mark": "\xff\xfea\x00=\x00\xf6\x00\n\x00",
	"UTF-16BE with a mark": "\xfe\xff\x00a\x00=\x00\xf6\x00\n",
}

func TestDecode(t *testing.T) {
	for name, raw := range accepted {
		if got, err := Decode([]byte(raw)); string(got) != sample || err != nil {
			t.Errorf("%s: Decode = %q, %v; want %q", name, got, err, sample)
		}
		got, err := io.ReadAll(NewReader(iotest.OneByteReader(strings.NewReader(raw))))
		if string(got) != sample || err != nil {
			t.Errorf("%s: stream = %q, %v; want %q", name, got, err, sample)
		}
	}
	for raw, want := range map[string]string{"": "", "\xff\xfe": "", "ö": "ö", "\ufffd": "\ufffd",
		"\ufeff\ufffd": "\ufffd", "\xff\xfe\x3d\xd8\x00\xde": "😀"} {
		if got, err := Decode([]byte(raw)); string(got) != want || err != nil {
			t.Errorf("Decode(%q) = %q, %v; want %q", raw, got, err, want)
		}
	}
}

func TestOtherEncodingsAreReported(t *testing.T) {
	for name, c := range map[string]struct {
		raw           string
		line          int
		lenientPasses bool
	}{
		"Latin-1":                 {raw: "a\nb=\xf6\n", line: 2, lenientPasses: true},
		"Windows-1252":            {raw: "a\r\n\r\n5 \x80", line: 3, lenientPasses: true},
		"Mac OS Roman":            {raw: "a\r\x9a\r", line: 2, lenientPasses: true},
		"UTF-16LE without a mark": {raw: "a\x00\n\x00", line: 1},
		"UTF-16BE without a mark": {raw: "\x00a\x00\n", line: 1},
		"UTF-16 after UTF-8":      {raw: "a\nb\x00\n\x00", line: 2},
		"truncated UTF-16":        {raw: "\xff\xfea\x00\n\x00b", line: 2},
		"lone surrogate":          {raw: "\xff\xfe\x3d\xd8a\x00", line: 1},
		"UTF-32":                  {raw: "\xff\xfe\x00\x00a\x00\x00\x00", line: 1},
	} {
		want := fmt.Sprintf("line %d: invalid text encoding: convert the text to UTF-8", c.line)
		if _, err := Decode([]byte(c.raw)); !errors.Is(err, ErrEncoding) || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: error = %v, want %s", name, err, want)
		}
		got, err := DecodeLenient([]byte(c.raw))
		if c.lenientPasses && (string(got) != c.raw || err != nil) {
			t.Errorf("%s: DecodeLenient = %q, %v; want the same bytes", name, got, err)
		}
		if !c.lenientPasses && !errors.Is(err, ErrEncoding) {
			t.Errorf("%s: error of DecodeLenient = %v, want ErrEncoding", name, err)
		}
	}
	if _, err := Decode([]byte("\xef\xbb\xbf\xf6")); !errors.Is(err, ErrEncoding) {
		t.Errorf("error for Latin-1 after a mark = %v, want ErrEncoding", err)
	}
}

// readerFunc is a function as an io.Reader.
type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

func TestShortFirstLineIsNotDelayed(t *testing.T) {
	later := readerFunc(func([]byte) (int, error) {
		t.Error("the reader waits for the second line")
		return 0, io.EOF
	})
	if got, err := NewReader(io.MultiReader(strings.NewReader("1\n"), later)).ReadString('\n'); got != "1\n" {
		t.Errorf("first line = %q, %v; want 1", got, err)
	}
}

func FuzzDecode(f *testing.F) {
	for _, raw := range accepted {
		f.Add([]byte(raw))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		got, err := Decode(raw)
		if err == nil && !utf8.Valid(got) {
			t.Errorf("%q is decoded to invalid UTF-8: %q", raw, got)
		}
		hasReplacement := strings.Contains(string(got), "\ufffd") && !strings.Contains(string(raw), "\ufffd")
		if err == nil && hasReplacement {
			t.Errorf("%q is decoded with a replacement character: %q", raw, got)
		}
	})
}

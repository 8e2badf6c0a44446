package job

import (
	"runtime"
	"slices"
	"strings"
	"testing"
)

func TestRowThatEqualsTheHeaderIsReported(t *testing.T) {
	t.Parallel()
	var rows, warnings []string
	l, err := openList("words", strings.NewReader("word\nvine\nword\nzoo\n"), Format{Header: true},
		func(message string) { warnings = append(warnings, message) })
	if err == nil {
		err = l.each(func(row string) bool { rows = append(rows, row); return true })
	}
	if err != nil || !slices.Equal(rows, []string{"vine", "zoo"}) || len(warnings) != 1 ||
		!strings.Contains(warnings[0], "equal to its header") {
		t.Errorf("got %q with the warnings %q, %v", rows, warnings, err)
	}
}

// readList returns the inputs of a list.
func readList(text string, format Format) (inputs []string, err error) {
	l, err := openList("names", strings.NewReader(text), format, func(string) {})
	if err != nil {
		return nil, err
	}
	err = l.each(func(input string) bool {
		inputs = append(inputs, input)
		return true
	})
	return inputs, err
}

func TestListInAnotherEncodingIsRejected(t *testing.T) {
	t.Parallel()
	const want = "line 2 of names: invalid text encoding: convert the text to UTF-8"
	for _, text := range []string{"a\ncaf\xe9\n", "\xff\xfea\x00\n\x00\x3d\xd8b\x00"} {
		if _, err := readList(text, Format{}); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("error for %q = %v, want %s", text, err, want)
		}
	}
}

func TestFileNamesAreArbitraryBytes(t *testing.T) {
	t.Parallel()
	if got, err := readList("caf\xe9\x00", Format{Null: true}); !slices.Equal(got, []string{"caf\xe9"}) {
		t.Errorf("inputs with -0 = %q, %v; want the same bytes", got, err)
	}
	if runtime.GOOS != "linux" {
		t.Skip("the file system may require Unicode")
	}
	path := writeFile(t, t.TempDir()+"/caf\xe9", "")
	if got, err := readList(path+"\n", Format{}); !slices.Equal(got, []string{path}) {
		t.Errorf("inputs = %q, %v; want %q", got, err, path)
	}
}

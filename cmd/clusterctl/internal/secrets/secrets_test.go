package secrets

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestValueInInvalidUTF16IsRejected(t *testing.T) {
	for _, input := range []string{"p\x00w\x00", "\xff\xfep\x00w"} {
		_, err := ReadValue(t.Context(), "-", strings.NewReader(input), io.Discard)
		if err == nil || !strings.Contains(err.Error(), "line 1: invalid text encoding") {
			t.Errorf("error for %q = %v, want an invalid encoding", input, err)
		}
	}
}

func TestReadValue(t *testing.T) {
	path := filepath.Join(t.TempDir(), "value")
	for input, want := range map[string]string{
		"pw": "pw", "pw\n": "pw", " pw \r\n": " pw ", "\ufeffpw\r\n": "pw", "\xff\xfep\x00w\x00\r\x00\n\x00": "pw",
		"a\nb\n": "a\nb\n", "a\r\nb": "a\r\nb", "\n": "", "caf\xe9\n": "caf\xe9",
	} {
		if err := os.WriteFile(path, []byte(input), 0o600); err != nil {
			t.Fatal(err)
		}
		for from, stdin := range map[string]string{"": input, "-": input, path: "ignored"} {
			got, err := ReadValue(t.Context(), from, strings.NewReader(stdin), io.Discard)
			if err != nil || string(got) != want {
				t.Errorf("%q from %q: got %q, %v; want %q", input, from, got, err, want)
			}
		}
	}
}

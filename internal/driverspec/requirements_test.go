package driverspec

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReadRequirements(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		files map[string]string
		want  string
		err   error
	}{
		"comments and continuations": {
			files: map[string]string{"r.txt": "# all\n\na==1 \\\n  --hash=sha256:0 # via b\nb @ https://h/b.zip#egg=b"},
			want:  "a==1   --hash=sha256:0\nb @ https://h/b.zip#egg=b",
		},
		"from Windows":            {files: map[string]string{"r.txt": "\ufeffa\r\nb\r\n"}, want: "a\nb"},
		"from PowerShell":         {files: map[string]string{"r.txt": "\xff\xfea\x00\r\x00\n\x00"}, want: "a"},
		"continuation at the end": {files: map[string]string{"r.txt": "a \\"}, want: "a"},
		"includes": {
			files: map[string]string{"r.txt": "-r sub/x.txt\n-r https://h/y.txt\nc",
				"sub/x.txt": "--requirement=y.txt\nb",
				"sub/y.txt": "a"},
			want: "a\nb\n-r https://h/y.txt\nc",
		},
		"paths on workers": {
			files: map[string]string{"r.txt": "-f /opt/wheels\n-e git+https://h/a#egg=a\n--extra-index-url x"},
			want:  "-f /opt/wheels\n-e git+https://h/a#egg=a\n--extra-index-url x"},
		"empty":           {files: map[string]string{"r.txt": "# nothing\n"}},
		"missing include": {files: map[string]string{"r.txt": "-r x.txt"}, err: fs.ErrNotExist},
		"cycle":           {files: map[string]string{"r.txt": "-r r.txt"}, err: ErrRequirements},
		"editable":        {files: map[string]string{"r.txt": "-e ."}, err: ErrRequirements},
		"local wheel":     {files: map[string]string{"r.txt": "./a.whl"}, err: ErrRequirements},
		"constraints":     {files: map[string]string{"r.txt": "-c c.txt"}, err: ErrRequirements},
		"binary":          {files: map[string]string{"r.txt": "PK\x03\x04\x00\x00"}, err: ErrRequirements},
		"too long": {files: map[string]string{"r.txt": strings.Repeat("a\n", MaxRequirements)},
			err: ErrRequirements},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			for name, text := range c.files {
				path := filepath.Join(dir, name)
				if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755),
					os.WriteFile(path, []byte(text), 0o644)); err != nil {
					t.Fatal(err)
				}
			}
			if got, err := ReadRequirements(filepath.Join(dir, "r.txt")); got != c.want || !errors.Is(err, c.err) {
				t.Errorf("got %q, %v; want %q, %v", got, err, c.want, c.err)
			}
		})
	}
}

// FuzzCleanRequirements: accepted text fits into an argument and an environment variable.
func FuzzCleanRequirements(f *testing.F) {
	f.Add("a==1 \\\n --hash=sha256:0 # b\r\n-r https://h/x\n-e .")
	f.Fuzz(func(t *testing.T, text string) {
		if got, err := CleanRequirements(text); err == nil && (len(got) > MaxRequirements ||
			strings.ContainsAny(got, "\x00\r")) {
			t.Errorf("%q became %q", text, got)
		}
	})
}

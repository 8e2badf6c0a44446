package driverspec

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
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
		"variables": {files: map[string]string{"r.txt": "-r ${DIR}/x.txt", "sub/x.txt": "a==${V}"},
			want: "a==${V}"},
		"empty":           {files: map[string]string{"r.txt": "# nothing\n"}},
		"missing include": {files: map[string]string{"r.txt": "-r x.txt"}, err: fs.ErrNotExist},
		"cycle":           {files: map[string]string{"r.txt": "-r r.txt"}, err: ErrRequirements},
		"editable":        {files: map[string]string{"r.txt": "-e ."}, err: ErrRequirements},
		"local wheel":     {files: map[string]string{"r.txt": "./a.whl"}, err: ErrRequirements},
		"constraints":     {files: map[string]string{"r.txt": "-c c.txt"}, err: ErrRequirements},
		"Latin-1":         {files: map[string]string{"r.txt": "a # caf\xe9"}, err: ErrRequirements},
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
			got, err := ReadRequirements(filepath.Join(dir, "r.txt"), func(string) string { return "sub" })
			if got != c.want || !errors.Is(err, c.err) {
				t.Errorf("got %q, %v; want %q, %v", got, err, c.want, c.err)
			}
		})
	}
}

// FuzzCleanRequirements: accepted text fits into an argument and an environment variable, and has
// no reference once it is resolved.
func FuzzCleanRequirements(f *testing.F) {
	f.Add("a==1 \\\n --hash=sha256:0 # b\r\n-r https://h/x\n-e .")
	f.Fuzz(func(t *testing.T, text string) {
		resolved, err := ResolveRequirements(text, map[string]string{"A": "$", "B": "{X}"},
			func(string) ([]byte, error) { return nil, nil })
		if got := strings.Join(resolved.Requirements, "\n"); err == nil &&
			reference.MatchString(strings.Join(logicalLines(got), "\n")) {
			t.Errorf("%q became %q, which an installer expands", text, got)
		}
		if got, err := CleanRequirements(text); err == nil && (len(got) > MaxRequirements ||
			strings.ContainsAny(got, "\x00\r")) {
			t.Errorf("%q became %q", text, got)
		}
	})
}

func TestRelativePaths(t *testing.T) {
	t.Parallel()
	for line, relative := range map[string]bool{
		"wheels/a-1-py3-none-any.whl": true, "a-1-py3-none-any.whl": true, "a-1.tar.gz[x] --hash=sha256:0": true,
		"libs/a": true, `wheels\a.whl`: true, "a @ wheels/a.whl": true, "a[x]@./a": true, "a @ file:a.whl": true,
		"file:a.whl": true, "~/a.whl": true, "-e file:a": true,
		"/opt/a.whl": false, "a @ file:///opt/a.whl": false, "a @ /opt/a": false, "git+https://t@h/a.git@v1": false,
		"a @ git+ssh://git@h/a": false, "zope.interface>=5": false, "a; platform_version == 'x/y'": false,
		"${WHEELS}/a.whl": false, "a @ ${URL}": false, "--require-hashes": false, "a --config-settings x=y/z": false,
	} {
		_, err := CleanRequirements(line)
		if (err != nil) != relative || relative && !strings.Contains(err.Error(), "relative path") {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestBindRequirements(t *testing.T) {
	t.Parallel()
	env := map[string]string{"A": "1", "B": "shell", "UNUSED": "2"}
	properties := map[string]string{appconf.PythonRequirementsKey: "a==${A} # ${UNUSED}\nb==${B}${lower}",
		RequirementsSecretKey + "B": "given"}
	err := BindRequirements(properties, func(name string) string { return env[name] })
	got := RequirementsValues(properties)
	if err != nil || !maps.Equal(got, map[string]string{"A": "1", "B": "given"}) {
		t.Errorf("got %v, %v", got, err)
	}
	err = BindRequirements(map[string]string{executorEnv + RequirementsVariable: "${C}"},
		func(string) string { return "" })
	if !errors.Is(err, ErrRequirements) || !strings.Contains(err.Error(), "variable C is not set") {
		t.Errorf("got %v", err)
	}
}

// An installer gets no reference to expand, and no file to include that could have one.
func TestResolveLeavesNothingToExpand(t *testing.T) {
	t.Parallel()
	values := map[string]string{"DOLLAR": "$", "NESTED": "s3kr1t${X}", "LINES": "s3kr1t\n-r /nosy",
		"OPTION": "-r /nosy", "SLASH": `s3kr1t$\`, "PATH": "s3kr1t/a.whl", "COMMENT": "# coding: utf-7"}
	read := func(place string) ([]byte, error) {
		return []byte(map[string]string{"/nosy": "-f https://h/${X}", "/loop": "-r loop"}[place]), nil
	}
	for _, text := range []string{
		"a==${X}", "a==${DOLLAR}{X}", "a==${NESTED}", "a==${LINES}", "${OPTION}", "a==${SLASH}\n{X}", "${PATH}",
		"${COMMENT}", "a==$\\\n{X}", "a==$\\\\\n\n{X}", "a==$\\\v{X}", `-f https://h/"$"{X}`, `-f https://h/$\{X}`,
		"-r /nosy", "-c/nosy", "--constraint=/nosy", "a\u2028-r /nosy", "--pre -r /nosy", "--requirem /nosy",
		"--cons=/nosy", `-"r" /nosy`, "-r /loop",
	} {
		got, err := ResolveRequirements(text, values, read)
		if !errors.Is(err, ErrRequirements) || strings.Contains(err.Error(), "s3kr1t") {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
	}
}

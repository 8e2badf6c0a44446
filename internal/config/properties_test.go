package config

import (
	"errors"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/lib/textfile"
)

func TestParseProperties(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name, text string
		want       map[string]string
	}{
		{"separators", "a=1\nb:2\nc 3\nd\t=\t4\ne", map[string]string{"a": "1", "b": "2", "c": "3", "d": "4", "e": ""}},
		{"spark style", "spark.master   spark://h:7077\n", map[string]string{"spark.master": "spark://h:7077"}},
		{"second separator belongs to the value", "a==1\nb= :2", map[string]string{"a": "=1", "b": ":2"}},
		{"comments and blanks", "# x=1\n  ! y=2\n\n   \nz=3", map[string]string{"z": "3"}},
		{"continuation", "a = one, \\\n   two\\\n\n#b=1", map[string]string{"a": "one, two"}},
		{"continuation is never a comment", "a=1\\\n#2", map[string]string{"a": "1#2"}},
		{"even backslashes do not continue", "a=1\\\\\nb=2", map[string]string{"a": `1\`, "b": "2"}},
		{"escapes", `k\=e\:y\ s = a\tb\u00e9\ud83d\ude00\q`, map[string]string{"k=e:y s": "a\tbé😀q"}},
		{"values are trimmed, line ends kept", "a=  x \t \nb=\\n x \\r", map[string]string{"a": "x", "b": "\n x \r"}},
		{"the last one counts", "a=1\na=2", map[string]string{"a": "2"}},
		{"line ends of all kinds", "a=1\r\nb=2\rc=3", map[string]string{"a": "1", "b": "2", "c": "3"}},
		{"backslash at the end", `a=1\`, map[string]string{"a": "1"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			got, err := ParseProperties(strings.NewReader(tt.text))
			if err != nil {
				t.Fatal(err)
			}
			if !maps.Equal(got, tt.want) {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestParsePropertiesRefusesBadInput(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"a=1\nb=\\u12", "a=1\nb=\\uzzzz", "a=1\n\\u+123=x"} {
		_, err := ParseProperties(strings.NewReader(text))
		if !errors.Is(err, ErrMalformed) || !strings.Contains(err.Error(), "line 2") {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func TestParsePropertiesInOtherEncodings(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"# gr\xf6\xdfe\na ö\n", "\ufeffa ö\r\n", "\xff\xfea\x00 \x00\xf6\x00"} {
		if got, err := ParseProperties(strings.NewReader(text)); err != nil || len(got) != 1 || got["a"] != "ö" {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
	}
	for _, text := range []string{"# \xf6\na \xf6", "\na\x00 \x00b\x00"} {
		_, err := ParseProperties(strings.NewReader(text))
		if !errors.Is(err, textfile.ErrEncoding) || !strings.HasPrefix(err.Error(), "line 2") {
			t.Errorf("error for %q = %v, want an invalid encoding in line 2", text, err)
		}
	}
}

func TestFilesOfSparkAreDecodedAsInSpark(t *testing.T) {
	var log strings.Builder
	previous := slog.Default()
	slog.SetDefault(slog.New(slog.NewTextHandler(&log, nil)))
	defer slog.SetDefault(previous)

	dir := t.TempDir()
	path := write(t, filepath.Join(dir, "spark-defaults.conf"), "# gr\xf6\xdfe\na ö\nb Q1 \x96 \x80\n")
	want := map[string]string{"a": "ö", "b": "Q1 \ufffd \ufffd"}
	if got, err := ReadPropertiesFile(path); err != nil || !maps.Equal(got, want) {
		t.Errorf("properties = %q, %v; want %q", got, err, want)
	}
	if got := log.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "file="+path+" line=3") {
		t.Errorf("log = %q, want one warning for line 3", got)
	}

	path = write(t, filepath.Join(dir, "java-opts"), "-Da=ö\n-Db=\xf6\n")
	if got, err := ReadJavaOpts(dir); err != nil || !slices.Equal(got, []string{"-Da=ö", "-Db=\ufffd"}) {
		t.Errorf("options = %q, %v; want ö and a replacement character", got, err)
	}
	if !strings.Contains(log.String(), "file="+path+" line=2") {
		t.Errorf("log = %q, want a warning for line 2 of java-opts", log.String())
	}
}

// Spark would ignore every property of such a file, including those of security.
func TestPropertiesFileInUTF16WithoutMarkIsRejected(t *testing.T) {
	t.Parallel()
	path := write(t, filepath.Join(t.TempDir(), "spark-defaults.conf"), "a\x00 \x00b\x00")
	_, err := ReadPropertiesFile(path)
	if !errors.Is(err, textfile.ErrEncoding) || !strings.Contains(err.Error(), path+": line 1") {
		t.Errorf("error = %v, want an invalid encoding in line 1", err)
	}
}

func FuzzParseProperties(f *testing.F) {
	for _, s := range []string{"a=1", "a\\", "\\u00e9", "\\ud83d\\ud", "a=\\\n", "= :"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		props, err := ParseProperties(strings.NewReader(text))
		if err == nil && props == nil {
			t.Fatal("neither properties nor an error")
		}
	})
}

func write(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestDefaultPropertiesFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	inConf := write(t, filepath.Join(dir, "conf", "spark-defaults.conf"), "")
	other := write(t, filepath.Join(dir, "other", "spark-defaults.conf"), "")
	for _, tt := range []struct {
		env  Env
		want string
	}{
		{Env{"SPARK_HOME": dir}, inConf},
		{Env{"SPARK_HOME": dir, "SPARK_CONF_DIR": filepath.Dir(other)}, other},
		{Env{"SPARK_HOME": dir, "SPARK_CONF_DIR": filepath.Join(dir, "empty")}, ""},
		{nil, ""},
	} {
		if got := DefaultPropertiesFile(tt.env); got != tt.want {
			t.Errorf("%v: got %q, want %q", tt.env, got, tt.want)
		}
	}
}

package setup

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/textfile"
)

// placeholders are the values in the package's files that stand for a choice of the administrator.
var placeholders = []string{"FIRESTEEL_MASTER_ID=m1", "MASTERS=spark://127.0.0.1:7077", "SPARK_HOMES=" + usualSparkHome}

var (
	// entry matches a comment, an assignment or any other line of an EnvironmentFile, see systemd.exec(5). A value
	// continues on the next line within quotes, and after a backslash.
	entry = regexp.MustCompile(
		`(?s)[ \t]*(\w+)[ \t]*=[ \t]*((?:'[^']*'|"(?:\\.|[^"\\])*")*(?:\\.|[^\r\n\\])*)|[^\r\n]+`)
	// valuePart matches a quoted part of a value, or its unquoted end.
	valuePart = regexp.MustCompile(`(?s)'([^']*)'|"((?:\\.|[^"\\])*)"|(.+)`)
	escaped   = regexp.MustCompile(`\\(?:\n|(.))`)
	plain     = regexp.MustCompile(`^[\w@%+=:,./-]*$`)
	special   = regexp.MustCompile("[\"\\\\$`]")
)

// envFile is master.conf or worker.conf.
type envFile struct {
	path, text string
	written    []string // see record.Written
}

func readEnvFile(path string, written []string) (*envFile, error) {
	text, err := textfile.ReadRaw(path)
	if err == nil && slices.Contains(text, 0) {
		err = fmt.Errorf("invalid encoding of %s: save it as UTF-8, which systemd requires", path)
	}
	return &envFile{path: path, text: string(text), written: written}, err
}

// find returns the position of a variable's effective value.
func (f *envFile) find(name string) (start, end int, found bool) {
	for _, m := range entry.FindAllStringSubmatchIndex(f.text, -1) {
		if m[2] >= 0 && f.text[m[2]:m[3]] == name {
			start, end, found = m[4], m[5], true
		}
	}
	return start, end, found
}

func (f *envFile) get(name string) (value string) {
	start, end, _ := f.find(name)
	for _, m := range valuePart.FindAllStringSubmatch(f.text[start:end], -1) {
		value += m[1] + escaped.ReplaceAllString(m[2]+strings.TrimSpace(m[3]), "$1")
	}
	return value
}

// edited returns the value of a variable if the administrator has set it, and otherwise "".
func (f *envFile) edited(name string) string {
	value := f.get(name)
	if slices.Contains(slices.Concat(placeholders, f.written), name+"="+value) {
		return ""
	}
	return value
}

// choose returns the value of a flag, or else an edited value. It is an error if they differ.
func (f *envFile) choose(name, flag, value string) (string, error) {
	edited := f.edited(name)
	if value != "" && edited != "" && value != edited {
		return "", fmt.Errorf("conflicting settings: %s is %q, but %s has %s=%q; remove one of them", flag, value,
			f.path, name, edited)
	}
	return cmp.Or(value, edited), nil
}

// set changes or appends one value, and keeps all other text.
func (f *envFile) set(name, value string) {
	if !plain.MatchString(value) {
		value = `"` + special.ReplaceAllString(value, `\$0`) + `"`
	}
	if start, end, found := f.find(name); found {
		f.text = f.text[:start] + value + f.text[end:]
	} else {
		f.text += "\n" + name + "=" + value + "\n"
	}
}

// replaceFile replaces the content of a file. It keeps the mode, and a symbolic link to the file.
func replaceFile(path, text string) error {
	info, err := os.Stat(path)
	if os.IsNotExist(err) {
		return atomicfile.Write(path, []byte(text), 0o644)
	}
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	if err != nil {
		return err
	}
	return atomicfile.Write(path, []byte(text), info.Mode().Perm())
}

// Package sparkenv runs Spark's conf/spark-env.sh as bin/load-spark-env.sh does: in the process of a
// daemon ([Daemon]), or in a child process to learn what it sets ([Load], [OfHome]).
package sparkenv

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/lib/textfile"
)

// Env holds environment variables by name.
type Env = map[string]string

const (
	homeVariable   = "SPARK_HOME"
	confVariable   = "SPARK_CONF_DIR"
	loadedVariable = "SPARK_ENV_LOADED"
)

// OwnDirVariable names Firesteel's own conf directory, whose files apply in addition to Spark's.
const OwnDirVariable = "FIRESTEEL_CONF_DIR"

// FirstHome returns the first directory of a comma-separated list, such as SPARK_HOME.
func FirstHome(homes string) string {
	first, _, _ := strings.Cut(homes, ",")
	return strings.TrimSpace(first)
}

// WithDirs returns a copy of env in which SPARK_HOME and SPARK_CONF_DIR are set as Spark's scripts set
// them. home is the default of SPARK_HOME; it may be empty.
func WithDirs(env Env, home string) Env {
	out := Env{}
	maps.Copy(out, env)
	if home := cmp.Or(FirstHome(env[homeVariable]), home); home != "" {
		out[homeVariable] = absolute(home)
		out[confVariable] = cmp.Or(env[confVariable], filepath.Join(absolute(home), "conf"))
	}
	return out
}

// absolute returns dir itself if the working directory is unknown.
func absolute(dir string) string {
	abs, _ := filepath.Abs(dir)
	return cmp.Or(abs, dir)
}

// ReadConfFile reads an optional file of a conf directory. It returns nil only if the file does not
// exist, see [Missing]. A file that cannot be read may hold security settings, so that is an error.
func ReadConfFile(path string) ([]byte, error) {
	if Missing(path) {
		return nil, nil
	}
	raw, err := textfile.ReadRaw(path)
	if errors.Is(err, textfile.ErrTooLarge) {
		return nil, fmt.Errorf("cannot read the Spark configuration: %w", err)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the Spark configuration: %w; give uid %d access to it, or "+
			"use another conf directory", err, os.Geteuid())
	}
	return raw, nil
}

// Missing reports whether a file of a conf directory does not exist. As in Spark, that includes a broken
// symbolic link, for which it logs a warning.
func Missing(path string) bool {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	if link, target := brokenLink(path); link != "" {
		WarnOnce("broken symbolic link in the Spark configuration, its settings do not apply", "link", link,
			"target", target, "hint", "restore the target, or remove the link")
	}
	return true
}

// CheckDefects returns an error for a directory, and for a broken symbolic link, of which [Missing] only
// warns. It is for the files that Spark does not skip: those of OwnDirVariable and of --properties-file.
func CheckDefects(path string) error {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return fmt.Errorf("cannot read the Spark configuration: %s is a directory; if it is a bind mount, check "+
			"that the source file exists", path)
	}
	if link, target := brokenLink(path); link != "" {
		return fmt.Errorf("cannot read the Spark configuration: %s is a broken symbolic link to %s; restore "+
			"its target, or remove the link", link, target)
	}
	return nil
}

func brokenLink(path string) (link, target string) {
	for _, link := range []string{path, filepath.Dir(path)} {
		target, notLink := os.Readlink(link)
		if _, err := os.Stat(link); notLink == nil && errors.Is(err, fs.ErrNotExist) {
			return link, target
		}
	}
	return "", ""
}

const scriptName = "spark-env.sh"

// script is a spark-env.sh that exists.
type script struct {
	path string
	text string
	// converted is its text if bash cannot read the file as it was saved (byte order mark, UTF-16, CR).
	converted []byte
	env       Env    // that it starts with
	advice    string // for errors
}

// find returns the spark-env.sh that Spark's scripts would run, or nil.
func find(env Env, home string) (*script, error) {
	given := WithDirs(env, home)
	if env[loadedVariable] != "" || given[confVariable] == "" {
		return nil, nil
	}
	given[loadedVariable] = "1"
	return open(given[confVariable], given, "fix it, or set SPARK_ENV_LOADED=1 to start without it")
}

// findOwn returns the spark-env.sh of Firesteel's own conf directory, or nil if there is none or if it is
// Spark's.
func findOwn(env Env, home string) (*script, error) {
	dir, spark := env[OwnDirVariable], WithDirs(env, home)[confVariable]
	if dir == "" || spark != "" && absolute(dir) == absolute(spark) {
		return nil, nil
	}
	if err := CheckDefects(filepath.Join(dir, scriptName)); err != nil {
		return nil, err
	}
	return open(dir, env, "fix it, or unset "+OwnDirVariable+" to start without it")
}

func open(dir string, env Env, advice string) (*script, error) {
	s := &script{path: absolute(filepath.Join(dir, scriptName)), env: env, advice: advice}
	raw, err := ReadConfFile(s.path)
	if raw == nil {
		return nil, err
	}
	text, err := textfile.DecodeLenient(raw)
	if err != nil {
		return nil, s.failed(err)
	}
	lineEnd := "\r\n"
	if !bytes.Contains(text, []byte("\n")) {
		lineEnd = "\r"
	}
	if text = bytes.ReplaceAll(text, []byte(lineEnd), []byte("\n")); !bytes.Equal(text, raw) {
		s.converted = text
	}
	s.text = string(text)
	err = checkSyntax(text, env)
	if syntax, ok := errors.AsType[*syntaxError](err); ok {
		err = s.tolerate(syntax)
	}
	if err != nil {
		return nil, s.failed(err)
	}
	return s, nil
}

// mayEnableExtglob matches a script that mentions the option, or sources another file.
var mayEnableExtglob = regexp.MustCompile(`(?m)^[^#\n]*extglob|(?:^|[;&|{]|\b(?:then|else|do)\s)\s*(?:\.|source)\s`)

// checkSyntax returns an error if bash would stop reading a script before its end. The exit status of
// sourcing it does not show that, because a valid script may end with a command that fails.
func checkSyntax(text []byte, env Env) error {
	args := []string{"-n"} // executes nothing, not even shopt
	if mayEnableExtglob.Match(text) || strings.Contains(env["BASHOPTS"], "extglob") {
		args = append(args, "-O", "extglob")
	}
	parse := func(suffix string) (string, error) {
		cmd := exec.Command("bash", args...)
		cmd.Env, cmd.Stdin = []string{"LC_ALL=C"}, strings.NewReader(string(text)+suffix)
		out, err := cmd.CombinedOutput()
		first, _, _ := strings.Cut(string(out), "\n") // the next line quotes the script, which may hold secrets
		return strings.TrimPrefix(first, "bash: "), err
	}
	message, err := parse("")
	if errors.Is(err, exec.ErrNotFound) {
		return fmt.Errorf("it is a bash script: %w", err)
	}
	if message == "" {
		return err
	}
	// Bash only warns of some errors, such as a here-document without an end. The warning is harmless
	// if bash still reaches a stray parenthesis after the last line.
	if err == nil {
		if _, stray := parse("\n\n)\n"); stray != nil {
			return nil
		}
	}
	syntax := &syntaxError{message: message}
	_, _ = fmt.Sscanf(message, "line %d:", &syntax.line) // it stays 0 for another wording
	return syntax
}

// syntaxError is bash's message about a script that it cannot parse.
type syntaxError struct {
	message string
	line    int // where bash noticed the error, at or after the start of the command; 0 if unknown
}

func (e *syntaxError) Error() string { return "invalid shell syntax: " + e.message }

func (s *script) failed(err error) error { return fmt.Errorf("load %s: %w; %s", s.path, err, s.advice) }

// tidy undoes in loaded what was set only for the script, or by bash. SPARK_HOME and SPARK_CONF_DIR
// are among that unless the script has changed them, because each process has a home of its own.
func tidy(loaded, given, before Env) {
	names := []string{"_", "PWD", "OLDPWD", "SHLVL"}
	for _, name := range []string{homeVariable, confVariable} {
		if loaded[name] == given[name] {
			names = append(names, name)
		}
	}
	for _, name := range names {
		delete(loaded, name)
		if value, was := before[name]; was {
			loaded[name] = value
		}
	}
}

// Parse returns the variables of a list of KEY=VALUE strings. The last of equal keys wins.
func Parse(environ []string) Env {
	env := make(Env, len(environ))
	for _, pair := range environ {
		if name, value, ok := strings.Cut(pair, "="); ok && name != "" {
			env[name] = value
		}
	}
	return env
}

// List returns KEY=VALUE strings in no particular order.
func List(env Env) []string {
	out := make([]string, 0, len(env))
	for name, value := range env {
		out = append(out, name+"="+value)
	}
	return out
}

package config

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/spark/sparkenv"
	"golang.org/x/text/encoding/unicode"
)

// HomeSetup is what the conf directory of a Spark home gives to the processes of that home.
type HomeSetup struct {
	Env Env // with SPARK_HOME and SPARK_CONF_DIR
	// Limits are bash commands that set the umask and resource limits; "" keeps those of the worker.
	Limits string
	Shell  string // the path of bash
	// JavaOpts are the options of the file java-opts, for accounts that may not read it.
	JavaOpts []string
}

// LoadHomeSetups returns the setups of Spark homes by their absolute paths. before and daemon are the
// worker's environments before and after its own spark-env.sh, which stands for that of SPARK_HOME,
// else for that of the first home. The scripts of the other homes are run here.
func LoadHomeSetups(ctx context.Context, before, daemon Env, homes []string) (map[string]HomeSetup, error) {
	setups := map[string]HomeSetup{}
	for _, home := range homes {
		own := sparkenv.WithDirs(before, homes[0])["SPARK_HOME"]
		dir, err := filepath.Abs(home)
		if err != nil {
			return nil, fmt.Errorf("find the Spark home %s: %w", home, err)
		}
		if _, done := setups[dir]; done {
			continue
		}
		loaded := sparkenv.Result{Env: daemon}
		if !sameDir(dir, own) {
			if loaded, err = sparkenv.OfHome(ctx, before, daemon, dir); err != nil {
				return nil, err
			}
		}
		setup := HomeSetup{Env: sparkenv.WithDirs(loaded.Env, ""), Limits: loaded.Limits}
		setup.Shell, _ = exec.LookPath("bash") // without it no script has run, so there are no Limits
		setup.Env["SPARK_HOME"] = dir
		if conf := loaded.Env["SPARK_CONF_DIR"]; conf == "" {
			setup.Env["SPARK_CONF_DIR"] = filepath.Join(dir, "conf")
		} else if setup.Env["SPARK_CONF_DIR"], err = filepath.Abs(conf); err != nil {
			return nil, fmt.Errorf("find SPARK_CONF_DIR: %w", err)
		}
		if setup.JavaOpts, err = readJavaOpts(setup.Env["SPARK_CONF_DIR"], skipMalformed); err != nil {
			return nil, err
		}
		setups[dir] = setup
	}
	return setups, nil
}

// sameDir reports whether two absolute paths lead to the same directory.
func sameDir(a, b string) bool {
	realA, errA := filepath.EvalSymlinks(a)
	realB, errB := filepath.EvalSymlinks(b)
	return a == b || errA == nil && errB == nil && realA == realB
}

// ReadJavaOpts returns the JVM options in the file java-opts of a conf directory, which Spark gives to
// every JVM. It is an error if the file exists and cannot be read.
func ReadJavaOpts(confDir string) ([]string, error) {
	return readJavaOpts(confDir, func(source, _ string, err error) error { return fmt.Errorf("%s: %w", source, err) })
}

// readJavaOpts skips a line that cannot be split into options, unless malformed returns an error for it.
func readJavaOpts(confDir string, malformed func(source, text string, err error) error) ([]string, error) {
	path := filepath.Join(confDir, "java-opts")
	raw, err := sparkenv.ReadConfFile(path)
	if err != nil {
		return nil, err
	}
	text, err := decodeAsSpark(raw, unicode.UTF8)
	if err != nil {
		return nil, fmt.Errorf("java options file %s: %w", path, err)
	}
	var options []string
	for i, line := range strings.Split(text, "\n") {
		warnOfReplacement(path, i+1, line)
		split, err := SplitOptions(line)
		if err != nil {
			if err := malformed("java options file "+path, line, err); err != nil {
				return nil, err
			}
		}
		options = append(options, split...)
	}
	return options, nil
}

// confDirOf returns SPARK_CONF_DIR, else the conf directory of SPARK_HOME, else "".
func confDirOf(env Env) string { return sparkenv.WithDirs(env, "")["SPARK_CONF_DIR"] }

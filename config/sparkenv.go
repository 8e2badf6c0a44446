package config

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// sourceScript runs the file $1 as bin/load-spark-env.sh does, and writes the environment that it
// leaves to descriptor 3.
const sourceScript = `_firesteel_env=$2; set -a; . "$1" 3>&-; set +a; exec "$_firesteel_env" -0 >&3`

// LoadSparkEnv returns the environment as spark-class hands it to Spark's daemons: with what
// conf/spark-env.sh sets, which wins over env. The file is a bash script in SPARK_CONF_DIR, else in
// the conf directory of SPARK_HOME, else in that of home; without one, env is returned as it is,
// and likewise where SPARK_ENV_LOADED is set. What the script prints goes to stderr. An error is
// one of running it: spark-class, too, ends where the script exits.
func LoadSparkEnv(ctx context.Context, env Env, home string) (Env, error) {
	if env.Get("SPARK_ENV_LOADED") != "" {
		return env, nil
	}
	given := maps.Clone(env)
	if given == nil {
		given = Env{}
	}
	if home := cmp.Or(firstOf(env.Get("SPARK_HOME")), home); home != "" {
		given["SPARK_HOME"] = home
		given["SPARK_CONF_DIR"] = cmp.Or(env.Get("SPARK_CONF_DIR"), filepath.Join(home, "conf"))
	}
	dir := given.Get("SPARK_CONF_DIR")
	if dir == "" {
		return env, nil
	}
	file, err := filepath.Abs(filepath.Join(dir, "spark-env.sh"))
	if err != nil {
		return nil, fmt.Errorf("find spark-env.sh in %s: %w", dir, err)
	}
	if st, err := os.Stat(file); err != nil || !st.Mode().IsRegular() {
		return env, nil
	}
	given["SPARK_ENV_LOADED"] = "1"
	loaded, err := source(ctx, file, given)
	if err != nil {
		return nil, fmt.Errorf("load %s: %w; fix it, or set SPARK_ENV_LOADED=1 to go on without it", file, err)
	}
	// Variables that were set for the script only are removed: executors have homes of their own.
	for _, name := range []string{"SPARK_HOME", "SPARK_CONF_DIR"} {
		if loaded.Get(name) == given.Get(name) {
			restore(loaded, env, name)
		}
	}
	for _, name := range []string{"_", "PWD", "OLDPWD", "SHLVL"} { // of bash
		restore(loaded, env, name)
	}
	return loaded, nil
}

// restore sets a variable to the value that it had before, or removes it.
func restore(env, before Env, name string) {
	delete(env, name)
	if value, was := before.Lookup(name); was {
		env[name] = value
	}
}

// firstOf returns the first of a list of directories: SPARK_HOME may name several.
func firstOf(homes string) string {
	first, _, _ := strings.Cut(homes, ",")
	return strings.TrimSpace(first)
}

// source runs a bash script and returns the environment after it.
func source(ctx context.Context, file string, env Env) (Env, error) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		return nil, fmt.Errorf("it is a bash script: %w", err)
	}
	printer, err := exec.LookPath("env")
	if err != nil {
		return nil, err
	}
	in, out, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer in.Close()
	cmd := exec.CommandContext(ctx, bash, "-c", sourceScript, "bash", file, printer)
	cmd.Env, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = env.List(), os.Stderr, os.Stderr, []*os.File{out}
	err = cmd.Start()
	out.Close()
	if err != nil {
		return nil, err
	}
	text, errRead := io.ReadAll(in)
	if err := errors.Join(cmd.Wait(), errRead); err != nil {
		return nil, err
	}
	if len(text) == 0 {
		return nil, errors.New("the script has called exit")
	}
	var list []string
	for v := range bytes.SplitSeq(text, []byte{0}) {
		list = append(list, string(v))
	}
	return EnvOf(list), nil
}

package config

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/spark/sparkenv"
)

// confDir makes <home>/conf/spark-env.sh, and returns both directories.
func confDir(t *testing.T, script string) (home, conf string) {
	t.Helper()
	home = t.TempDir()
	conf = filepath.Join(home, "conf")
	if err := os.Mkdir(conf, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(conf, "spark-env.sh"), []byte(script), 0o644); err != nil {
		t.Fatal(err)
	}
	return home, conf
}

func TestLoadSparkEnv(t *testing.T) {
	t.Parallel()
	home, conf := confDir(t, `#!/usr/bin/env bash
echo "a script may print"
SPARK_WORKER_MEMORY=2g
export SPARK_WORKER_CORES=${SPARK_WORKER_CORES:-3}
TEXT="two
lines = 2"
WHERE=$SPARK_CONF_DIR:$SPARK_HOME
unset GONE
set -- changed
false
`)
	path := os.Getenv("PATH")
	set := Env{"PATH": path, "SPARK_ENV_LOADED": "1", "SPARK_WORKER_MEMORY": "2g", "SPARK_WORKER_CORES": "3",
		"TEXT": "two\nlines = 2", "WHERE": conf + ":" + home}
	with := func(e Env, pairs ...string) Env {
		e = maps.Clone(e)
		for i := 0; i < len(pairs); i += 2 {
			e[pairs[i]] = pairs[i+1]
		}
		return e
	}
	for name, c := range map[string]struct {
		env  Env
		home string
		want Env
	}{
		"of the home given": {Env{"PATH": path}, home, set},
		"of SPARK_HOME":     {Env{"PATH": path, "SPARK_HOME": home}, "/elsewhere", with(set, "SPARK_HOME", home)},
		"of SPARK_CONF_DIR": {Env{"PATH": path, "SPARK_CONF_DIR": conf, "SPARK_HOME": "/x"}, home,
			with(set, "SPARK_CONF_DIR", conf, "SPARK_HOME", "/x", "WHERE", conf+":/x")},
		"over the rest": {Env{"PATH": path, "GONE": "1", "SPARK_WORKER_MEMORY": "9g", "SPARK_WORKER_CORES": "9",
			"PWD": "/p"}, home, with(set, "SPARK_WORKER_CORES", "9", "PWD", "/p")},
		"loaded before":    {Env{"SPARK_ENV_LOADED": "1", "A": "1"}, home, Env{"SPARK_ENV_LOADED": "1", "A": "1"}},
		"there is none":    {Env{"A": "1", "SPARK_HOME": t.TempDir()}, "", Env{"A": "1"}},
		"there is no home": {Env{"A": "1"}, "", Env{"A": "1"}},
		"of the first of two": {Env{"PATH": path, "SPARK_HOME": home + ", /b"}, "",
			with(set, "SPARK_HOME", home+", /b")},
	} {
		got, err := loadSparkEnv(t.Context(), c.env, c.home)
		if name == "there is none" {
			delete(got, "SPARK_HOME")
		}
		if err != nil || !maps.Equal(got, c.want) {
			t.Errorf("%s: got %q, %v,\nwant %q", name, got, err, c.want)
		}
	}
}

func TestLoadSparkEnvThatEnds(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{"exit 3": "exit status 3", "exit 0": "called exit"} {
		home, conf := confDir(t, script)
		_, err := loadSparkEnv(t.Context(), Env{"PATH": os.Getenv("PATH")}, home)
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), conf) {
			t.Errorf("%s: %v", script, err)
		}
	}
}

func loadSparkEnv(ctx context.Context, env Env, home string) (Env, error) {
	loaded, err := sparkenv.Load(ctx, env, home)
	return loaded.Env, err
}

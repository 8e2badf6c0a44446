package sparkconf

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/sparkenv"
)

const (
	// awkward is a file name that shells interpret unless it is quoted.
	awkward = "it's \"a\" $HOME `id` \\ * [x] !\nü"
	secret  = "s3cret-of-ana"
	master  = "spark://m1:7077,[::1]:7077"
)

// user is a home directory with a Spark home whose scripts load spark-env.sh as Spark's do. Real Spark
// runs in test/e2e.
type user struct {
	*testing.T
	home string
}

func newUser(t *testing.T) user {
	u := user{t, filepath.Join(t.TempDir(), awkward)}
	t.Setenv("XDG_CONFIG_HOME", filepath.Join(filepath.Dir(u.home), "it's-$HOME"))
	t.Setenv("SPARK_HOME", u.path("spark"))
	t.Setenv(confVariable, "")
	t.Setenv(ownVariable, "")
	u.write("spark/bin/load-spark-env.sh", `set -a; . $SPARK_CONF_DIR/spark-env.sh; set +a`)
	u.write("spark/bin/spark-class", `. "$SPARK_HOME/bin/load-spark-env.sh"; env -0`)
	return u
}

func (u user) must(err error) {
	u.Helper()
	if err != nil {
		u.Fatal(err)
	}
}

func (u user) path(name string) string { return filepath.Join(u.home, name) }

func (u user) write(name, content string) {
	u.Helper()
	u.must(os.MkdirAll(filepath.Dir(u.path(name)), 0o700))
	u.must(os.WriteFile(u.path(name), []byte(content), 0o600))
}

// env does what eval "$(clusterctl env)" does.
func (u user) env() Variables {
	u.Helper()
	v, err := Install(&clusterpb.SparkSettings{ClusterId: "c", User: "ana",
		Properties: map[string]string{"spark.master": master, appconf.AuthenticateSecretKey: secret}})
	u.must(err)
	for name, value := range v {
		u.Setenv(name, value)
	}
	return v
}

// start returns the environment and the default properties of a Spark process.
func (u user) start(args ...string) (config.Env, map[string]string) {
	u.Helper()
	out, err := exec.Command("bash", append([]string{u.path("spark/bin/spark-class")}, args...)...).Output()
	if err != nil {
		u.Errorf("spark-class: %v", err)
	}
	env := sparkenv.Parse(strings.Split(string(out), "\x00"))
	properties, _ := config.ReadPropertiesFile(filepath.Join(env[confVariable], defaultsFile))
	return env, properties
}

func TestOwnSettingsApply(t *testing.T) {
	for _, conf := range []string{"spark/conf", "own"} {
		u := newUser(t)
		if conf == "own" {
			t.Chdir(u.home)
			t.Setenv(confVariable, conf)
		}
		u.env()
		u.env() // a second time must not take the generated directory for the user's
		t.Chdir("/")
		// The files are written later, so a copy would not do.
		u.write(conf+"/spark-defaults.conf", "spark.master local\nspark.own a\\")
		u.write(conf+"/spark-env.sh", `BESIDE=$(cat "$SPARK_CONF_DIR/log4j2.properties")`)
		u.write(conf+"/log4j2.properties", "levels")
		var all sync.WaitGroup
		for range 4 {
			all.Go(func() {
				env, p := u.start("job.py")
				log4j, _ := os.ReadFile(filepath.Join(env[confVariable], "log4j2.properties"))
				if p["spark.master"] != master || p[appconf.AuthenticateSecretKey] != secret || p["spark.own"] != "a" ||
					env["BESIDE"] != "levels" || string(log4j) != "levels" || env["_SPARK_AUTH_SECRET"] != "" {
					t.Errorf("%s: properties %v, BESIDE=%q, log4j2.properties %q", conf, p, env["BESIDE"], log4j)
				}
			})
		}
		all.Wait()
		restored, err := Restore()
		if want := map[string]string{"own": u.path("own")}[conf]; err != nil || restored[confVariable] != want {
			t.Errorf("%s: restored %q, %v", conf, restored, err)
		}
	}
}

func TestPropertiesFileKeepsSecretOffTheCommandLine(t *testing.T) {
	u := newUser(t)
	u.write("spark/conf/spark-env.sh", "SPARK_SUBMIT_OPTS=-Down=1")
	u.env()
	env, _ := u.start("--properties-file", "job.conf", "job.py")
	if options := env["SPARK_SUBMIT_OPTS"]; env["MASTER"] != master || env["_SPARK_AUTH_SECRET"] != secret ||
		!strings.Contains(options, "-Down=1 -D"+appconf.AuthenticateSecretKey) || strings.Contains(options, secret) {
		t.Errorf("MASTER=%s SPARK_SUBMIT_OPTS=%s", env["MASTER"], options)
	}
}

func TestDaemonsDoNotGetTheSecret(t *testing.T) {
	u := newUser(t)
	u.env()
	loaded, err := sparkenv.Load(t.Context(), sparkenv.Parse(os.Environ()), "")
	u.must(err)
	stock, _ := u.start("org.apache.spark.deploy.worker.Worker")
	for name, env := range map[string]config.Env{"clusterd": loaded.Env, "a stock Worker": stock} {
		if env[confVariable] != u.path("spark/conf") {
			t.Errorf("%s reads %s", name, env[confVariable])
		}
	}
}

func TestSecretsArePrivateAndRemoved(t *testing.T) {
	u := newUser(t)
	u.write("spark/conf/spark-defaults.conf", "spark.own a")
	u.write("spark/conf/hive-site.xml", "own")
	u.env()
	u.start()
	withSecret := func() (files int) {
		u.must(filepath.Walk(filepath.Dir(u.home), func(path string, info fs.FileInfo, err error) error {
			if content, _ := os.ReadFile(path); strings.Contains(string(content), secret) {
				if files++; info.Mode().Perm() != 0o600 {
					t.Errorf("%s has mode %s", path, info.Mode())
				}
			}
			return err
		}))
		return files
	}
	if withSecret() == 0 {
		t.Fatal("the secret is in no file")
	}
	u.must(RemoveSecrets())
	if _, p := u.start(); withSecret() > 0 || len(p) != 1 || p["spark.own"] != "a" {
		t.Errorf("after the logout, %d files have the secret, and the properties are %v", withSecret(), p)
	}
	_, err := os.Stat(u.path("spark/conf/hive-site.xml"))
	u.must(err)
}

func TestDirectoryThatSparkCannotUse(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", filepath.Join(t.TempDir(), "my files"))
	if _, err := Install(&clusterpb.SparkSettings{}); err == nil || !strings.Contains(err.Error(), "XDG_CONFIG_HOME") {
		t.Errorf("a path with a space: %v", err)
	}
}

func TestScriptsQuoteValues(t *testing.T) {
	for _, name := range []string{"sh", "bash", "zsh", "fish"} {
		if _, err := exec.LookPath(name); err != nil && name != "sh" {
			t.Logf("%s is not installed", name)
			continue
		}
		script := Shells[name].Script(Variables{"SET": awkward, "UNSET": ""})
		cmd := exec.Command(name, "-c", script+"env -0")
		cmd.Env = append(os.Environ(), "UNSET=before", "HOME="+t.TempDir())
		out, err := cmd.Output()
		env := sparkenv.Parse(strings.Split(string(out), "\x00"))
		if _, kept := env["UNSET"]; err != nil || env["SET"] != awkward || kept {
			t.Errorf("%s: %s sets %q, keeps UNSET: %t, error %v", name, script, env["SET"], kept, err)
		}
	}
}

func TestLogoutRetainsTheSettingsOfOtherClusters(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	for cluster, retained := range map[string]bool{"prod": true, "test": false} {
		variables, err := Install(&clusterpb.SparkSettings{ClusterId: cluster})
		if err := errors.Join(err, RemoveSecrets("prod")); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(filepath.Join(variables[confVariable], defaultsFile)); (err == nil) != retained {
			t.Errorf("settings of %s: %v, want retained = %t", cluster, err, retained)
		}
	}
}

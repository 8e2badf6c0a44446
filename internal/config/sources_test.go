package config

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

func TestPrecedenceOfPropertySources(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := func(name, keys string) string {
		var text strings.Builder
		for _, key := range keys {
			text.WriteString("spark." + string(key) + " " + name + "\n")
		}
		return write(t, filepath.Join(dir, name, "spark-defaults.conf"), text.String())
	}
	write(t, filepath.Join(dir, "spark", "java-opts"), "-Dspark.d=java-opts\n-Dspark.e=java-opts\n")
	env := Env{
		"SPARK_CONF_DIR":     filepath.Dir(file("spark", "abcdef")),
		"FIRESTEEL_CONF_DIR": filepath.Dir(file("own", "bcdef")),
		"SPARK_MASTER_OPTS":  "-Dspark.e=opts -Dspark.f=opts", "_JAVA_OPTIONS": "-Dspark.f=last",
	}
	for path, want := range map[string]string{
		"":                   "spark,own,own,java-opts,opts,last",
		file("flag", "cdef"): ",own,flag,java-opts,opts,last",
	} {
		c, err := loadDaemon(env, path, "SPARK_MASTER_OPTS")
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, key := range "abcdef" {
			got = append(got, c.values["spark."+string(key)])
		}
		if strings.Join(got, ",") != want {
			t.Errorf("with the file %q: got %q, want %s", path, got, want)
		}
	}
}

func TestInitialDefaultsYieldToEverySource(t *testing.T) {
	t.Parallel()
	own, spark := t.TempDir(), t.TempDir()
	write(t, filepath.Join(own, initialPropertiesFile), "spark.a first\nspark.b first\nspark.c first\nspark.d first\n")
	write(t, filepath.Join(spark, "spark-defaults.conf"), "spark.b spark\n")
	write(t, filepath.Join(own, "spark-defaults.conf"), "spark.c own\n")
	env := Env{"SPARK_CONF_DIR": spark, "FIRESTEEL_CONF_DIR": own, "SPARK_WORKER_OPTS": "-Dspark.d=opts"}
	c, err := loadDaemon(env, "", "SPARK_WORKER_OPTS")
	if err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{"a": "first", "b": "spark", "c": "own", "d": "opts"} {
		if got := c.values["spark."+key]; got != want {
			t.Errorf("spark.%s is %q, want %q", key, got, want)
		}
	}
}

// A link to itself cannot be read by root either.
func TestUnreadableConfFileIsAnError(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ variable, file string }{
		{"SPARK_CONF_DIR", "spark-defaults.conf"}, {"SPARK_CONF_DIR", "java-opts"}, {"SPARK_CONF_DIR", "spark-env.sh"},
		{"SPARK_HOME", "conf"}, {"FIRESTEEL_CONF_DIR", "spark-defaults.conf"},
	} {
		dir := t.TempDir()
		if err := os.Symlink(c.file, filepath.Join(dir, c.file)); err != nil {
			t.Fatal(err)
		}
		env, err := loadSparkEnv(t.Context(), Env{c.variable: dir}, "")
		if err == nil {
			_, err = LoadMaster(MasterFlags{}, env)
		}
		if !errors.Is(err, syscall.ELOOP) || !strings.Contains(err.Error(), c.file) {
			t.Errorf("%s of %s: got %v", c.file, c.variable, err)
		}
	}
}

func TestPortSetByKubernetes(t *testing.T) {
	t.Parallel()
	_, err := LoadMaster(MasterFlags{}, Env{"SPARK_MASTER_PORT": "tcp://192.0.2.1:7077"})
	if err == nil || !strings.Contains(err.Error(), "Service named spark-master; set enableServiceLinks: false") {
		t.Errorf("got %v", err)
	}
}

func TestEachHomeHasItsOwnSetup(t *testing.T) {
	t.Parallel()
	first, _ := confDir(t, "# site\rJAVA_HOME=/first SITE=eu SPARK_DIST_CLASSPATH=/first/hadoop\r")
	second, _ := confDir(t, "set -eu\r\numask 027\r\nulimit -S -t 777\r\nJAVA_HOME=${JAVA_HOME:-$SPARK_HOME/jdk}\r\n")
	bare := t.TempDir()
	_, shared := confDir(t, "SITE=$SPARK_HOME SPARK_DIST_CLASSPATH=/site")
	for name, c := range map[string]struct {
		confDir string
		want    map[string]string // JAVA_HOME, SITE, SPARK_DIST_CLASSPATH, SPARK_CONF_DIR
	}{
		"the homes' directories": {"", map[string]string{
			first:  "/first,eu,/first/hadoop," + first + "/conf",
			second: second + "/jdk,eu,," + second + "/conf",
			bare:   "/first,eu,/first/hadoop," + bare + "/conf",
		}},
		"SPARK_CONF_DIR": {shared, map[string]string{
			first:  "," + first + ",/site," + shared,
			second: second + "/jdk," + second + ",/site," + shared,
			bare:   "," + bare + ",/site," + shared,
		}},
	} {
		before := Env{"PATH": os.Getenv("PATH"), "SPARK_CONF_DIR": c.confDir}
		daemon, err := loadSparkEnv(t.Context(), before, first)
		if err != nil {
			t.Fatal(err)
		}
		setups, err := LoadHomeSetups(t.Context(), before, daemon, []string{first, second, bare})
		if err != nil {
			t.Fatal(err)
		}
		for home, want := range c.want {
			e := setups[home].Env
			got := e["JAVA_HOME"] + "," + e["SITE"] + "," + e["SPARK_DIST_CLASSPATH"] + "," + e["SPARK_CONF_DIR"]
			if got != want || e["SPARK_HOME"] != home {
				t.Errorf("%s, %s: got %s, want %s", name, home, got, want)
			}
			limits := setups[home].Limits
			if own := strings.Contains(limits, "ulimit -S -t 777\n"); own != (home == second) || !own && limits != "" {
				t.Errorf("%s, %s: limits %q", name, home, limits)
			}
		}
	}
}

func TestDefectsOfFurtherHomes(t *testing.T) {
	t.Parallel()
	first, _ := confDir(t, "SITE=eu")
	exits, _ := confDir(t, "SITE=us\nexit 1\n")
	private, _ := confDir(t, "exit 1\numask 077\n")
	mounted := t.TempDir()
	for _, name := range []string{"spark-env.sh", "spark-defaults.conf", "java-opts"} {
		if err := os.MkdirAll(filepath.Join(mounted, "conf", name), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	before, daemon := Env{"PATH": os.Getenv("PATH")}, Env{"SITE": "eu"}
	for home, starts := range map[string]bool{exits: true, mounted: false, private: false} {
		setups, err := LoadHomeSetups(t.Context(), before, daemon, []string{first, home})
		if starts != (err == nil) || starts && setups[home].Env["SITE"] != "eu" {
			t.Errorf("%s: got %v, %v", home, setups[home].Env, err)
		}
	}
	if _, err := loadDaemon(Env{"SPARK_HOME": mounted}, "", "SPARK_MASTER_OPTS"); err == nil {
		t.Error("directories in place of the files are accepted")
	}
}

func TestSecurityPropertiesAreNeverSkipped(t *testing.T) {
	t.Parallel()
	for _, key := range []string{"spark.master.rest.host", "spark.ui.strictTransportSecurity",
		"spark.firesteel.worker.uidBase", "spark.firesteel.worker.runAs", "spark.ui.view.acls"} {
		_, err := LoadMaster(MasterFlags{}, Env{"JAVA_TOOL_OPTIONS": "-Downer=o'brien -D" + key + "=1"})
		if err == nil || !strings.Contains(err.Error(), "because it sets "+key) {
			t.Errorf("%s: got %v", key, err)
		}
	}
}

func TestRejectedEventLogDirShowsNoSecret(t *testing.T) {
	t.Parallel()
	for _, dir := range []string{"s3a://key:hush/hush@bucket/events", "wasbs://logs@host/events?sig=hush"} {
		_, err := LoadMaster(MasterFlags{}, Env{"SPARK_MASTER_OPTS": "-D" + keyEventLogDir + "=" + dir})
		if err == nil || !strings.Contains(err.Error(), keyEventLogDir) || strings.Contains(err.Error(), "hush") {
			t.Errorf("%s: got %v", dir, err)
		}
	}
}

func TestPoolWorkerHasInitialDefaultsExceptScratch(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, initialPropertiesFile),
		[]byte("spark.local.dir /static\n"+appconf.WorkerHideProcessesKey+" true\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	env := Env{"FIRESTEEL_CONF_DIR": dir, "SPARK_LOCAL_IP": "127.0.0.1", cacheDirVariable: "/caches"}
	for ephemeral, scratch := range map[bool]string{false: "/static", true: os.TempDir()} {
		w, err := LoadWorker(WorkerFlags{Ephemeral: ephemeral}, env)
		if err != nil || w.LocalDirs[0] != scratch || !w.Isolation.HideProcesses || w.CacheDir != "/caches" {
			t.Errorf("ephemeral %t: scratch %v, caches %q, %+v, %v", ephemeral, w.LocalDirs, w.CacheDir, w.Isolation,
				err)
		}
	}
}

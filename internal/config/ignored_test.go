package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func names(ignored []Ignored) (out []string) {
	for _, setting := range ignored {
		out = append(out, setting.Name)
	}
	return out
}

func TestIgnoredSettingsAreReported(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "metrics.properties"), "*.sink.jmx.class=org.apache.spark.metrics.sink.JmxSink")
	const metrics = "*.sink.jmx in the metrics configuration"
	write(t, filepath.Join(dir, "spark-defaults.conf"), "spark.master spark://m:7077\nspark.executor.memory 2g\n"+
		"spark.deploy.recoveryMode ZOOKEEPER\nspark.deploy.spreadOut false\nspark.deploy.defaultCore 1\n"+
		"spark.worker.timeout 9\nspark.worker.maxRegistrationRetries 3\nspark.network.timeout 9s\n")
	env := Env{
		"SPARK_CONF_DIR": dir, "SPARK_LOCAL_IP": "127.0.0.1", "SPARK_MASTER_IP": "old", "SPARK_NICENESS": "0",
		"SPARK_WORKER_INSTANCES": "2", "SPARK_DAEMON_MEMORY": "2g", "SPARK_NO_DAEMONIZE": "1",
		"SPARK_DAEMON_JAVA_OPTS": "-javaagent:jmx.jar=secret", "SPARK_MASTER_OPTS": "-Dspark.rpc.askTimeout=9",
		"SPARK_WORKER_OPTS": "-Djava.io.tmpdir=/scratch -Dhttp.proxyHost=p -Djava.security.krb5.conf=/k",
	}
	const agent = "-javaagent:jmx.jar in SPARK_DAEMON_JAVA_OPTS"
	m, err := LoadMaster(MasterFlags{}, env)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"SPARK_DAEMON_MEMORY", "SPARK_MASTER_IP", metrics, agent, "spark.deploy.defaultCore",
		"spark.deploy.recoveryMode", "spark.rpc.askTimeout"}
	if got := names(m.Ignored()); !slices.Equal(got, want) {
		t.Errorf("master: got %q, want %q", got, want)
	}
	w, err := LoadWorker(WorkerFlags{}, env)
	if err != nil {
		t.Fatal(err)
	}
	want = []string{"SPARK_DAEMON_MEMORY", "SPARK_WORKER_INSTANCES", metrics, agent,
		"-Dhttp.proxyHost in SPARK_WORKER_OPTS", "spark.worker.maxRegistrationRetries"}
	if got := names(w.Ignored()); !slices.Equal(got, want) || !slices.Equal(w.LocalDirs, []string{"/scratch"}) {
		t.Errorf("worker: got %q, want %q; local directories %q", got, want, w.LocalDirs)
	}
}

func TestMissingConfDirIsReportedOnlyIfItWasSet(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for variable, want := range map[string][]string{"SPARK_HOME": nil, "SPARK_CONF_DIR": {"SPARK_CONF_DIR"}} {
		m, err := LoadMaster(MasterFlags{}, Env{variable: filepath.Join(dir, "none"), "SPARK_LOCAL_IP": "127.0.0.1"})
		if err != nil {
			t.Fatal(err)
		}
		if got := names(m.Ignored()); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", variable, got, want)
		}
	}
}

// Every property that the manual calls unsupported is reported by the daemon that it is given to.
func TestUnsupportedPropertiesOfTheManualAreReported(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/reference/spark-compatibility.md")
	if err != nil {
		t.Fatal(err)
	}
	// One of the daemons uses or rejects these; the last one is for drivers only.
	exempt := []string{"spark.worker.timeout", "spark.ui.killEnabled", "spark.acls.enable", "spark.ui.filters",
		"spark.resources.discoveryPlugin", "spark.master.rest.allowedAppResourcePatterns",
		"spark.ui.prometheus.enabled"}
	checked := 0
	for line := range strings.Lines(string(page)) {
		key, _, unsupported := strings.Cut(strings.TrimPrefix(line, "| `"), "` | no")
		if !unsupported || !strings.HasPrefix(key, "spark.") || slices.Contains(exempt, key) {
			continue
		}
		checked++
		env := Env{"SPARK_LOCAL_IP": "127.0.0.1", "SPARK_DAEMON_JAVA_OPTS": "-D" + key + "=1"}
		m, errMaster := LoadMaster(MasterFlags{}, env)
		w, errWorker := LoadWorker(WorkerFlags{}, env)
		if errMaster != nil || errWorker != nil {
			t.Errorf("%s: %v, %v", key, errMaster, errWorker)
		} else if !slices.Contains(names(append(m.Ignored(), w.Ignored()...)), key) {
			t.Errorf("%s is ignored silently", key)
		}
	}
	if checked < 15 {
		t.Errorf("only %d rows found", checked)
	}
}

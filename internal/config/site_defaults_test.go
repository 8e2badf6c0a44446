package config

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func siteOf(t *testing.T, flags MasterFlags, env Env) Master {
	t.Helper()
	host := "localhost"
	flags.Host = &host
	m, err := LoadMaster(flags, env)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestSiteDefaultsLeaveOutTheDaemonsSettings(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "spark", "spark-defaults.conf"), "\uFEFF"+strings.ReplaceAll(`spark.sql.warehouse.dir /w
spark.master spark://old:7077
spark.submit.deployMode cluster
spark.driver.host 192.0.2.1
spark.driver.port 7001
spark.local.dir /scratch
spark.driver.extraJavaOptions -Da="b c" \
    -Dd=${env:USER}
spark.jars.packages=g:a:1
spark.executor.memory 1g
spark.shuffle.service.enabled true
spark.authenticate true
spark.authenticate.secret 0123456789abcdef
spark.ssl.keyStorePassword changeit
spark.org.apache.spark.ui.JWSFilter.param.secretKey c2VjcmV0
spark.deploy.defaultCores 2
spark.worker.cleanup.enabled true
spark.history.fs.logDirectory /events
spark.firesteel.connect.idleTimeout 1h
spark.firesteel.token fs-1
spark.firesteel.queue etl
hive.metastore.uris thrift://ignored-by-spark
`, "\n", "\r\n"))
	write(t, filepath.Join(dir, "own", "spark-defaults.conf"), "spark.executor.memory 2g\nspark.ui.view.acls *\n")
	private := write(t, filepath.Join(dir, "master.properties"), "spark.hadoop.of.master 1\n")
	m := siteOf(t, MasterFlags{PropertiesFile: private}, Env{"SPARK_CONF_DIR": filepath.Join(dir, "spark"), "USER": "u",
		"FIRESTEEL_CONF_DIR": filepath.Join(dir, "own"), "SPARK_MASTER_OPTS": "-Dspark.executor.memory=3g"})
	want := map[string]string{"spark.sql.warehouse.dir": "/w", "spark.driver.port": "7001",
		"spark.driver.extraJavaOptions": `-Da="b c" -Dd=${env:USER}`, "spark.jars.packages": "g:a:1",
		"spark.executor.memory": "2g", "spark.shuffle.service.enabled": "true", "spark.firesteel.queue": "etl"}
	if !maps.Equal(m.Site.Properties, want) {
		t.Errorf("got %v, want %v", m.Site.Properties, want)
	}
}

func TestSecretsOfAPrivateFileStayWithTheDaemon(t *testing.T) {
	t.Parallel()
	secrets := map[string]string{"spark.hadoop.fs.s3a.secret.key": "s3", "spark.hadoop.fs.azure.account.key.a": "az",
		"spark.jars.repositories": "https://u:p@repo.example", "spark.executor.extraJavaOptions": "-Ddb.password=p"}
	text := "spark.executor.memory 2g\n"
	for key, value := range secrets {
		text += key + " " + value + "\n"
	}
	for _, c := range []struct{ dir, file os.FileMode }{{0o755, 0o644}, {0o755, 0o640}, {0o750, 0o644}} {
		dir := t.TempDir()
		path := write(t, filepath.Join(dir, "spark-defaults.conf"), text)
		for name, mode := range map[string]os.FileMode{filepath.Dir(dir): 0o755, dir: c.dir, path: c.file} {
			if err := os.Chmod(name, mode); err != nil {
				t.Fatal(err)
			}
		}
		public := c.dir == 0o755 && c.file == 0o644 && readableByAll(os.TempDir())
		m := siteOf(t, MasterFlags{}, Env{"SPARK_CONF_DIR": dir})
		for key := range secrets {
			_, passed := m.Site.Properties[key]
			reported := slices.ContainsFunc(m.Ignored(), func(i Ignored) bool { return i.Name == key })
			if passed != public || reported == public || m.Site.Properties["spark.executor.memory"] != "2g" {
				t.Errorf("%o: %s is passed: %v, reported: %v", c, key, passed, reported)
			}
		}
	}
}

func TestSiteDefaultsForDriversBeforeAndAfterAnUpgrade(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		hadNoFiles    bool
		setting       string
		before, after bool
	}{
		{hadNoFiles: true, after: true},
		{before: true, after: true},
		{hadNoFiles: true, setting: "true", before: true, after: true},
		{setting: "false"},
	} {
		env := Env{}
		if c.setting != "" {
			env["SPARK_MASTER_OPTS"] = "-D" + KeySparkDefaults + "=" + c.setting
		}
		site := siteOf(t, MasterFlags{HadNoDriverFiles: c.hadNoFiles}, env).Site
		if site.FormerlyForDrivers != c.before || site.ForDrivers != c.after {
			t.Errorf("%+v: before = %t, after = %t", c, site.FormerlyForDrivers, site.ForDrivers)
		}
	}
}

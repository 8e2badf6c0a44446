//go:build realspark

package config

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

// readProperties prints what the reader of each property gets.
const readProperties = `
import json, sys
from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
sc = spark.sparkContext
catalog = spark._jsparkSession.sessionState().catalogManager().catalog("a")
field = catalog.getClass().getDeclaredField("options")
field.setAccessible(True)
readers = {
    "spark.hadoop.": sc._jsc.hadoopConfiguration().get,
    "spark.hive.": lambda key: sc._jsc.hadoopConfiguration().get("hive." + key),
    "spark.sql.catalog.a.": lambda key: field.get(catalog).parameters().apply(key),
    "spark.executorEnv.": lambda key: sc._jsc.sc().executorEnvs().apply(key),
    "spark.driver.": lambda key: "-Ddb.password=" + sc._jvm.System.getProperty("db.password"),
    "spark.": lambda key: spark.conf.get("spark." + key),
}
read = {}
for name in sys.argv[1:]:
    prefix = next(p for p in readers if name.startswith(p))
    read[name] = readers[prefix](name[len(prefix):])
print("RESULT", json.dumps({"version": spark.version, "read": read}))
`

// The advice for a secret makes it reach its reader, and each reference that is rejected would not.
func TestReferencesWithSpark(t *testing.T) {
	values, want := map[string]string{}, map[string]bool{} // whether the reader gets the secret
	for _, name := range strings.Fields(`spark.hadoop.fs.s3a.secret.key spark.hive.metastore.password
		spark.sql.catalog.a.password spark.executorEnv.DB_PASSWORD spark.es.net.http.auth.pass`) {
		advised := follow(t, name, "hunter2", "hunter2")
		for suffix, reference := range map[string]string{"_1": "${env:NAME}", "_2": "${env.NAME}"} {
			values[name+suffix], want[name+suffix] = reference, reference == advised
		}
	}
	values["spark.driver.extraJavaOptions"] = "-Ddb.password=${env:NAME}"
	dir := t.TempDir()
	conf := "spark.ui.enabled false\nspark.sql.catalog.a.url jdbc:derby:memory:a\n" +
		"spark.sql.catalog.a org.apache.spark.sql.execution.datasources.v2.jdbc.JDBCTableCatalog\n"
	args := []string{"--master", "local[1]", write(t, filepath.Join(dir, "read.py"), readProperties)}
	for name, value := range values {
		if err := CheckStored(name, value); (err == nil) != want[name] {
			t.Errorf("CheckStored(%s, %s) = %v, want acceptance: %t", name, value, err, want[name])
		}
		conf, args = conf+name+" "+value+"\n", append(args, name)
	}
	write(t, filepath.Join(dir, defaultPropertiesFile), conf)

	homes := filepath.SplitList(os.Getenv("FIRESTEEL_SPARK_HOMES"))
	if len(homes) == 0 {
		t.Skip("FIRESTEEL_SPARK_HOMES is not set")
	}
	for _, home := range homes {
		cmd := exec.CommandContext(t.Context(), filepath.Join(home, "bin", "spark-submit"), args...)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "NAME=hunter2", "SPARK_HOME="+home, "SPARK_CONF_DIR="+dir,
			"SPARK_LOCAL_IP=127.0.0.1")
		output, err := cmd.CombinedOutput()
		_, line, _ := strings.Cut(string(output), "RESULT ")
		var result struct {
			Version string
			Read    map[string]string
		}
		if err != nil || json.NewDecoder(strings.NewReader(line)).Decode(&result) != nil {
			t.Fatalf("%s: %v\n%s", home, err, output)
		}
		for name, value := range values {
			needsSpark4 := appconf.ExpansionOf(name) == appconf.BySpark4 && strings.HasPrefix(result.Version, "3.")
			if want[name] && !needsSpark4 {
				value = "hunter2"
			}
			if got := result.Read[name]; got != value {
				t.Errorf("Spark %s reads %s as %q, want %q", result.Version, name, got, value)
			}
		}
	}
}

package machine

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

func TestSharedDerbyOfTheSite(t *testing.T) {
	const key, url = "javax.jdo.option.ConnectionURL", "jdbc:derby:/data/db"
	for _, c := range []struct{ file, text, want string }{
		{"spark-defaults.conf", "spark.hadoop." + key + " " + url, "/data/db"},
		{"spark-defaults.conf", "spark.hive.metastore.uris thrift://h\nspark.hadoop." + key + " " + url, ""},
		{"hive-site.xml", "<configuration><property><name>" + key + "</name><value>\n" + url +
			"</value></property></configuration>", "/data/db"},
		{"hive-site.xml", "<configuration", ""},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, c.file), []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := (&Config{Env: config.Env{"SPARK_CONF_DIR": dir}}).sharedDerby(); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

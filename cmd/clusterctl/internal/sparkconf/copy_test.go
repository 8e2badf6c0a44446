package sparkconf

import (
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestCopiedDirectory(t *testing.T) {
	own, parent := t.TempDir(), filepath.Join(t.TempDir(), "Ana Lee")
	t.Setenv(confVariable, own)
	for name, text := range map[string]string{
		defaultsFile: "\ufeffspark.master local\r\nspark.eventLog.enabled false\r\nspark.app.name mine\\",
		batchFile:    "set MINE=1", "hive-site.xml": "<configuration/>",
	} {
		if err := os.WriteFile(filepath.Join(own, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	settings := &clusterpb.SparkSettings{Properties: map[string]string{"spark.master": "spark://m1:7077",
		"spark.eventLog.enabled": "true", "spark.eventLog.dir": "s3a://logs"}}
	v, err := installCopy(parent, settings)
	if err != nil {
		t.Fatal(err)
	}
	dir := v[confVariable]
	got, err := config.ReadPropertiesFile(filepath.Join(dir, defaultsFile))
	if want := map[string]string{"spark.master": "spark://m1:7077", "spark.app.name": "mine",
		"spark.eventLog.enabled": "false", "spark.eventLog.dir": "s3a://logs"}; !maps.Equal(got, want) {
		t.Errorf("properties %v, error %v", got, err)
	}
	for name, want := range map[string]string{ownBatchFile: "set MINE=1", "hive-site.xml": "<configuration/>"} {
		if text, err := os.ReadFile(filepath.Join(dir, name)); string(text) != want {
			t.Errorf("%s: %q, error %v", name, text, err)
		}
	}

	t.Setenv(confVariable, dir)
	t.Setenv(ownVariable, v[ownVariable])
	if err := os.Remove(filepath.Join(own, "hive-site.xml")); err != nil {
		t.Fatal(err)
	}
	if again, err := installCopy(parent, settings); !maps.Equal(again, v) {
		t.Errorf("second call: %v, error %v; want %v", again, err, v)
	}
	if _, err := os.Stat(filepath.Join(dir, "hive-site.xml")); err == nil {
		t.Error("the copy of a deleted file remains")
	}
}

func TestOwnEventLogDirectoryExcludesClusterSettings(t *testing.T) {
	got := mergeDefaults("spark.eventLog.dir C:/logs", map[string]string{"spark.eventLog.enabled": "true"})
	if string(got) != "spark.eventLog.dir C:/logs\n\n" {
		t.Errorf("got %q", got)
	}
}

package config

import (
	"errors"
	"os"
	"testing"
)

func TestMetricsPropertiesOfBothConfDirectories(t *testing.T) {
	spark, own := t.TempDir(), t.TempDir()
	if err := errors.Join(os.WriteFile(spark+"/metrics.properties", []byte("a=spark\nb=spark\n"), 0o644),
		os.WriteFile(own+"/metrics.properties", []byte("b=own\n"), 0o644)); err != nil {
		t.Fatal(err)
	}
	c := &Conf{env: Env{"SPARK_CONF_DIR": spark, "FIRESTEEL_CONF_DIR": own}}
	if got, ignored := c.metricsProperties(); got["a"] != "spark" || got["b"] != "own" || len(ignored) > 0 {
		t.Errorf("got %v; ignored: %v", got, ignored)
	}
}

func TestMetricsPropertiesAreLatin1(t *testing.T) {
	dir := t.TempDir()
	write(t, dir+"/metrics.properties", "a=\xf6\n")
	c := &Conf{env: Env{"SPARK_CONF_DIR": dir}}
	if got, ignored := c.metricsProperties(); got["a"] != "ö" || len(ignored) > 0 {
		t.Errorf("a = %q, want ö; ignored: %v", got["a"], ignored)
	}
}

package servers

import (
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
)

func TestPrecedenceOfServerProperties(t *testing.T) {
	t.Parallel()
	c := newCluster(t, config.ConnectServers{Properties: map[string]string{"spark.b": "default", "spark.c": "default"}})
	c.worker("w", 4, "4.3")
	before := c.siteChecksum()
	c.deps.Settings.Site.Properties = map[string]string{"spark.a": "site", "spark.b": "site", "spark.c": "site",
		"spark.dynamicAllocation.enabled": "false", "spark.driver.memory": "2g", "spark.task.cpus": "2"}
	spec := connectSpec("ana")
	spec.Properties = map[string]string{"spark.c": "session"}
	server := c.start(spec)
	got := c.Properties(server)
	for key, want := range map[string]string{"spark.a": "site", "spark.b": "default", "spark.c": "session",
		"spark.dynamicAllocation.enabled": "false", "spark.executor.cores": "2", config.KeySparkDefaults: "true"} {
		if got[key] != want {
			t.Errorf("%s is %q, want %q", key, got[key], want)
		}
	}
	builtIn := strings.Split(got[serverjar.DefaultsProperty], ",")
	if !slices.Contains(builtIn, "spark.executor.cores") ||
		slices.Contains(builtIn, "spark.dynamicAllocation.enabled") {
		t.Errorf("the worker's file may override %q", builtIn)
	}
	if d, _ := c.State().Driver(server.ID); d.MemoryMB != 2048 {
		t.Errorf("the driver has %d MiB", d.MemoryMB)
	}
	if c.request(wish{}.spec()).Properties["spark.a"] != "site" || c.siteChecksum() == before {
		t.Error("spares do not follow the site's defaults")
	}
	if _, set := c.request(Spec{Kind: fsm.HistoryServer}).Properties["spark.a"]; set {
		t.Error("a History Server has the defaults of applications")
	}
}

package servers

import (
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

func TestInvalidResourcesStartNoServer(t *testing.T) {
	t.Parallel()
	c := newCluster(t, config.ConnectServers{})
	c.worker("w", 4, "4.3")
	for _, setting := range []string{"executor.memory=2gigs", "executor.memory=1.5g", "executor.memory=",
		"driver.memory=-1g", "driver.memory=2 g", "executor.memoryOverhead=10%", "executor.cores=two",
		"executor.cores=0", "driver.cores=1.5", "cores.max=all"} {
		key, value, _ := strings.Cut("spark."+setting, "=")
		spec := connectSpec("ana")
		spec.Properties = map[string]string{key: value}
		_, err := c.Start(t.Context(), spec)
		if fsm.RefusalCode(err) != fsm.CodeInvalid || c.State().DriverCount() != 0 ||
			!strings.Contains(err.Error(), fmt.Sprintf("%s is %q", key, value)) {
			t.Errorf("%s: %v", setting, err)
		}
	}
}

func TestResourcesThatSparkAcceptsStartAServer(t *testing.T) {
	t.Parallel()
	c := newCluster(t, config.ConnectServers{})
	c.worker("w", 4, "4.3")
	for i, setting := range []string{"executor.memory=2GB", "executor.memory=2Gi", "executor.memory= 2048 ",
		"executor.memory=${env:HEAP}", "driver.memory=1GiB", "driver.maxResultSize=-1", "executor.cores=+2"} {
		key, value, _ := strings.Cut("spark."+setting, "=")
		spec := connectSpec(fmt.Sprint("user", i))
		spec.Properties = map[string]string{key: value}
		server := c.start(spec)
		if d, _ := c.State().Driver(server.ID); d.MemoryMB != 1024 {
			t.Errorf("%s: the driver has %d MiB", setting, d.MemoryMB)
		}
	}
}

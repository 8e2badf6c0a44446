package cleanup

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/worker/disk/workdir"
)

func TestRelieveSparesLogsTablesAndRecentFiles(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCleaning(t, nil)
		c.start()
		c.make(workdir.Driver, "driver-old", "data.bin", "stderr", "spark-warehouse/t/part")
		c.setRunning("driver-old", false)
		pass(time.Hour)
		c.make(workdir.Application, "app-recent", "0/data.bin")
		c.setRunning("app-recent", false)
		pass(2 * time.Minute)
		for _, files := range []int64{2, 1} {
			if err := c.Relieve(t.Context(), files*fileBytes, func() bool { return false }); err != nil {
				t.Fatal(err)
			}
			c.has("one file can be freed", map[string]bool{"driver-old/data.bin": files > 1, "driver-old/stderr": true,
				"driver-old/spark-warehouse/t/part": true, "app-recent/0/data.bin": true})
		}
	})
}

func TestLogsDoNotMakeWayForARunningApplication(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCleaning(t, nil)
		c.LargestActive = func() int64 { return 50 * fileBytes }
		c.start()
		c.make(workdir.Application, "app-old", "0/stdout", "0/stderr")
		c.setRunning("app-old", false)
		pass(time.Hour)
		c.fill(91)
		pass(2 * time.Minute)
		c.has("above the high watermark", map[string]bool{"app-old/0/stdout": true, "app-old/0/stderr": true})
	})
}

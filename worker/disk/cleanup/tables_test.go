package cleanup

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/worker/disk/workdir"
)

func TestTablesAreNeverDeleted(t *testing.T) {
	t.Parallel()
	for name, cause := range map[string]func(*cleaning){
		"age":       func(*cleaning) { pass(9 * 24 * time.Hour) },
		"full disk": func(c *cleaning) { c.fill(93); pass(time.Hour) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := newCleaning(t, nil)
				c.make(workdir.Driver, "driver-1", "spark-warehouse/t/part-0", "metastore_db/seg0/c10.dat",
					"catalog/service.properties", "env/bin/python", "stderr")
				c.make(workdir.Driver, "driver-2", "spark-warehouse/dropped", "data", "stderr")
				if err := os.Remove(filepath.Join(c.Dir, "driver-2/spark-warehouse/dropped")); err != nil {
					t.Fatal(err)
				}
				touchAll(t, filepath.Join(c.Dir, "driver-2"), time.Now())
				c.setRunning("driver-1", false)
				c.setRunning("driver-2", false)
				c.start()
				cause(c)
				c.has("afterwards", map[string]bool{"driver-1/spark-warehouse/t/part-0": true,
					"driver-1/metastore_db/seg0/c10.dat": true, "driver-1/catalog/service.properties": true,
					"driver-1/env": false, "driver-1/stderr": false, "driver-2": false})
				dir := filepath.Join(c.Dir, "driver-1")
				want := []string{dir + "/catalog", dir + "/metastore_db", dir + "/spark-warehouse"}
				if got, err := Tables(c.Records); err != nil || !slices.Equal(got, want) {
					t.Errorf("listed %q, %v", got, err)
				}
			})
		})
	}
}

func TestWarehousesOfOtherNamesAndPlacesAreFound(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]bool{
		"data/spark-warehouse/t/part-0": true, "state/hive/metastore_db/seg0": true, "tables/t/_SUCCESS": true,
		"tables/sales.db/t/_SUCCESS": true, "lake/t/_delta_log/0.json": true,
		"tables/hive/part-00000-c000": true, "tables/sales.db/t/000000_0": true, "tables/t/day=1/hour=2/a.orc": true,
		"lake/db/t/metadata/v1.metadata.json": true, "lake/t/.hoodie/hoodie.properties": true,
		"out/part-00000": false, "env/lib/python3/metadata/a.json": false,
		"out/_SUCCESS": false, "model/metadata/_SUCCESS": false, "app/conf/service.properties": false,
		"env/lib/python3/warehouse/a.py": false,
	} {
		dir := t.TempDir()
		path := filepath.Join(dir, file)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		if got := TablesIn(dir); (len(got) > 0) != want {
			t.Errorf("%s: got %q", file, got)
		}
	}
}

//go:build realspark

package compat

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/scripted"
)

// This file upgrades clusters whose work would reach other tables with the present defaults.

// expectProperties runs a schedule, and checks system properties of its driver. "" means that it lacks one.
func (f *fixture) expectProperties(v version, schedule string, number int, want map[string]string) {
	f.Helper()
	f.runSchedule(v, schedule, number, func(process *scripted.Process) {
		for key, value := range want {
			if got := f.property(process, key); got != value {
				f.Errorf("%s of run %d of %s = %q, want %q", key, number, schedule, got, value)
			}
		}
	})
}

// In a cluster from flags, release 0.9.0 gives drivers the stored settings, but not spark-defaults.conf.
func TestScheduleKeepsItsWarehouse(t *testing.T) {
	t.Parallel()
	const warehouse, zone = "spark.sql.warehouse.dir", "spark.sql.session.timeZone"
	old, current := versions(t, releaseWith(formatOfFormerDefaults))
	conf := t.TempDir()
	f := newFixture(t, old, cluster.Config{Masters: 1, Workers: 1, Env: []string{"SPARK_CONF_DIR=" + conf}})
	f.must(os.WriteFile(filepath.Join(conf, "spark-defaults.conf"), []byte(warehouse+" /srv/site\n"), 0o644))
	f.startMasters(0)
	f.startWorker(f.Workers[0])
	const create = "clusterctl schedule create --cron '0 0 29 2 *' "
	f.sh(old, "clusterctl settings set "+zone+"=Japan\n"+create+"old "+f.application("old"))
	before := map[string]string{warehouse: "", zone: "Japan"}
	f.expectProperties(old, "old", 1, before)
	f.sh(old, "clusterctl snapshot save before.snapshot; clusterctl schedule export old >old.yaml")

	f.upgradeSingleMaster(old, current)
	f.expectProperties(current, "old", 2, before)
	const note = "Schedule old now has spark.firesteel.submission.sparkDefaults=false.*" + zone
	f.expect(current, "clusterctl masters finish-upgrade", note+".*\nDrivers that are submitted from now on")
	f.expect(current, "clusterctl schedule export old", `sparkDefaults: "?false`)
	f.expect(current, "! clusterctl schedule apply old.yaml 2>&1", "would use other tables")
	f.expectProperties(current, "old", 3, before)
	f.sh(current, create+"new "+f.application("new"))
	after := map[string]string{warehouse: "/srv/site", zone: "Japan"}
	f.expectProperties(current, "new", 1, after)

	// A restore upgrades the work of its backup, and no other.
	f.sh(current, "clusterctl schedule remove old")
	f.expect(current, "clusterctl snapshot restore --yes before.snapshot", note)
	f.expectProperties(current, "old", 4, before)
	f.expectProperties(current, "new", 2, after)
}

// In a cluster that 0.8.0 has created, the site's first database applies to a team catalog, and the site's catalog
// replaces the private one that a schedule has stored.
func TestWorkOfAnOldClusterKeepsItsCatalogs(t *testing.T) {
	t.Parallel()
	const database, catalog = "spark.sql.catalog.spark_catalog.defaultDatabase", "spark.firesteel.catalog"
	old, current := versions(t, releaseWith(9))
	f := newFixture(t, old, cluster.Config{Masters: 1, Workers: 1, Secure: true,
		Properties: oneAccount()})
	f.startMasters(0)
	f.startWorker(f.Workers[0])
	f.sh(old, `clusterctl users add ana --group staff >login.sh
		for name in lake site; do
			clusterctl catalog create $name --group staff --metastore thrift://127.0.0.1:1 --warehouse $PWD/$name
		done
		`+as("ana", "sh login.sh; clusterctl catalog use --private\n"+
		"clusterctl schedule create --cron '0 0 29 2 *' nightly "+f.application("nightly")))
	f.sh(old, "clusterctl settings set "+catalog+"=site "+database+"=sales")
	onSite := map[string]string{catalog: "site", database: "sales"}
	f.expectProperties(old, "ana/nightly", 1, onSite)

	f.upgradeSingleMaster(old, current)
	f.expectProperties(current, "ana/nightly", 2, onSite)
	f.expect(current, "clusterctl masters finish-upgrade", "(?s)Team catalog lake now has .*"+database+
		"=sales.*Schedule ana/nightly now has team catalog site.*User ana keeps the site's team catalog site")
	f.expectProperties(current, "ana/nightly", 3, onSite)
	f.sh(current, "clusterctl catalog update lake --yes --conf spark.sql.shuffle.partitions=17")
	f.expect(current, "clusterctl catalog show lake", "defaultDatabase.*sales")
	f.sh(current, as("ana", "clusterctl schedule create --cron '0 0 29 2 *' --conf "+catalog+"=lake later "+
		f.application("later")))
	f.expectProperties(current, "ana/later", 1, map[string]string{catalog: "lake", database: "sales"})
	f.expect(current, "clusterctl masters finish-upgrade", "(?s)^The upgrade is already finished.*Team catalog lake")
}

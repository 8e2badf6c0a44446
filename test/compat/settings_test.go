//go:build realspark

package compat

import (
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/released"
)

// A cluster that the latest release has formed from flags keeps its values, and then moves a setting from its files
// into its state.
func TestSettingsSurviveAnUpgrade(t *testing.T) {
	t.Parallel()
	old, current := versions(t, released.Latest())
	f := newFixture(t, old, cluster.Config{Masters: 3, Workers: 1,
		Properties: map[string]string{"spark.deploy.retainedDrivers": "77"}})
	f.startMasters(0)
	f.startWorker(f.Workers[0])
	const values = `clusterctl settings --all | awk '/^spark/ {print $1, $2}' | sort -u`
	f.sh(old, values+" >before; grep retainedDrivers before")
	restartMasters := func() {
		for _, m := range f.Masters {
			f.must(m.Kill())
			f.startMasters(1)
		}
	}

	f.install(current)
	restartMasters()
	f.reload(f.Workers[0], old, current)
	f.expect(current, values+" | comm -13 before -", "^$")
	f.restartWorker(f.Workers[0]) // a reload keeps its memory limit
	f.expectProtections(current)
	const change = "clusterctl settings set spark.deploy.defaultCores=3 spark.deploy.retainedDrivers=5 " +
		"spark.worker.cleanup.appDataTtl=3600"
	f.sh(current, "clusterctl masters finish-upgrade")
	f.expect(current, change, "(?s)Masters to restart.*Workers to reload.*precedence for spark.deploy.retainedDrivers")

	f.until(current, "test -e "+f.DataDir(f.Masters[0])+"/cluster-settings.json")
	f.must(f.Masters[0].Kill())
	f.startMasters(1)
	f.until(current, "clusterctl status | grep 'Problem.*m1.*different settings'")
	f.until(current, "(clusterctl doctor --no-canary || true) | grep 'settings *PROBLEM'")
	f.until(current, "curl -s "+f.Masters[1].Web()+" | grep 'Settings differ'")

	restartMasters()
	f.sh(current, "clusterctl worker reload --all")
	f.expect(current, "clusterctl settings",
		`(?s)defaultCores +3 +cluster +m1, m2, m3.*retainedDrivers +77 +configured`)
	f.sh(current, "! clusterctl settings | grep -E 'to restart|to reload'")
	f.until(current, "! clusterctl status | grep Problem")
	f.noComplaints()
}

// Archives, Compose and Helm all run clusterd init, and have no file of the package.
func TestClusterFromInitHasTheNewDefaults(t *testing.T) {
	t.Parallel()
	_, current := versions(t, released.Latest())
	f := newFixture(t, current, cluster.Config{Masters: 3, Workers: 1, Secure: true})
	f.must(f.Masters[0].Start())
	f.until(current, "clusterctl settings set spark.deploy.defaultCores=3 spark.worker.cleanup.appDataTtl=3600")
	f.startMasters(0)
	f.startWorker(f.Workers[0])
	f.expect(current, "clusterctl settings --all", `countNonHeapMemory +true +default`)
	f.expectProtections(current)

	// The other hosts have joined after the change, and need no restart.
	f.expect(current, "clusterctl settings", `defaultCores +3 +cluster +m2, m3`)
	f.sh(current, "! clusterctl settings | grep 'to reload'")
}

// expectProtections checks that no default turns off a protection of the workers.
func (f *fixture) expectProtections(v version) {
	f.Helper()
	f.expect(v, "clusterctl doctor --no-canary >report || true; cat report", "hidden processes")
	f.sh(v, "! grep -E 'not enabled by .*(hideProcesses|memoryLimit|memoryBurst)' report")
}

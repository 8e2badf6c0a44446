//go:build realspark

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/released"
)

// onNewHost runs the installed clusterd with its own /etc and /run, in which it registers accounts.
// Spark is mounted where they can read it.
const onNewHost = `#!/bin/sh
exec unshare --mount sh -ec '
  mount -t tmpfs -o mode=755 run /run
  mkdir /run/upper /run/work /run/spark
  mount --bind "$0" /run/spark
  mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work etc /etc
  exec "$@"' %s %s "$@"
`

const poolFile = `pools:
  - name: burst
    provider: local
    min: 1
    max: 1
    worker: {cores: 2, memory: 2g, labels: [zone=a]}
    options:
      dir: "%[1]s/instances"
      clusterd: "%[1]s/on-new-host"
      properties: "%[1]s/worker.conf"
      sparkHome: /run/spark
`

// The latest release starts a pool's worker, on which a user writes to a group directory. After the
// upgrade, the pool has that worker still. On its replacement, the file is open to the same users.
func TestPoolsAndGroupDirectoriesSurviveAnUpgrade(t *testing.T) {
	t.Parallel()
	old, current := versions(t, released.Latest())
	if os.Geteuid() != 0 {
		t.Skip("needs root for the users' accounts")
	}
	providers := t.TempDir()
	f := newFixture(t, old, cluster.Config{Masters: 1, Secure: true,
		MasterArgs: slices.Concat(frequentSnapshots, []string{"--provider-dir", providers})})
	f.writePool(providers)
	f.startMasters(0)
	for user, group := range map[string]string{"ana": "staff", "bob": "staff", "carol": "guests"} {
		f.sh(old, "clusterctl users add "+user+" --group "+group+" >login.sh\n"+as(user, "sh login.sh"))
	}
	run := func(user, command string) string {
		return as(user, "clusterctl run --shell -- "+shell.Quote("cd "+f.home+"/storage/groups; "+command))
	}
	f.sh(old, "clusterctl pools apply pools.yaml")
	f.sh(old, run("ana", "echo kept >staff/file"))
	const worker = "clusterctl worker list | grep ALIVE | cut -d' ' -f1"
	const stat = "stat -c '%u %g %a' storage/groups/staff storage/groups/staff/file"
	first, ownersAndModes := f.sh(old, worker), f.sh(old, stat)
	f.sh(old, "clusterctl pools export >exported.yaml")
	pools := map[string]any{"pools list": f.listing(old, "pools list")}

	f.install(current)
	f.must(f.Masters[0].Kill())
	f.startMasters(1)
	f.expect(current, "! clusterctl masters finish-upgrade --dry-run", "Worker "+first+" .* pool burst")
	f.sh(current, "clusterctl worker reload "+first+"; clusterctl masters finish-upgrade")
	f.checkListings(current, pools, "workerHours")
	f.sh(current, "clusterctl pools apply exported.yaml") // any difference would replace the worker
	f.expect(current, run("bob", "cat staff/file"), "^kept$")
	f.checkListings(current, pools, "workerHours")

	f.sh(current, "sed s/zone=a/zone=b/ pools.yaml | clusterctl pools apply -")
	f.until(current, worker+" | grep -v "+first)
	f.expect(current, run("carol", "! cat staff/file 2>&1"), "Permission denied")
	f.expect(current, run("bob", "echo more >>staff/file; cat staff/file"), "^kept\nmore$")
	f.expect(current, stat, "^"+ownersAndModes+"$")
	f.noComplaints()
}

// writePool installs a provider, and writes pools.yaml for workers with shared storage.
func (f *fixture) writePool(providers string) {
	f.Helper()
	provider, err := os.ReadFile("../e2e/testdata/local-provider")
	f.must(err)
	f.must(os.WriteFile(filepath.Join(providers, "local"), provider, 0o755))
	f.must(os.Chmod(f.Cluster.Run.Dir, 0o755))
	for _, dir := range []string{"instances", "storage", "scratch"} {
		f.must(os.Mkdir(filepath.Join(f.home, dir), 0o755))
	}
	for name, text := range map[string]string{
		"on-new-host": fmt.Sprintf(onNewHost, shell.Quote(f.spark.Home), shell.Quote(f.link)),
		"pools.yaml":  fmt.Sprintf(poolFile, f.home),
		"worker.conf": fmt.Sprintf("spark.firesteel.storage.dir %[1]s/storage\nspark.local.dir %[1]s/scratch\n"+
			"spark.firesteel.worker.runAs nobody\n", f.home),
	} {
		f.must(os.WriteFile(filepath.Join(f.home, name), []byte(text), 0o755))
	}
}

//go:build realspark

package compat

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"sync"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

// formatOfFormerDefaults is that of release 0.9.0, whose schedules need pins.
const formatOfFormerDefaults = fsm.SameDefaultsFormat - 1

// finishOnceAllAreUp repeats finish-upgrade only after the refusal for a master that is down.
const finishOnceAllAreUp = `until out=$(clusterctl masters finish-upgrade 2>&1); do
		echo "$out" | grep -q "does not respond" || break
	done
	echo "$out"`

// The leader is killed during the conversion, and again while several calls finish the upgrade. Every call that
// succeeds lists all changes, and so do both kinds of restore.
func TestFinishUpgradeListsEveryChange(t *testing.T) {
	t.Parallel()
	const schedules = 85
	old, current := versions(t, releaseWith(formatOfFormerDefaults))
	f := newFixture(t, old, cluster.Config{})
	f.startMasters(0)
	f.sh(old, fmt.Sprintf(`for n in $(seq %d); do
			clusterctl schedule create s$n --cron '0 0 29 2 *' --class Main hdfs:///job.jar
		done
		clusterctl snapshot save before.snapshot`, schedules))
	expectAll := func(what, out string) {
		t.Helper()
		listed := regexp.MustCompile(`Schedule s\d+ now has .*jobDir=fresh`).FindAllString(out, -1)
		if len(listed) != schedules {
			t.Errorf("%s lists %d of %d schedules:\n%s", what, len(listed), schedules, out)
		}
	}

	f.replace(current, f.Masters...)
	f.must(f.awaitConversion().Kill())
	f.startMasters(0)
	expectAll("the dry run", f.sh(current, "clusterctl masters finish-upgrade --dry-run"))
	f.expectFormat(current, fsm.LiveFormat)

	away := f.leaderLast()[0]
	f.must(away.Kill())
	for _, flag := range []string{"", "--dry-run"} {
		f.expect(current, "! clusterctl masters finish-upgrade "+flag+" 2>&1", away.ID+` at \S+ does not respond`)
	}
	f.startMasters(0)

	const callers = 4
	leader := f.leaderLast()[2]
	outputs := make([]string, callers)
	var calls sync.WaitGroup
	for i := range callers {
		calls.Go(func() { outputs[i], _ = f.try(current, finishOnceAllAreUp) })
	}
	f.must(leader.Kill())
	f.startMasters(0)
	calls.Wait()
	for _, out := range outputs {
		expectAll("a concurrent call", out)
	}
	expectAll("a later call", f.sh(current, "clusterctl masters finish-upgrade"))
	f.must(f.leaderLast()[2].Kill())
	expectAll("a call after a failover", f.sh(current, "clusterctl masters finish-upgrade"))
	f.startMasters(0)
	f.expect(current, "clusterctl audit | grep -c finish-upgrade", "^1$")
	f.expect(current, "clusterctl schedule export | grep -c 'jobDir: fresh'", fmt.Sprint("^", schedules, "$"))
	f.must(f.WaitSameState(f.ctx))

	backup := filepath.Join(f.home, "before.snapshot")
	expectAll("clusterd restore", f.sh(current, current.clusterd+" restore --data-dir restored "+backup+" 127.0.0.1"))
	other := newFixture(t, current, cluster.Config{Masters: 1})
	other.startMasters(0)
	expectAll("snapshot restore", other.sh(current, "clusterctl snapshot restore --yes --foreign "+backup))
	expectAll("the restored cluster", other.sh(current, "clusterctl masters finish-upgrade --dry-run"))
}

// awaitConversion returns the master that has saved the backup with which a conversion begins.
func (f *fixture) awaitConversion() (leader *cluster.Master) {
	f.Helper()
	f.must(client.Poll(f.ctx, "a conversion", func(context.Context) error {
		for _, m := range f.Masters {
			if backups, _ := filepath.Glob(f.DataDir(m) + "/before-upgrade-*.snapshot"); len(backups) > 0 {
				leader = m
				return nil
			}
		}
		return fmt.Errorf("no backup in %s", f.Cluster.Run.Dir)
	}))
	return leader
}

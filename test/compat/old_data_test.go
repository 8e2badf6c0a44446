//go:build realspark

package compat

import (
	"fmt"
	"regexp"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/released"
)

// This file has the quorums in which masters of the current source find data that they must raise.

// oldCluster starts three masters of a release, and stores a pending driver. It returns the driver's ID, and the
// masters with the leader last.
func oldCluster(t *testing.T, old version) (f *fixture, driver string, masters []*cluster.Master) {
	t.Helper()
	f = newFixture(t, old, cluster.Config{})
	f.startMasters(0)
	driver = f.submit(f.driver("stored"), "SUBMITTED")
	return f, driver, f.leaderLast()
}

func (f *fixture) leaderLast() []*cluster.Master {
	f.Helper()
	leader, err := f.WaitLeader(f.ctx, 0)
	f.must(err)
	followers := slices.DeleteFunc(slices.Clone(f.Masters), func(m *cluster.Master) bool { return m == leader.Master })
	return append(followers, leader.Master)
}

// replace restarts masters with a version. It stops all of them first.
func (f *fixture) replace(v version, masters ...*cluster.Master) {
	f.Helper()
	f.install(v)
	for _, m := range masters {
		f.must(m.Term(f.ctx))
	}
	for _, m := range masters {
		f.must(m.Start())
	}
}

// awaitReadiness waits until the response of a master's /readyz matches an extended regular expression.
func (f *fixture) awaitReadiness(v version, m *cluster.Master, want string) {
	f.Helper()
	f.until(v, fmt.Sprintf("curl -s -w ' %%{http_code}' %s/readyz | tr -d '\\n' | grep -E '%s'", m.Web(), want))
}

const ready = " 200$"

// A dead master does not block the raise. It catches up later, even with the previous release, which can also take
// over the whole result.
func TestTwoOfThreeMastersRaiseOldData(t *testing.T) {
	t.Parallel()
	old, current := versions(t, releaseWith(3))
	previous, _ := versions(t, released.Latest())
	f, driver, masters := oldCluster(t, old)
	f.must(masters[2].Kill())
	f.replace(current, masters[:2]...)
	f.awaitReadiness(current, masters[0], ready)
	f.checkBackup(current, old.format)
	f.sh(current, "clusterctl queues enable")

	f.install(previous)
	f.startMasters(0)
	f.must(f.WaitSameState(f.ctx))
	f.replace(previous, masters...)
	f.startMasters(0)
	f.waitDriver(driver, "SUBMITTED")
	f.expectFormat(previous, fsm.LiveFormat)
	f.noComplaints()
}

// Masters of the current source serve nothing beside a leader that is older than the previous release, and say what
// to do. Its data is whole afterwards.
func TestOlderMastersAreRefused(t *testing.T) {
	for _, commit := range []string{releaseWith(1), betweenReleases, releaseWith(fsm.LiveFormat - 1)} {
		t.Run(released.Short(commit), func(t *testing.T) {
			t.Parallel()
			old, current := versions(t, commit)
			f, before, masters := oldCluster(t, old)
			first, second, leader := masters[0], masters[1], masters[2]
			f.must(first.Term(f.ctx))
			if old.format == 1 { // today's rules would give this log a history, and could give it other applications
				f.sh(current, "clusterctl snapshot save --data-dir "+f.DataDir(first)+" offline")
				f.sh(current, "clusterctl snapshot inspect -o wide offline >records; ! grep '^events  *[1-9]' records")
			}
			during := f.submit(f.driver("during"), "SUBMITTED")

			const refusal = "older than 0.10.0.*stop all masters and workers, back up.* 503$"
			f.install(current)
			f.must(first.Start())
			f.awaitReadiness(current, first, refusal)
			f.sh(current, "! clusterctl --address "+first.RPC()+" --timeout 2s driver kill "+before)
			f.sh(current, "! ls "+f.DataDir(first)+"/before-upgrade-*")

			f.must(leader.Term(f.ctx))
			f.replace(current, first, second)
			f.awaitReadiness(current, first, ready)
			if old.secure { // earlier releases do not check the format
				f.expectExitAtTheRaise(old, leader)
			}
			f.install(current)
			f.startMasters(0)
			f.waitDriver(before, "SUBMITTED")
			f.waitDriver(during, "SUBMITTED")
			f.must(f.WaitSameState(f.ctx))
		})
	}
}

// expectExitAtTheRaise starts a master with a version that does not support the cluster's format.
func (f *fixture) expectExitAtTheRaise(v version, m *cluster.Master) {
	f.Helper()
	const exitFatal = 70
	f.install(v)
	f.must(m.Start())
	process := m.Process()
	process.ExpectExit()
	code, err := process.Wait(f.ctx)
	remedy := process.Find(regexp.MustCompile("install the release that the other masters run"))
	if code != exitFatal || len(remedy) == 0 {
		f.Errorf("exit code of %s = %d, %v, want %d and the remedy:\n%s", m.ID, code, err, exitFatal, process.Tail(5))
	}
}

// The previous release also serves the format before its own, so its cluster may not have finished its upgrade. A
// follower of the current source is neither ready nor healthy until then.
func TestPreviousReleaseLeadsOldData(t *testing.T) {
	t.Parallel()
	old, current := versions(t, releaseWith(fsm.LiveFormat-1))
	previous, _ := versions(t, released.Latest())
	f, driver, masters := oldCluster(t, old)
	f.replace(previous, masters...)
	f.startMasters(0)
	follower := f.leaderLast()[0]
	f.replace(current, follower)
	f.awaitReadiness(current, follower, fmt.Sprintf("state format %d.*finish-upgrade.* 503$", old.format))
	for _, m := range masters {
		f.until(previous, "clusterctl --address "+m.RPC()+" status | grep 'cluster data not upgraded'")
	}

	// The command also reports that two masters lack the follower's format.
	f.expect(previous, "! clusterctl masters finish-upgrade 2>&1", fmt.Sprint("uses state format ", fsm.LiveFormat))
	f.awaitReadiness(current, follower, ready)
	f.expect(current, "clusterctl --address "+follower.RPC()+" driver list", driver)
}

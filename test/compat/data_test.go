//go:build realspark

package compat

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/released"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// betweenReleases is a commit with format versions but without commands 48 to 50.
const betweenReleases = "0b6b6e7243694bd9339fff8cd4c88c358fae3e09"

// formatWithUsers is the state format of the first release with managed users.
const formatWithUsers = 4

// The latest release stores all that it can. After a full stop and start, the current source has it all.
func TestLatestReleasedDataOpens(t *testing.T) {
	t.Parallel()
	old, current := versions(t, released.Latest())
	testDataOpens(t, old, current)
}

// TestReleasedDataOpens is TestLatestReleasedDataOpens for every earlier release.
func TestReleasedDataOpens(t *testing.T) {
	all := released.Commits()
	for _, commit := range testtool.Part(t, append(all[:len(all)-1], betweenReleases)) {
		t.Run(released.Short(commit), func(t *testing.T) {
			t.Parallel()
			old, current := versions(t, commit)
			testDataOpens(t, old, current)
		})
	}
}

func testDataOpens(t *testing.T, old, current version) {
	// A revocation covers all workers with the same hostname, so the revoked one has its own.
	cfg := cluster.Config{Workers: 3, Secure: old.secure, MasterArgs: frequentSnapshots,
		WorkerHosts: []string{"127.0.0.1", "127.0.0.1", "localhost"}}
	if old.format >= formatWithUsers { // earlier releases reject the setting
		cfg.Properties = oneAccount()
	}
	f := newFixture(t, old, cfg)
	kept, lost, revoked := f.Workers[0], f.Workers[1], f.Workers[2]
	f.startMasters(0)
	if old.site {
		f.storeSettings(old)
	}
	lostLog := f.loseWorkerWithLog(old, lost)
	if old.secure {
		f.startWorker(revoked)
		revoked.Process().ExpectExit() // recent releases exit when they learn of the revocation
		f.sh(old, "clusterctl certs revoke worker "+revoked.ID)
		f.must(revoked.Kill())
		f.waitWorker(revoked, "DEAD")
	}
	f.startWorker(kept)
	// This master will apply from the log what the others have in their snapshots.
	behind := f.Masters[2]
	f.must(behind.Term(f.ctx))
	running := f.submit(f.driver("running").Supervised(), "RUNNING")
	process, err := f.drivers.WaitProcess(f.ctx, "running", 1)
	f.must(err)
	var dirs jobDirs
	if old.site {
		dirs = f.storeJobDirs(old)
	}
	s := f.store(old)
	records := f.storeRecords(old)
	if !old.rolls() { // its upgrade begins with a stop of the workers
		if old.site {
			f.finishFreshJob(old, dirs)
		}
		f.stopWorker(kept)
		f.until(old, "clusterctl driver list | grep "+running+" | grep RELAUNCHING")
	}
	f.list(old, s, records...)
	f.until(old, "ls "+f.DataDir(f.Masters[0])+"/snapshots/*/meta.sum")
	before := f.identities()

	for _, m := range f.Masters {
		f.must(m.Kill())
	}
	f.install(current)
	if old.rolls() {
		f.startMasters(1)
	} else {
		f.startMasters(0)
		f.checkBackup(current, old.format)
		f.checkListings(current, s.listings)
		s.listings = nil // the supervised driver is about to change them
		f.startWorker(kept)
		process, err = f.drivers.WaitProcess(f.ctx, "running", 2)
		f.must(err)
	}
	f.expectFormat(current, fsm.LiveFormat)
	f.must(f.WaitSameState(f.ctx))
	f.check(current, s)
	if old.secure {
		f.expect(current, "clusterctl logs "+lostLog, "^output of lost$")
		// Releases before 496b9635 store the name as it was typed.
		f.expect(current, "clusterctl certs list -o json", `(?s)"revoked".*"worker (localhost|`+revoked.ID+`)`)
	}
	f.must(process.Send("exit 0"))
	f.waitDriver(running, "FINISHED")
	if old.rolls() {
		f.reload(kept, old, current)
		f.finishFreshJob(current, dirs)
	}
	if old.site {
		f.checkSettings(current)
		f.checkJobDirs(current, dirs)
	}

	// Workers: their identities and the directories of their drivers.
	f.restartWorker(kept)
	f.startWorker(lost)
	f.expect(current, "clusterctl logs "+lostLog, "^output of lost$")
	f.expect(current, "clusterctl logs "+s.finished, "^output of "+old.name+"-finished$")
	after := f.identities()
	for path, text := range before {
		if after[path] != text {
			t.Errorf("identity in %s = %q, want %q", path, after[path], text)
		}
	}

	f.sh(current, "clusterctl masters finish-upgrade")
	f.expectFormat(current, current.format)
	f.submit(f.driver("new", "exit 0"), "FINISHED")
	f.must(f.WaitSameState(f.ctx))
	f.noComplaints()
	f.restoreElsewhere(current, s)
}

// checkBackup checks that a master has saved the state in its former format before it raised that.
func (f *fixture) checkBackup(v version, format int) {
	f.Helper()
	f.until(v, fmt.Sprintf("clusterctl status -o json | grep '\"format\": %d'", fsm.LiveFormat))
	backup := fmt.Sprintf("%s/data/*/before-upgrade-format-%d-*.snapshot", f.Cluster.Run.Dir, format)
	f.expect(v, "clusterctl -o json snapshot inspect "+backup, f.clusterID())
}

// loseWorkerWithLog starts the only worker, runs a driver on it, and kills it. It returns the driver's id.
func (f *fixture) loseWorkerWithLog(v version, w *cluster.Worker) string {
	f.Helper()
	f.startWorker(w)
	id := f.submit(f.driver("lost", "exit 0"), "FINISHED")
	if v.secure {
		f.until(v, "grep -l 'output of lost' "+f.Cluster.Run.Dir+"/data/m*/logs/*")
	}
	f.must(w.Kill())
	f.waitWorker(w, "DEAD")
	return id
}

// identities returns the identities in the certificates of all daemons, and their worker IDs, by path.
func (f *fixture) identities() map[string]string {
	f.Helper()
	files := map[string]string{}
	f.must(filepath.WalkDir(filepath.Join(f.Cluster.Run.Dir, "data"), func(path string, _ fs.DirEntry, _ error) error {
		switch filepath.Base(path) {
		case "worker-id":
			text, err := os.ReadFile(path)
			f.must(err)
			files[path] = string(text)
		case "machine.pem": // an upgraded daemon renews its certificate
			credentials, err := authority.Load(filepath.Dir(path))
			f.must(err)
			files[path] = fmt.Sprintf("%#v", credentials.Identity())
		}
		return nil
	}))
	if len(files) == 0 {
		f.Error("no identity files found")
	}
	return files
}

// restoreElsewhere restores the saved snapshot into a new cluster.
func (f *fixture) restoreElsewhere(v version, s *stored) {
	f.Helper()
	other := newFixture(f.T, v, cluster.Config{Masters: 1})
	other.startMasters(0)
	other.sh(v, "clusterctl snapshot restore --yes --foreign "+filepath.Join(f.home, s.by.name+".snapshot"))
	other.waitDriver(s.finished, "FINISHED")
	other.waitDriver(s.waitID, "SUBMITTED")
	other.expect(v, "clusterctl app list --all", s.by.name+"-killed .*KILLED|KILLED .*"+s.by.name+"-killed")
	if s.by.site {
		other.expect(v, "clusterctl settings", storedTimeZone)
	}
}

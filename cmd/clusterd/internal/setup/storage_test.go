package setup

import (
	"fmt"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/authority"
)

func TestNotesOnNewStorage(t *testing.T) {
	cfg := Config{Storage: "/srv/tables"}
	f := newMember(t, authority.Master)
	f.notes(cfg, "the storage is not checked")
	f = newMember(t, authority.Master, authority.Worker)
	f.write("/srv/tables/saved", "rows")
	f.remove(propertiesFile)
	f.notes(cfg, "root file system")
	f.mounts = []string{"/srv/tables"}
	f.notes(cfg, "is a mount point")
	f.mounts, f.cluster.WorkerHosts = []string{"/srv"}, []string{ip1}
	f.notes(cfg, "Other workers get no new Spark work")
	f.plans(cfg, "storage", storeStep, "reload worker")(2)
	f.equal("saved file", f.read("/srv/tables/saved"), "rows")
	f.store(storage.Setting, cfg.Storage)
	f.notes(cfg)
}

func TestEmptyStorageMustBeIntended(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.write("/srv/other", "")
	cfg := Config{Storage: "/srv/tables"}
	f.store(storage.Setting, cfg.Storage)
	f.rejects(Config{}, "storage not shared")
	f.plans(cfg, "storage")
	f.changeRecord(func(r *record) { r.Restored = "c1/5" }) // its tables are elsewhere
	f.rejects(cfg, "storage not shared")
}

func TestWorkersOwnStorageTakesPrecedence(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.store(storage.Setting, "/srv/tables")
	f.write(propertiesFile, storage.Setting+" /srv/own")
	f.notes(Config{}, "uses the storage directory /srv/own")
	f.write(propertiesFile, storage.Setting+" /srv/tables")
	f.rejects(Config{}, "storage directory not found")
	f.remove(propertiesFile)
	f.write(propertiesFile+"/unreadable", "")
	f.rejects(Config{}, "is a directory")
}

func TestStorageIsRememberedWithoutALeader(t *testing.T) {
	for role, dir := range map[authority.Role]string{authority.Master: masterDir, authority.Worker: workerDir} {
		f := newMember(t, role)
		f.listening = nil
		f.must(config.SaveStored(f.root+dir, map[string]string{storage.Setting: "/srv/tables"}))
		f.rejects(Config{Storage: "/srv/other"}, "storage is already /srv/tables")
	}
}

func TestOnlyPendingChoicesOfAnExistingClusterAreResumed(t *testing.T) {
	f := newMember(t, authority.Master)
	f.plans(Config{Storage: "/srv/tables"}, storeStep)(1)
	f.plans(Config{}) // the administrator has removed the setting

	f, cfg := newFirstHost(t)
	f.breaks("systemctl", "stop")
	f.fails(Config{Masters: cfg.Masters, Storage: "/srv/mistake"}, "broken")
	f.equal("storage", f.accepts(cfg).settings[storage.Setting], "")
}

// newNFSClient returns a master and worker that has mounted the cluster's export files:/a.
func newNFSClient(t *testing.T) *fixture {
	f := newMember(t, authority.Master, authority.Worker)
	f.store(storage.Setting, nfsMountPoint)
	f.store(config.KeyNFSExport, "files:/a")
	f.write("/sbin/mount.nfs", "")
	f.write(mountUnitFile, fmt.Sprintf(mountUnitText, "files:/a"))
	f.write(nfsMountPoint+"/"+storage.Users+"/ana", "")
	for path, text := range retryFiles("") {
		f.write(path, text)
	}
	f.mounts = []string{nfsMountPoint}
	return f
}

// removeRetryFiles leaves the files that 0.8.0 wrote.
func (f *fixture) removeRetryFiles() {
	for path := range retryFiles("") {
		f.remove(path)
	}
}

func TestExistingMountGetsRetriesWithoutAnInterruption(t *testing.T) {
	f := newNFSClient(t)
	f.removeRetryFiles()
	edited := f.read(mountUnitFile) + "[Mount]\nOptions=hard,nconnect=4\n"
	f.write(mountUnitFile, edited)
	f.mountType, f.cluster.Worker.Busy = nfs4, true
	f.plans(Config{}, "mount")(1)
	f.ran("daemon-reload", "systemctl start "+retryUnit)
	f.equal("mount unit", f.read(mountUnitFile), edited)
	f.contains(f.read(mountDropInFile), "Wants="+retryUnit, "Type=nfs4")
	f.contains(f.read(unitDir+"/"+retryUnit), "Restart=on-failure")
	f.contains(f.read(unitDir+"/"+mountedTarget), "Before=firesteel-worker.service")
	f.plans(Config{})
}

func TestMountIsRetriedAfterSetupHasFailed(t *testing.T) {
	f := newNFSClient(t)
	f.removeRetryFiles()
	f.mounts = nil
	f.breaks("systemctl", "restart")
	f.fails(Config{}, "files:/a not mounted")
	f.contains(f.read(mountDropInFile), "Wants="+retryUnit)
}

func TestNFS4IsRequiredOnlyOfAServerThatHasIt(t *testing.T) {
	f := newNFSClient(t)
	f.mounts, f.mountType = nil, nfs4
	f.lacks(f.succeeds(Config{}), "NFS 3")
	f.contains(f.read(mountDropInFile), onlyNFS4)

	f.store(config.KeyNFSExport, "old:/b")
	f.mountType = nfs3
	f.contains(f.succeeds(Config{}), "/mnt/firesteel is mounted with NFS 3")
	f.lacks(f.read(mountDropInFile), onlyNFS4)
	f.mounts = []string{nfsMountPoint}
	f.notes(Config{}, "/mnt/firesteel is mounted with NFS 3")
	f.plans(Config{})
}

func TestAdministratorsNFS3MountIsReported(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.store(storage.Setting, "/srv/tables")
	f.write("/srv/tables/"+storage.Users+"/ana", "")
	f.mounts, f.mountType = []string{"/srv"}, nfs3
	f.notes(Config{}, "/srv/tables is mounted with NFS 3")
	f.mountType = nfs4
	f.notes(Config{})
}

func TestLostMountIsRepaired(t *testing.T) {
	f := newNFSClient(t)
	f.plans(Config{Storage: "files:/a"})
	f.mounts, f.cluster.Worker.Busy = nil, true
	f.plans(Config{}, "mount", "storage")(2)
	f.ran("daemon-reload", "enable "+mountUnit, "restart "+mountUnit)

	f.remove(mountUnitFile)
	f.remove(nfsMountPoint)
	f.write(nfsMountPoint+"/"+storage.UnmountedMarker, "")
	f.breaks("systemctl", "restart")
	f.fails(Config{}, "files:/a not mounted")
}

func TestExportIsNotReplacedUnderRunningApplications(t *testing.T) {
	f := newNFSClient(t)
	f.store(config.KeyNFSExport, "files:/b\nWhere=/etc")
	f.rejects(Config{}, "invalid value")
	f.store(config.KeyNFSExport, "files:/b")
	f.cluster.Worker.Busy = true
	f.fails(Config{}, "it is running applications")
	f.ran()
	f.contains(f.read(mountUnitFile), "What=files:/a\n")
	f.cluster.Worker.Busy = false
	f.succeeds(Config{})
	f.contains(f.read(mountUnitFile), "What=files:/b\n")
	f.lacks(f.files(), storage.UnmountedMarker) // it would be on the earlier export
}

func TestExportThatWasNeverStoredIsCorrectedAtOnce(t *testing.T) {
	f := newNFSClient(t)
	f.cluster.Settings.Values, f.cluster.Worker.Busy = nil, true
	f.plans(Config{Storage: "files:/b"}, "mount", "storage", storeStep, "reload worker")(3)
	f.contains(f.read("/commands"), config.KeyNFSExport+"=files:/b", storage.Setting+"="+nfsMountPoint)
}

func TestUnpreparedExportIsReported(t *testing.T) {
	f := newNFSClient(t)
	f.remove(nfsMountPoint)
	f.write(nfsMountPoint, "") // not even root can create a file below it
	f.fails(Config{}, "clusterd prepare-storage --disable-manage-gids /a\n")
}

func TestNothingIsMountedWithoutTheMarkerAndTheUnit(t *testing.T) {
	for _, file := range []string{nfsMountPoint + "/" + storage.UnmountedMarker, mountUnitFile} {
		f := newHost(t)
		f.write(file+"/obstacle", "")
		f.isError(f.host(Config{}).mount("files:/a"), file)
		f.ran()
	}
}

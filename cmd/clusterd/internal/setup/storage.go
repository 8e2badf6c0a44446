package setup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/storage"
)

const (
	// nfsMountPoint is fixed, so that no stored setting can make root mount over another directory.
	nfsMountPoint = "/mnt/firesteel"
	mountTimeout  = time.Minute

	nfs3Note = "%s is mounted with NFS 3, so the file locks of a lost host remain until that host boots again, and " +
		"can block jobs. Enable NFS 4 on the file server; see " + manualDir + "/user-guide/storage.md."
)

// storageSteps returns the steps that give the worker the cluster's storage, and checks that they are possible.
func (h *host) storageSteps() ([]step, error) {
	dir, export := h.settings[storage.Setting], h.settings[config.KeyNFSExport]
	if !h.record.Worker && h.record.Settings[storage.Setting] != "" {
		h.note("This host has no worker, so the storage is not checked until setup runs on one.")
	}
	if !h.record.Worker || dir == "" {
		return nil, nil
	}
	own, err := h.ownProperty(storage.Setting)
	switch differs := own != "" && own != dir; {
	case err != nil:
		return nil, err
	case differs && h.Storage != "":
		return nil, fmt.Errorf("conflicting settings: --storage selects %s, but %s has %s; remove one of them", dir,
			propertiesFile, own)
	case differs:
		h.note("The worker uses the storage directory %s of %s instead of the cluster's %s.", own, propertiesFile, dir)
		return nil, nil
	case export != "":
		return h.mountSteps(export)
	}
	point, err := h.mountPoint(h.path(dir))
	if err != nil { // setup may have to create the directory
		point, _ = h.mountPoint(h.path(filepath.Dir(dir)))
	}
	if err := storage.CheckLocks(h.root, point); err != nil {
		return nil, err
	}
	if h.fileSystem(point) == nfs3 {
		h.note(nfs3Note, dir)
	}
	if storage.IsInUse(h.path(dir)) {
		return nil, nil
	}
	create := step{name: "storage", needed: true, title: "Create the storage directory " + dir,
		run: func() error { return h.createStorage(dir) }}
	return []step{create}, h.checkNewStorage(dir)
}

// ownProperty returns a property of this host's spark-defaults.conf, or "".
func (h *host) ownProperty(name string) (string, error) {
	text, err := os.ReadFile(h.path(propertiesFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	properties, err := config.ParseProperties(bytes.NewReader(text))
	if err != nil {
		return "", fmt.Errorf("read %s: %w", propertiesFile, err)
	}
	return properties[name], nil
}

// checkNewStorage decides whether this host may create the storage directory. A worker that follows the cluster must
// not create a directory of its own in place of a missing mount.
func (h *host) checkNewStorage(dir string) error {
	existing := dir
	if !exists(h.path(dir)) {
		existing = filepath.Dir(dir)
	}
	point, err := h.mountPoint(h.path(existing))
	if err != nil {
		return fmt.Errorf("storage directory not found: mount the file system of %s on this host (%w)", dir, err)
	}
	hasOtherWorkers := slices.ContainsFunc(h.cluster.GetWorkerHosts(), h.isForeign)
	isChosenNow := h.record.Settings[storage.Setting] != ""
	isFirstWorker := !hasOtherWorkers && h.record.Restored == ""
	isIntended := point != "/" || h.Storage != ""
	mayFollow := isFirstWorker && isIntended
	switch {
	case !isChosenNow && !mayFollow:
		return fmt.Errorf("storage not shared: %s does not have the cluster's files on this host. Mount it, and "+
			"repeat setup. To begin with empty storage, run clusterd prepare-storage %[1]s once", dir)
	case point == "/":
		h.note("%s is on this host's root file system. Other workers must mount it at the same path.", dir)
	case point == h.path(dir):
		h.note("%s is a mount point. Prefer a directory below it, so that workers notice a missing mount.", dir)
	}
	return nil
}

// createStorage marks a directory as the cluster's, so that other hosts recognize it.
func (h *host) createStorage(dir string) error {
	err := os.Mkdir(h.path(dir), 0o755)
	if exists(h.path(dir)) {
		_, err = storage.ID(h.path(dir))
	}
	if err == nil {
		return nil
	}
	_, exported, _ := strings.Cut(h.settings[config.KeyNFSExport], ":/")
	if exported != "" {
		exported = "/" + exported
	}
	return fmt.Errorf("storage directory not prepared: %w. For NFS, run this on the file server: clusterd "+
		"prepare-storage --disable-manage-gids %s", err, cmp.Or(exported, "DIR"))
}

func (h *host) mountSteps(export string) ([]step, error) {
	if err := config.CheckStored(config.KeyNFSExport, export); err != nil { // it becomes part of a unit file
		return nil, err
	}
	point := h.path(nfsMountPoint)
	saved, _ := os.ReadFile(h.path(mountUnitFile))
	// An earlier export is never accessed, because its server may be gone.
	if len(saved) == 0 && hasFiles(point) {
		return nil, fmt.Errorf("%s is in use, and the mount of %s would hide its files: unmount or move it",
			nfsMountPoint, export)
	}
	isMounted := storage.MountsExport(saved, export) && h.isMountPoint(point)
	if err := storage.CheckLocks(h.root, point); isMounted && err != nil {
		return nil, err
	}
	h.mountsNFS = !isMounted
	title := "Mount " + export + " at " + nfsMountPoint + ", also at boot"
	if isMounted {
		title = "Retry the mount of " + export + " if it fails at boot, and unmount it after the worker has stopped"
	}
	if isMounted && h.fileSystem(point) == nfs3 {
		h.note(nfs3Note, nfsMountPoint)
	}
	return []step{
		{name: "mount", needed: !isMounted || !h.hasRetryFiles(h.fileSystem(point)), title: title,
			run: func() error { return h.mount(export) }},
		{name: "storage", needed: !isMounted || !storage.IsInUse(point), title: "Check that the export is prepared",
			run: func() error { return h.createStorage(nfsMountPoint) }},
	}, nil
}

func hasFiles(mountPoint string) bool {
	entries, _ := os.ReadDir(mountPoint) // it need not exist
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != storage.UnmountedMarker })
}

func (h *host) isMountPoint(dir string) bool {
	resolved, _ := filepath.EvalSymlinks(dir)
	point, err := h.mountPoint(dir)
	return err == nil && point == resolved
}

func (h *host) mount(export string) error {
	point := h.path(nfsMountPoint)
	earlier, _ := os.ReadFile(h.path(mountUnitFile))
	if storage.MountsExport(earlier, export) && h.isMountPoint(point) {
		return h.keepMount() // jobs may be using it
	}
	isChosenNow := h.record.Settings[config.KeyNFSExport] != ""
	replacesExport := len(earlier) > 0 && !storage.MountsExport(earlier, export) && !isChosenNow
	if replacesExport {
		if err := h.awaitIdleWorker(); err != nil {
			return err
		}
	}
	if len(earlier) == 0 {
		if err := errors.Join(os.MkdirAll(point, 0o755),
			replaceFile(filepath.Join(point, storage.UnmountedMarker), "")); err != nil {
			return err
		}
	}
	if err := h.writeRetryFiles(""); err != nil {
		return err
	}
	if err := replaceFile(h.path(mountUnitFile), fmt.Sprintf(mountUnitText, export)); err != nil {
		return err
	}
	limited := *h
	var cancel context.CancelFunc
	limited.ctx, cancel = context.WithTimeout(h.ctx, mountTimeout)
	defer cancel()
	if err := quietly(h.command("systemctl", "daemon-reload"), h.command("systemctl", "enable", mountUnit),
		limited.command("systemctl", "restart", mountUnit)); err != nil {
		return h.withLog(mountUnit, fmt.Errorf("%s not mounted: check that the server is running and exports it to "+
			"this host (%w)", export, cmp.Or(limited.ctx.Err(), err)))
	}
	if err := storage.CheckLocks(h.root, point); err != nil { // nfsmount.conf can add options
		return err
	}
	switch h.fileSystem(point) {
	case nfs4:
		return h.keepMount()
	case nfs3:
		h.printf("Note: "+nfs3Note+"\n", nfsMountPoint)
	}
	return nil
}

// keepMount prepares a mounted export for outages, without mounting it again.
func (h *host) keepMount() error {
	if err := h.writeRetryFiles(h.fileSystem(h.path(nfsMountPoint))); err != nil {
		return err
	}
	return quietly(h.command("systemctl", "daemon-reload"), h.command("systemctl", "start", retryUnit))
}

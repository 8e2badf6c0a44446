package setup

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/firesteel/firesteel/internal/storage"
)

const (
	mountUnit     = "mnt-firesteel.mount"
	mountUnitFile = storage.MountUnitFile
	// mountUnitText has nofail, so that the host boots without the file server.
	mountUnitText = `# Written by clusterd setup. For other options, run: systemctl edit ` + mountUnit + `
[Unit]
Description=Firesteel storage

[Mount]
What=%s
Where=` + nfsMountPoint + `
Type=nfs
Options=hard,nosuid,nodev,nofail
LazyUnmount=yes

[Install]
WantedBy=remote-fs.target
`

	// mountDropInText is a separate file, so that setup can add it to a mount unit that has been edited. The timeout
	// makes mount.nfs resolve the server's name again, and lets it try a second address after a silent one.
	mountDropInFile = mountUnitFile + ".d/firesteel.conf"
	mountDropInText = `# Written by clusterd setup.
[Unit]
Wants=` + retryUnit + `

[Mount]
TimeoutSec=5min
`
	// onlyNFS4 ends the drop-in of a host that has mounted the export with NFS 4. Otherwise mount.nfs can fall back to
	// NFS 3 while the server is starting.
	onlyNFS4 = "Type=nfs4\n"

	// retryUnit exists because systemd never restarts a mount, and mount.nfs gives up at once after errors such as an
	// unknown name, an unreachable network or a denied export.
	retryUnit     = "firesteel-mount.service"
	retryUnitText = `# Written by clusterd setup.
[Unit]
Description=Retry the mount of the Firesteel storage
PartOf=` + mountUnit + `
StartLimitIntervalSec=0

[Service]
ExecStart=/bin/sh -c 'systemctl start ` + mountUnit + ` && systemctl start ` + mountedTarget + `'
Restart=on-failure
RestartSec=10
`

	// mountedTarget makes systemd stop the worker before it unmounts the export. It is started only after the mount has
	// succeeded, because the same order would make the worker's start wait for a pending mount.
	mountedTarget     = "firesteel-mounted.target"
	mountedTargetText = `# Written by clusterd setup.
[Unit]
Description=Firesteel storage is mounted
BindsTo=` + mountUnit + `
After=` + mountUnit + `
Before=` + workerUnit + `.service
`
)

// File system types in the kernel's mount table.
const (
	nfs3 = "nfs"
	nfs4 = "nfs4"
)

// retryFiles returns the contents of the files that accompany the mount unit, by path. fileSystem is the type with
// which the export is mounted, or "".
func retryFiles(fileSystem string) map[string]string {
	dropIn := mountDropInText
	if fileSystem == nfs4 {
		dropIn += onlyNFS4
	}
	return map[string]string{mountDropInFile: dropIn, unitDir + "/" + retryUnit: retryUnitText,
		unitDir + "/" + mountedTarget: mountedTargetText}
}

func (h *host) hasRetryFiles(fileSystem string) bool {
	for path, want := range retryFiles(fileSystem) {
		if text, _ := os.ReadFile(h.path(path)); string(text) != want {
			return false
		}
	}
	return true
}

// writeRetryFiles writes the retryFiles. systemd must be reloaded afterwards.
func (h *host) writeRetryFiles(fileSystem string) error {
	files := retryFiles(fileSystem)
	for _, path := range slices.Sorted(maps.Keys(files)) {
		err := errors.Join(os.MkdirAll(filepath.Dir(h.path(path)), 0o755), replaceFile(h.path(path), files[path]))
		if err != nil {
			return err
		}
	}
	return nil
}

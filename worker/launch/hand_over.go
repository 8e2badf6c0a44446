package launch

import (
	"path/filepath"
	"time"

	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
	"github.com/firesteel/firesteel/worker/storage/storagedir"
)

// FormerFiles says where the owner of a process may have files from a worker that could not switch accounts.
type FormerFiles struct {
	// Dir is the owner's directory, relative to the storage directory.
	Dir string
	// InUse is set if the owner still has processes on such a worker.
	InUse bool
}

// handOverProbeTimeout is short, because it delays every launch while the storage hangs.
const handOverProbeTimeout = 2 * time.Second

// handOverFiles gives those files to the account of the process. A large tree outlasts the time limit, so the start
// fails and is retried while the hand-over continues.
func handOverFiles(p *preparation) error {
	var former FormerFiles
	if p.driver != nil {
		former = p.driver.spec.FormerFiles
	} else {
		former = p.executor.spec.FormerFiles
	}
	if p.runAs == nil || former.Dir == "" || p.cfg.CurrentStorage == nil {
		return nil
	}
	root, runAs := p.cfg.CurrentStorage(), p.runAs
	dir := filepath.Join(root, former.Dir)
	needed, _ := mountcall.Get(p.ctx, root, handOverProbeTimeout,
		func() (bool, error) { return storagedir.NeedsHandOver(dir, runAs, former.InUse), nil })
	if !needed { // also if the storage hangs: not every process uses it
		return nil
	}
	return mountcall.Do(p.ctx, root, storageTimeout,
		func() error { return storagedir.HandOver(dir, runAs, former.InUse) })
}

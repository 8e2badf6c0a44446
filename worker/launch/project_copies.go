package launch

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/lib/diskspace"
)

// Each edit of a notebook's project adds an archive to its session. A running executor deletes the
// copies of closed sessions itself, see ProjectCopies.java. Those of an executor that has exited
// would remain for as long as its Spark Connect server runs.

const (
	// unpackedProjects matches the projects in the directories of an executor's sessions.
	unpackedProjects = "????????-????-????-????-????????????/firesteel-project-*"
	// cachedDownloads matches the downloads in an application's scratch directory. Each executor has
	// its own, which remain if it is killed.
	cachedDownloads = "spark-*/*[0-9]_cache"
)

func (s ExecutorSpec) servesConnect() bool {
	return s.Command.Environment[connectExecutorVariable] != ""
}

// removeProjectCopies deletes the notebooks' projects from the directory of an exited executor. It
// retains those of jobs, whose tasks may have saved output there.
func removeProjectCopies(p *preparation) error {
	if !p.executor.spec.servesConnect() {
		return nil
	}
	return p.runAs.Do(func() error {
		copies, err := fs.Glob(os.DirFS(p.dir), unpackedProjects)
		for _, name := range copies {
			path := filepath.Join(p.dir, name)
			info, missing := os.Lstat(path)
			_, noMarker := os.Lstat(path + ".marker") // see announceJobDir
			if missing == nil && info.IsDir() && noMarker != nil {
				err = errors.Join(err, diskspace.RemoveTree(path))
			}
		}
		return err
	})
}

// removeCachedDownloads empties the download cache of a Spark Connect server if none of its executors
// is running on this worker. The next one downloads the files of the open sessions again.
func (e *Executors) removeCachedDownloads(spec ExecutorSpec) {
	if !spec.servesConnect() {
		return
	}
	roots, owner := e.scratch.of(spec.AppID)
	err := owner.Do(func() (err error) {
		for _, root := range roots {
			cached, _ := fs.Glob(os.DirFS(root), cachedDownloads) // cannot fail: the pattern is valid
			for _, name := range cached {
				if _, idle := e.appState(spec.AppID); !idle { // a new JVM needs far longer to reach the file
					return err
				}
				err = errors.Join(err, os.RemoveAll(filepath.Join(root, name)))
			}
		}
		return err
	})
	if err != nil {
		e.log.Warn("cached downloads not removed", "app", spec.AppID, "error", err)
	}
}

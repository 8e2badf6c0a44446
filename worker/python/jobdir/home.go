package jobdir

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/diskspace"
)

// homeDir is the home directory of a job whose account has none. No project has a hidden directory of
// its own. session_python.sh uses the name too.
const homeDir = ".home"

// homeCaches are the directories below a home in which tools store what they can download or compute again.
var homeCaches = []string{
	".cache", ".ivy2", ".ivy2.5.2", ".m2/repository", ".gradle/caches", ".npm", ".nv", ".triton",
	".duckdb/extensions", ".keras/datasets", "nltk_data", "scikit_learn_data",
}

// Home returns the path of the home directory in a job directory.
func Home(jobDir string) string { return filepath.Join(jobDir, homeDir) }

// IsCache reports whether a path, relative to a home directory, is that of a cache.
func IsCache(name string) bool { return slices.Contains(homeCaches, name) }

// isHomeCache is IsCache for a path in a job directory.
func isHomeCache(name string) bool {
	inHome, ok := strings.CutPrefix(name, homeDir+"/")
	return ok && IsCache(inHome)
}

// RemoveCaches deletes the caches in the job's home directory, and returns their paths in it. While other jobs
// are running, it leaves that to the last of them.
func (d Dir) RemoveCaches() (removed []string, err error) {
	if !d.HasHome {
		return nil, nil
	}
	err = d.whileIdle(func() error {
		root, err := filepath.EvalSymlinks(d.Path)
		if err != nil {
			return err
		}
		for _, name := range homeCaches {
			path := filepath.Join(Home(root), name)
			target, missing := filepath.EvalSymlinks(path)
			if missing != nil || target != path { // a link may lead to the job's data
				continue
			}
			if info, missing := os.Lstat(path); missing == nil && info.IsDir() {
				removed, err = append(removed, name), errors.Join(err, diskspace.RemoveTree(path))
			}
		}
		return err
	})
	return removed, err
}

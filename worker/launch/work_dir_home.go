package launch

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/job/eventlog"
	"github.com/firesteel/firesteel/worker/python/jobdir"
)

// homeListFile has the names in a driver's work directory before its start, if that is its home.
const homeListFile = ".firesteel-home-list"

// listHome records what the worker has put into the home of a driver without a job directory.
func listHome(p *preparation) error {
	if !p.runAs.Generated() || p.jobDir != "" {
		return nil
	}
	entries, err := os.ReadDir(p.dir)
	if err != nil {
		return err
	}
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	encoded, err := json.Marshal(names)
	return errors.Join(err, os.WriteFile(filepath.Join(p.dir, homeListFile), encoded, 0o600))
}

// warnOfFilesInHome logs the files that a driver without a job directory has saved in its home.
func warnOfFilesInHome(p *preparation) error {
	if !p.runAs.Generated() {
		return nil
	}
	var before, saved []string
	err := p.runAs.DoAsTask(func() (err error) {
		if err = readJSON(filepath.Join(p.dir, homeListFile), &before); err == nil {
			saved, err = filesInHome(p.dir, before)
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if len(saved) == 0 {
		return err
	}
	return errors.Join(err, p.appendLog("WARN", "Output not retained: cleanup will delete these files in "+p.dir+
		" on "+p.cfg.Identity.Host+", which is the driver's work directory and its home directory ~: "+
		firstNames(saved)+". To retain such files, give the job a --job-dir; see "+
		"docs/user-guide/job-files.md."))
}

// sparkWorkFiles are the entries of a driver's work directory that Spark and its libraries create by themselves.
// warnOfStrayTables reports a warehouse.
var sparkWorkFiles = []string{
	eventlog.WorkerDir, uploadsDir, "spark-warehouse", "metastore_db", "derby.log", "artifacts",
}

// maxListedInHome bounds the search for a driver's files.
const maxListedInHome = 1000

// filesInHome returns the paths of the files in a work directory, apart from logs, caches, the files of the worker and
// of Spark, and the entries that are listed in known.
func filesInHome(dir string, known []string) (names []string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		ofWorker := strings.HasPrefix(name, ".firesteel") || strings.HasPrefix(name, argumentsPrefix) || isLogName(name)
		isCache := jobdir.IsCache(name) || e.Name() == "__pycache__"
		skipped := ofWorker || isCache || slices.Contains(sparkWorkFiles, name) || slices.Contains(known, name)
		switch {
		case skipped && e.IsDir():
			return fs.SkipDir
		case skipped || e.IsDir():
			return nil
		case len(names) == maxListedInHome:
			return fs.SkipAll
		}
		names = append(names, name)
		return nil
	})
	return names, err
}

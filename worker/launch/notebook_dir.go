package launch

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/firesteel/firesteel/worker/python/jobdir"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/sandbox/hostview"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
)

// The notebook directory is that of a user's Spark Connect servers. It also has their private catalog and its
// warehouse, which cannot move, because catalogs and streams record absolute paths. A job that runs there on request
// therefore gets them as read-only mounts. Its server, which writes the tables, is another process.

// serverFiles are the entries of a notebook directory that only its servers change, beside their tables.
var serverFiles = []string{storage.Metastore + ".lock", storage.WarehouseRecord, ".firesteel-checkpoints"}

// enterNotebookDir makes a Connect client run in the notebook directory. Python reads the script from the work
// directory, but __file__ is in the job directory, as for every job.
func (p *preparation) enterNotebookDir(dir jobDir) error {
	if err := p.checkNotebookDir(dir); err != nil {
		return fmt.Errorf("notebook directory not available: %w", err)
	}
	if err := p.enter(dir, jobdir.NewSource()); err != nil {
		return err
	}
	p.scriptName = filepath.Join(dir.Path, filepath.Base(p.userJar))
	if account.AsWorker(hostview.CheckReadOnly) != nil { // checkNotebookDir has found nothing to protect
		return nil
	}
	var err error
	p.readOnly, err = mountcall.GetAsCaller(p.ctx, dir.Path, storageTimeout,
		func() ([]string, error) { return p.prepareTablePaths(dir.Path) })
	return err
}

// checkNotebookDir returns why a job cannot run in the notebook directory, or nil.
func (p *preparation) checkNotebookDir(dir jobDir) error {
	uploads, err := p.listUploads(dir, "")
	if err != nil {
		return err
	}
	isData := func(name string) bool { return !isEnvironment(filepath.Join(p.dir, name)) }
	if slices.ContainsFunc(uploads, isData) {
		return fmt.Errorf("%w: %w", errRejected, driverspec.ErrNotebookUploads)
	}
	unprotected := account.AsWorker(hostview.CheckReadOnly)
	if unprotected == nil {
		return nil
	}
	hasTables, err := mountcall.GetAsCaller(p.ctx, dir.Path, storageTimeout, func() (bool, error) {
		return slices.ContainsFunc(p.tablePaths(dir.Path), isDir), nil
	})
	if hasTables || p.usesPrivateCatalog() {
		return userError{fmt.Errorf("the worker cannot protect the tables in %s from the script, because %w; give the "+
			"job its own directory with --job-dir NAME, and use absolute paths for the files of notebooks",
			dir.Path, unprotected)}
	}
	return err
}

func (p *preparation) usesPrivateCatalog() bool { return p.driver.spec.Catalog == "" }

// tablePaths returns the catalog and the warehouses that a notebook directory can have: the default one, that of its
// catalog, and those of the job's settings.
func (p *preparation) tablePaths(dir string) []string {
	warehouses := []string{storage.Warehouse, recordedWarehouse(dir)}
	for key, value := range p.command.Properties() {
		isOfCatalog := strings.HasPrefix(key, "spark.sql.catalog.") && strings.HasSuffix(key, ".warehouse")
		if isOfCatalog || key == appconf.SQLWarehouseDirKey {
			warehouses = append(warehouses, value)
		}
	}
	paths := []string{filepath.Join(dir, storage.Metastore)}
	for _, warehouse := range warehouses {
		path := filepath.Clean(strings.TrimPrefix(warehouse, "file:"))
		if filepath.IsLocal(path) && !strings.Contains(path, ":") {
			path = filepath.Join(dir, path)
		}
		if isBelow(path, dir) && !slices.Contains(paths, path) {
			paths = append(paths, path)
		}
	}
	return paths
}

// recordedWarehouse returns the URL with which the catalog of a notebook directory was created, or "".
func recordedWarehouse(dir string) string {
	record, _, err := openRegular(filepath.Join(dir, storage.WarehouseRecord), os.O_RDONLY)
	if err != nil { // the directory has no catalog yet
		return ""
	}
	defer record.Close()
	url, _ := textfile.ReadAll(record) // the server logs a record that it cannot read
	return string(url)
}

// prepareTablePaths returns the paths that a job must not change. Only an existing one can be mounted, so it creates
// the directories that the job's server may fill.
func (p *preparation) prepareTablePaths(dir string) ([]string, error) {
	paths := p.tablePaths(dir)
	if p.usesPrivateCatalog() {
		for _, path := range paths {
			if err := os.MkdirAll(path, 0o777); err != nil {
				return nil, err
			}
		}
	}
	for _, name := range serverFiles {
		paths = append(paths, filepath.Join(dir, name))
	}
	return paths, nil
}

// keepsNotebookDir reports whether a job from before the upgrade to 0.11.0 has the notebook directory by default. With
// several hosts, that exists only in shared storage. A schedule stays in the directory to which it has written, such
// as ownDir, if the number of hosts changes. A single submission that cannot have the directory gets a fresh one.
func (p *preparation) keepsNotebookDir(ownDir jobDir) bool {
	spec := p.driver.spec
	if spec.HasOwnDir || spec.ServerDir == "" || !driverspec.HadNotebookDir(p.command.Properties()) {
		return false
	}
	switch spec.EarlierOutput.Dir {
	case spec.ServerDir:
		return true
	case ownDir.inStorage():
		return false
	}
	if ownDir.Unshared {
		return false
	}
	notebooks := jobDir{Dir: jobdir.Dir{Path: filepath.Join(ownDir.Storage, spec.ServerDir)}}
	return spec.Scheduled || spec.Supervise || p.checkNotebookDir(notebooks) == nil
}

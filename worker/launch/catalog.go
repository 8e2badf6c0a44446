package launch

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
)

// addCatalogAccess gives a driver the file system settings of its team catalog. They are needed before the plugin
// runs, to fetch the application's files. A History Server without a catalog, as for client mode, gets those of all.
func addCatalogAccess(p *preparation) error {
	spec := p.driver.spec
	readsAll := spec.Catalog == "" && spec.Server != nil && spec.Server.Kind == string(fsm.HistoryServer)
	for _, catalog := range spec.Catalogs {
		if catalog.GetProblem() != "" || catalog.GetName() != spec.Catalog && !readsAll {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(catalog.GetProperties())) {
			if strings.HasPrefix(key, "spark.hadoop.fs.") {
				p.command.SetDefault(key, catalog.GetProperties()[key])
			}
		}
	}
	return nil
}

// addCatalogPlugin adds the plugin that reads storage.CatalogProperty, see TeamCatalog.java. An application can
// set the property in its code, so every driver gets the plugin if the cluster can have team catalogs.
func addCatalogPlugin(p *preparation) error {
	c, spec := &p.command, p.driver.spec
	if spec.Server != nil && spec.Server.Kind != string(fsm.ConnectServer) ||
		p.cfg.StorageDir == "" && p.groupsDir == "" && c.Get(storage.CatalogProperty) == "" && len(spec.Catalogs) == 0 {
		return nil
	}
	if len(spec.Catalogs) > 0 || c.Environment[teamcatalog.FileVariable] != "" { // the submitter's is for its host
		path := filepath.Join(p.dir, ".firesteel-catalogs.properties")
		c.SetEnv(teamcatalog.FileVariable, path)
		file := teamcatalog.File(spec.Catalogs, spec.Catalog)
		for _, name := range []string{"AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3"} {
			if c.Environment[name] != "" || len(spec.Secrets[name]) > 0 {
				file[teamcatalog.MemberEndpoint] = name
			}
		}
		if err := os.WriteFile(path, config.FormatProperties(file), 0o600); err != nil {
			return err
		}
	}
	delta := libraries.DeltaIn(libraries.CatalogDir, p.home.Version, p.home.Scala)
	if len(spec.Catalogs) > 0 && delta != nil {
		if spec.Server != nil {
			delta = append(delta, libraries.DeltaPluginsIn(libraries.CatalogDir, p.home.Version, p.home.Scala)...)
		}
		c.SetEnv(libraries.DeltaVariable, strings.Join(delta, ":"))
	}
	if p.groupsDir == "" { // otherwise shareGroupFiles has set it
		c.SetEnv(storage.Variable, p.cfg.StorageDir)
	}
	return p.addPlugin(".firesteel-catalog.jar", jars.Catalog)
}

// strayTablesWarning has the layout of Spark's log lines, so that it is not read as a part of a traceback.
const strayTablesWarning = "\n%s WARN Firesteel: Tables saved in the driver's %s directory: %q. Notebooks and " +
	"later drivers do not find them. To use the tables of your notebook, submit a Python script with " +
	"clusterctl submit --connect. To use a team catalog, set " +
	storage.CatalogProperty + "=NAME. See docs/user-guide/storage.md.\n"

// warnOfStrayTables appends a warning to the stderr log of a completed driver that has saved tables in its
// directory. The driver's report has no warning, because spark-submit treats a message in it as a failure.
func (p *preparation) warnOfStrayTables() {
	if p.kind != sparkDriver || p.dir == "" {
		return
	}
	dir := p.dir
	kind := "work"
	if job, ok := p.recordedJobDir(); ok && !job.Lasting {
		dir = job.Path
		kind = "fresh job"
	}
	err := mountcall.Do(context.WithoutCancel(p.ctx), dir, storageTimeout, func() error {
		return p.runAs.Do(func() error { return p.logWarehouse(dir, kind) })
	})
	if err != nil {
		p.log.Warn("driver not warned of tables in its directory", "error", err)
	}
}

func (p *preparation) logWarehouse(dir, kind string) error {
	warehouse := findWarehouse(dir)
	if warehouse == "" {
		return nil
	}
	const flags = os.O_WRONLY | os.O_APPEND | syscall.O_NOFOLLOW | syscall.O_NONBLOCK // the driver owns the path
	f, err := os.OpenFile(filepath.Join(p.dir, "stderr"), flags, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(f, strayTablesWarning, time.Now().Format("06/01/02 15:04:05"), kind, warehouse)
	return errors.Join(err, f.Close())
}

// findWarehouse returns a warehouse with tables in a driver's directory, or "". Spark creates an empty one for
// many applications that save nothing. Under another name than the default, it must have committed output.
func findWarehouse(dir string) string {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if !e.IsDir() || !strings.Contains(strings.ToLower(e.Name()), "warehouse") {
			continue
		}
		patterns, path := []string{"*/_SUCCESS", "*.db/*/_SUCCESS"}, filepath.Join(dir, e.Name())
		if e.Name() == "spark-warehouse" {
			patterns = []string{"*"} // a write that has failed on another host leaves an empty table directory
		}
		for _, pattern := range patterns {
			if found, _ := fs.Glob(os.DirFS(path), pattern); len(found) > 0 {
				return path
			}
		}
	}
	return ""
}

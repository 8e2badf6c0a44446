package isolation

import (
	"errors"
	"path/filepath"
	"slices"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/launch"
)

// OpenTemporary adds temporary directories and the private view to the settings of executors and drivers.
func (i *Isolation) OpenTemporary(c *launch.Config) (err error) {
	spark := i.deps.Spark
	if i.Temporary, err = launch.OpenTemporary(c, spark.LocalDirs); err != nil {
		return err
	}
	c.Temporary = i.Temporary
	for _, dir := range append([]string{spark.WorkDir}, spark.LocalDirs...) {
		if diskspace.InMemory(dir) {
			i.deps.Log.Warn("directory is on a tmpfs, so its files count as the memory of executors; "+
				"set SPARK_LOCAL_DIRS and SPARK_WORKER_DIR to a disk", "dir", dir)
		}
	}
	if i.noView = unlessSet(spark.Isolation.PrivateView, appconf.WorkerPrivateViewKey); i.noView != nil {
		i.hideProcesses(c)
		return nil
	}
	if c.View, i.noView = launch.OpenPrivateView(c, i.siteSettings()); i.noView != nil {
		i.deps.Log.Warn("private view not available, applications share /tmp and see all processes", "error", i.noView)
	}
	i.noHiding = i.noView
	return nil
}

func (i *Isolation) hideProcesses(c *launch.Config) {
	i.noHiding = unlessSet(i.deps.Spark.Isolation.HideProcesses, appconf.WorkerHideProcessesKey)
	if i.noHiding != nil {
		return
	}
	if i.noHiding = c.HideProcesses(); i.noHiding != nil {
		i.deps.Log.Warn("processes not hidden, applications see those of other users", "error", i.noHiding)
	}
}

// siteSettings returns the worker's directories, and the values of all settings that may name others.
func (i *Isolation) siteSettings() []string {
	spark := i.deps.Spark
	values := append([]string{filepath.Dir(workdir.Programs(spark.WorkDir)), spark.ClassData.Dir, spark.StorageDir,
		spark.CacheDir}, slices.Concat(i.deps.Dirs, spark.LocalDirs)...)
	for _, home := range i.deps.Homes.List() {
		values = append(values, home.Dir)
	}
	for _, key := range spark.Conf.Keys() {
		if value, _, err := spark.Conf.Lookup(key); err == nil {
			values = append(values, value)
		}
	}
	return values
}

func (i *Isolation) privateTemporary() *clusterpb.Protection {
	var problem error
	if dir := i.deps.Env.Get("TMPDIR"); dir != "" && !slices.Contains(i.deps.Spark.LocalDirs, dir) {
		problem = errors.New("the worker's TMPDIR applies")
	}
	return protection("private temporary directories", "", problem)
}

func (i *Isolation) privateView() *clusterpb.Protection {
	return protection("private view", "", i.noView)
}

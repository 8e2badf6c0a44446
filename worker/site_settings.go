package worker

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/spark/releases"
)

// settingsDigest identifies the stored settings with which this agent has started.
func (w *Worker) settingsDigest() string {
	if w.cfg.Spark.Conf == nil {
		return ""
	}
	digest := config.WorkerDigest(w.cfg.Spark.Conf.Stored())
	if w.keepsShufflePort && !w.cfg.Spark.Conf.SetByHost(appconf.ShuffleServicePortKey) {
		digest += "-restart" // it stays listed as outdated
	}
	return digest
}

// firstCheckWait limits how long a hung mount delays a start or a reload.
const firstCheckWait = time.Second

// settingsDir returns the directory that has the copy of the cluster's settings.
func (w *Worker) settingsDir() string { return cmp.Or(w.cfg.DataDir, w.cfg.Spark.WorkDir) }

// checkSavedSettings compares the host with the settings that it knows, so that it does not register as usable.
func (w *Worker) checkSavedSettings() {
	stored, _ := config.ReadStored(w.settingsDir()) // config.LoadWorker has reported an error
	hasRequirements := len(stored) > 0 || w.cfg.Spark.StorageDir != ""
	if w.cfg.Spark.Conf != nil && hasRequirements {
		w.require(stored, firstCheckWait)
	}
}

// require makes every later launch compare the host with some stored settings. It also starts such a check, whose
// result the leader gets, and waits for it up to a limit.
func (w *Worker) require(stored map[string]string, wait time.Duration) {
	w.installations.Require(func(home releases.Home) error {
		if err := w.checkStorage(stored); err != nil {
			return err
		}
		return w.checkLibraries(home, stored)
	})
	ctx, cancel := context.WithTimeout(w.ctx, wait)
	defer cancel()
	w.installations.CheckAll(ctx)
}

// learnSettings saves the cluster's settings for the next start or reload. A worker that has just started with others
// reloads by itself, so that a start always applies the current settings.
func (w *Worker) learnSettings(settings *clusterpb.StoredSettings) {
	if settings == nil || w.cfg.Spark.Conf == nil {
		return
	}
	stored := settings.GetValues()
	isFirst := !w.hasSettings.Swap(true)
	w.require(stored, 0)
	if err := config.SaveStored(w.settingsDir(), stored); err != nil {
		w.log.Warn("settings of the cluster not saved", "error", err)
		return
	}
	if c := w.cfg.Supervisor; isFirst && c != nil && !c.Resumed() && config.WorkerDigest(stored) != w.settingsDigest() {
		w.log.Info("reloading with the settings of the cluster")
		c.Reload()
	}
}

// checkStorage returns an error if Spark work would lack the storage directory.
func (w *Worker) checkStorage(stored map[string]string) error {
	conf := w.cfg.Spark.Conf
	followsCluster := !conf.SetByHost(storage.Setting)
	if followsCluster && stored[storage.Setting] != conf.FromCluster(storage.Setting) {
		return fmt.Errorf("the cluster's storage directory has changed: run clusterd setup on this host, or mount "+
			"it and run clusterctl worker reload %s", w.id)
	}
	export := ""
	if followsCluster {
		export = stored[config.KeyNFSExport]
	}
	// A worker that is stopping must not report its storage as broken.
	return w.storage.CheckShared(context.WithoutCancel(w.ctx), export)
}

// checkLibraries returns an error if a Spark home lacks one of the cluster's library sets that exist for its version.
func (w *Worker) checkLibraries(home releases.Home, stored map[string]string) error {
	required := stored[config.KeyLibraries]
	if own, isSet := w.cfg.Spark.Conf.Raw(config.KeyLibraries); isSet {
		required = own
	}
	if required == "" {
		return nil
	}
	jars, err := releases.FindJars(filepath.Join(home.Dir, "jars"))
	if err != nil {
		return err
	}
	installed, _ := libraries.Inspect(jars.Dir, jars.Version, jars.Scala) // clusterctl doctor reports the problems
	missing := slices.DeleteFunc(libraries.Available(config.SplitList(required), jars.Version, jars.Scala),
		func(name string) bool { return installed[name] != "" })
	if len(missing) > 0 {
		return fmt.Errorf("%s lacks the cluster's library sets %s: run clusterd setup or clusterctl libraries add on "+
			"this host", home.Dir, strings.Join(missing, ", "))
	}
	return nil
}

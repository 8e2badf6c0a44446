package worker

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/internal/spec/libraries"
	"github.com/firesteel/firesteel/internal/spec/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/releases"
)

// settingsDigest identifies the stored settings with which this agent has started.
func (w *Worker) settingsDigest() string {
	if w.cfg.Spark.Conf == nil {
		return ""
	}
	return config.WorkerDigest(w.cfg.Spark.Conf.Stored())
}

// learnSettings saves the cluster's settings for the next start or reload. A worker that has just started with others
// reloads by itself, so that a start always applies the current settings. Leaders before 0.8.0 send none.
func (w *Worker) learnSettings(settings *clusterpb.StoredSettings) {
	if settings == nil || w.cfg.Spark.Conf == nil {
		return
	}
	stored := settings.GetValues()
	isFirst := !w.hasSettings.Swap(true)
	w.installations.Require(func(home releases.Home) error { return w.checkAgainstCluster(home, stored) })
	if err := config.SaveStored(cmp.Or(w.cfg.DataDir, w.cfg.Spark.WorkDir), stored); err != nil {
		w.log.Warn("settings of the cluster not saved", "error", err)
		return
	}
	if c := w.cfg.Supervisor; isFirst && c != nil && !c.Resumed() && config.WorkerDigest(stored) != w.settingsDigest() {
		w.log.Info("reloading with the settings of the cluster")
		c.Reload()
	}
}

// checkAgainstCluster returns an error if work in a Spark home would lack the cluster's storage or libraries.
func (w *Worker) checkAgainstCluster(home releases.Home, stored map[string]string) error {
	conf := w.cfg.Spark.Conf
	if dir := stored[storage.Setting]; !conf.SetByHost(storage.Setting) && dir != conf.Stored()[storage.Setting] {
		return fmt.Errorf("the cluster's storage directory has changed: mount it, and run clusterctl worker reload %s",
			w.id)
	}
	required := stored[config.KeyLibraries]
	if own, isSet := conf.Raw(config.KeyLibraries); isSet {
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

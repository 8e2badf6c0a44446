package setup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/spark/releases"
)

const storeStep = "store settings"

// createsCluster reports whether this run creates a cluster that has no settings yet.
func (h *host) createsCluster() bool {
	return h.record.isFirst() && h.addsMaster() && h.restored == nil
}

// chooseSettings decides the cluster's storage and software: what it stores, and what the command line adds.
func (h *host) chooseSettings() error {
	stored, err := h.storedSettings()
	if err != nil {
		return err
	}
	r := &h.record
	h.settings = map[string]string{}
	maps.Copy(h.settings, stored)
	if r.isPending(storeStep) && !h.createsCluster() {
		h.resumeSettings(stored)
	}
	if err := errors.Join(h.chooseSparkVersions(), h.chooseStorage(stored)); err != nil {
		return err
	}
	h.chooseLibraries()
	r.Settings = maps.Clone(h.settings)
	maps.DeleteFunc(r.Settings, func(name, value string) bool { return stored[name] == value })
	r.PreviousSettings = map[string]string{}
	for name := range r.Settings {
		r.PreviousSettings[name] = stored[name]
	}
	if len(r.Settings) > 0 && !r.Master {
		return errors.New("--storage and --spark-version change the whole cluster: give them to clusterd setup on a " +
			"master, and then run it here without them")
	}
	return nil
}

// resumeSettings adds the choices of an interrupted run, unless another command has changed the same settings since.
func (h *host) resumeSettings(stored map[string]string) {
	for name, previous := range h.record.PreviousSettings {
		if stored[name] != previous {
			h.note("The choices of the interrupted run are discarded, because %s has been stored since.", name)
			return
		}
	}
	maps.Copy(h.settings, h.record.Settings)
}

// storedSettings returns the cluster's settings. If it does not respond, they are those that this host has last seen.
func (h *host) storedSettings() (map[string]string, error) {
	switch {
	case h.restored != nil:
		return h.restored.State.Settings().Values, nil
	case h.cluster != nil:
		return h.cluster.GetSettings().GetValues(), nil
	case h.master.joined:
		return config.ReadStored(h.path(masterDir))
	case h.worker.joined:
		return config.ReadStored(h.path(workerDir))
	}
	return nil, nil
}

// chooseSparkVersions adds those of the command line.
func (h *host) chooseSparkVersions() error {
	site := &h.record.Site
	added, err := findSparks(h.withPatchesInUse(h.SparkVersions))
	if h.createsCluster() && len(site.SparkHomes) == 0 {
		added, err = firstSparks(h.SparkVersions, h.Libraries)
	}
	if err != nil || len(added) == 0 {
		return err
	}
	if h.createsCluster() {
		site.Pins.Spark, site.Pins.SHA256 = added[0].Version, added[0].SHA256
	}
	current, err := h.clusterSparks()
	if err != nil {
		return err
	}
	var versions []string
	for _, spark := range slices.Concat(current, added) {
		if !slices.Contains(versions, spark.Version) {
			versions = append(versions, spark.Version)
		}
	}
	if h.createsCluster() || len(versions) > len(current) {
		h.settings[config.KeySparkVersions] = strings.Join(versions, ",")
	}
	return nil
}

// clusterSparks returns the versions of Spark that workers download. A cluster that stores none has that of its
// creation, unless its workers have their own.
func (h *host) clusterSparks() ([]libraries.SparkDownload, error) {
	versions, site := config.SplitList(h.settings[config.KeySparkVersions]), h.record.Site
	if len(versions)+len(site.SparkHomes) == 0 {
		versions = config.SplitList(site.Pins.Spark)
	}
	return findSparks(h.withPatchesInUse(versions))
}

// withPatchesInUse replaces each feature release, such as 3.5, with the patch release that the cluster stores or that
// setup has installed for this worker. A repeated command then changes nothing when a newer patch release is known.
func (h *host) withPatchesInUse(versions []string) []string {
	inUse := config.SplitList(h.settings[config.KeySparkVersions])
	downloads := installer{dir: h.path(softwareDir)}
	for _, home := range config.SplitList(h.workerConf.get(homesVariable)) {
		if spark, isDownload := downloads.downloadAt(home); isDownload {
			inUse = append(inUse, spark.Version)
		}
	}
	versions = slices.Clone(versions)
	for i, version := range versions {
		isPatch := func(other string) bool { return strings.HasPrefix(other, version+".") }
		if found := slices.IndexFunc(inUse, isPatch); found >= 0 && strings.Count(version, ".") == 1 {
			versions[i] = inUse[found]
		}
	}
	return versions
}

// firstSparks returns the requested versions, or else the newest that has all of some library sets.
func firstSparks(versions, sets []string) ([]libraries.SparkDownload, error) {
	if len(versions) == 0 {
		newest, err := libraries.NewestSparkWith(sets)
		return []libraries.SparkDownload{newest}, err
	}
	sparks, err := findSparks(versions)
	var all []releases.Jars
	for _, spark := range sparks {
		all = append(all, releases.Jars{Version: spark.Version, Scala: spark.Scala})
	}
	return sparks, cmp.Or(err, checkSetsExist(sets, all))
}

func findSparks(versions []string) (all []libraries.SparkDownload, err error) {
	for _, version := range versions {
		spark, err := libraries.FindSpark(version)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(all, spark) {
			all = append(all, spark)
		}
	}
	return all, nil
}

// chooseLibraries stores the sets of the first command. Later commands change only their host, because a stored set
// keeps work from every worker that lacks it.
func (h *host) chooseLibraries() {
	if h.createsCluster() {
		h.settings[config.KeyLibraries] = strings.Join(h.Libraries, ",")
	}
	if all := libraries.Normalize(slices.Concat(h.clusterLibraries(), h.Libraries)); h.hasOwnLibraries() {
		h.note("--libraries applies only to this host. When all workers have the sets, store them for later workers: "+
			"clusterctl settings set %s=%s", config.KeyLibraries, strings.Join(all, ","))
	}
}

// clusterLibraries returns the library sets that all workers need.
func (h *host) clusterLibraries() []string {
	if sets, isStored := h.settings[config.KeyLibraries]; isStored || h.record.Site.InState {
		return config.SplitList(sets)
	}
	return h.record.Site.Libraries
}

func (h *host) hasOwnLibraries() bool {
	ofCluster := h.clusterLibraries()
	return slices.ContainsFunc(h.Libraries, func(set string) bool { return !slices.Contains(ofCluster, set) })
}

// chooseStorage applies --storage, unless the cluster has other storage.
func (h *host) chooseStorage(stored map[string]string) error {
	if h.Storage == "" {
		return nil
	}
	if current := cmp.Or(stored[config.KeyNFSExport], stored[storage.Setting]); current != "" && current != h.Storage {
		return fmt.Errorf("the cluster's storage is already %s: to correct or move it, see \"Change the "+
			"storage\" in %s/reference/installation.md", current, manualDir)
	}
	dir, export := h.Storage, ""
	if !strings.HasPrefix(h.Storage, "/") {
		dir, export = nfsMountPoint, h.Storage
		if err := config.CheckStored(config.KeyNFSExport, export); err != nil {
			return fmt.Errorf("invalid --storage %q: use an absolute path, or an NFS export as HOST:/PATH", export)
		}
	}
	if stored[storage.Setting] == "" && len(h.cluster.GetWorkerHosts()) > 0 {
		h.note("Other workers get no new Spark work until clusterd setup has run on them. Tables that were saved " +
			"without shared storage stay where they are.")
	}
	h.settings[storage.Setting], h.settings[config.KeyNFSExport] = dir, export
	return config.CheckStored(storage.Setting, dir)
}

func (h *host) storeSettingsSteps() []step {
	var assignments []string
	for _, name := range slices.Sorted(maps.Keys(h.record.Settings)) {
		assignments = append(assignments, name+"="+h.record.Settings[name])
	}
	if len(assignments) == 0 {
		return nil
	}
	return []step{{name: storeStep, needed: true, title: "Store in the cluster: " + strings.Join(assignments, " "),
		run: func() error { return quietly(h.asMaster(append([]string{"settings", "set"}, assignments...)...)) }}}
}

package setup

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/spark/releases"
)

const homesVariable = "SPARK_HOMES"

// chooseHomes returns the worker's Spark homes. They are the cluster's, unless the host has its own.
func (s *software) chooseHomes() ([]string, error) {
	site, edited := s.record.Site, s.workerConf.edited(homesVariable)
	own, err := s.ownHomes()
	if err != nil {
		return nil, err
	}
	sparks, err := s.clusterSparks()
	if err != nil {
		return nil, err
	}
	if len(own) == 0 {
		if len(site.SparkHomes)+len(sparks) == 0 {
			return nil, errors.New("--spark-home is required, because setup has not chosen this cluster's Spark")
		}
		if s.addsWorker() && len(site.SparkHomes) == 0 && exists(s.path(usualSparkHome)) {
			s.note("The worker does not use %s unless you add --spark-home %[1]s.", usualSparkHome)
		}
		return s.withDownloads(site.SparkHomes, sparks), nil
	}
	requested, err := findSparks(s.withPatchesInUse(s.SparkVersions))
	if err != nil {
		return nil, err
	}
	homes := s.withDownloads(own, requested)
	if added := homes[len(own):]; edited != "" && len(added) > 0 {
		return nil, fmt.Errorf("--spark-version cannot be applied, because you have set %s in %s: add %s there",
			homesVariable, s.workerConf.path, strings.Join(added, ","))
	}
	for _, home := range s.withDownloads(homes, sparks)[len(homes):] {
		spark, _ := s.downloadAt(home)
		s.note("This worker has its own Spark homes, without the cluster's version %s. --spark-version %[1]s adds it.",
			spark.Version)
	}
	return homes, nil
}

// ownHomes returns the Spark homes that the administrator has chosen for this host; none if it follows the cluster.
func (s *software) ownHomes() ([]string, error) {
	r, file := &s.record, s.workerConf
	isEdited := file.edited(homesVariable) != ""
	current := config.SplitList(file.get(homesVariable))
	isFirstChoice := !s.worker.joined && s.worker.unusable == ""
	isCorrection := len(s.SparkHomes) > 0 && s.isWorkerNew()
	if isFirstChoice || isCorrection {
		chosen, err := file.choose(homesVariable, "--spark-home", strings.Join(s.SparkHomes, ","))
		r.OwnHomes = len(s.SparkHomes) > 0 && !slices.Equal(s.SparkHomes, r.Site.SparkHomes)
		if r.OwnHomes || isEdited {
			return config.SplitList(chosen), err
		}
		return nil, err
	}
	if slices.ContainsFunc(s.SparkHomes, func(home string) bool { return !slices.Contains(current, home) }) {
		s.note("--spark-home is not applied to an existing worker. Change %s in %s.", homesVariable, file.path)
	}
	if s.IndexURL != "" && s.IndexURL != file.get("PIP_INDEX_URL") && !s.isWorkerNew() {
		s.note("--index-url applies only to this run. For users' packages, change PIP_INDEX_URL in %s.", file.path)
	}
	// Version 0.7.0 did not record OwnHomes.
	installedByHand := func(homes []string) []string { return slices.DeleteFunc(slices.Clone(homes), s.isDownload) }
	differsFromSite := !slices.Equal(installedByHand(current), installedByHand(r.Site.SparkHomes))
	siteHasNone := r.Site.Pins.Spark == "" && s.settings[config.KeySparkVersions] == ""
	// Without a leader, the cluster's present versions are unknown.
	if r.OwnHomes || isEdited || differsFromSite || siteHasNone || s.cluster == nil {
		return current, nil
	}
	return nil, nil
}

// withDownloads appends the places of those versions that no home has.
func (s *software) withDownloads(homes []string, sparks []libraries.SparkDownload) []string {
	homes = slices.Clone(homes)
	for _, spark := range sparks {
		hasVersion := func(home string) bool {
			jars, _ := releases.FindJars(filepath.Join(home, "jars")) // addHome reports an invalid home
			return home == s.sparkHome(spark.Version) || jars.Version == spark.Version
		}
		if !slices.ContainsFunc(homes, hasVersion) {
			homes = append(homes, s.sparkHome(spark.Version))
		}
	}
	return homes
}

// downloadAt returns the version of Spark that setup installs in a directory.
func (i installer) downloadAt(home string) (libraries.SparkDownload, bool) {
	spark, err := libraries.FindSpark(strings.TrimPrefix(filepath.Base(home), "spark-"))
	return spark, err == nil && home == i.sparkHome(spark.Version)
}

func (i installer) isDownload(home string) bool {
	_, found := i.downloadAt(home)
	return found
}

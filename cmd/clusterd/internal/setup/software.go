package setup

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/cmd/internal/findspark"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/spark/releases"
)

const (
	softwareDir    = findspark.SetupDir
	usualSparkHome = "/opt/spark"
	// servicePath is the PATH that systemd gives a service.
	servicePath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
)

// software is what a worker runs applications with.
type software struct {
	installer
	homes []string
	// systemPackages has the missing packages of the distribution, as dependencies in Debian's syntax.
	systemPackages []string
	// missingSets has the library sets that each home lacks.
	missingSets map[string][]string
	// sets has those that each home needs.
	sets map[string][]string
	// downloads are the versions of Spark to install.
	downloads []libraries.SparkDownload
	// ownsPython is set if a new worker uses the installer's environment.
	ownsPython, installsPython bool
}

// chooseSoftware decides what to install, and checks that it is possible.
func (h *host) chooseSoftware() (s software, err error) {
	s.installer = installer{host: h, dir: h.path(softwareDir),
		packages: cmp.Or(h.record.Site.Pins.Packages, pinned.Packages)}
	if !h.record.Worker {
		return s, h.checkWithoutWorker()
	}
	if s.homes, err = s.chooseHomes(); err != nil {
		return s, err
	}
	s.sets, s.missingSets = map[string][]string{}, map[string][]string{}
	var all []releases.Jars
	var newVersions []string
	for _, home := range s.homes {
		isNew := h.isWorkerNew() || !slices.Contains(config.SplitList(h.workerConf.get(homesVariable)), home)
		jars, err := s.addHome(home, isNew)
		if err != nil {
			return s, err
		}
		all = append(all, jars)
		if isNew {
			newVersions = append(newVersions, jars.Version)
		}
	}
	if h.isWorkerNew() {
		s.ownsPython = slices.ContainsFunc(s.homes, s.isDownload) || !h.hasSparkPackages()
	}
	needsPython := s.ownsPython || len(s.downloads) > 0 // its pip installs Spark
	s.installsPython = needsPython && !s.hasPython()
	s.systemPackages, err = h.missingSystemPackages(newVersions, s.installsPython)
	return s, errors.Join(err, checkSetsExist(h.Libraries, all), s.checkSource())
}

// addHome adds what a Spark home lacks, and returns its version.
func (s *software) addHome(home string, isNew bool) (jars releases.Jars, err error) {
	jars.Dir = filepath.Join(home, "jars")
	if spark, isDownload := s.downloadAt(home); isDownload {
		jars.Version, jars.Scala = spark.Version, spark.Scala
		if !exists(home) {
			s.downloads = append(s.downloads, spark)
		} else if _, err := releases.FindJars(jars.Dir); err != nil {
			return jars, fmt.Errorf("invalid Spark home %s: %w; move it away, and repeat setup to install it again",
				home, err)
		}
	} else if jars, err = releases.FindJars(jars.Dir); err != nil {
		return jars, fmt.Errorf("invalid Spark home %s: %w; install Spark there, or download it with --spark-home %s",
			home, err, s.sparkHome(pinned.Spark))
	} else if isNew && !s.isPublic(jars.Dir) {
		return jars, fmt.Errorf("other accounts cannot read %s: move it to /opt, or let them enter it and its parents",
			home)
	}
	wanted := libraries.Normalize(slices.Concat(s.clusterLibraries(), s.Libraries))
	s.sets[home] = libraries.Available(wanted, jars.Version, jars.Scala)
	for _, name := range wanted {
		if isNew && !slices.Contains(s.sets[home], name) {
			s.note("Spark %s has no library set %s.", jars.Version, name)
		}
	}
	s.missingSets[home], err = s.host.missingSets(jars, s.sets[home])
	return jars, err
}

// checkSetsExist returns an error for a library set that none of some versions of Spark has.
func checkSetsExist(sets []string, sparks []releases.Jars) error {
	for _, name := range sets {
		var problems []error
		for _, spark := range sparks {
			if _, err := libraries.For(name, spark.Version, spark.Scala); err != nil {
				problems = append(problems, err)
			}
		}
		if len(problems) == len(sparks) {
			return errors.Join(problems...)
		}
	}
	return nil
}

// checkWithoutWorker checks the flags for software on a host that installs none.
func (h *host) checkWithoutWorker() error {
	site := h.record.Site
	hasOwnHomes := len(h.SparkHomes) > 0 && !slices.Equal(h.SparkHomes, site.SparkHomes)
	hasOwnSets := h.hasOwnLibraries() && !slices.Equal(h.Libraries, site.Libraries)
	if hasOwnHomes || hasOwnSets {
		return errors.New("--spark-home and --libraries require --worker, except for a new cluster")
	}
	return nil
}

// isPublic reports whether an account without privileges can list a directory.
func (h *host) isPublic(dir string) bool {
	const nobody = 65534
	list := h.command("ls", dir)
	list.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	return list.Run() == nil
}

// missingSets returns the library sets that a Spark home lacks, or an error if one is not available.
func (h *host) missingSets(jars releases.Jars, sets []string) (missing []string, err error) {
	installed, _ := libraries.Inspect(jars.Dir, jars.Version, jars.Scala)
	record, _ := libraries.ReadRecord(jars.Dir) // without one, no set is outdated
	for _, name := range sets {
		set, err := libraries.For(name, jars.Version, jars.Scala)
		if installed[name] != "" && (err != nil || !record.LacksPartOf(set)) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if file := set.Jars[0].File(); h.From != "" && !exists(filepath.Join(h.From, file)) {
			return nil, fmt.Errorf("%s not found in %s: add --libraries %s to clusterd setup --download", file, h.From,
				name)
		}
		missing = append(missing, name)
	}
	return missing, nil
}

func (s software) checkSource() error {
	for _, spark := range s.downloads {
		if archive := "pyspark-" + spark.Version + ".tar.gz"; s.From != "" && !exists(filepath.Join(s.From, archive)) {
			return fmt.Errorf("%s not found in %s: fill the directory with clusterd setup --download DIR "+
				"--spark-version %s", archive, s.From, spark.Version)
		}
	}
	return nil
}

func (h *host) softwareSteps(s software) []step {
	if !h.record.Worker {
		return nil
	}
	steps := []step{
		{name: "system packages", needed: len(s.systemPackages) > 0,
			title: "Install with apt-get: " + cmp.Or(strings.Join(s.systemPackages, ", "), "the remaining packages"),
			run:   func() error { return h.installSystemPackages(s.systemPackages) }},
	}
	if s.installsPython {
		steps = append(steps, step{name: "python", needed: true, run: s.installPython,
			title: "Install PySpark's Python packages and uv in " + s.pythonDir()})
	}
	for _, spark := range s.downloads {
		steps = append(steps, step{name: "spark " + spark.Version, needed: true,
			title: "Install Spark " + spark.Version + " in " + s.sparkHome(spark.Version) + " (about 450 MB)",
			run:   func() error { return s.installSpark(spark) }})
	}
	for _, home := range s.homes {
		name, sets := "libraries of "+home, s.missingSets[home]
		if h.record.isPending(name) { // a set may have only some of its jars
			sets = s.sets[home]
		}
		if len(sets) > 0 {
			steps = append(steps, step{name: name, needed: true,
				title: "Add the library sets " + strings.Join(sets, ", ") + " to " + home,
				run:   func() error { return s.libraries("add", home, sets, "--from="+h.From) }})
		}
	}
	return append(steps, s.deltaSteps()...)
}

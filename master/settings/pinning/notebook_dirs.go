package pinning

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/shell"
)

// Before fsm.OwnDirsFormat, a --connect job without a project ran in the directory of its owner's notebooks. Nobody
// knows which of the files there belong to a schedule, and checkpoints record their absolute paths, so none is moved.

// pinNotebookDirs lets the schedules that have run in the notebook directory stay there.
func (p *plan) pinNotebookDirs(c *fsm.FinishUpgrade) {
	for sc := range p.before.WithPins(c.Pins, p.at).Schedules() { // an orphan may have got another directory
		if !usesNotebookDir(sc) {
			continue
		}
		pin := map[string]string{appconf.JobDirKey: driverspec.NotebookJobDir}
		c.Pins.Schedules = append(c.Pins.Schedules, fsm.SchedulePin{Key: sc.Key, Properties: pin})
		text := fmt.Sprintf("Schedule %s gets %s, so that it keeps its files in %s, which it shares with notebooks "+
			"and other such schedules. Only a privileged worker can protect the tables there, and others reject its "+
			"runs. To give it a directory of its own, %s.", sc.Key, describe(pin), notebookPlace(sc), howToMove(sc))
		c.Changes = append(c.Changes, scheduleChange(sc.Key, text+updateFile))
	}
}

// usesNotebookDir reports whether a schedule runs in the notebook directory before fsm.OwnDirsFormat. With several
// hosts and no shared storage, it has written to its own.
func usesNotebookDir(sc *fsm.Schedule) bool {
	ownDir := "/" + storage.Jobs + "/" + storage.Name(driverspec.ScheduleJobDir(sc.Key.Name))
	usesOwnDir := sc.Output != nil && strings.HasSuffix(sc.Output.Dir, ownDir)
	return driverspec.HadNotebookDir(sc.Spec.Properties) && !usesOwnDir
}

func notebookPlace(sc *fsm.Schedule) string {
	return "storage:~/" + sc.Spec.Properties[appconf.ConnectClientKey]
}

func howToMove(sc *fsm.Schedule) string {
	ownDir := driverspec.ScheduleJobDir(sc.Key.Name)
	return fmt.Sprintf("its owner copies the files that it needs to storage:~/%s/%s, and runs clusterctl schedule "+
		"update %s --job-dir %[2]s", storage.Jobs, ownDir, sc.Key.Name)
}

// DirectoryChoices returns the schedules for which no pin can keep both their files and their meaning, each with the
// choice that its owner must make. Their runs are rejected before they would miss a file.
func DirectoryChoices(s *fsm.State) (choices []fsm.UpgradeChange) {
	if s.Format() >= fsm.OwnDirsFormat {
		return nil
	}
	for sc := range s.Schedules() {
		if text := directoryChoice(sc); text != "" && !s.OwnerRemoved(sc) {
			choices = append(choices, scheduleChange(sc.Key, "Schedule "+sc.Key.String()+" "+text+updateFile))
		}
	}
	return choices
}

// UnprotectedSchedules is DirectoryChoices for a cluster whose workers cannot protect a private catalog from the
// schedules in its directory.
func UnprotectedSchedules(s *fsm.State, master *config.Master) (choices []fsm.UpgradeChange) {
	if s.Format() >= fsm.OwnDirsFormat {
		return nil
	}
	for sc := range s.Schedules() {
		usesPrivateCatalog := dependents.NextCatalog(s, jobconf.SiteOf(s, master), sc).Name == ""
		if usesNotebookDir(sc) && usesPrivateCatalog && !s.OwnerRemoved(sc) {
			text := fmt.Sprintf("Schedule %s runs in %s, and no worker is privileged enough to protect the tables "+
				"there from its script, so its runs are rejected. To continue, %s.", sc.Key, notebookPlace(sc),
				howToMove(sc))
			choices = append(choices, scheduleChange(sc.Key, text+updateFile))
		}
	}
	return choices
}

// directoryChoice returns the end of a sentence about a schedule and its remedies, or "" if it needs no choice.
func directoryChoice(sc *fsm.Schedule) string {
	properties := sc.Spec.Properties
	warehouse := relativeWarehouse(properties)
	uploads := uploadKeys(sc.Spec)
	update := "clusterctl schedule update " + sc.Key.Name
	switch {
	case usesNotebookDir(sc) && len(uploads) > 0:
		return fmt.Sprintf("has --files or --archives, which an upgraded worker does not install in %s. Either its "+
			"owner uploads them there with clusterctl storage cp, and runs %s --unset %s; or %s.",
			notebookPlace(sc), update, strings.Join(uploads, " --unset "), howToMove(sc))
	case driverspec.HadNotebookDir(properties), properties[appconf.ConnectClientKey] == "":
		return ""
	case warehouse != "":
		return fmt.Sprintf("has a relative %s, whose tables are in %s. On an upgraded worker, only a job in that "+
			"directory can use them. Either its owner removes its --project, --files and --job-dir, or gives it a "+
			"catalog with an absolute warehouse.", warehouse, notebookPlace(sc))
	case driverspec.HasServerBase(properties):
		text := fmt.Sprintf("has Spark's files in %s, and those of its script elsewhere, so an upgraded worker "+
			"rejects its relative paths. If it gives Spark none, or after copying their files to its job directory, "+
			"its owner runs %s --conf %s=%s.", notebookPlace(sc), update, appconf.PathBaseKey, driverspec.JobBase)
		if properties[appconf.PythonProjectKey] == "" {
			text += fmt.Sprintf(" If its script deletes no file that it has not written, it can instead run in %s: "+
				"%s --unset %s --unset %s.", notebookPlace(sc), update, appconf.PathBaseKey, appconf.JobDirKey)
		}
		return text
	}
	return ""
}

// uploadKeys returns the properties with a job's --files, and with other --archives than that of its interpreter.
func uploadKeys(spec *fsm.ScheduleSpec) (keys []string) {
	interpreters := spec.Properties[appconf.PysparkPythonKey] + " " + spec.Environment["PYSPARK_PYTHON"]
	hasData := func(archive string) bool {
		_, alias, _ := strings.Cut(archive, "#")
		return !strings.Contains(interpreters, alias+"/bin/python") || alias == ""
	}
	if spec.Properties[appconf.FilesKey] != "" {
		keys = append(keys, appconf.FilesKey)
	}
	if slices.ContainsFunc(config.SplitList(spec.Properties[appconf.ArchivesKey]), hasData) {
		keys = append(keys, appconf.ArchivesKey)
	}
	return keys
}

// relativeWarehouse returns the key of a catalog's warehouse that is a relative path, or "". See NotebookPaths.java.
func relativeWarehouse(properties map[string]string) string {
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		catalog, isWarehouse := strings.CutSuffix(key, ".warehouse")
		if !isWarehouse || !strings.HasPrefix(key, "spark.sql.catalog.") {
			continue
		}
		value := properties[key]
		isRelative := value != "" && !strings.HasPrefix(value, "/") && !strings.Contains(value, ":")
		if isRelative && !strings.HasPrefix(properties[catalog+".uri"], "http") {
			return key
		}
	}
	return ""
}

// noteNotebookJobs names the users whose next submissions get another directory.
func (p *plan) noteNotebookJobs(c *fsm.FinishUpgrade) {
	moves := func(d *fsm.Driver, properties map[string]string) bool {
		return driverspec.HadNotebookDir(properties) || driverspec.HasServerBase(properties)
	}
	for _, jobs := range recentJobs(p.before, moves) {
		c.Changes = append(c.Changes, fsm.UpgradeChange{
			Subject: "user " + jobs.user,
			Text: fmt.Sprintf("User %s has submitted --connect jobs that could use the files of notebooks: %s. Each "+
				"submission now gets a fresh directory, and still finds its tables by name. A job that shares files "+
				"with notebooks or with its earlier runs needs --job-dir %s.", jobs.user, jobs,
				driverspec.NotebookJobDir),
			Remedy:    "clusterctl driver list --all --user " + shell.Quote(jobs.user),
			OfDefault: true,
		})
	}
}

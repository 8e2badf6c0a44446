package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/xrash/smetrics"
)

// ownPrefix begins the names of Firesteel's own settings.
const ownPrefix = "spark.firesteel."

// furtherNames are settings with ownPrefix that masters and workers do not read. What is written
// <...> may be any word.
var furtherNames = []string{
	appconf.IdempotencyKey, "spark.firesteel.token", // of programs, see docs/user-guide/submission.md
	appconf.QueueKey, appconf.PriorityKey, appconf.LabelsKey, appconf.DroppedEnvKey,
	"spark.firesteel.driverEnv.<name>", ConnectDefaultPrefix + "<property>",
	appconf.PythonRequirementsKey, "spark.firesteel.python.requirements.secret.<name>",
	appconf.PythonVersionKey, appconf.PythonResolvedKey, appconf.PythonProjectKey,
	"spark.firesteel.python.project.path", "spark.firesteel.python.project.scriptDir",
	"spark.firesteel.secret.<name>",
	storage.CatalogProperty, appconf.ConnectClientKey, appconf.ReplaceAfterKey,
	"spark.firesteel.checkSharedPaths", appconf.JobDirKey, KeySparkVersions, KeyLibraries, KeyNFSExport,
	storage.NoticesProperty, // of Spark Connect sessions, see docs/user-guide/storage.md
	appconf.PathBaseKey, keyShareServers, KeyLastingJobDir,
}

// ownNames returns all settings with ownPrefix. Masters, workers and programs may share one
// properties file, so each of them knows the names of all.
func ownNames() []string {
	names := slices.Concat(furtherNames, own(allSettings().masters), own(allSettings().workers))
	slices.Sort(names)
	return slices.Compact(names)
}

// checkNames refuses settings that begin as Firesteel's own and are none: such a name is misspelt,
// and what it was meant to do would silently not happen. Call it when everything has been read.
func (r *reader) checkNames() {
	read := own(r.conf.read.all())
	for _, key := range r.conf.Keys() {
		if !strings.HasPrefix(key, ownPrefix) || slices.Contains(read, key) ||
			slices.ContainsFunc(ownNames(), func(name string) bool { return matchesName(name, key) }) {
			continue
		}
		r.failSetting(key, fmt.Errorf("unknown setting %s: did you mean %s? See docs/reference/settings.md: %w", key,
			nearestName(key), ErrInvalid))
	}
}

// matchesName reports whether key is the setting name, in which words in angle brackets are free.
func matchesName(name, key string) bool {
	before, rest, free := strings.Cut(name, "<")
	if !free {
		return name == key
	}
	_, after, _ := strings.Cut(rest, ">")
	return len(key) > len(before)+len(after) && strings.HasPrefix(key, before) && strings.HasSuffix(key, after)
}

// nearestName returns the setting that needs the fewest changed letters to become key. The last
// word counts most, since a user may have left out what is before it.
func nearestName(key string) string {
	distance := func(name string) int {
		last := func(s string) string { return s[strings.LastIndex(s, ".")+1:] }
		edits := func(a, b string) int {
			return smetrics.WagnerFischer(strings.ToLower(a), strings.ToLower(b), 1, 1, 1)
		}
		return edits(name, key) + 2*edits(last(name), last(key))
	}
	return slices.MinFunc(ownNames(), func(a, b string) int { return cmp.Compare(distance(a), distance(b)) })
}

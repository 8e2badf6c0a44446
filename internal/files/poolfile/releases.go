package poolfile

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/spark/releases"
)

// sparkVersion matches a version: its feature release, and the suffix of a vendor or a preview.
var sparkVersion = regexp.MustCompile(`^(\d{1,3}\.\d{1,3}\.)\d{1,3}([-.][A-Za-z0-9._-]{1,40})?$`)

// releasesOf returns the labels that a worker with these Spark versions announces. It is assumed to have the
// platform of this master.
func releasesOf(versions []string, scala string) ([]string, error) {
	builds := []string{releases.Tasks, releases.TasksOn(runtime.GOOS + "/" + runtime.GOARCH)}
	for _, version := range versions {
		home, _, err := homeOf(version, scala)
		if err != nil {
			return nil, err
		}
		builds = append(append(builds, home.Labels()...), releases.AnySpark)
	}
	slices.Sort(builds)
	return slices.Compact(builds), nil
}

// homeOf describes a Spark version by the closest release in the class tables, which it also returns: the same
// version, the latest of its feature release, or the latest of all if the version is newer than that.
func homeOf(version, scala string) (home releases.Home, closest string, err error) {
	parts := sparkVersion.FindStringSubmatch(version)
	if parts == nil {
		return home, "", fmt.Errorf("invalid Spark version %.40q: expected all three numbers, such as 3.5.9", version)
	}
	if strings.HasPrefix(version, "3.") {
		scala = cmp.Or(scala, "2.12")
	} else {
		scala = "2.13" // the only one from Spark 4 on
	}
	homes := map[string]releases.Home{}
	for _, t := range releases.Tables() {
		for _, r := range t.Releases() {
			if _, seen := homes[r.Version]; t.Scala() == scala && !seen {
				homes[r.Version] = releases.Home{Version: version, Scala: scala, Build: t.Build(),
					ProbeSUID: r.ProbeSUID, Tasks: r.Tasks}
			}
		}
	}
	numbers := strings.TrimSuffix(version, parts[2])
	for i, known := range slices.Backward(slices.SortedFunc(maps.Keys(homes), releases.CompareVersions)) {
		newest := i == len(homes)-1 && releases.CompareVersions(numbers, known) > 0
		if known == numbers || closest == "" && (newest || strings.HasPrefix(known, parts[1])) {
			closest = known
		}
	}
	if closest == "" {
		return home, "", fmt.Errorf("unknown Spark version %s for Scala %s: see docs/operations/workers.md", version,
			scala)
	}
	return homes[closest], closest, nil
}

// versionWarning returns a warning for a valid version whose classes can only be guessed, or "".
func versionWarning(version, scala string) string {
	_, closest, _ := homeOf(version, scala)
	if parts := sparkVersion.FindStringSubmatch(version); parts[2] == "" && strings.HasPrefix(closest, parts[1]) {
		return ""
	}
	return fmt.Sprintf("Spark %s is not a known release, and is assumed to be like %s: if the pool does not grow "+
		"for its applications, set min", version, closest)
}

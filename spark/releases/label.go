package releases

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A label is what applications and workers are matched by: a worker announces all labels that it
// can run, an application carries one. Releases that share a build cannot run each other's
// executors, so a label says more than a build:
//
//	"4.1/2.13@4.2"            build and feature release
//	"4.1/2.13@4.2=4.2.1"      the same, and nothing but this very version will do
//	"4.1/2.13=4.2~0badf00d"   the patch releases of 4.2 with the same task classes, see LabelTasks
//	"?/2.13@x1a2b3c4d5e6f7081"  the ProbeClass of a release that is in no table of ours, and its Scala version
//	"4.1/2.13"                a build alone: nothing more could be found out
//	"native linux/amd64"      no Spark at all, see Tasks
//	"spark=any"               see AnySpark
//	"unsupported=3.3.4"       see LabelUnsupported
//
// Labels are stored, so their forms must not change.

// AnySpark is the label of a driver that can run with any Spark release.
const AnySpark = "spark=any"

// Label returns the label of a build and the feature release ("4.2") of a version. (Build.Label is
// a text for people.)
func Label(b Build, version string) string { return string(b) + "@" + minor(version) }

// LabelWish restricts a label to one version, which a user has requested.
func LabelWish(label, version string) string { return label + "=" + version }

// LabelByProbe is LabelByClasses if the task classes are unknown.
func LabelByProbe(b Build, probe int64) string { return LabelByClasses(b, probe, TaskSUIDs{}) }

// LabelByClasses returns the label of the feature release whose ProbeClass has the number. If the
// build has alternatives, it is that of the release. Of several such releases it is the one with
// the same RDD class, or else the oldest. For a release without a table the number itself is the
// name, which its drivers, workers and homes have in common.
func LabelByClasses(b Build, probe int64, tasks TaskSUIDs) string {
	list := withProbe(b, probe)
	if len(list) == 0 {
		return labelByNumber(b, probe)
	}
	return list[max(0, slices.IndexFunc(list, func(r known) bool { return r.Tasks[0] == tasks[0] }))].label
}

func labelByNumber(b Build, probe int64) string {
	_, scala, _ := strings.Cut(string(b), "/")
	scala, _, _ = strings.Cut(scala, "|") // all alternatives have the same Scala version
	return fmt.Sprintf("?/%s@x%016x", scala, uint64(probe))
}

// LabelAmong is LabelByClasses for a cluster whose workers have announced these labels. If the workers
// were identified with older tables and know the release by its number only, so does the result.
func LabelAmong(b Build, probe int64, tasks TaskSUIDs, announced []string) string {
	named := slices.ContainsFunc(withProbe(b, probe), func(r known) bool { return slices.Contains(announced, r.label) })
	if byNumber := labelByNumber(b, probe); !named && slices.Contains(announced, byNumber) {
		return byNumber
	}
	return LabelByClasses(b, probe, tasks)
}

// WorkerLabelsByClasses returns the labels that one of Spark's own Workers can run: those of its own
// release, which its ProbeClass determines. Its task classes may be unknown.
func WorkerLabelsByClasses(b Build, probe int64, tasks TaskSUIDs) []string {
	label := LabelByClasses(b, probe, tasks)
	build, release := SplitLabel(label)
	if release == "" {
		return []string{label}
	}
	labels := []string{string(build), label}
	if tasks.Known() {
		labels = append(labels, LabelTasks(label, tasks))
	}
	// Other task classes mean a release newer than the tables. Its drivers may have a build of their
	// own, which a Worker's messages do not show.
	newer := tasks.Known() && !slices.ContainsFunc(withProbe(b, probe), func(r known) bool { return r.Tasks == tasks })
	if newer {
		labels = append(labels, labelByNumber(b, probe))
	}
	return labels
}

// Labels returns the labels that a home can run.
func (h Home) Labels() []string {
	if !Supported(h.Version) {
		return []string{LabelUnsupported(h.Version)}
	}
	labels := []string{string(h.Build), LabelWish(string(h.Build), h.Version)}
	add := func(more ...string) {
		for _, l := range more {
			if !slices.Contains(labels, l) {
				labels = append(labels, l)
			}
		}
	}
	for _, l := range h.releaseLabels() {
		add(l, LabelWish(l, h.Version), LabelTasks(l, h.Tasks))
	}
	if h.ProbeSUID != 0 { // what an earlier master calls a 3.5.0 application that requests its version
		add(LabelWish(LabelByProbe(h.Build, h.ProbeSUID), h.Version))
	}
	return labels
}

// releaseLabels returns the labels of a home's feature release: by its version, and as masters label
// its drivers. These differ for a release that is newer than the tables, and for modified jars.
func (h Home) releaseLabels() []string {
	labels := []string{Label(h.Build, h.Version)}
	if h.ProbeSUID != 0 {
		labels = append(labels, LabelByClasses(h.Build, h.ProbeSUID, h.Tasks))
	}
	return labels
}

// SplitLabel returns the parts of a label. release is empty if the label has only a build, or a
// release without a known name.
func SplitLabel(label string) (b Build, release string) {
	app := AppOf(label)
	return app.Build, app.Release
}

// AppOf returns what a label contains about an application, for Match.
func AppOf(label string) App {
	if label == AnySpark {
		return App{Any: true}
	}
	label, wish, _ := strings.Cut(label, "=")
	build, release, _ := strings.Cut(label, "@")
	if feature, tasks, ok := strings.Cut(wish, "~"); ok && release == "" {
		return App{Build: Build(build), Release: feature, Tasks: tasks}
	}
	app := App{Build: Build(build), Release: release, Wish: wish}
	if hex, ok := strings.CutPrefix(release, "x"); ok {
		app.Release = ""
		if n, err := strconv.ParseUint(hex, 16, 64); err == nil {
			app.ProbeSUID = int64(n)
		}
	}
	return app
}

// HasVersion reports whether a worker with some labels has a Spark version, such as 3.5.9.
func HasVersion(labels []string, version string) bool {
	return slices.ContainsFunc(labels, func(label string) bool { return AppOf(label).Wish == version })
}

// MostExact returns the most specific of a worker's labels: versions rather than feature releases,
// and these rather than builds.
func MostExact(labels []string) []string {
	labels = withoutAliases(labels)
	rank := func(label string) int {
		switch app := AppOf(label); {
		case IsForTasks(label) && label != Tasks:
			return 1
		case app.Release != "" && app.Wish != "" || app.ProbeSUID != 0:
			return 2
		case app.Release != "":
			return 1
		}
		return 0
	}
	buildOf := func(label string) Build {
		if IsForTasks(label) {
			return Tasks
		}
		return AppOf(label).Build
	}
	best := map[Build]int{}
	for _, l := range labels {
		b := buildOf(l)
		best[b] = max(best[b], rank(l))
	}
	var out []string
	for _, l := range labels {
		_, unsupported := UnsupportedVersion(l)
		if rank(l) == best[buildOf(l)] && (AppOf(l).Wish == "" || AppOf(l).Release != "" || unsupported) {
			out = append(out, l)
		}
	}
	return out
}

// withoutAliases omits the labels of a worker that are only other names of its releases.
func withoutAliases(labels []string) []string {
	named := func(probe int64) bool {
		return slices.ContainsFunc(allKnown(), func(r known) bool {
			return r.ProbeSUID == probe && slices.Contains(labels, r.label)
		})
	}
	return slices.DeleteFunc(slices.Clone(labels), func(label string) bool {
		app := AppOf(label)
		return app.Any || app.Tasks != "" || app.ProbeSUID != 0 && named(app.ProbeSUID) ||
			app.Release != "" && app.Wish != "" && app.Release != minor(app.Wish)
	})
}

// DescribeLabel describes a label to people: "Spark 4.2 (Scala 2.13)".
func DescribeLabel(label string) string {
	if IsForTasks(label) {
		return describeTasks(label)
	}
	return AppOf(label).Describe()
}

// Describe describes to people what the application needs: "Spark 4.2 (Scala 2.13)".
func (app App) Describe() string {
	_, scala, _ := strings.Cut(string(app.Build), "/")
	switch {
	case app.Any:
		return "any Spark release"
	case app.Build == unsupportedBuild:
		return "Spark " + app.Wish + UnsupportedMark
	case app.Tasks != "":
		return fmt.Sprintf("Spark %s (Scala %s)", app.patchReleases(), scala)
	case app.Wish != "" && scala == "":
		return "Spark " + app.Wish
	case app.Wish != "":
		return fmt.Sprintf("Spark %s (Scala %s)", app.Wish, scala)
	case app.Release != "" && scala != "":
		return fmt.Sprintf("Spark %s (Scala %s)", app.Release, scala)
	case app.ProbeSUID != 0:
		return fmt.Sprintf("an unknown Spark release (Scala %s, its %s has the serialVersionUID %d)", scala, ProbeClass,
			app.ProbeSUID)
	}
	return app.Build.Label()
}

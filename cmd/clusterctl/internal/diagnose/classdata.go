package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// classData shows the state of the workers' class data archives. Without one, JVMs only start more slowly,
// so only a failed build is a warning.
func classData(all []*Machine) (string, []Finding) {
	var out []Finding
	by := map[string][]string{}
	for _, m := range all {
		for _, a := range m.Report.GetClassData() {
			if a.GetState() == machine.ClassDataFailed {
				problem := strings.Split(a.GetProblem(), "\n")
				out = append(out, Finding{Level: Warning, Where: m.Name(),
					Text: fmt.Sprintf("%s: no archive, so JVMs start more slowly: %s", archiveName(a), problem[0]),
					Advice: "read the worker's log; the build is retried, unless you set " +
						"spark.firesteel.worker.classData.enabled to false"})
			} else if text := archiveText(a); !slices.Contains(by[text], m.Name()) {
				by[text] = append(by[text], m.Name())
			}
		}
	}
	if len(out) > 0 && len(by) > 0 {
		out = append(out, Finding{Text: groups(by)})
	}
	return groups(by), out
}

func archiveName(a *clusterpb.ClassDataArchive) string {
	name := "Spark " + a.GetSparkVersion()
	if a.GetJavaVersion() != "" {
		name += " with Java " + a.GetJavaVersion()
	}
	if a.GetLargeHeap() {
		name += " for large heaps"
	}
	return name
}

func archiveText(a *clusterpb.ClassDataArchive) string {
	switch a.GetState() {
	case machine.ClassDataDisabled:
		return "disabled"
	case machine.ClassDataUnused:
		return archiveName(a) + ": to be built after first use"
	case machine.ClassDataReady:
		const rounding = 10 << 20 // so that workers with nearly the same size are listed together
		return fmt.Sprintf("%s: ready (%s)", archiveName(a), units.Bytes((a.GetBytes()+rounding-1)/rounding*rounding))
	case machine.ClassDataUnavailable:
		return fmt.Sprintf("%s: not used (%s)", archiveName(a), a.GetProblem())
	}
	return archiveName(a) + ": " + cmp.Or(a.GetState(), "unknown")
}

package diagnose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/units"
)

// MeasuredStorage returns one worker with a measurement for each distinct storage directory.
func MeasuredStorage(all []*Machine) (measured []*Machine) {
	seen := map[string]bool{}
	for _, m := range all {
		key := m.Report.GetStorageUsage().GetDir()
		if !m.Report.GetStorage().GetShared() {
			key += "\x00" + m.Report.GetHostname()
		}
		if m.Report.GetStorageUsage() != nil && !seen[key] {
			seen[key], measured = true, append(measured, m)
		}
	}
	return measured
}

const removalAdvice = "have the owners delete files with clusterctl storage remove"

// storageSpace reports the storage directories that are nearly full, with their largest consumers.
func storageSpace(all []*Machine) (out []Finding) {
	for _, m := range MeasuredStorage(all) {
		u := m.Report.GetStorageUsage()
		free, total := u.GetFreeBytes(), u.GetTotalBytes()
		if u.GetProblem() != "" {
			out = append(out, Finding{Level: Warning, Where: m.Name(), Advice: storageManual,
				Text: "storage usage not measured: " + u.GetProblem()})
			continue
		}
		if len(u.GetEntries()) == 0 || free >= diskWarning || float64(free) >= diskWarningShare*float64(total) {
			continue
		}
		largest := u.GetEntries()[0]
		f := Finding{Level: Warning, Where: m.Name(), Advice: removalAdvice, Text: fmt.Sprintf(
			"storage directory %s: %s of %s are free; its largest consumer is %s with %s", u.GetDir(),
			units.Bytes(free), units.Bytes(total), largest.GetPath(), units.Bytes(largest.GetBytes()))}
		if free < diskProblem {
			f.Level = Problem
		}
		out = append(out, f)
	}
	return out
}

// storageWrites reports each failed test write once, with the workers on which it has failed.
func storageWrites(all []*Machine) (summary string, out []Finding) {
	where, groups := map[string][]string{}, int32(0)
	var texts []string
	for _, m := range all {
		groups = max(groups, m.Report.GetStorageWrites().GetGroups())
		for _, text := range m.Report.GetStorageWrites().GetProblems() {
			if where[text] = append(where[text], m.Name()); !slices.Contains(texts, text) {
				texts = append(texts, text)
			}
		}
	}
	for _, text := range texts {
		f := Finding{Level: Problem, Where: strings.Join(where[text], ", "), Text: text, Advice: storageManual}
		if n := len(where[text]); n > 2 {
			f.Where = units.Plural(n, "worker")
		}
		out = append(out, f)
	}
	if groups > 0 {
		summary = "members can write in the directories of " + units.Plural(groups, "group")
	}
	return summary, out
}

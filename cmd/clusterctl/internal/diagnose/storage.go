package diagnose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/storage"
)

// sharedStorage reports whether the tables of Spark Connect users outlive their servers on every worker.
func sharedStorage(all []*Machine, sparkPools ...string) (string, []Finding) {
	workers := slices.DeleteFunc(slices.Clone(all), func(m *Machine) bool { return m.Report.GetStorage() == nil })
	if len(workers) == 0 {
		return "", nil
	}
	if slices.ContainsFunc(workers, func(m *Machine) bool { return m.Report.GetStorage().GetShared() }) {
		return compareStorage(workers)
	}
	if !slices.ContainsFunc(all, func(m *Machine) bool { return m.Report.GetServesConnect() }) {
		return "", nil
	}
	var hosts storage.Hosts
	for _, m := range workers {
		hosts.Add(m.Report.GetStorage().GetAddress(), m.Report.GetHostname())
	}
	if hosts.Count() == 1 && len(sparkPools) > 0 {
		return "", []Finding{PoolsWithoutStorage(sparkPools)}
	}
	if hosts.Count() == 1 {
		return "one worker host, which stores tables in " + workers[0].Report.GetStorage().GetDir(), nil
	}
	return "", []Finding{{Level: Warning, Advice: storageAdvice + catalogAdvice, lacksStorage: true, Text: fmt.Sprintf(
		"%s: the cluster has %d worker hosts and no shared storage", cannotSave, hosts.Count())}}
}

const cannotSave = "Spark Connect users cannot save tables without an external warehouse"

// AcceptMissingStorage replaces the warnings of missing shared storage, for a cluster that has team catalogs.
func AcceptMissingStorage(all []Finding) {
	for i, f := range all {
		if f.lacksStorage {
			all[i] = Finding{Check: f.Check, Text: "no shared storage: tables are saved in team catalogs"}
		}
	}
}

// PoolsWithoutStorage returns the finding about pools that can start Spark workers on a cluster whose workers
// have no shared storage.
func PoolsWithoutStorage(pools []string) Finding {
	return Finding{Level: Warning, Advice: storageAdvice, lacksStorage: true, Text: cannotSave +
		": the cluster has no shared storage, and pools can add Spark hosts (" + strings.Join(pools, ", ") + ")"}
}

const storageManual = "see docs/user-guide/storage.md#shared-storage"

const storageAdvice = "set " + storage.Setting + " on all workers to a directory that they all mount; " +
	"see docs/user-guide/storage.md"

const catalogAdvice = "; or create a team catalog, which needs no mount: see docs/user-guide/object-store.md"

// compareStorage reports the workers that do not see the same directory as the first one that has it.
func compareStorage(workers []*Machine) (summary string, out []Finding) {
	var first *Machine
	for _, m := range workers {
		f := Finding{Level: Problem, Where: m.Name(), Advice: storageAdvice}
		switch s := m.Report.GetStorage(); {
		case !s.GetShared():
			f.Text = storage.Setting + " is not set, although other workers have it"
		case s.GetProblem() != "":
			f.Text, f.Advice = s.GetProblem(), storageManual
		case first == nil:
			first, summary = m, "all workers share "+s.GetDir()
			continue
		case s.GetDir() != first.Report.GetStorage().GetDir():
			f.Text = fmt.Sprintf("storage directory is %s, but %s on %s", s.GetDir(),
				first.Report.GetStorage().GetDir(), first.Name())
		case s.GetId() != first.Report.GetStorage().GetId() && s.GetId() != "" &&
			first.Report.GetStorage().GetId() != "":
			f.Text = fmt.Sprintf("storage directory %s is not shared with %s", s.GetDir(), first.Name())
			f.Advice = "mount the same file system on both hosts"
		default:
			continue
		}
		out = append(out, f)
	}
	return summary, out
}

package settings

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/redact"
)

// usesStorage reports whether work has tables or a job directory in the storage directory.
func usesStorage(s *fsm.State, w work, r jobconf.Result) bool {
	_, isListed := s.Catalog(r.Catalog.Name)
	inDirectory := r.Catalog.Name != "" && !isListed
	isPrivate := w.needsServer() && r.Catalog.Name == ""
	jobDir := r.Properties[appconf.JobDirKey]
	isLasting := jobDir != "" || w.dependent.GetKind() == "schedule"
	hasLastingDir := isLasting && jobDir != driverspec.FreshJobDir
	return inDirectory || isPrivate || hasLastingDir || r.Properties[appconf.PythonProjectKey] != ""
}

// defaultFileSystem decides where a path without a scheme is, and thereby the tables at such paths.
const defaultFileSystem = "spark.hadoop.fs.defaultFS"

// movedTables describes the differences between two outcomes that give names or paths other tables, or returns "".
func movedTables(old, changed outcome) string {
	before, after := old.Tables(), changed.Tables()
	if old.storageDir != "" && changed.storageDir != "" {
		before[storage.Setting], after[storage.Setting] = old.storageDir, changed.storageDir
	}
	sameCatalog := old.Catalog.Name == changed.Catalog.Name // otherwise that explains the differences in its settings
	for _, values := range []map[string]jobconf.Value{old.Values, changed.Values} {
		for key := range values {
			ofExistingCatalog := old.Values[jobconf.CatalogLocatedBy(key)].Text != ""
			if sameCatalog && (ofExistingCatalog || key == defaultFileSystem) {
				before[key], after[key] = old.Values[key].Text, changed.Values[key].Text
			}
		}
	}
	keys := slices.Concat(slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(after)))
	slices.Sort(keys)
	var moves []string
	for _, key := range slices.Compact(keys) {
		if before[key] != after[key] {
			moves = append(moves, key+": "+cmp.Or(before[key], "(none)")+" -> "+cmp.Or(after[key], "(none)"))
		}
	}
	return redact.URLs(strings.Join(moves, ", "))
}

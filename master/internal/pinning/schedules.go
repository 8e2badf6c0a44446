package pinning

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/spec/appconf"
	"github.com/firesteel/firesteel/internal/spec/dependents"
	"github.com/firesteel/firesteel/internal/spec/driverspec"
	"github.com/firesteel/firesteel/internal/spec/jobconf"
	"github.com/firesteel/firesteel/internal/spec/storage"
	"github.com/firesteel/firesteel/internal/spec/teamcatalog"
)

func (p *plan) pinSchedules() {
	for sc := range p.before.Schedules() {
		if !p.before.OwnerRemoved(sc) { // otherwise it cannot run, and a transfer admits it again
			p.pinSchedule(sc)
		}
	}
}

// pinSchedule adds the pin of a schedule, and a conflict if its runs would reach other tables in spite of that.
func (p *plan) pinSchedule(sc *fsm.Schedule) {
	before := jobconf.Resolve(p.before, p.site, jobconf.OfSchedule(sc))
	pinned := *sc
	pinned.Spec = new(*sc.Spec)
	changes := slices.Concat(p.pinCatalog(&pinned, before), p.pinSiteDefaults(&pinned, before),
		p.pinDatabase(&pinned, before))
	if reason := p.findConflict(&pinned, before); reason != "" {
		p.conflicts = append(p.conflicts, conflict{schedule: sc.Key, reason: reason})
	}
	if len(changes) == 0 || pinned.Spec.Size() > fsm.MaxScheduleBytes {
		return
	}
	put := &fsm.PutSchedules{Owner: sc.Key.Owner, Replace: true, At: p.at, Schedules: []fsm.NewSchedule{{
		Name: sc.Key.Name, Spec: pinned.Spec, Admission: pinned.Admission, Uploads: sc.Uploads, Replaces: sc.Spec,
		Catalog: pinned.Catalog,
	}}}
	p.add(put, "Schedule %s now has %s.", sc.Key, strings.Join(changes, "; and "))
}

func (p *plan) resolveAfter(sc *fsm.Schedule) jobconf.Result {
	return jobconf.Resolve(p.after, p.site, jobconf.OfSchedule(sc))
}

// pinCatalog stores the catalog of a schedule that follows its owner's default, or that gets the site's catalog in
// place of the one that it has stored. Like the next two methods, it changes sc and describes the change.
func (p *plan) pinCatalog(sc *fsm.Schedule, before jobconf.Result) (changes []string) {
	getsDefault := jobconf.GetsDefault(sc.Spec.Properties)
	followsOwner := getsDefault && sc.Catalog == nil
	if !followsOwner && p.resolveAfter(sc).Catalog.Name == before.Catalog.Name {
		return nil
	}
	next := dependents.NextCatalog(p.before, p.site, sc)
	if _, isListed := p.before.Catalog(next.Name); !isListed && !next.Undecided {
		next.Name = "" // as in an admission, which does not record the site's directory catalog
	}
	sc.Admission.Catalog = next.Name
	if getsDefault {
		sc.Catalog = &fsm.FixedCatalog{Name: next.Name}
	}
	if next.Name == "" {
		return []string{"no team catalog of its own, whichever default its owner gets"}
	}
	return []string{"team catalog " + next.Name}
}

// pinSiteDefaults keeps the site's spark-defaults.conf files from a schedule that has not got them. The property for
// that also withholds the stored settings, so the schedule gets their present values.
func (p *plan) pinSiteDefaults(sc *fsm.Schedule, before jobconf.Result) (changes []string) {
	after := p.resolveAfter(sc)
	_, hadFiles := before.Values[config.KeySparkDefaults]
	_, getsFiles := after.Values[config.KeySparkDefaults]
	if hadFiles || !getsFiles {
		return nil
	}
	// The masters cannot see a worker's file. The spark-submit of a script has always read it.
	if driverspec.IsScript(sc.Spec.AppResource) && maps.Equal(ofSite(before), ofSite(after)) {
		return nil
	}
	added := ofSite(before)
	for key, own := range sc.Spec.Properties {
		if joined, isKept := before.Properties[key]; isKept && joined != own { // a list, such as spark.jars
			added[key] = joined
		}
	}
	added[config.KeySparkDefaults] = "false"
	sc.Spec.Properties = merged(sc.Spec.Properties, added)

	change := config.KeySparkDefaults + "=false, because it has not been getting the spark-defaults.conf files"
	delete(added, config.KeySparkDefaults)
	if len(added) > 0 {
		change += ", with the stored values of " + describe(added)
	}
	return []string{change}
}

// ofSite returns the properties of a driver that are the site's.
func ofSite(r jobconf.Result) map[string]string {
	properties := map[string]string{}
	for key, text := range r.Properties {
		isOverridden := strings.HasPrefix(key, teamcatalog.OverriddenPrefix)
		if r.Values[key].Source == jobconf.FromSite && !isOverridden {
			properties[key] = text
		}
	}
	return properties
}

// pinDatabase stores the site's first database in a schedule whose catalog cannot have it, such as a directory catalog.
func (p *plan) pinDatabase(sc *fsm.Schedule, before jobconf.Result) (changes []string) {
	lost := lostDatabases(before, p.resolveAfter(sc))
	if len(lost) == 0 {
		return nil
	}
	sc.Spec.Properties = merged(sc.Spec.Properties, lost)
	return []string{"the site's " + describe(lost)}
}

// findConflict returns why a pinned schedule would reach other tables than before, or "".
func (p *plan) findConflict(sc *fsm.Schedule, before jobconf.Result) string {
	if sc.Spec.Size() > fsm.MaxScheduleBytes {
		return fmt.Sprintf("the stored settings do not fit into it; give it %s=true or false", config.KeySparkDefaults)
	}
	old, next := tablesOf(before), tablesOf(p.resolveAfter(sc))
	for _, key := range slices.Sorted(maps.Keys(merged(old, next))) {
		if old[key] != next[key] && !before.Catalog.Undecided {
			return fmt.Sprintf("its %s would change; give the schedule and its team catalog the same value, or "+
				"remove the property from the site defaults", key)
		}
	}
	for _, run := range sc.Runs {
		if run.State.Ends() || run.Catalog == nil || run.Catalog.Selected {
			continue
		}
		w := jobconf.OfSchedule(sc)
		w.Fixed = jobconf.FixedForRun(sc, run.Catalog)
		if before, after := p.resolve(w); before.Catalog.Name != after.Catalog.Name {
			return fmt.Sprintf("run %d has stored no catalog, and relies on the site's; wait until it has completed",
				run.Number)
		}
	}
	return ""
}

// tablesOf returns the team catalog of a result, and the values that decide which table a name means.
func tablesOf(r jobconf.Result) map[string]string {
	tables := map[string]string{}
	for key, value := range r.Values {
		if appconf.SelectsTables(key) || jobconf.SelectsDatabase(key) {
			tables[key] = value.Text
		}
	}
	tables[storage.CatalogProperty] = r.Catalog.Name
	return tables
}

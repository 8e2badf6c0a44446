package pinning

import (
	"cmp"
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
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/lib/redact"
	"github.com/firesteel/firesteel/lib/shell"
)

// pinSchedules adds the pins of the schedules that have an owner. An ordinary command cannot change the others, so
// pinOrphans follows when the upgrade is finished.
func (p *conversion) pinSchedules() {
	for sc := range p.before.Schedules() {
		if p.before.OwnerRemoved(sc) {
			continue
		}
		pinned := p.pinSchedule(sc)
		needsPins := len(pinned.changes) > 0
		if needsPins && !p.add(pinned.put(sc, p.at), pinned.describe("Schedule %s now has %s.")) {
			pinned.conflict = cmp.Or(pinned.conflict, "its new values were rejected; update it with them")
		}
		if pinned.conflict != "" {
			p.add(&fsm.PauseSchedule{Key: sc.Key, Paused: true, At: p.at}, pinned.describeConflict())
			p.paused = append(p.paused, sc.Key)
		}
	}
}

// pinnedSchedule is a copy of a schedule with its pins.
type pinnedSchedule struct {
	fsm.Schedule
	changes []string // phrases that name the new values
	// conflict is why its runs would reach other tables in spite of the pins, with the remedy; "" if they would not.
	conflict string
}

func (p *plan) pinSchedule(sc *fsm.Schedule) *pinnedSchedule {
	before := jobconf.Resolve(p.before, p.formerSite, jobconf.OfSchedule(sc))
	pinned := &pinnedSchedule{Schedule: *sc}
	pinned.Spec = new(*sc.Spec)
	ofCatalog := p.pinCatalog(&pinned.Schedule, before)
	ofDirectories := p.pinDirectories(&pinned.Schedule)
	withoutSettings := *pinned.Spec
	ofSettings := slices.Concat(p.pinSiteDefaults(&pinned.Schedule, before), p.pinDatabase(&pinned.Schedule, before))
	pinned.conflict = checkAdded(sc.Spec, pinned.Spec)
	if pinned.conflict == "" {
		pinned.conflict = p.findConflict(sc, &pinned.Schedule, before)
	} else {
		pinned.Spec = &withoutSettings
		ofSettings = nil
	}
	if pinned.Spec.Size() > fsm.MaxScheduleBytes {
		pinned.conflict = "it is too large for its former directories; shorten it, and give it " +
			strings.Join(ofDirectories, "; and ")
		pinned.Spec = sc.Spec
		ofDirectories = nil
	}
	pinned.changes = slices.Concat(ofCatalog, ofSettings, ofDirectories)
	return pinned
}

// put returns the command that replaces a schedule by its pinned copy.
func (sc *pinnedSchedule) put(old *fsm.Schedule, at int64) *fsm.PutSchedules {
	return &fsm.PutSchedules{Owner: sc.Key.Owner, Replace: true, At: at, Schedules: []fsm.NewSchedule{{
		Name: sc.Key.Name, Spec: sc.Spec, Admission: sc.Admission, Uploads: sc.Uploads, Replaces: old.Spec,
		Catalog: sc.Catalog,
	}}}
}

// updateFile is the advice for a schedule with a new definition.
const updateFile = " If you apply it from a file, add the same values there."

// describe returns the change of a schedule. sentence is a format for its name and its new values.
func (sc *pinnedSchedule) describe(sentence string) fsm.UpgradeChange {
	text := fmt.Sprintf(sentence, sc.Key, strings.Join(sc.changes, "; and "))
	return scheduleChange(sc.Key, text+updateFile)
}

func (sc *pinnedSchedule) describeConflict() fsm.UpgradeChange {
	text := fmt.Sprintf("Schedule %s is paused, because it cannot keep its settings: %s. Resume it afterwards.",
		sc.Key, sc.conflict)
	return scheduleChange(sc.Key, text)
}

func scheduleSubject(key fsm.ScheduleKey) string { return "schedule " + key.String() }

func scheduleChange(key fsm.ScheduleKey, text string) fsm.UpgradeChange {
	return fsm.UpgradeChange{Subject: scheduleSubject(key), Text: text,
		Remedy: "clusterctl schedule show " + shell.Quote(key.String())}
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
	next := dependents.NextCatalog(p.before, p.formerSite, sc)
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
	master, stored := p.site.Master, p.site.Stored
	filesAddNothing := maps.Equal(master.DriverDefaults(stored, false), master.DriverDefaults(stored, true))
	if driverspec.IsScript(sc.Spec.AppResource) && filesAddNothing {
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

	undo := "--conf " + config.KeySparkDefaults + "=true"
	for _, key := range slices.Sorted(maps.Keys(added)) {
		if key != config.KeySparkDefaults {
			undo += " --unset " + key
		}
	}
	return []string{fmt.Sprintf("%s=false and a copy of the stored settings, because it has not been getting the "+
		"spark-defaults.conf files (to give it the site defaults, update it with %s)", config.KeySparkDefaults, undo)}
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

// checkAdded returns why a schedule cannot store the properties that its pin adds, or "".
func checkAdded(old, pinned *fsm.ScheduleSpec) string {
	if pinned.Size() > fsm.MaxScheduleBytes {
		return fmt.Sprintf("the stored settings do not fit into it; give it %s=true or false", config.KeySparkDefaults)
	}
	for _, key := range slices.Sorted(maps.Keys(pinned.Properties)) {
		value := pinned.Properties[key]
		if value != old.Properties[key] && redact.IsSecret(key, value) {
			return fmt.Sprintf("it needs a copy of the stored settings, but %s has a secret; replace that setting "+
				"with clusterctl secrets set, and unset it", key)
		}
	}
	return ""
}

// findConflict returns why a pinned schedule would reach other tables than before, or "".
func (p *plan) findConflict(sc, pinned *fsm.Schedule, before jobconf.Result) string {
	old, next := tablesOf(before), tablesOf(p.resolveAfter(pinned))
	for _, key := range slices.Sorted(maps.Keys(merged(old, next))) {
		if old[key] != next[key] && !before.Catalog.Undecided {
			return fmt.Sprintf("its %s would change; set that property in the schedule, or remove it from the site "+
				"defaults", key)
		}
	}
	for _, run := range sc.Runs {
		if run.State.Ends() || run.Catalog == nil || run.Catalog.Selected {
			continue
		}
		had := catalogOfRun(p.before, p.formerSite, sc, run.Catalog)
		if had != catalogOfRun(p.after, p.site, pinned, run.Catalog) {
			return fmt.Sprintf("run %d has stored no catalog, and relies on the site's; request that run again",
				run.Number)
		}
	}
	return ""
}

// catalogOfRun returns the team catalog of a run that has stored one which its schedule did not select.
func catalogOfRun(s *fsm.State, site jobconf.Site, sc *fsm.Schedule, stored *fsm.FixedCatalog) string {
	w := jobconf.OfSchedule(sc)
	w.Fixed = jobconf.FixedForRun(sc, stored)
	w.Properties = maps.Clone(w.Properties)
	delete(w.Properties, storage.CatalogProperty) // as in the submission of the run
	return jobconf.Resolve(s, site, w).Catalog.Name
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

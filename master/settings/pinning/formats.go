package pinning

import (
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/lib/shell"
)

// Release 0.10.0 stored the name of a class as the default format of a Delta Lake catalog. Its workers need that name,
// so it is replaced only when the upgrade is finished.

// plainDeltaFormat is the first state format whose records do not have that name.
const plainDeltaFormat = 12

const formatGuide = "docs/user-guide/team-tables.md#differences-from-parquet"

// renamedFormats returns the properties that have the former name, with the value that replaces it.
func renamedFormats(properties map[string]string) map[string]string {
	renamed := map[string]string{}
	for key, value := range properties {
		if value == teamcatalog.FormerDefaultFormat {
			renamed[key] = "delta"
		}
	}
	return renamed
}

// pinFormats adds the replacements of the name to a command, and the users whose work has had it.
func (p *plan) pinFormats(c *fsm.FinishUpgrade) {
	const replaces = "%s gets %s in place of " + teamcatalog.FormerDefaultFormat + "."
	var catalogs []string
	for catalog := range p.before.Catalogs() {
		renamed := renamedFormats(catalog.Properties)
		if len(renamed) == 0 {
			continue
		}
		catalogs = append(catalogs, catalog.Name)
		c.Pins.Catalogs = append(c.Pins.Catalogs, fsm.CatalogPin{Name: catalog.Name, Properties: renamed})
		c.Changes = append(c.Changes, fsm.UpgradeChange{
			Subject: catalogSubject(catalog.Name),
			Text: fmt.Sprintf(replaces, "Team catalog "+catalog.Name, describe(renamed)) + " Its tables keep their " +
				"rows, and follow Delta Lake's rules on every upgraded worker.",
			Remedy: "clusterctl catalog show " + shell.Quote(catalog.Name),
		})
	}
	for sc := range p.before.Schedules() {
		renamed := renamedFormats(sc.Spec.Properties)
		if len(renamed) == 0 {
			continue
		}
		c.Pins.Schedules = append(c.Pins.Schedules, fsm.SchedulePin{Key: sc.Key, Properties: renamed})
		text := fmt.Sprintf(replaces, "Schedule "+sc.Key.String(), describe(renamed))
		c.Changes = append(c.Changes, scheduleChange(sc.Key, text+updateFile))
	}
	if renamed := renamedFormats(p.site.Stored); len(renamed) > 0 {
		c.Pins.Settings = renamed
		c.Changes = append(c.Changes, fsm.UpgradeChange{Subject: "settings",
			Text: fmt.Sprintf(replaces, "The cluster", describe(renamed)), Remedy: "clusterctl settings"})
	}
	c.Changes = append(c.Changes, p.formatUsers(catalogs)...)
}

// formatUsers returns a change for each user whose recent jobs, notebooks or schedules use one of some catalogs, or
// have the former name themselves.
func (p *plan) formatUsers(catalogs []string) (changes []fsm.UpgradeChange) {
	work := programsByUser{}
	for _, d := range recentDrivers(p.before) {
		if d.Scheduled != nil || d.IsSpare() {
			continue
		}
		isNotebook := d.Serves(fsm.ConnectServer) && d.Server.Role().Purpose == fsm.ForAllSessions
		if d.Server != nil && !isNotebook {
			continue
		}
		properties := propertiesOf(d)
		usesCatalog := slices.Contains(catalogs, d.Admission.Catalog)
		if !usesCatalog && properties[appconf.SQLSourcesDefaultKey] != teamcatalog.FormerDefaultFormat {
			continue
		}
		if isNotebook {
			work.add(userOf(d), "notebooks")
		} else {
			work.add(userOf(d), programOf(d))
		}
	}
	for sc := range p.before.Schedules() {
		usesCatalog := slices.Contains(catalogs, dependents.NextCatalog(p.before, p.site, sc).Name)
		if usesCatalog || len(renamedFormats(sc.Spec.Properties)) > 0 {
			work.add(sc.Key.Owner, "schedule "+sc.Key.Name)
		}
	}
	for _, jobs := range work.sorted() {
		changes = append(changes, fsm.UpgradeChange{
			Subject: "user " + jobs.user,
			Text: fmt.Sprintf("User %s has work in a catalog that imitated Parquet: %s. On an upgraded worker, paths "+
				"without a format are Delta tables, and overwrites and inserts follow Delta Lake's rules. Check the "+
				"scripts before the workers are upgraded; see %s.", jobs.user, jobs, formatGuide),
			Remedy:    "clusterctl driver list --all --user " + shell.Quote(jobs.user),
			OfDefault: true,
		})
	}
	return changes
}

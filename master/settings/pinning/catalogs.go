package pinning

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/shell"
)

// resolve returns the settings that work gets with the former defaults, and with the new ones and the pins so far.
func (p *plan) resolve(w jobconf.Work) (before, after jobconf.Result) {
	return jobconf.Resolve(p.before, p.formerSite, w), jobconf.Resolve(p.after, p.site, w)
}

// lostDatabases returns the properties of before that select the first database, and that after lacks.
func lostDatabases(before, after jobconf.Result) map[string]string {
	lost := map[string]string{}
	for key, value := range before.Values {
		if _, kept := after.Values[key]; !kept && jobconf.SelectsDatabase(key) {
			lost[key] = value.Text
		}
	}
	return lost
}

// pinCatalogs stores the site's first database in each team catalog to which it has applied. It remains a default
// there, because a setting of the catalog would also move the work that has another database, or none.
func (p *conversion) pinCatalogs() {
	for c := range p.before.Catalogs() {
		selection := map[string]string{storage.CatalogProperty: c.Name}
		added := map[string]string{}
		for _, w := range []jobconf.Work{{Server: true, Properties: selection}, {Properties: selection}} {
			for key, value := range lostDatabases(p.resolve(w)) {
				added[w.DefaultPrefix()+key] = value
			}
		}
		if len(added) == 0 {
			continue
		}
		pinned := *c
		pinned.Properties = merged(c.Properties, added)
		pinned.Updated = p.at
		p.add(&fsm.PutCatalog{Catalog: pinned, Replaces: c.Updated}, fsm.UpgradeChange{
			Subject: catalogSubject(c.Name),
			Text:    fmt.Sprintf("Team catalog %s now has the site's first database: %s.", c.Name, describe(added)),
			Remedy:  "clusterctl catalog show " + shell.Quote(c.Name),
		})
	}
}

func catalogSubject(name string) string { return "catalog " + name }

// pinChoices withdraws the choice of a private catalog that has had no effect, because the site selects a team catalog.
// The private catalog remains the user's default for work that does not get the site's.
func (p *conversion) pinChoices() {
	for u := range p.before.Users() {
		chosePrivate := u.DefaultCatalog != nil && *u.DefaultCatalog == fsm.DefaultCatalog{Chosen: true}
		if u.Removed != 0 || !chosePrivate {
			continue
		}
		for _, w := range []jobconf.Work{{User: u.Name, Server: true}, {User: u.Name}} {
			if before, after := p.resolve(w); before.Catalog.Name != after.Catalog.Name {
				p.add(&fsm.SetDefaultCatalog{User: u.Name}, fsm.UpgradeChange{
					Subject: "user " + u.Name,
					Text: fmt.Sprintf("User %s keeps the site's team catalog %s. Their choice of the private catalog "+
						"had no effect, and takes effect if they repeat clusterctl catalog use --private.", u.Name,
						before.Catalog.Name),
					Remedy: "clusterctl users show " + shell.Quote(u.Name),
				})
			}
		}
	}
}

// merged returns a new map with the entries of both. Those of added take precedence.
func merged(properties, added map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, properties)
	maps.Copy(all, added)
	return all
}

// describe lists properties that are not secret, for a note.
func describe(properties map[string]string) string {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		pairs = append(pairs, key+"="+properties[key])
	}
	return strings.Join(pairs, ", ")
}

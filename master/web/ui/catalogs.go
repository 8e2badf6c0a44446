package ui

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/teamcatalog"
)

// ownCatalogs returns the table of the team catalogs that the caller can use.
func (v *view) ownCatalogs() part {
	var rows []*fsm.Catalog
	u, managed := v.state.User(v.caller.User)
	for c := range v.state.Catalogs() {
		if managed && slices.Contains(u.Groups(), c.Group) {
			rows = append(rows, c)
		}
	}
	own, _ := v.read.DefaultCatalog(v.caller.User)
	selection := func(c *fsm.Catalog) string {
		if c.Name == own {
			return "Your default"
		}
		return "clusterctl catalog use " + c.Name
	}
	return workSection("own-catalogs", "Team catalogs", len(rows), rows, []column[fsm.Catalog]{
		textColumn("", "Name", "w", func(c *fsm.Catalog) string { return c.Name }),
		textColumn("", "Group", "w", func(c *fsm.Catalog) string { return c.Group }),
		textColumn("", "Format", "w", func(c *fsm.Catalog) string { return teamcatalog.Format(c.Properties) }),
		textColumn("", "Warehouse", "t", func(c *fsm.Catalog) string { return teamcatalog.Warehouse(c.Properties) }),
		textColumn("", "Selection", "t", selection),
	})
}

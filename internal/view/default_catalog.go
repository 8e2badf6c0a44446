package view

import (
	"cmp"
	"fmt"

	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
)

// DefaultCatalog returns the team catalog that a user's submissions and notebooks get without selecting one, or "".
// note is set if the site's defaults replace the user's own default.
func (r *Reader) DefaultCatalog(user string) (name, note string) {
	drivers := jobconf.Resolve(r.state, r.site(), jobconf.Work{User: user}).Catalog
	servers := jobconf.Resolve(r.state, r.site(), jobconf.Work{User: user, Server: true}).Catalog
	if drivers.Name == servers.Name {
		name = drivers.Name
	}
	own, _ := teamcatalog.DefaultOf(r.state, user)
	work, replacement := "your submissions and notebooks", drivers
	switch {
	case drivers.Name == own && servers.Name == own, own == "" && drivers.Name == servers.Name:
		return name, ""
	case drivers.Name == own:
		work, replacement = "your notebooks and --connect jobs", servers
	case servers.Name == own:
		work = "your classic applications"
	}
	advice := "run: clusterctl catalog use " + own
	if own == "" { // catalog use --private does not take precedence over every catalog of the site
		advice = "set " + storage.CatalogProperty + " to an empty value"
	}
	return name, fmt.Sprintf("Catalog %s does not apply to %s, because the site defaults set %s. To use it, %s",
		cmp.Or(own, "private"), work, replacement.Setting, advice)
}

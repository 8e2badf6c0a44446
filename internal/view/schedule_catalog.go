package view

import (
	"cmp"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// The values of Schedule.CatalogSource.
const (
	catalogSelected   = "selected"
	catalogStored     = "stored"
	catalogByDefault  = "default"
	catalogBySettings = "settings"
	catalogBySite     = "site"
)

// WithMaster returns a Reader that knows the site's defaults in the files of a master.
func (r *Reader) WithMaster(master *config.Master) *Reader {
	r.master = master
	return r
}

func (r *Reader) site() jobconf.Site { return jobconf.SiteOf(r.state, r.master) }

func catalogSource(c jobconf.Catalog) string {
	switch {
	case dependents.FollowsDefault(c):
		return catalogByDefault
	case c.Source == jobconf.FromSite:
		return catalogBySite
	case c.Setting == storage.CatalogProperty:
		return catalogSelected
	case c.Setting != "":
		return catalogBySettings
	}
	return catalogStored
}

func (s Schedule) catalogText() string {
	name := cmp.Or(s.Catalog, "private")
	switch s.CatalogSource {
	case catalogByDefault:
		return "follows its owner's default, last " + name
	case catalogStored:
		return name + " (stored with the schedule)"
	case catalogBySettings:
		return "as its settings define"
	case catalogBySite:
		return cmp.Or(s.Catalog, "no team catalog") + " (as the site defaults define)"
	}
	return name
}

// ScheduleTransferredResult describes the transfer of a schedule.
func ScheduleTransferredResult(name string, reply *clusterpb.TransferScheduleReply) Result {
	v := reply.GetSchedule()
	note := "Its runs now have the account, secrets and storage directory of " + v.GetOwner() +
		", and do not see the files of earlier runs."
	if v.GetCatalog() != "" {
		note += " They keep the team catalog " + v.GetCatalog() + "."
	} else if source := v.GetCatalogSource(); source != catalogBySettings && source != catalogBySite {
		note += " They do not find the former owner's private tables."
	}
	if v.GetState() == SchedulePaused {
		note += " It is paused until clusterctl schedule resume " +
			v.GetOwner() + "/" + v.GetDefinition().GetName() + "."
	}
	return Result{ID: name, Done: "transferred", Note: note}
}

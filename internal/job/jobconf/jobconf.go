// Package jobconf decides the Spark properties and the team catalog of a driver or a Spark Connect server.
//
// Launches and displays both call [Resolve], so they cannot disagree. It is a pure function, so a
// caller can also try it with settings that are not stored yet.
//
// A later source takes precedence: the built-in defaults, the site's defaults, the team catalog, and
// the schedule or submission. A catalog takes precedence only in the settings that decide where its
// tables are. A worker later adds the properties of its own spark-defaults.conf that are still unset.
package jobconf

import (
	"fmt"
	"maps"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
)

// SubmitTimeKey is a property that only spark-submit sets, which has read the spark-defaults.conf of its own host.
const SubmitTimeKey = "spark.app.submitTime"

// Source is where a value or a catalog comes from.
type Source string

// The sources.
const (
	FromBuiltIn    Source = "built-in"
	FromSite       Source = "site"    // the stored settings, or the files of a master
	FromCatalog    Source = "catalog" // a setting of the team catalog
	FromSubmission Source = "submission"
	// FromSchedule is a property of a schedule, or the catalog that is stored with it.
	FromSchedule Source = "schedule"

	// FromAdmission is the catalog that a job or a run has got earlier.
	FromAdmission Source = "admission"
	// FromChoice is the catalog that a user has chosen with clusterctl catalog use.
	FromChoice Source = "choice"
	// FromDefault is the catalog that a user gets from a group, or else none.
	FromDefault Source = "default"
)

// Site has the site's defaults.
type Site struct {
	Master *config.Master // its files take precedence over Stored; may be nil
	Stored map[string]string
	// Former selects the rules of releases before 0.10.0, see former.go.
	Former bool
}

// SiteOf returns the present defaults of a master, which may be nil.
func SiteOf(s *fsm.State, master *config.Master) Site {
	return Site{Master: master, Stored: s.Settings().Values}
}

// Work is a submission, the next run of a schedule, or the session that starts a Spark Connect server.
type Work struct {
	User string // whose default catalog applies; "" for none
	// Server is set for a Spark Connect server. A Connect job is recognized by its properties.
	Server bool
	// NoSite is set for work that gets none of the site's defaults, such as a driver from Spark's RPC client.
	NoSite     bool
	Scheduled  bool   // Properties are those of a schedule
	Resource   string // URL of the application
	Defaults   map[string]string
	Properties map[string]string
	Fixed      *Fixed // takes the place of the user's default catalog; may be nil
}

// OfSchedule returns the next run of a schedule.
func OfSchedule(sc *fsm.Schedule) Work {
	w := Work{User: sc.Key.Owner, Scheduled: true, Resource: sc.Spec.AppResource, Properties: sc.Spec.Properties}
	if catalog := CatalogOfSchedule(sc); catalog != nil {
		w.Fixed = FixedForRun(sc, catalog)
	}
	return w
}

// Value is the value of a property.
type Value struct {
	Text   string
	Source Source
}

// Result has the settings of a driver or server. For a Connect job, they are those of its sessions.
type Result struct {
	Catalog Catalog
	// Values has every effective property, including those of the team catalog.
	Values map[string]Value
	// Properties are those that the driver is submitted with. Its catalog's settings are sent with each launch.
	Properties map[string]string
}

func (r *Result) set(key, text string, source Source) {
	r.Values[key], r.Properties[key] = Value{Text: text, Source: source}, text
}

func (r *Result) setAll(properties map[string]string, source Source) {
	for key, text := range properties {
		r.set(key, text, source)
	}
}

// Resolve returns the settings that work gets. It does not check that the work would be admitted.
func Resolve(s *fsm.State, site Site, w Work) Result {
	r := Result{Values: map[string]Value{}, Properties: map[string]string{}}
	ofSite, withFiles := site.defaultsFor(w)
	siteComesFirst := site.hasFormerPrecedence(s)
	r.Catalog = chooseCatalog(s, w, withJavaOptions(ofSite), siteComesFirst)
	var ofCatalog map[string]string
	if c, found := s.Catalog(r.Catalog.Name); found {
		ofCatalog = teamcatalog.Effective(c.Properties)
	}

	r.setAll(w.Defaults, FromBuiltIn)
	if withFiles {
		r.set(config.KeySparkDefaults, "true", FromBuiltIn)
	}
	own := maps.Clone(w.Properties)
	maps.DeleteFunc(own, func(key, _ string) bool { // a driver that submits another passes on its properties
		return key == teamcatalog.KeptProperty || strings.HasPrefix(key, teamcatalog.OverriddenPrefix)
	})
	if name := r.Catalog.Name; name != "" && name != strings.TrimSpace(ofSite[storage.CatalogProperty]) {
		options := databaseOptions
		if siteComesFirst {
			options = nil
		}
		r.setAll(belowCatalog(ofSite, ofCatalog, withJavaOptions(own), options), FromSite)
	} else {
		r.setAll(ofSite, FromSite)
	}
	if ofSite != nil && !siteComesFirst {
		r.setAll(w.databaseDefaults(ofCatalog), FromSite)
	}
	maps.Copy(own, JoinLists(ofSite, own, w.Resource))
	r.setAll(own, w.source())
	r.announceCatalog(w, withJavaOptions(ofSite))
	r.addCatalogValues(ofCatalog)
	return r
}

func (w Work) source() Source {
	if w.Scheduled {
		return FromSchedule
	}
	return FromSubmission
}

// IsConnectJob reports whether the work runs as a client of a Spark Connect server.
func (w Work) IsConnectJob() bool {
	_, isJob := w.Properties[appconf.ConnectClientKey]
	return isJob && !w.Server
}

// defaultsFor returns the site's defaults that apply to work, and whether they include those in files.
func (site Site) defaultsFor(w Work) (properties map[string]string, withFiles bool) {
	master := site.Master
	if master == nil {
		master = &config.Master{}
	}
	if w.Server || w.IsConnectJob() {
		return master.ServerDefaults(site.Stored), true
	}
	apply, withFiles := w.Properties[SubmitTimeKey] == "", site.filesForDrivers(master)
	if own, set := w.Properties[config.KeySparkDefaults]; set {
		apply, withFiles = strings.EqualFold(strings.TrimSpace(own), "true"), true
	}
	if !apply || w.NoSite {
		return nil, false
	}
	return master.DriverDefaults(site.Stored, withFiles), withFiles
}

// Check returns an error if a submission's properties do not say clearly whether it wants the site's defaults.
func Check(properties map[string]string) error {
	own, set := properties[config.KeySparkDefaults]
	own = strings.ToLower(strings.TrimSpace(own))
	if set && own != "true" && own != "false" {
		return fmt.Errorf("invalid %s %.40q: use true or false", config.KeySparkDefaults, own)
	}
	return nil
}

// withJavaOptions returns properties together with those that the driver's JVM options set.
func withJavaOptions(properties map[string]string) map[string]string {
	options := properties[appconf.DriverDefaultJavaOptionsKey] + " " + properties[appconf.DriverExtraJavaOptionsKey]
	command := driverspec.Command{JavaOpts: driverspec.SplitCommand(options)}
	all := map[string]string{}
	maps.Copy(all, properties)
	maps.Copy(all, command.Properties())
	return all
}

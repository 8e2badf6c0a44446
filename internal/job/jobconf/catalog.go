package jobconf

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
)

// Fixed is a catalog that work keeps when its user's default or the site's defaults change.
type Fixed struct {
	Name   string // "" for none
	Source Source // FromSchedule, FromChoice or FromAdmission
}

// FixedForDriver returns the catalog that a driver with some properties has had since its admission.
func FixedForDriver(d *fsm.Driver, properties map[string]string) *Fixed {
	if properties[teamcatalog.KeptProperty] != "" {
		return &Fixed{Name: d.Admission.Catalog, Source: FromChoice} // or FromSchedule, which has the same precedence
	}
	return &Fixed{Name: d.Admission.Catalog, Source: FromAdmission}
}

// Catalog is the team catalog that work gets.
type Catalog struct {
	Name   string // "" for none. A name that the state lacks is that of a directory, or of a removed catalog.
	Source Source
	// Setting is the property that selects the catalog, or that says where tables are instead. It is "" for a catalog
	// that is fixed or a default.
	Setting string
	// Undecided is set if the user's default has yet to be decided, or has been lost.
	Undecided bool
}

// Fixed returns the value of Work.Fixed with which the same work gets this catalog without its user. It is nil if a
// property selects the catalog.
func (c Catalog) Fixed() *Fixed {
	switch {
	case c.Setting == storage.CatalogProperty:
		return nil
	case c.Source == FromSchedule, c.Source == FromChoice:
		return &Fixed{Name: c.Name, Source: c.Source}
	}
	return &Fixed{Name: c.Name, Source: FromAdmission}
}

// CatalogOfSchedule returns the catalog that a schedule specifies for its runs, or nil if they get a default.
func CatalogOfSchedule(sc *fsm.Schedule) *fsm.FixedCatalog {
	if GetsDefault(sc.Spec.Properties) {
		return sc.Catalog
	}
	name, selected := sc.Spec.Properties[storage.CatalogProperty]
	if !selected { // its settings say where tables are, so a catalog of its admission was the site's
		return &fsm.FixedCatalog{Name: sc.Admission.Catalog}
	}
	return &fsm.FixedCatalog{Name: strings.TrimSpace(name), Selected: true, Listed: sc.Admission.Catalog != ""}
}

// LastCatalog returns the catalog of a schedule's last driver, or else that of its definition.
func LastCatalog(sc *fsm.Schedule) *fsm.FixedCatalog {
	if n := len(sc.Drivers); n > 0 {
		return &fsm.FixedCatalog{Name: sc.Drivers[n-1].Admission.Catalog}
	}
	return &fsm.FixedCatalog{Name: sc.Admission.Catalog}
}

// FixedForRun returns the catalog of a schedule's run for Work.
func FixedForRun(sc *fsm.Schedule, catalog *fsm.FixedCatalog) *Fixed {
	if sc.Catalog != nil {
		return &Fixed{Name: catalog.Name, Source: FromSchedule}
	}
	return &Fixed{Name: catalog.Name, Source: FromAdmission}
}

// GetsDefault reports whether a submission's properties neither select a catalog, even none, nor say where tables are.
func GetsDefault(properties map[string]string) bool {
	own := Work{Properties: properties}.deciding()
	_, selects := own[storage.CatalogProperty]
	return !selects && locationIn(own) == ""
}

// deciding returns the properties of work that can decide its catalog.
func (w Work) deciding() map[string]string {
	if w.IsConnectJob() { // its server decides, which lacks the settings of sessions
		return withJavaOptions(appconf.ServerSettings(w.Properties))
	}
	return withJavaOptions(w.Properties)
}

func locates(key, value string) bool { return appconf.LocateTables(map[string]string{key: value}) }

// locationIn returns the first property that says where tables are, or "".
func locationIn(properties map[string]string) string {
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		if locates(key, properties[key]) {
			return key
		}
	}
	return ""
}

// chooseCatalog implements the table in docs/reference/catalogs.md, "Precedence".
func chooseCatalog(s *fsm.State, w Work, site map[string]string, siteComesFirst bool) Catalog {
	own := w.deciding()
	if name, selects := own[storage.CatalogProperty]; selects {
		return Catalog{Name: strings.TrimSpace(name), Source: w.source(), Setting: storage.CatalogProperty}
	}
	standing, ownLocation := standingCatalog(s, w), locationIn(own)
	isKept, isNone := standing.Source != FromDefault, standing.Name == "" && !standing.Undecided
	if isKept && !isNone && ownLocation == "" {
		return standing
	}

	name, siteSelects := site[storage.CatalogProperty]
	bySite := Catalog{Name: strings.TrimSpace(name), Source: FromSite, Setting: storage.CatalogProperty}
	// An admission does not record a directory catalog, so work that has kept none may have been using the site's.
	_, isListed := s.Catalog(bySite.Name)
	keepsNone := isKept && isNone && isListed && !siteComesFirst
	switch siteLocation := locationIn(site); {
	case bySite.Name != "" && !keepsNone:
		return bySite
	case ownLocation != "":
		return Catalog{Source: w.source(), Setting: ownLocation}
	case siteLocation != "":
		return Catalog{Source: FromSite, Setting: siteLocation}
	case siteSelects && !isKept:
		return bySite
	}
	return standing
}

// standingCatalog returns the catalog that work has unless a property replaces it.
func standingCatalog(s *fsm.State, w Work) Catalog {
	if w.Fixed != nil {
		return Catalog{Name: w.Fixed.Name, Source: w.Fixed.Source}
	}
	name, decided := teamcatalog.DefaultOf(s, w.User)
	c := Catalog{Name: name, Source: FromDefault, Undecided: !decided}
	if u, managed := s.User(w.User); managed && u.DefaultCatalog != nil && u.DefaultCatalog.Chosen {
		c.Source = FromChoice
	}
	return c
}

// announceCatalog adds the properties from which TeamCatalog.java comes to the same result. A driver gets a catalog
// that it has not selected with its launch, and its program can still say where tables are.
func (r *Result) announceCatalog(w Work, site map[string]string) {
	c := r.Catalog
	if c.Setting == storage.CatalogProperty {
		return
	}
	_, siteSelects := site[storage.CatalogProperty]
	if siteSelects {
		r.set(storage.CatalogProperty, c.Name, c.Source)
	}
	if c.Name == "" {
		return
	}
	if w.Server {
		r.set(teamcatalog.DefaultProperty, c.Name, c.Source)
	}
	// The plugin of an earlier version would give up the catalog for a location that is left.
	if w.Server || locationIn(withJavaOptions(r.Properties)) != "" {
		r.set(storage.CatalogProperty, c.Name, c.Source)
	}
	if c.Source == FromSchedule || c.Source == FromChoice || siteSelects || locationIn(site) != "" {
		r.set(teamcatalog.KeptProperty, c.Name, c.Source)
	}
}

const (
	sessionCatalog = "spark_catalog"
)

// These are the options of a Spark catalog that say where its tables are, and those that select its first database.
var (
	locationOptions = []string{".type", ".catalog-impl", ".uri", ".url", ".warehouse"}
	databaseOptions = []string{".defaultDatabase", ".default-namespace"}
)

// CatalogLocatedBy returns the property of the named Spark catalog whose tables an option locates, or "".
func CatalogLocatedBy(key string) string {
	name, option, _ := strings.Cut(strings.TrimPrefix(key, "spark.sql.catalog."), ".")
	if !strings.HasPrefix(key, "spark.sql.catalog.") || !slices.Contains(locationOptions, "."+option) {
		return ""
	}
	return "spark.sql.catalog." + name
}

// SelectsDatabase reports whether a property selects the database in which a Spark catalog resolves unqualified names.
func SelectsDatabase(key string) bool {
	name, isOption := strings.CutPrefix(key, "spark.sql.catalog.")
	_, option, _ := strings.Cut(name, ".")
	return isOption && slices.Contains(databaseOptions, "."+option)
}

// DefaultPrefix returns the prefix of the settings of a team catalog that are site defaults for this work.
func (w Work) DefaultPrefix() string {
	if w.Server || w.IsConnectJob() {
		return teamcatalog.ServerDefaultPrefix
	}
	return teamcatalog.DriverDefaultPrefix
}

// databaseDefaults returns the first database that the settings of a team catalog give to work as a site default.
func (w Work) databaseDefaults(catalog map[string]string) map[string]string {
	defaults := map[string]string{}
	for name, value := range catalog {
		if key, applies := strings.CutPrefix(name, w.DefaultPrefix()); applies && SelectsDatabase(key) {
			defaults[key] = value
		}
	}
	return defaults
}

// sparkCatalogKey returns the property of the Spark catalog in which unqualified names are resolved.
func sparkCatalogKey(properties map[string]string) string {
	return "spark.sql.catalog." + cmp.Or(strings.TrimSpace(properties[appconf.SQLDefaultCatalogKey]), sessionCatalog)
}

// BelowCatalog returns the site's defaults, in which those that would move or hide the tables of a team catalog have
// teamcatalog.OverriddenPrefix. catalog has its settings, and is nil for a directory catalog. given has the properties
// of the driver, which replace the site's in any case. Whether the site's first database applies is up to Resolve.
func BelowCatalog(site, catalog, given map[string]string) map[string]string {
	return belowCatalog(site, catalog, given, nil)
}

// belowCatalog is BelowCatalog that also overrides some options of the Spark catalog.
func belowCatalog(site, catalog, given map[string]string, options []string) map[string]string {
	rest, isOverridden := map[string]string{}, overriddenBy(site, catalog, options)
	for key, value := range site {
		if _, isGiven := given[key]; !isOverridden(key, value) {
			rest[key] = value
		} else if !isGiven && key != storage.CatalogProperty {
			rest[teamcatalog.OverriddenPrefix+key] = value
		}
	}
	return rest
}

// overriddenBy returns a function that reports whether a site default would move or hide the tables of a team catalog.
func overriddenBy(site, catalog map[string]string, options []string) func(key, value string) bool {
	own := sparkCatalogKey(catalog)
	isRedefined := !addsIceberg(site, catalog) &&
		slices.ContainsFunc(locationOptions, func(option string) bool { return site[own+option] != "" })
	return func(key, value string) bool {
		_, isDefined := catalog[key]
		option, hasPrefix := strings.CutPrefix(key, own)
		concernsData := appconf.SelectsTables(key) || appconf.ReachesStorage(key)
		endsCatalogName := option == "" || option[0] == '.'
		switch {
		case key == appconf.SQLDefaultCatalogKey, key == storage.CatalogProperty:
			return true
		case isDefined && concernsData:
			return true
		case hasPrefix && slices.Contains(databaseOptions, option):
			return slices.Contains(options, option)
		case hasPrefix && endsCatalogName:
			return isRedefined || locates(key, value)
		}
		// Beside an Iceberg catalog, the site's tables remain available in Spark's session catalog.
		return catalog[appconf.SQLDefaultCatalogKey] == "" && locates(key, value)
	}
}

// addsIceberg reports whether the site's session catalog only adds Iceberg tables to the Hive metastore of a team
// catalog. Its type is Iceberg's default, so it works without that option.
func addsIceberg(site, catalog map[string]string) bool {
	own := sparkCatalogKey(catalog)
	uri := site[own+".uri"]
	usesSameMetastore := uri == "" || uri == catalog[appconf.HadoopHiveMetastoreURIsKey]
	return catalog[own] == "" && site[own+".type"] == "hive" && usesSameMetastore
}

// addCatalogValues adds the settings of the team catalog to Values, as TeamCatalog.java applies them.
func (r *Result) addCatalogValues(catalog map[string]string) {
	for key, text := range catalog {
		switch other, isSet := r.Values[key]; {
		case key == appconf.SQLExtensionsKey && strings.TrimSpace(other.Text) != "":
			r.Values[key] = Value{Text: other.Text + "," + text, Source: other.Source}
		case !isSet || key == appconf.SQLExtensionsKey || appconf.SelectsTables(key):
			r.Values[key] = Value{Text: text, Source: FromCatalog}
		}
	}
}

// Tables returns the properties that decide which table an unqualified name means. If two results differ in them, the
// tables of one are not those of the other. It is empty for a private catalog without any such property.
func (r Result) Tables() map[string]string {
	tables := map[string]string{}
	if r.Catalog.Name != "" {
		tables[storage.CatalogProperty] = r.Catalog.Name
		defaultCatalog := r.Values[appconf.SQLDefaultCatalogKey].Text
		own := sparkCatalogKey(map[string]string{appconf.SQLDefaultCatalogKey: defaultCatalog})
		for _, option := range slices.Concat(locationOptions, databaseOptions) {
			if value, isSet := r.Values[own+option]; isSet && value.Source != FromCatalog {
				tables[own+option] = value.Text
			}
		}
		return tables
	}
	properties := withJavaOptions(r.Properties)
	for key, value := range properties {
		option, isOption := strings.CutPrefix(key, sparkCatalogKey(properties))
		isOption = isOption && slices.Contains(slices.Concat(locationOptions, databaseOptions), option)
		if isOption || locates(key, value) {
			tables[key] = value
		}
	}
	return tables
}

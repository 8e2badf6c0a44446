package jobconf

import (
	"maps"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
)

type properties = map[string]string

const (
	warehouse = appconf.SQLWarehouseDirKey
	metastore = "spark.hadoop.hive.metastore.uris"
	endpoint  = teamcatalog.BucketPrefix + "sales.endpoint"
	selection = storage.CatalogProperty
)

// withCatalogs returns a state with the Hive catalogs sales and hive, and the Iceberg catalog lake.
func withCatalogs(t *testing.T) *fsm.State { return createdWith(t, fsm.NewestFormat()) }

// createdWith is withCatalogs for a cluster that was created in a format, and has not finished its last upgrade.
func createdWith(t *testing.T, format int) *fsm.State {
	m := fsmtest.NewInFormat(t, 1)
	m.Do(&fsm.SetCluster{ID: "cluster", Format: format}, nil)
	m.Do(&fsm.RaiseFormat{To: fsm.LiveFormat}, nil)
	for name, settings := range map[string]properties{
		"sales": {warehouse: "s3a://sales", endpoint: "team", appconf.SQLExtensionsKey: "team.Extension"},
		"hive":  {metastore: "thrift://team"},
		"lake": {appconf.SQLDefaultCatalogKey: "lake",
			"spark.sql.catalog.lake": "org.apache.iceberg.spark.SparkCatalog"},
	} {
		m.Do(&fsm.PutCatalog{Catalog: fsm.Catalog{Name: name, Group: "team", Updated: 1, Properties: settings}}, nil)
	}
	return m.State()
}

func stored(name string) *Fixed { return &Fixed{Name: name, Source: FromSchedule} }

func TestPrecedenceOfCatalogs(t *testing.T) {
	t.Parallel()
	s := withCatalogs(t)
	for name, c := range map[string]struct {
		site, own properties
		fixed     *Fixed
		want      Catalog
	}{
		"nothing": {want: Catalog{Source: FromDefault}},
		"selection": {site: properties{selection: "lake"}, own: properties{selection: " sales"}, fixed: stored("lake"),
			want: Catalog{Name: "sales", Source: FromSubmission, Setting: selection}},
		"own location": {own: properties{warehouse: "/own"}, fixed: stored("sales"),
			want: Catalog{Source: FromSubmission, Setting: warehouse}},
		"own location in a JVM option": {own: properties{"spark.driver.extraJavaOptions": "-D" + warehouse + "=/own"},
			fixed: stored("sales"), want: Catalog{Source: FromSubmission, Setting: warehouse}},
		"own location and the site's catalog": {site: properties{selection: "lake"}, own: properties{warehouse: "/own"},
			want: Catalog{Name: "lake", Source: FromSite, Setting: selection}},
		"stored": {site: properties{selection: "lake", warehouse: "/site"}, fixed: stored("sales"),
			want: Catalog{Name: "sales", Source: FromSchedule}},
		"stored none and the site's catalog": {site: properties{selection: "lake"}, fixed: stored(""),
			want: Catalog{Source: FromSchedule}},
		"stored none and the site's directory": {site: properties{selection: "directory"}, fixed: stored(""),
			want: Catalog{Name: "directory", Source: FromSite, Setting: selection}},
		"stored none and the site's location": {site: properties{metastore: "thrift://site"}, fixed: stored(""),
			want: Catalog{Source: FromSite, Setting: metastore}},
		"spark-submit": {site: properties{selection: "lake"}, own: properties{SubmitTimeKey: "1"},
			want: Catalog{Source: FromDefault}},
	} {
		work := Work{Properties: c.own, Fixed: c.fixed}
		r := Resolve(s, Site{Stored: c.site}, work)
		if r.Catalog != c.want {
			t.Errorf("%s: catalog = %+v, want %+v", name, r.Catalog, c.want)
		}
		if announced, isSet := r.Properties[selection]; isSet && c.own[selection] == "" && announced != c.want.Name {
			t.Errorf("%s: %s = %q, want %q", name, selection, announced, c.want.Name)
		}
		work.Fixed = r.Catalog.Fixed()
		if again := Resolve(s, Site{Stored: c.site}, work); !maps.Equal(again.Tables(), r.Tables()) {
			t.Errorf("%s: tables with the fixed catalog = %v, want %v", name, again.Tables(), r.Tables())
		}
	}
}

func TestCatalogOverridesOnlyWhatMovesItsTables(t *testing.T) {
	t.Parallel()
	const database, other = "spark.sql.catalog.spark_catalog.defaultDatabase", "spark.sql.catalog.lakehouse"
	site := Site{Stored: properties{warehouse: "/site", metastore: "thrift://site", endpoint: "site", database: "site",
		appconf.SQLDefaultCatalogKey: "lakehouse", other: "site.Catalog", appconf.SQLExtensionsKey: "site.Extension",
		"spark.sql.catalog.lake.uri": "site"}}
	s := withCatalogs(t)
	for catalog, want := range map[string]map[string]Value{
		"sales": {warehouse: {"s3a://sales", FromCatalog}, endpoint: {"team", FromCatalog}, metastore: {}, database: {},
			appconf.SQLDefaultCatalogKey: {}, other: {"site.Catalog", FromSite}, selection: {},
			appconf.SQLExtensionsKey: {"site.Extension,team.Extension", FromSite}},
		"lake": {metastore: {"thrift://site", FromSite}, appconf.SQLDefaultCatalogKey: {"lake", FromCatalog},
			other: {"site.Catalog", FromSite}, "spark.sql.catalog.lake.uri": {}, selection: {"lake", FromSchedule}},
	} {
		want[teamcatalog.KeptProperty] = Value{catalog, FromSchedule}
		r := Resolve(s, site, Work{Fixed: stored(catalog)})
		for key, value := range want {
			if r.Values[key] != value {
				t.Errorf("catalog %s: %s = %+v, want %+v", catalog, key, r.Values[key], value)
			}
		}
	}
}

func TestFormerRulesKeepTheTablesThatTheSiteHasSelected(t *testing.T) {
	t.Parallel()
	const database = "spark.sql.catalog.spark_catalog.defaultDatabase"
	s := createdWith(t, 9)
	for name, c := range map[string]struct {
		site, want properties
		fixed      *Fixed
	}{
		"catalog": {site: properties{selection: "sales"}, fixed: stored(""), want: properties{selection: "sales"}},
		"database": {site: properties{database: "prod"}, fixed: stored("sales"),
			want: properties{selection: "sales", database: "prod"}},
	} {
		site := Site{Stored: c.site, Former: true}
		if got := Resolve(s, site, Work{Fixed: c.fixed}).Tables(); !maps.Equal(got, c.want) {
			t.Errorf("%s: tables = %v, want %v", name, got, c.want)
		}
	}
}

func TestFirstDatabaseOfTheSitesCatalogDecidesTables(t *testing.T) {
	t.Parallel()
	site := properties{selection: "sales", "spark.sql.catalog.spark_catalog.defaultDatabase": "prod"}
	if got := Resolve(withCatalogs(t), Site{Stored: site}, Work{}).Tables(); !maps.Equal(got, site) {
		t.Errorf("tables = %v, want %v", got, site)
	}
}

func TestSiteCanAddIcebergToTheMetastoreOfACatalog(t *testing.T) {
	t.Parallel()
	const key, class = "spark.sql.catalog.spark_catalog", "org.apache.iceberg.spark.SparkSessionCatalog"
	s := withCatalogs(t)
	for _, c := range []struct{ kind, uri, want string }{
		{kind: "hive", want: class},
		{kind: "hive", uri: "thrift://team", want: class},
		{kind: "hive", uri: "thrift://site"},
		{kind: "hadoop"},
	} {
		site := Site{Stored: properties{key: class, key + ".type": c.kind, key + ".uri": c.uri}}
		r := Resolve(s, site, Work{Fixed: stored("hive")})
		if got := r.Properties[key]; got != c.want || r.Properties[key+".type"] != "" {
			t.Errorf("type %s at %q: properties = %v, want the session catalog %q", c.kind, c.uri, r.Properties, c.want)
		}
	}
}

func TestOverriddenDefaultsRemainAvailableToTheDriver(t *testing.T) {
	t.Parallel()
	const prefix = teamcatalog.OverriddenPrefix
	site := Site{Stored: properties{metastore: "thrift://site", endpoint: "site", selection: "lake"}}
	own := properties{endpoint: "own", prefix + warehouse: "/of/another/driver"}
	got := Resolve(withCatalogs(t), site, Work{Fixed: stored("sales"), Properties: own}).Properties
	maps.DeleteFunc(got, func(key, _ string) bool { return !strings.HasPrefix(key, prefix) })
	if want := (properties{prefix + metastore: "thrift://site"}); !maps.Equal(got, want) {
		t.Errorf("overridden defaults = %v, want %v", got, want)
	}
}

func TestOwnAdditionsDoNotDisplaceTheSitesLists(t *testing.T) {
	t.Parallel()
	const jar, project = "file:/a.jar", "file:/p.zip#" + driverspec.ProjectPrefix + "1"
	s := fsmtest.New(t).State()
	for key, added := range map[string]string{appconf.JarsKey: jar, appconf.ArchivesKey: project} {
		for want, own := range map[string]properties{"site": {}, "own": {key: "own"}, "": {key: ""}} {
			driverspec.AddToList(own, key, added)
			r := Resolve(s, Site{Stored: properties{key: "site"}}, Work{Resource: jar, Properties: own})
			if got := r.Properties[key]; got != want+","+added {
				t.Errorf("%s = %q, want %q", key, got, want+","+added)
			}
		}
	}
}

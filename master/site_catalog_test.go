package master

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/master/submission/admission"
	pb "github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
)

// siteLocations are site defaults that select other tables than those of the catalog sales.
var siteLocations = map[string]string{
	"spark.sql.warehouse.dir":                     "/site",
	"spark.sql.defaultCatalog":                    "lake",
	"spark.sql.catalogImplementation":             "in-memory",
	"spark.hadoop.hive.metastore.uris":            "thrift://site:9083",
	"spark.hadoop.javax.jdo.option.ConnectionURL": "jdbc:postgresql://site/hive",
	storage.CatalogProperty:                       "other",
}

// wantAdmitted checks the catalog of a driver or server, and whether its command has a site default.
func (c *changeSite) wantAdmitted(id, catalog, key string, hasValue bool) {
	c.Helper()
	d, _ := c.fsm.State().Driver(id)
	description, err := messages.DecodeDriverDescription(d.Description, javaser.DefaultLimits())
	c.must(nil, err)
	got := driverspec.CommandOf(&description.Command).Get(key)
	if d.Admission.Catalog != catalog || (got == siteLocations[key]) != hasValue {
		c.Errorf("%s has the catalog %q and %s=%s; want %q, with the site's value: %t", d.AppName, d.Admission.Catalog,
			key, got, catalog, hasValue)
	}
}

// serverOfRun starts the server of a Connect job.
func (c *changeSite) serverOfRun(id string) string {
	run, _ := c.fsm.State().Driver(id)
	spec, err := c.servers.Complete(c.Context(), servers.Spec{Kind: fsm.ConnectServer, Name: "step",
		By: admission.Submitter{User: c.owner}, Job: &servers.ConnectJob{Run: run}})
	c.must(nil, err)
	server, err := c.servers.Start(c.Context(), spec)
	c.must(nil, err)
	return server.ID
}

func (c *changeSite) wantListedDefault(name, note string) {
	c.Helper()
	list, err := c.as(c.ownerToken).ListCatalogs(c.Context(), &pb.ListCatalogsRequest{})
	c.must(nil, err)
	got := list.GetDefaultNote()
	if list.GetOwnDefault() != name || !strings.Contains(got, note) || note == "" && got != "" {
		c.Errorf("default catalog = %q with the note %q, want %q with %q", list.GetOwnDefault(), got, name, note)
	}
}

func TestStoredAndChosenCatalogsOutrankTheSite(t *testing.T) {
	t.Parallel()
	for key, value := range siteLocations {
		t.Run(key, func(t *testing.T) {
			t.Parallel()
			c := newChangeSite(t, changedKind{prepare: (*changeSite).createCatalog})
			storeSettings(t, c.Master, map[string]string{key: value})
			c.must(nil, c.setRetries(c.exported(), 1))
			c.wantScheduleCatalog("classic", "stored sales")
			c.wantScheduleCatalog("connect", "stored sales")
			c.wantAdmitted(c.mustLaunch(c.run("classic")), "sales", key, false)
			c.wantAdmitted(c.serverOfRun(c.mustLaunch(c.run("connect"))), "sales", key, false)

			wantNewWork := func(server, catalog string) {
				d, err := c.submit(c.ownerToken)
				c.must(nil, err)
				c.wantAdmitted(d.ID, catalog, key, catalog == "")
				id, err := c.startServer(server)
				c.must(nil, err)
				c.wantAdmitted(id, catalog, key, catalog == "")
			}
			wantNewWork("before", "")
			if key == storage.CatalogProperty {
				c.wantListedDefault(value, key)
			} else {
				c.wantListedDefault("", key)
			}
			c.useCatalog("sales")
			wantNewWork("after", "sales")
			c.wantListedDefault("sales", "")
		})
	}
}

func TestScheduleThatFollowsItsDefaultShowsTheSite(t *testing.T) {
	t.Parallel()
	const key = "spark.sql.warehouse.dir"
	c := newChangeSite(t, changedKind{prepare: (*changeSite).createCatalog, followsDefault: true})
	storeSettings(t, c.Master, map[string]string{"spark.firesteel.connect.default." + key: siteLocations[key]})
	c.wantScheduleCatalog("classic", "default sales")
	c.wantScheduleCatalog("connect", "site ")
	c.wantListedDefault("", "your notebooks")
	c.wantDependents(dependents.Record{Kind: dependents.GroupDefault, Name: "etl"}, "schedule")
	c.wantAdmitted(c.serverOfRun(c.mustLaunch(c.run("connect"))), "", key, true)

	storeSettings(t, c.Master, map[string]string{key: siteLocations[key]})
	c.wantScheduleCatalog("classic", "site ")
	c.wantDependents(dependents.Record{Kind: dependents.GroupDefault, Name: "etl"}, "")
	c.wantAdmitted(c.mustLaunch(c.run("classic")), "", key, true)
}

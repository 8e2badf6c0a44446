//go:build realspark && recipes

package e2e

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/postgres"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// These tests run the code blocks of two pages. scripts/setup --storage installs what they need.
const (
	recipesPage    = "../../docs/user-guide/storage.md"
	catalogsPage   = "../../docs/reference/catalogs.md"
	catalogHeading = "Catalogs in a directory"
)

// recipes is a secured cluster with shared storage. ana and bob are in the group analytics, and eve is not.
type recipes struct {
	*operator
	ana, bob, eve *tenant
	release       spark.Release
	storage       string
	tools         string   // what scripts/setup --storage has installed
	placeholders  []string // of the page, each followed by its replacement
}

// newRecipes starts the cluster, with a host for each daemon unless network is nil.
func newRecipes(t *testing.T, network *netns.Net) *recipes {
	connect, err := spark.FindConnectClient()
	if err != nil {
		t.Fatal(err)
	}
	r := &recipes{release: connect.Server, storage: openTempDir(t),
		tools: filepath.Join(filepath.Dir(connect.Server.Venv), "storage-recipes")}
	s := newMasters(t, cluster.Config{Secure: true, Workers: 2, Cores: 6, Memory: 16384, Net: network,
		Homes: []spark.Release{r.release}, Binary: reachableBinary(t), MasterArgs: cluster.ConnectArgs,
		Properties: map[string]string{storage.Setting: r.storage, // the others save CPU time
			"spark.firesteel.connect.autoWarm.max":                         "0",
			"spark.firesteel.connect.default.spark.cores.max":              "1",
			"spark.firesteel.connect.default.spark.sql.shuffle.partitions": "1"}})
	ownCluster(t, s.Cluster, network)
	ctx, cancel := context.WithTimeout(t.Context(), 5*testTimeout) // JVMs start one after the other
	t.Cleanup(cancel)
	s.ctx = ctx
	s.must(errors.Join(os.Chmod(s.Cluster.Run.Dir, 0o755), os.Symlink(r.tools+"/jars", r.storage+"/jars"), s.Start()))
	_, err = s.WaitWhole(ctx)
	s.must(err)
	r.operator, r.placeholders = s.operator(), []string{"/mnt/shared/firesteel", r.storage}
	r.ana, r.bob = newTenant(r.operator, 1, "ana"), newTenant(r.operator, 2, "bob")
	r.eve = newTenant(r.operator, 3, "eve")
	r.succeeds(r.administrator(), r.block("Sharing in a group", "sh"))
	return r
}

// openTempDir returns a temporary directory that all accounts can enter.
func openTempDir(t *testing.T) string {
	dir := t.TempDir()
	if err := errors.Join(os.Chmod(dir, 0o755), os.Chmod(filepath.Dir(dir), 0o755)); err != nil {
		t.Fatal(err)
	}
	return dir
}

func (r *recipes) administrator() *tenant {
	return &tenant{operator: r.operator, token: r.Secrets.Admin, home: r.TempDir()}
}

// block returns the first code block of a language after a heading of the page.
func (r *recipes) block(heading, language string) string {
	r.Helper()
	return r.blockOf(recipesPage, heading, language)
}

// blockOf is block for any page.
func (r *recipes) blockOf(path, heading, language string) string {
	r.Helper()
	page, err := os.ReadFile(path)
	r.must(err)
	found := regexp.MustCompile("(?s)# " + heading + "\n.*?```" + language + "\n(.*?)```").FindSubmatch(page)
	if found == nil {
		r.Fatalf("%s has no %s block under %q", path, language, heading)
	}
	return strings.NewReplacer(r.placeholders...).Replace(string(found[1]))
}

// try runs a script in a user's home directory, with dbt and the Spark Connect client.
func (r *recipes) try(u *tenant, script string) (string, bool) {
	r.Helper()
	began := time.Now()
	out, ok := u.sh(r.release, fmt.Sprintf(`cd %s; unset SPARK_HOME PYTHONPATH
		export PATH=%s/python/bin:$PATH DO_NOT_TRACK=1
		export no_grpc_proxy='*'
		%s`, u.home, r.tools, script))
	r.Logf("%s, %.0f s:\n%.1500s", u.account, time.Since(began).Seconds(), out)
	return out, ok
}

func (r *recipes) succeeds(u *tenant, script string) string {
	r.Helper()
	out, ok := r.try(u, script)
	if !ok {
		r.Fatalf("failed:\n%s\n%s", script, out)
	}
	return out
}

const notebookPrelude = `import os
from pyspark.sql import SparkSession

def count(table):
    return spark.table(table).count()

def denied(action):
    try:
        action()
    except Exception as error:
        print("DENIED", str(error)[:300])
    else:
        raise AssertionError("not denied")

`

const defaultSession = "spark = SparkSession.builder.getOrCreate()\n"

// notebook runs Python cells through the gateway.
func (r *recipes) notebook(u *tenant, cells ...string) {
	r.Helper()
	r.write(u, "notebook.py", notebookPrelude+strings.NewReplacer(r.placeholders...).Replace(strings.Join(cells, "\n")))
	r.succeeds(u, `eval "$(clusterctl env --connect)"; python notebook.py`)
}

func (r *recipes) write(u *tenant, name, text string) {
	r.Helper()
	path := filepath.Join(u.home, name)
	r.must(errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)))
}

// awaitServers waits until n Spark Connect servers are running.
func (r *recipes) awaitServers(n int) {
	r.Helper()
	r.must(client.Poll(r.ctx, fmt.Sprint(n, " servers"), func(context.Context) error {
		servers, err := r.ConnectServers()
		if err == nil && len(servers) != n {
			err = fmt.Errorf("there are %d", len(servers))
		}
		return err
	}))
}

// stopServers stops the servers of a name, which must be all that are running.
func (r *recipes) stopServers(name string, users ...*tenant) {
	r.Helper()
	for _, u := range users {
		r.succeeds(u, "clusterctl connect stop "+name)
	}
	r.awaitServers(0)
}

// dbt runs a project with a view and a table that has one more row in each run.
func (r *recipes) dbt(u *tenant) {
	r.Helper()
	r.write(u, "profiles.yml", r.block("dbt", "yaml"))
	r.write(u, "dbt_project.yml", "name: shop\nprofile: analytics\nflags: {send_anonymous_usage_stats: false}\n")
	r.write(u, "models/orders.sql",
		"{{ config(materialized='incremental', file_format='parquet') }} select current_user() as author")
	r.write(u, "models/authors.sql", "select distinct author from {{ ref('orders') }}")
	r.succeeds(u, r.block("dbt", "sh"))
}

// manualSession selects a team catalog without spark.firesteel.catalog.
const manualSession = `storage = "/mnt/shared/firesteel"
spark = (
    SparkSession.builder.remote(os.environ["FIRESTEEL_CONNECT_URL"] + ";server=analytics")
    .config("spark.driver.extraClassPath", f"{storage}/catalogs/analytics:{storage}/jars/postgresql/*")
    .config("spark.sql.warehouse.dir", f"{storage}/groups/analytics/warehouse")
    .getOrCreate()
)`

// TestRecipeTeamCatalog: on two worker hosts, two members of a group use one table from dbt and from notebooks.
// They find it again after all servers were stopped and the leader was killed. Others are denied. The catalog
// was set up by hand, and is then completed by clusterd create-catalog.
func TestRecipeTeamCatalog(t *testing.T) {
	network, err := netns.New()
	if err != nil {
		t.Fatal(err)
	}
	r := newRecipes(t, network)
	address, superuser := postgres.Start(t, network.Outside().IP.String())
	r.placeholders = append(r.placeholders, "db.example:5432", address)
	r.succeeds(r.ana, "clusterctl run -- true") // creates the group's directory
	manual, err := os.ReadFile("testdata/manual-catalog.sh")
	r.must(err)
	r.succeeds(r.administrator(), fmt.Sprintf("export %s SPARK_HOME=%s\n%s", superuser, r.release.Home,
		strings.NewReplacer(r.placeholders...).Replace(string(manual))))
	r.notebook(r.ana, manualSession, `spark.range(3).write.saveAsTable("earlier")`)
	r.stopServers("analytics", r.ana)
	r.succeeds(r.administrator(), fmt.Sprintf("PATH=%s:$PATH SPARK_HOME=%s\n%s", filepath.Dir(suite.binary),
		r.release.Home, r.blockOf(catalogsPage, catalogHeading, "sh")))
	session := r.blockOf(catalogsPage, catalogHeading, "python")
	const appendRow = `spark.sql("INSERT INTO shop.orders VALUES ('notebook')")`

	r.dbt(r.ana)
	r.dbt(r.bob)
	r.notebook(r.ana, session, appendRow, `spark.range(5).write.saveAsTable("shop.draft")`,
		`spark.sql("CREATE TABLE shop.by_day (n INT) PARTITIONED BY (day STRING) STORED AS PARQUET")`,
		`spark.sql("INSERT INTO shop.by_day PARTITION (day = 'mon') VALUES (1), (2)")`)
	r.notebook(r.bob, session, appendRow, `assert count("shop.orders") == 4 and count("earlier") == 3`,
		`spark.sql("INSERT OVERWRITE shop.by_day PARTITION (day = 'mon') VALUES (3)")`)

	r.stopServers("default", r.ana, r.bob)
	r.killLeader()
	found := `assert count("shop.orders") == 4 and count("shop.authors") == 3`
	r.notebook(r.ana, session, found, `assert spark.sql("SELECT n FROM shop.by_day WHERE day = 'mon'").first().n == 3`)
	r.notebook(r.bob, session, found, `spark.sql("DROP TABLE shop.draft")`)
	warehouse := filepath.Join(r.storage, "groups/analytics/warehouse/shop.db")
	if _, err := os.Stat(warehouse + "/draft"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("bob has not deleted the files of ana's table: %v", err)
	}

	r.do(0, "users", "update", "bob", "--remove-group", "analytics")
	r.awaitServers(1)
	for _, u := range []*tenant{r.eve, r.bob} {
		out, ok := r.try(u, "clusterctl run --env LC_ALL=C -- ls "+warehouse+" "+r.storage+"/catalogs/analytics")
		if ok || strings.Count(out, "Permission denied") < 2 {
			t.Errorf("%s lists the warehouse or the catalog's settings: %s", u.account, out)
		}
	}
	r.notebook(r.eve, manualSession, `assert spark.range(3).count() == 3`, `denied(lambda: count("shop.orders"))`,
		`denied(lambda: spark.read.parquet("`+warehouse+`/orders").count())`,
		`denied(lambda: spark.range(1).write.mode("append").parquet("`+warehouse+`/orders"))`)
}

// TestRecipeSharedFiles: members append to and overwrite each other's Parquet files. Other output keeps its modes.
func TestRecipeSharedFiles(t *testing.T) {
	r := newRecipes(t, nil)
	share := r.block("Sharing in a group", "python")
	r.notebook(r.ana, defaultSession, share, `spark.range(1).write.parquet("own")`)
	r.notebook(r.bob, defaultSession, share, `assert count("sales") == 200`,
		`spark.range(7).write.mode("overwrite").parquet(sales)`)
	r.notebook(r.ana, defaultSession, `assert count("sales") == 7`)
	for name, want := range map[string]fs.FileMode{"own": 0o755, "own/_SUCCESS": 0o644} {
		info, err := os.Stat(filepath.Join(r.storage, storage.ServerDir("ana", "default"), name))
		if err != nil || info.Mode().Perm() != want {
			r.Errorf("%s: %v, %v; want the mode %o", name, info, err, want)
		}
	}
}

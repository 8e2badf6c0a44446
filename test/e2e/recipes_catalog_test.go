//go:build realspark && recipes

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/postgres"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// catalogScript appends its first argument to a table, and prints the table. A second argument names a catalog.
const catalogScript = `import sys
from pyspark.sql import SparkSession

builder = SparkSession.builder
if sys.argv[2:]:
    builder = builder.config("spark.firesteel.catalog", sys.argv[2])
spark = builder.getOrCreate()
spark.sql("SELECT :mode AS mode", {"mode": sys.argv[1]}).write.mode("append").saveAsTable("modes")
print("MODES", *sorted(row.mode for row in spark.table("modes").collect()))
`

// catalogClass appends its argument to the table, which must exist.
const catalogClass = `public class Append {
  public static void main(String[] args) {
    org.apache.spark.sql.SparkSession spark = org.apache.spark.sql.SparkSession.builder().getOrCreate();
    spark.sql("INSERT INTO modes VALUES ('" + args[0] + "')");
    spark.stop();
  }
}`

const (
	submitScript  = "clusterctl driver submit --upload-local --follow --total-executor-cores 1 "
	selectCatalog = "--conf spark.firesteel.catalog=analytics "
	strayTables   = "Tables saved in the driver's "
	catalogDenied = "permission denied for team catalog analytics"
)

var stackFrames = regexp.MustCompile(`(?m)^(\tat |\S+ \S+ INFO ).*\n`)

// catalogSite is the reference deployment with a PostgreSQL server.
type catalogSite struct {
	*recipes
	rest     *driverFixture // submits as bob
	old, new spark.Release
	output   strings.Builder // of all commands
	psql     string          // the command that connects as the superuser
}

// TestRecipeCatalogInEveryMode: after one command, two users extend one table through Spark Connect, in cluster
// mode and in client mode, with two Spark versions. The password appears only in the catalog's own file.
func TestRecipeCatalogInEveryMode(t *testing.T) {
	c := newCatalogSite(t)
	ana, bob := c.site.Ana, c.site.Bob
	c.prints(ana, c.new, true, "clusterctl storage usage", "groups/analytics") // creates the group's directory
	create := c.blockOf(catalogsPage, catalogHeading, "sh")
	c.asRoot("w1", "! "+strings.Replace(create, " analytics", " --group analytics postgres", 1),
		"PostgreSQL already has a role called postgres")
	c.asRoot("w1", "! JAVA_HOME=/missing "+create, "schema not created") // after the role and the database
	c.asRoot("w1", create, "Created team catalog analytics")

	const connect = `eval "$(clusterctl env --connect)"; `
	c.prints(ana, c.new, true, connect+"python3 append.py connect analytics", "MODES connect\n")
	c.prints(ana, c.new, false, connect+"python3 append.py lost other", "team catalog other not found")
	c.prints(ana, c.new, true, "clusterctl connect stop default")
	// Earlier releases have created this column, which a repeated command widens.
	c.succeeds(c.administrator(), c.psql+` analytics -c 'ALTER TABLE "COLUMNS_V2" ALTER "COMMENT" TYPE varchar(256)'`)
	c.asRoot("w1", create, "Team catalog analytics exists")

	c.prints(bob, c.new, true, submitScript+"--conf spark.redaction.regex=secret --conf spark.eventLog.compress=false "+
		"append.py cluster analytics", "MODES cluster connect\n")
	jar := filepath.Join(c.exchangeDir(), "append.jar")
	c.must(spark.WriteJar(c.ctx, jar, "sum", nil, spark.Class{Name: "Append", Source: catalogClass, Release: c.old}))
	c.must(os.Chmod(jar, 0o644))
	c.prints(ana, c.old, true, useCluster+"spark-submit --deploy-mode cluster --total-executor-cores 1 --conf "+
		"spark.standalone.submit.waitAppCompletion=true --class Append "+selectCatalog+jar+" java")
	rest := c.rest.submit(0, client.Submission{Version: c.new.Version, Resource: "file://" + jar, MainClass: "Append",
		Args: []string{"rest"}}.With("spark.firesteel.catalog", "analytics").With("spark.cores.max", "1"))
	c.rest.waitDriver(rest, "FINISHED")

	submit := useCluster + "spark-submit --total-executor-cores 1 "
	c.prints(ana, c.old, false, submit+selectCatalog+"append.py lost", catalogDenied, "login account ana")
	c.asRoot("login", c.blockOf(recipesPage, "Files in client mode", "sh"), "")
	c.prints(ana, c.new, true, submit+"append.py client analytics", "MODES client cluster connect java rest\n")
	for _, r := range []spark.Release{c.old, c.new} {
		c.prints(ana, r, true, useCluster+"spark-sql --total-executor-cores 1 "+selectCatalog+
			`-e "ALTER TABLE modes ALTER COLUMN mode COMMENT '`+strings.Repeat("x", 300)+`'; `+
			`SELECT concat('ROWS ', count(*)) FROM modes"`, "ROWS 5")
	}
	c.prints(bob, c.new, true, connect+`SPARK_REMOTE="$SPARK_REMOTE;spark.firesteel.catalog=analytics" `+
		"python3 append.py url; clusterctl connect stop default", "MODES client cluster connect java rest url\n")
	if strings.Contains(c.output.String(), strayTables) {
		t.Error("a driver with a team catalog was warned of tables in its work directory")
	}

	c.prints(ana, c.new, false, submitScript+"append.py lost analysts", "team catalog analysts not found")
	c.do(0, "users", "update", "bob", "--remove-group", "analytics")
	c.prints(bob, c.new, false, submitScript+selectCatalog+"append.py lost", catalogDenied)
	c.prints(bob, c.new, false, connect+"python3 append.py lost analytics", catalogDenied)
	c.prints(bob, c.new, true, submitScript+"--conf spark.master=local[1] append.py stray", "MODES stray\n",
		strayTables, "clusterctl submit --connect", "spark.firesteel.catalog=NAME")
	// This write fails if the executor is on another host than the driver.
	c.prints(bob, c.new, true, submitScript+"append.py stray || true", strayTables)
	c.checkPasswordIsPrivate()
}

func newCatalogSite(t *testing.T) *catalogSite {
	s := onReference(t, 2)
	if !s.site.Isolated() {
		t.Fatal("the test needs root")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 6*testTimeout) // JVMs start one after the other
	t.Cleanup(cancel)
	s.admin.ctx = ctx
	c := &catalogSite{recipes: &recipes{operator: s.admin}, rest: s.driverFixture, old: suite.releases[0],
		new: suite.releases[len(suite.releases)-1]}
	c.rest.bases = s.site.RESTServers(s.site.Bob.Token)
	address, superuser := postgres.Start(t, s.site.TestIP())
	c.psql = superuser + " psql"
	c.succeeds(c.administrator(), c.psql+` -c "ALTER ROLE postgres PASSWORD 'superuser'"`)
	jars := c.exchangeDir()
	c.must(os.CopyFS(jars, os.DirFS(filepath.Join(filepath.Dir(c.new.Venv), "storage-recipes/jars/postgresql"))))
	c.placeholders = []string{"/mnt/shared/firesteel/jars/postgresql", jars, "db.example:5432", address,
		"/mnt/shared", s.site.Shared()}
	s.site.Ana.Write("append.py", catalogScript)
	s.site.Bob.Write("append.py", catalogScript)
	return c
}

// asRoot runs a script of the administrator on a host.
func (c *catalogSite) asRoot(host, script, want string) {
	c.Helper()
	h := c.site.Host(host)
	out, err := h.Sudo("root", "env", "PGPASSWORD=superuser", "SPARK_HOME="+h.SparkHome(c.new), "sh", "-ec", script).
		CombinedOutput()
	if c.output.Write(out); err != nil || !bytes.Contains(out, []byte(want)) {
		c.Fatalf("%s: %v; want %q in:\n%s", script, err, want, out)
	}
}

// prints runs a user's script on the login host, and checks whether it succeeds and what it prints.
func (c *catalogSite) prints(u *reference.User, r spark.Release, succeeds bool, script string, want ...string) {
	c.Helper()
	began := time.Now()
	out, ok := c.tenantOf(u).sh(r, script)
	c.output.WriteString(out)
	c.Logf("%s, %.0f s: %s", u.Name, time.Since(began).Seconds(), script)
	missing := slices.DeleteFunc(want, func(text string) bool { return strings.Contains(out, text) })
	if ok != succeeds || len(missing) > 0 {
		c.Errorf("success: %t, want %t; the output lacks %q:\n%s", ok, succeeds, missing,
			stackFrames.ReplaceAllString(out, ""))
	}
}

// checkPasswordIsPrivate searches the output of all commands and the files of all hosts, which include the
// Raft log, event logs, and the logs of daemons and drivers with their command lines.
func (c *catalogSite) checkPasswordIsPrivate() {
	own := filepath.Join(c.site.SharedOutside(), "firesteel/catalogs/analytics/hive-site.xml")
	settings, err := os.ReadFile(own)
	c.must(err)
	password := regexp.MustCompile(`ConnectionPassword" value="(\w+)"`).FindSubmatch(settings)[1]
	if strings.Contains(c.output.String(), string(password)) {
		c.Error("a command has printed the password")
	}
	var found []string
	var redacted bool
	c.must(filepath.WalkDir(c.Cluster.Run.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() { // running processes delete files
			content, _ := os.ReadFile(path)
			if bytes.Contains(content, password) {
				found = append(found, path)
			}
			redacted = redacted || bytes.Contains(content, []byte(`ConnectionPassword":"*********(redacted)"`))
		}
		return nil
	}))
	if !redacted {
		c.Error("no event log with the redacted password was searched")
	}
	if fmt.Sprint(found) != fmt.Sprint([]string{own}) {
		c.Errorf("the password is in %v, want only %s", found, own)
	}
}

//go:build realspark && recipes

package clients

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/test/harness/libraryhome"
	"github.com/firesteel/firesteel/test/harness/postgres"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// modesScript overwrites a table with its rows and the argument, and prints it through a view.
const modesScript = `import sys
from pyspark.sql import SparkSession

spark = SparkSession.builder.config("spark.sql.shuffle.partitions", 1).getOrCreate()
spark.sql("CREATE DATABASE IF NOT EXISTS shop")
spark.sql("CREATE TABLE IF NOT EXISTS shop.modes (mode STRING)")
spark.sql("CREATE VIEW IF NOT EXISTS all_modes AS SELECT * FROM shop.modes")
added = spark.sql(f"SELECT '{sys.argv[1]}' AS mode")
spark.table("shop.modes").union(added).write.saveAsTable("shop.modes", mode="overwrite")
print("MODES", *sorted(row.mode for row in spark.table("all_modes").collect()))
`

// TestGroupCatalogInEveryMode shares a catalog that the newest Spark has created with the oldest, and with client mode.
// It then follows the manual to PostgreSQL.
func TestGroupCatalogInEveryMode(t *testing.T) {
	old, err := spark.Find(spark.DefaultVersions[0])
	scope.Must(t, err)
	client, err := spark.FindConnectClient()
	scope.Must(t, err)
	newest := libraryhome.With(t, client.Server, "postgresql")
	site := reference.Start(t, reference.Config{Releases: []spark.Release{old, newest}, OneWorker: true, Cores: 6})
	host := site.Host("w1")
	host.ProvideDelta()
	run := func(a *reference.Account, script, want string) {
		t.Helper()
		out, err := a.Command(t.Context(), newest, script).CombinedOutput()
		if err != nil || !strings.Contains(string(out), want) {
			noise := regexp.MustCompile(`(?m)^(\tat |\S+ \S+ INFO ).*\n`)
			t.Fatalf("%s: %v; want %q in:\n%s", script, err, want, noise.ReplaceAll(out, nil))
		}
	}
	ana := site.Ana.Account
	bob := site.Bob.Account
	ana.Write("modes.py", modesScript)
	bob.Write("modes.py", modesScript)
	run(site.Admin, blockOf(t, teamPage, "Team tables", "sh"), "created")
	const submit = "clusterctl submit --conf spark.cores.max=1 "
	run(ana, submit+"--connect modes.py connect", "MODES connect\n")
	run(bob, submit+"--spark-version "+old.Version+" modes.py old", "MODES connect old\n")

	clientMode := `eval "$(clusterctl env)"; spark-submit --total-executor-cores 1 --conf spark.firesteel.catalog=` +
		`analytics --jars "$(ls ` + libraries.CatalogDir + `/delta-*-4.* | paste -sd,)" modes.py client`
	run(ana, "! { "+clientMode+"; }", "permission denied for team catalog analytics")
	site.RunAsRoot(host, blockOf(t, "docs/user-guide/storage.md", "Files in client mode", "sh"))
	run(ana, "umask 077; "+clientMode, "MODES client connect old\n")

	address, superuser := postgres.Start(t, site.TestIP())
	scope.Must(t, exec.Command("sh", "-c", superuser+` psql -c "ALTER ROLE postgres PASSWORD 'pw'"`).Run())
	run(site.Admin, "PGPASSWORD=pw clusterctl catalog create analytics-pg --group analytics --database "+address+
		" --warehouse "+teamStorage+"/groups/analytics/warehouse", "created")
	const page, heading = "docs/reference/catalogs.md", "Moving to PostgreSQL"
	bob.Write("move.py", blockOf(t, page, heading, "python"))
	run(bob, blockOf(t, page, heading, "sh")+"clusterctl connect stop default@analytics\n"+
		"clusterctl connect stop default@analytics-pg", "")
	run(site.Admin, "clusterctl catalog update analytics-pg --default --yes; clusterctl catalog remove analytics --yes",
		"removed")
	run(ana, submit+"--connect modes.py moved", "MODES client connect moved old\n")
}

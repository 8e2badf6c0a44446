//go:build realspark && recipes

package differential

import (
	"os/exec"
	"sync"
	"testing"

	"github.com/firesteel/firesteel/test/harness/libraryhome"
	"github.com/firesteel/firesteel/test/harness/postgres"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// TestRunsInATeamCatalog is TestRunsStartClean with Delta Lake.
func TestRunsInATeamCatalog(t *testing.T) {
	o := newRunOracle(t, libraryhome.With(t, releaseOfServers(t), "delta", "s3", "postgresql"),
		"--conf spark.sql.extensions=io.delta.sql.DeltaSparkSessionExtension "+
			"--conf spark.sql.catalog.spark_catalog=org.apache.spark.sql.delta.catalog.DeltaCatalog ")
	if got := o.want["table snapshots"]; got != "['new']" {
		t.Fatalf("on stock Spark, the successor reads the Delta table %s", got)
	}
	site := o.startWithCatalog(t, "delta")
	for _, c := range testtool.Covering(runCases, func(c runCase) bool { return c.inTeamCatalog }) {
		t.Run(c.name, func(t *testing.T) { o.compare(t, site, c.script) })
	}
	delete(o.want, loadedClasses)
	t.Run("a notebook after a notebook", func(t *testing.T) { o.compare(t, site, notebookCases[0].script) })
}

// TestDriversSeeChangesOfAColleague is TestStatementsSeeChanges for a classic driver with a team catalog.
func TestDriversSeeChangesOfAColleague(t *testing.T) {
	o := &runOracle{release: libraryhome.With(t, releaseOfServers(t), "postgresql")}
	want := o.changesInOneSession(t)
	site := o.startWithCatalog(t, "parquet")
	const submit = "clusterctl submit --conf spark.cores.max=1 changes.py $DIR "
	dir := groupDir(site) + "/changes"
	site.Ana.Output("clusterctl run -- mkdir " + dir)
	var reader sync.WaitGroup
	reader.Go(func() { compareChanges(t, o.runIn(t, dir, site.Ana.Account, submit+"reader"), want) })
	defer reader.Wait()
	o.runIn(t, dir, site.Bob.Account, submit+"writer")
}

func (o *runOracle) startWithCatalog(t *testing.T, format string) *reference.Deployment {
	site := o.start(t)
	address, superuser := postgres.Start(t, site.TestIP())
	check(t, exec.Command("sh", "-c", superuser+` psql -c "ALTER ROLE postgres PASSWORD 'pw'"`).Run())
	site.Ana.Output("clusterctl storage usage") // creates the group's directory
	o.runIn(t, groupDir(site)+"/warehouse", site.Admin, "PGPASSWORD=pw clusterctl catalog create "+reference.Group+
		" --default --format "+format+" --warehouse $DIR --database "+address)
	return site
}

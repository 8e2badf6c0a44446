//go:build realspark && recipes

package differential

import (
	"os/exec"
	"testing"

	"github.com/firesteel/firesteel/chaos/internal/libraryhome"
	"github.com/firesteel/firesteel/chaos/internal/postgres"
	"github.com/firesteel/firesteel/chaos/internal/reference"
	"github.com/firesteel/firesteel/internal/testing/testtool"
)

// TestRunsInATeamCatalog is TestRunsStartClean with Delta Lake.
func TestRunsInATeamCatalog(t *testing.T) {
	o := newRunOracle(t, libraryhome.With(t, releaseOfServers(t), "delta", "s3", "postgresql"),
		"--conf spark.sql.extensions=io.delta.sql.DeltaSparkSessionExtension "+
			"--conf spark.sql.catalog.spark_catalog=org.apache.spark.sql.delta.catalog.DeltaCatalog ")
	if got := o.want["table snapshots"]; got != "['new']" {
		t.Fatalf("on stock Spark, the successor reads the Delta table %s", got)
	}
	t.Run("own servers", func(t *testing.T) {
		site := o.startWithCatalog(t, "")
		for _, c := range testtool.Covering(runCases, func(c runCase) bool { return c.inTeamCatalog }) {
			t.Run(c.name, func(t *testing.T) { o.compare(t, site, c.script, false) })
		}
	})
	t.Run("shared server", func(t *testing.T) {
		o.compare(t, o.startWithCatalog(t, sharesServers), markingJob+"\n"+stateJob, true)
	})
}

func (o *runOracle) startWithCatalog(t *testing.T, properties string) *reference.Deployment {
	site := o.start(t, properties)
	address, superuser := postgres.Start(t, site.TestIP())
	check(t, exec.Command("sh", "-c", superuser+` psql -c "ALTER ROLE postgres PASSWORD 'pw'"`).Run())
	o.run(t, site.Network, site.Admin, "PGPASSWORD=pw clusterctl catalog create "+reference.Group+
		" --default --format delta --warehouse $DIR --database "+address)
	return site
}

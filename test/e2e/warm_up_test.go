//go:build realspark && recipes

package e2e

import (
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/test/harness/libraryhome"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// TestRecipeWarmUpStaysInMemory gives the site a metastore and a warehouse that any use would fail on.
func TestRecipeWarmUpStaysInMemory(t *testing.T) {
	stopSharedSite(t)
	const unusable = `spark.sql.warehouse.dir /proc/warehouse
spark.hadoop.hive.metastore.uris thrift://127.0.0.1:1
spark.hadoop.javax.jdo.option.ConnectionDriverName org.postgresql.Driver
`
	for _, c := range []struct{ format, version, settings, logged string }{
		{"iceberg", "4.1.4", `spark.sql.defaultCatalog lake
spark.sql.catalog.lake org.apache.iceberg.spark.SparkCatalog
spark.sql.catalog.lake.type hadoop
spark.sql.catalog.lake.warehouse /proc/lake
`, `Committed a new metadata file firesteel-warm-up:\S*/sample1/`},
		{"delta", "4.3.0", `spark.sql.extensions io.delta.sql.DeltaSparkSessionExtension
spark.sql.catalog.spark_catalog org.apache.spark.sql.delta.catalog.DeltaCatalog
spark.sql.sources.default delta
`, `Committed delta #0 to firesteel-warm-up:\S*/sample1/`},
	} {
		t.Run(c.format, func(t *testing.T) {
			release, err := spark.Find(c.version)
			if err != nil {
				t.Fatal(err)
			}
			s := onSite(t, reference.Start(t, reference.Config{Properties: unusable + c.settings,
				Releases: []spark.Release{libraryhome.With(t, release, c.format, "s3", "postgresql")}}))
			s.site.Ana.Output("clusterctl env --connect")
			log := s.site.Ana.Output("clusterctl logs --stderr " + s.listedServers(view.ServerSpare)[0].ID)
			if strings.Contains(log, "warm-up not completed") || !regexp.MustCompile(c.logged).MatchString(log) {
				t.Errorf("the spare has not saved its tables in memory: %s",
					regexp.MustCompile(`.*not completed.*`).FindString(log))
			}
		})
	}
}

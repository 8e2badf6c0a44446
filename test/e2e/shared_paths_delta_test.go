//go:build realspark && recipes

package e2e

import (
	"testing"

	"github.com/firesteel/firesteel/test/harness/libraryhome"
	"github.com/firesteel/firesteel/test/harness/spark"
)

func TestRecipeDeltaOnAnUnsharedPath(t *testing.T) {
	const flags = " --conf spark.sql.extensions=io.delta.sql.DeltaSparkSessionExtension" +
		" --conf spark.sql.catalog.spark_catalog=org.apache.spark.sql.delta.catalog.DeltaCatalog"
	site := startForPaths(t, []spark.Release{libraryhome.With(t, oneRelease(1)[0], "delta", "s3", "postgresql")})
	checkWriters(t, site, "clusterctl submit"+flags, "delta")
}

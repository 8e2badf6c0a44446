package teamcatalog

import (
	"cmp"
	"maps"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

const (
	// InTurnsPrefix and a path are the JDBC URL of a Derby database in a group's directory, see GroupCatalog.java.
	InTurnsPrefix = "jdbc:derby-in-turns:"
	// FormerDefaultFormat is the spark.sql.sources.default that 0.10.0 has stored for Delta Lake. It names a class
	// that only the workers of that version have. They still need the name, so the masters pass it on, and a driver
	// on a later worker replaces it with "delta", see SafeWrites.java.
	FormerDefaultFormat = "firesteel.DefaultFormat"
	// BucketPrefix and the name of a bucket begin the S3A settings of that bucket.
	BucketPrefix = "spark.hadoop.fs.s3a.bucket."
	// KeyProviders makes S3A use a bucket's keys, and never the worker's own identity.
	KeyProviders = "org.apache.hadoop.fs.s3a.TemporaryAWSCredentialsProvider," + simpleProvider

	simpleProvider = "org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider"
)

// IcebergPrefix returns the beginning of the options of a default Iceberg catalog, or "" if there is none.
func IcebergPrefix(properties map[string]string) string {
	key := "spark.sql.catalog." + properties[appconf.SQLDefaultCatalogKey]
	if !strings.Contains(properties[key], "iceberg") {
		return ""
	}
	return key + "."
}

// Format returns the format of a catalog's new tables.
func Format(properties map[string]string) string {
	if IcebergPrefix(properties) != "" {
		return "iceberg"
	}
	format := cmp.Or(properties[appconf.SQLSourcesDefaultKey], "parquet")
	if format == FormerDefaultFormat {
		return "delta"
	}
	return format
}

// Warehouse returns the location of a catalog's new tables, or the name by which a REST server knows it.
func Warehouse(properties map[string]string) string {
	if prefix := IcebergPrefix(properties); prefix != "" {
		return properties[prefix+"warehouse"]
	}
	return properties[appconf.SQLWarehouseDirKey]
}

// Effective returns the settings that a driver gets for a catalog's stored settings. The additions are not stored, so
// that the catalogs of earlier versions have them too.
func Effective(stored map[string]string) map[string]string {
	p := map[string]string{}
	if strings.HasPrefix(stored[appconf.SQLWarehouseDirKey], "s3a:") {
		p[appconf.HadoopFSS3ImplKey] = "org.apache.hadoop.fs.s3a.S3AFileSystem"
	}
	if Format(stored) == "delta" {
		// VACUUM runs this many tasks for any table, and Spark's default is 10,000.
		p["spark.sql.sources.parallelPartitionDiscovery.parallelism"] = "8"
		// Delta Lake would reject a version that was committed over a week ago, even if it was current until today.
		p["spark.databricks.delta.vacuum.enforceTimeTravelWithinDeletedFileRetentionDuration"] = "false"
	}
	if prefix := IcebergPrefix(stored); strings.HasPrefix(stored[prefix+"uri"], "jdbc:postgresql:") {
		p[prefix+"retryable_status_codes"] = "57P01,57P02,57P03,57P05" // the server has closed the connection
	}
	maps.Copy(p, stored)
	return p
}

// OnWorker is Effective for a driver that gets the catalog's own keys. In client mode, they are the member's.
func OnWorker(stored map[string]string) map[string]string {
	p := Effective(stored)
	for key, value := range stored {
		bucket, isKey := strings.CutSuffix(key, "secret.key")
		if !isKey || !strings.HasPrefix(key, BucketPrefix) || value == "" || stored[bucket+"session.token"] != "" {
			continue
		}
		// The provider of temporary keys would combine the bucket's keys with a member's own session token.
		if provider := bucket + "aws.credentials.provider"; cmp.Or(stored[provider], KeyProviders) == KeyProviders {
			p[provider] = simpleProvider
		}
	}
	return p
}

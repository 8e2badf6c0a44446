// Package catalogs turns the flags of clusterctl catalog into the Spark settings of a team catalog, creates its
// database and secrets, and renders catalogs.
package catalogs

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/cmd/internal/metastore"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
)

// Table formats.
const (
	Delta   = "delta"
	Iceberg = "iceberg"
	Parquet = "parquet"
)

// The variables of secrets that get their settings without --conf.
const (
	accessKey    = "AWS_ACCESS_KEY_ID"
	secretKey    = "AWS_SECRET_ACCESS_KEY"
	sessionToken = "AWS_SESSION_TOKEN"
	// PasswordVariable is the password of the catalog's database.
	PasswordVariable = "CATALOG_PASSWORD"
)

var thriftURI = regexp.MustCompile(`^thrift://[^:/,]`)

// Definition says where a catalog and its tables are. At most one of Database, Metastore and REST is set. Without any,
// both are in the group's directory.
type Definition struct {
	Name      string
	Group     string
	Storage   string // the workers' storage directory, see Complete
	Database  string // see metastore.Database.Address
	Metastore string // thrift:// URIs
	REST      string // the URL of an Iceberg REST catalog
	Warehouse string
	Format    string // "" for the default
}

// Properties returns the Spark settings of a definition, and a warning about its warehouse, or "".
func (d Definition) Properties() (properties map[string]string, warning string, err error) {
	format := d.TableFormat()
	if err := d.check(format); err != nil {
		return nil, "", err
	}
	if d.isInGroupDirectory() {
		return d.inGroupDirectory(format), "", nil
	}
	if d.REST != "" && warehouseName.MatchString(d.Warehouse) {
		return d.managedByServer(), "", nil
	}
	warehouse, err := normalizeWarehouse(d.Warehouse, format)
	if err != nil {
		return nil, "", err
	}
	if format == Iceberg {
		properties = d.iceberg(warehouse)
	} else {
		properties = d.hive(warehouse, format)
	}
	return properties, warehouseWarning(properties), nil
}

func (d Definition) isInGroupDirectory() bool { return d.Database+d.Metastore+d.REST == "" }

// inGroupDirectory returns the settings of a catalog that has no server.
func (d Definition) inGroupDirectory(format string) map[string]string {
	dir := path.Join(d.Storage, storage.GroupCatalogDir(d.Group, d.Name))
	p := d.hive("file:"+path.Join(dir, "warehouse"), format)
	p["spark.hadoop."+storage.MetastoreURL] = teamcatalog.InTurnsPrefix + path.Join(dir, "metastore_db")
	// These override a metastore of the site.
	p["spark.hadoop.javax.jdo.option.ConnectionUserName"] = "APP"
	p["spark.hadoop.datanucleus.schema.autoCreateAll"] = "true"
	p["spark.hadoop.hive.metastore.schema.verification"] = "false"
	return p
}

// hive returns the settings of a catalog in a Hive metastore.
func (d Definition) hive(warehouse, format string) map[string]string {
	p := map[string]string{appconf.SQLWarehouseDirKey: warehouse, appconf.SQLCatalogImplementationKey: "hive",
		"spark.sql.legacy.createHiveTableByDefault": "false"}
	if d.Database != "" {
		for key, value := range d.database(teamcatalog.Reference(PasswordVariable)).HiveProperties() {
			p["spark.hadoop."+key] = value
		}
	}
	p[appconf.HadoopHiveMetastoreURIsKey] = d.Metastore // an empty value overrides a metastore of the site
	if format == Delta {
		p[appconf.SQLExtensionsKey] = "io.delta.sql.DeltaSparkSessionExtension"
		p["spark.sql.catalog.spark_catalog"] = "org.apache.spark.sql.delta.catalog.DeltaCatalog"
		p[appconf.SQLSourcesDefaultKey] = Delta
		// By default, Delta Lake reads a table's log with 50 tasks and caches it. A Connect server would start an
		// executor for each task, and dynamic allocation never releases one that has cached data.
		p["spark.databricks.delta.snapshotPartitions"] = "2"
		p["spark.databricks.delta.snapshotCache.storageLevel"] = "NONE"
	}
	return p
}

// TableFormat returns the format of new tables.
func (d Definition) TableFormat() string {
	switch {
	case d.Format != "":
		return strings.ToLower(d.Format)
	case d.REST != "":
		return Iceberg
	}
	return Delta
}

func (d Definition) check(format string) error {
	stores := 0
	for _, flag := range []string{d.Database, d.Metastore, d.REST} {
		if flag != "" {
			stores++
		}
	}
	switch {
	case format != Delta && format != Iceberg && format != Parquet:
		return fmt.Errorf("invalid --format %.40q: use delta, iceberg or parquet", d.Format)
	case stores > 1:
		return errors.New("specify only one of --database, --metastore and --rest")
	case stores == 0 && d.Warehouse != "":
		return errors.New("--warehouse requires --database, --metastore or --rest; without it, the catalog and its " +
			"tables are in the group's directory")
	case stores == 0 && format == Iceberg:
		return errors.New("--format iceberg requires --database, --metastore or --rest")
	case d.REST != "" && format != Iceberg:
		return errors.New("--rest requires --format iceberg")
	case d.REST != "" && !isWebURL(d.REST):
		return errors.New("invalid --rest: use a URL such as https://catalog.example/api")
	case d.Metastore != "" && !thriftURI.MatchString(d.Metastore):
		return errors.New("invalid --metastore: use thrift://HOST:PORT")
	case d.Database != "":
		return d.database("").Validate()
	}
	return nil
}

func (d Definition) database(password string) metastore.Database {
	options, _ := metastore.TLSOptions()
	return metastore.Database{Name: d.Name, Address: d.Database, Password: password, Options: options}
}

// iceberg returns the settings of an Iceberg catalog, which becomes Spark's default catalog. Its files are accessed
// through Hadoop, so that the settings and libraries of S3A apply.
func (d Definition) iceberg(warehouse string) map[string]string {
	name := strings.ReplaceAll(d.Name, "-", "_") // SQL would need quotes
	options := map[string]string{"warehouse": warehouse, "default-namespace": "default",
		"io-impl":       "org.apache.iceberg.hadoop.HadoopFileIO",
		"cache-enabled": "false"} // a cached table lacks the rows that colleagues have added
	switch {
	case d.REST != "":
		options["type"], options["uri"] = "rest", d.REST
	case d.Metastore != "":
		options["type"], options["uri"] = "hive", d.Metastore
	default:
		db := d.database("")
		options["default-namespace"] = metastore.IcebergNamespace
		maps.Copy(options, map[string]string{"type": "jdbc", "uri": db.URL(), "jdbc.user": db.Role(),
			"jdbc.password": teamcatalog.Reference(PasswordVariable), "jdbc.schema-version": "V1"}) // V1 has views
	}
	p := map[string]string{
		appconf.SQLExtensionsKey:    "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions",
		"spark.sql.catalog." + name: "org.apache.iceberg.spark.SparkCatalog", appconf.SQLDefaultCatalogKey: name,
		// Spark's own catalog is unused. It must neither lock the user's private one nor need a local directory.
		appconf.SQLCatalogImplementationKey: "in-memory", appconf.SQLWarehouseDirKey: warehouse + unusedWarehouse,
	}
	for key, value := range options {
		p["spark.sql.catalog."+name+"."+key] = value
	}
	if d.REST != "" { // its server chooses the locations
		p[appconf.HadoopFSS3ImplKey] = "org.apache.hadoop.fs.s3a.S3AFileSystem"
	}
	return p
}

// managedByServer returns the settings of a REST catalog whose server knows the warehouse by name, and supplies the
// location and the credentials of each table. Only Iceberg's own clients of object stores can use those.
func (d Definition) managedByServer() map[string]string {
	p := d.iceberg(d.Warehouse)
	prefix := teamcatalog.IcebergPrefix(p)
	delete(p, prefix+"io-impl")
	p[prefix+"header.X-Iceberg-Access-Delegation"] = "vended-credentials"
	// Spark's own catalog needs a directory that exists, and must save nothing
	p[appconf.SQLWarehouseDirKey] = "file:/proc"
	return p
}

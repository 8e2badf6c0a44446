package metastore

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/storage"
)

// PasswordKey is the Hive property with the role's password.
const PasswordKey = "javax.jdo.option.ConnectionPassword"

// HiveProperties returns the Hive properties that select the database, including PasswordKey.
func (d Database) HiveProperties() map[string]string {
	return map[string]string{
		storage.MetastoreURL:                    d.URL(),
		"javax.jdo.option.ConnectionDriverName": "org.postgresql.Driver",
		"javax.jdo.option.ConnectionUserName":   d.Role(),
		PasswordKey:                             d.Password,
		"hive.metastore.schema.verification":    "false",
	}
}

func java() string {
	if home := os.Getenv("JAVA_HOME"); home != "" {
		return filepath.Join(home, "bin", "java")
	}
	return "java"
}

// CheckSparkHome returns an error if CreateHiveSchema cannot use a Spark home with its own JDBC driver.
func CheckSparkHome(sparkHome string) error {
	jars := filepath.Join(sparkHome, "jars")
	if _, err := readModel(jars); err != nil {
		return err
	}
	if found, _ := fs.Glob(os.DirFS(jars), "*postgresql*.jar"); len(found) == 0 {
		return fmt.Errorf("JDBC driver not found in %s: run clusterd setup --libraries postgresql as root or, for "+
			"your own Spark home, clusterctl libraries add postgresql", jars)
	}
	if _, err := exec.LookPath(java()); err != nil {
		return fmt.Errorf("creating Hive's schema requires Java: %w", err)
	}
	return nil
}

// CreateHiveSchema creates the missing tables of Hive's data model. Spark includes neither Hive's schema scripts
// nor its schematool. driverJar is PostgreSQL's JDBC driver, or "" if the Spark home has it.
func (d Database) CreateHiveSchema(ctx context.Context, sparkHome, driverJar string) error {
	jars, err := filepath.Abs(filepath.Join(sparkHome, "jars"))
	if err != nil {
		return err
	}
	model, err := readModel(jars)
	if err != nil {
		return err
	}
	classPath := filepath.Join(jars, "*")
	if driverJar != "" {
		driverJar, err = filepath.Abs(driverJar)
		if err != nil {
			return err
		}
		classPath += string(filepath.ListSeparator) + driverJar
	}
	properties := d.HiveProperties()
	properties["datanucleus.identifierFactory"] = "datanucleus1"
	properties["datanucleus.rdbms.useLegacyNativeValueStrategy"] = "true"
	dir, err := os.MkdirTemp("", "firesteel-catalog-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	write := func(name string, content []byte) error { return os.WriteFile(filepath.Join(dir, name), content, 0o600) }
	err = cmp.Or(write("package.jdo", model), write("schema.properties", config.FormatProperties(properties)))
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, java(), "-cp", classPath, "org.datanucleus.store.schema.SchemaTool",
		"-create", "-props", "schema.properties", "package.jdo")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		text := strings.ReplaceAll(string(bytes.TrimSpace(out)), d.Password, "(redacted)")
		return fmt.Errorf("schema not created (%w): check that Java is installed, and that pg_hba.conf admits the "+
			"role %s at %s with a password; then repeat the command\n%.2000s", err, d.Role(), d.Address, text)
	}
	return d.WidenHiveSchema(ctx)
}

// WidenHiveSchema enlarges the columns that are narrower in Hive's data model than in its script
// hive-schema-2.3.0.postgres.sql. A size of NULL means text. It locks only tables that need the change.
func (d Database) WidenHiveSchema(ctx context.Context) error {
	_, err := d.psql(ctx, owner, `SET lock_timeout = '30s';
		SELECT format('ALTER TABLE %I ALTER %I TYPE %s', table_name, column_name,
				coalesce('varchar(' || size || ')', 'text'))
			FROM information_schema.columns JOIN (VALUES
				('COLUMNS_V2', 'COMMENT', 4000), ('COLUMNS_V2', 'TYPE_NAME', NULL), ('SD_PARAMS', 'PARAM_VALUE', NULL),
				('SERDE_PARAMS', 'PARAM_VALUE', NULL), ('TABLE_PARAMS', 'PARAM_VALUE', NULL),
				('BUCKETING_COLS', 'BUCKET_COL_NAME', 256), ('PARTITION_KEY_VALS', 'PART_KEY_VAL', 256),
				('SKEWED_COL_NAMES', 'SKEWED_COL_NAME', 256), ('SKEWED_STRING_LIST_VALUES', 'STRING_LIST_VALUE', 256),
				('TAB_COL_STATS', 'BIG_DECIMAL_LOW_VALUE', 4000), ('TAB_COL_STATS', 'BIG_DECIMAL_HIGH_VALUE', 4000),
				('PART_COL_STATS', 'BIG_DECIMAL_LOW_VALUE', 4000), ('PART_COL_STATS', 'BIG_DECIMAL_HIGH_VALUE', 4000)
			) AS hive (table_name, column_name, size) USING (table_name, column_name)
			WHERE table_schema = current_schema() AND character_maximum_length < coalesce(size, 1e9) \gexec
`)
	return err
}

// IcebergNamespace is the first namespace of Iceberg's JDBC catalog. Spark's listTables takes the name "default" for
// the database of its own catalog, and would list nothing.
const IcebergNamespace = "main"

// CreateIcebergNamespace creates IcebergNamespace in Iceberg's JDBC catalog, whose name in Spark is the
// Name with underscores for dashes. Without it, SHOW TABLES fails while there is no table.
func (d Database) CreateIcebergNamespace(ctx context.Context) error {
	_, err := d.psql(ctx, owner, `CREATE TABLE IF NOT EXISTS iceberg_namespace_properties (
			catalog_name varchar(255), namespace varchar(255), property_key varchar(255), property_value varchar(1000),
			PRIMARY KEY (catalog_name, namespace, property_key));
		INSERT INTO iceberg_namespace_properties VALUES (replace(:'catalog', '-', '_'), '`+IcebergNamespace+`',
			'exists', 'true') ON CONFLICT DO NOTHING;
`)
	return err
}

// OtherIcebergTables returns the metadata locations of the tables that the database has under other catalog names.
func (d Database) OtherIcebergTables(ctx context.Context) (map[string][]string, error) {
	rows, err := d.psql(ctx, owner, `SELECT to_regclass('iceberg_tables') IS NOT NULL AS present \gset
		\if :present
		SELECT catalog_name, metadata_location FROM iceberg_tables WHERE catalog_name <> replace(:'catalog', '-', '_');
		\endif
`)
	locations := map[string][]string{}
	for row := range strings.Lines(rows) {
		name, location, _ := strings.Cut(strings.TrimSpace(row), "|")
		locations[name] = append(locations[name], location)
	}
	return locations, err
}

// readModel returns the data model of the Hive version in a directory of jars.
func readModel(jars string) ([]byte, error) {
	found, _ := fs.Glob(os.DirFS(jars), "hive-metastore-*.jar")
	if len(found) == 0 {
		return nil, errors.New("hive-metastore jar not found in " + jars + ": use a Spark home with Hive support")
	}
	jar, err := zip.OpenReader(filepath.Join(jars, found[0]))
	if err != nil {
		return nil, err
	}
	defer jar.Close()
	return fs.ReadFile(jar, "package.jdo")
}

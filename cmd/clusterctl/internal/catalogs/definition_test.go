package catalogs

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func newChange(t *testing.T, name string, properties map[string]string) *Change {
	return NewChange(&clusterpb.TeamCatalog{Name: name, Group: "etl", Properties: properties}, t.Logf, t.Logf)
}

func TestDefinitionsAreValidCatalogs(t *testing.T) {
	t.Setenv(accessKey, "id\r")
	for _, c := range []struct {
		Definition
		format, warehouse string
		warns             bool
	}{
		{Definition{Database: "db:5432", Warehouse: "s3://lake/a/"}, Delta, "s3a://lake/a", false},
		{Definition{Database: "db:5432", Warehouse: "S3A://lake/a", Format: "Iceberg"}, Iceberg, "s3a://lake/a", false},
		{Definition{Database: "db:5432", Warehouse: "s3a://lake/a", Format: Parquet}, Parquet, "s3a://lake/a", true},
		{Definition{Database: "db:5432", Warehouse: "/mnt/a b/"}, Delta, "file:/mnt/a b", false},
		{Definition{Group: "a b", Storage: "/mnt/s"}, Delta,
			"file:/mnt/s/groups/a~20b/catalogs/my-lake/warehouse", false},
		{Definition{Database: "own@db/meta", Warehouse: "sa3://lake/a"}, Delta, "sa3://lake/a", true},
		{Definition{REST: "https://rest.example", Warehouse: "prod"}, Iceberg, "prod", false},
		{Definition{Metastore: "thrift://hms:9083", Warehouse: "hdfs://nn/a"}, Delta, "hdfs://nn/a", false},
		{Definition{REST: "https://rest.example", Warehouse: "s3://lake/a"}, Iceberg, "s3a://lake/a", false},
	} {
		c.Name = "my-lake"
		properties, warning, err := c.Properties()
		if err != nil {
			t.Fatal(err)
		}
		change := newChange(t, c.Name, properties)
		if strings.HasPrefix(c.warehouse, "s3a:") {
			err = errors.Join(change.SetStore("https://s3.example/", ""),
				change.BindSecrets([]string{accessKey, secretKey + "=etl/key"}))
			if got := change.Catalog.Properties["spark.hadoop.fs.s3a.bucket.lake.secret.key"]; err != nil ||
				got != "${env.AWS_SECRET_ACCESS_KEY}" ||
				string(change.values["catalog.my-lake.aws_access_key_id"]) != "id" {
				t.Errorf("%+v: %v, with the key %q and the secrets %q", c, err, got, change.values)
			}
		}
		if c.Database != "" {
			change.AddDatabase(c.Definition, func() (string, error) { return "/s", nil })
		}
		shown := Of(change.Catalog)
		if err := teamcatalog.Check(change.Catalog); err != nil || shown.Format != c.format ||
			shown.Warehouse != c.warehouse || c.warns != (warning != "") {
			t.Errorf("%+v: %v; %s in %s, with the warning %q", c, err, shown.Format, shown.Warehouse, warning)
		}
	}
}

func TestInvalidDefinitions(t *testing.T) {
	const db, lake = "db:5432", "s3a://lake/a"
	for d, want := range map[Definition]string{
		{Warehouse: lake}: "--warehouse requires",
		{Format: Iceberg}: "--format iceberg requires",
		{Warehouse: lake, Database: db, REST: "https://r"}:     "specify only one of",
		{Warehouse: lake, Database: "postgres://u:hunter2@db"}: "invalid --database",
		{Warehouse: lake, Metastore: "hms:9083"}:               "invalid --metastore",
		{Warehouse: lake, REST: "https://r", Format: Delta}:    "requires --format iceberg",
		{Warehouse: lake, Database: db, Format: "hudi"}:        "invalid --format",
		{Database: db}:                                       "invalid --warehouse",
		{Database: db, Warehouse: "lake/a"}:                  "invalid --warehouse",
		{Database: db, Warehouse: "https://s3.example/lake"}: "invalid --warehouse",
		{Database: db, Warehouse: "s3a://id:hunter2@lake/a"}: "invalid --warehouse",
		{Database: db, Warehouse: "s3a://lake/"}:             "as in s3a://lake/warehouse",
		{Database: db, Warehouse: "file://mnt/x"}:            "three slashes",
		{Database: db, Warehouse: "s3a://host:9000/lake/a"}:  "--endpoint",
		{Warehouse: lake, Metastore: "thrift://"}:            "invalid --metastore",
	} {
		d.Name = "lake"
		if _, _, err := d.Properties(); err == nil || !strings.Contains(err.Error(), want) ||
			strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%+v: %v, want %q", d, err, want)
		}
	}
	for _, endpoint := range []string{"s3.example:9000", "https://s3.example/lake", "https://u:p@s3.example", "%"} {
		if err := newChange(t, "lake", map[string]string{appconf.SQLWarehouseDirKey: lake}).SetStore(endpoint,
			""); err == nil {
			t.Errorf("the endpoint %s is accepted", endpoint)
		}
	}
	for _, flag := range []string{"hunter2", "hunter2/+key", secretKey + "=ml/key", secretKey + "=hunter2+/=="} {
		change := newChange(t, "lake", nil)
		if err := change.BindSecrets([]string{flag}); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("--secret %s: %v", flag, err)
		}
	}
}

func TestEachBucketKeepsItsStore(t *testing.T) {
	for _, format := range []string{Delta, Iceberg} {
		d := Definition{Name: "lake", Metastore: "thrift://h:1", Warehouse: "s3://one/a", Format: format}
		properties, _, err := d.Properties()
		scope.Must(t, err)
		catalog, secrets := newChange(t, "lake", properties).Catalog, map[string][]byte{}
		for _, step := range []struct{ bucket, endpoint, key, suffix, want string }{
			{endpoint: "http://a", key: "a1", want: "one=http://a,a1"},
			{bucket: "two", endpoint: "http://b", key: "b1", want: "one=http://a,a1 two=http://b,b1"},
			{key: "b2", want: "one=http://a,a1 two=http://b,b2"},
			{key: "a0", suffix: "_ONE", want: "one=http://a,a0 two=http://b,b2"},
			{key: "a1", suffix: "_ONE", want: "one=http://a,a1 two=http://b,b2"},
			{bucket: "one", want: "one=http://a,a1 two=http://b,b2"},
			{bucket: "six", want: "one=http://a,a1 two=http://b,b2 six=http://a,a1"},
			{key: "a2", want: "one=http://a,a2 two=http://b,b2 six=http://a,a2"},
			{endpoint: "http://c", key: "c1", want: "one=http://a,a2 two=http://b,b2 six=http://c,c1"},
		} {
			change := NewChange(catalog, t.Logf, t.Logf)
			if step.bucket != "" {
				scope.Must(t, change.MoveWarehouse("s3://"+step.bucket+"/a", step.endpoint))
			}
			scope.Must(t, change.SetStore(step.endpoint, ""))
			if step.key != "" {
				t.Setenv(accessKey+step.suffix, "id")
				t.Setenv(secretKey+step.suffix, step.key)
				scope.Must(t, change.BindSecrets([]string{accessKey + step.suffix, secretKey + step.suffix}))
			}
			catalog = change.Catalog
			scope.Must(t, teamcatalog.Check(catalog))
			maps.Copy(secrets, change.values)
			var got []string
			for _, bucket := range []string{"one", "two", "six"} {
				if own := settingsOf(catalog.Properties, teamcatalog.BucketPrefix+bucket+"."); len(own) > 0 {
					key := secrets[catalog.Secrets[teamcatalog.VariableOf(own["secret.key"])]]
					got = append(got, fmt.Sprintf("%s=%s,%s", bucket, own["endpoint"], key))
				}
			}
			if strings.Join(got, " ") != step.want {
				t.Fatalf("%s, after %+v: %q", format, step, got)
			}
		}
		if got := Of(catalog).Warehouse; got != "s3a://six/a" {
			t.Errorf("%s: warehouse = %s, want s3a://six/a", format, got)
		}
	}
}

func TestMoveKeepsTheNameOfARESTWarehouse(t *testing.T) {
	properties, _, err := Definition{Name: "lake", REST: "https://r", Warehouse: "s3://lake/x"}.Properties()
	scope.Must(t, err)
	properties["spark.sql.catalog.lake.warehouse"] = "prod"
	change := newChange(t, "lake", properties)
	scope.Must(t, change.MoveWarehouse("s3a://lake/y", ""))
	if got := Of(change.Catalog).Warehouse; got != "prod" {
		t.Errorf("warehouse = %s, want prod", got)
	}
}

func TestAmazonSettings(t *testing.T) {
	const bucket = teamcatalog.BucketPrefix + "lake."
	change := newChange(t, "lake", map[string]string{appconf.SQLWarehouseDirKey: "s3a://lake/a",
		bucket + "encryption.key": "arn:aws:kms:eu-west-1:1:key/k"})
	scope.Must(t, errors.Join(change.SetStore("https://s3.eu-west-1.amazonaws.com", ""),
		teamcatalog.Check(change.Catalog)))
	if got := change.Catalog.Properties[bucket+"endpoint.region"]; got != "eu-west-1" {
		t.Errorf("region = %s, want eu-west-1", got)
	}
}

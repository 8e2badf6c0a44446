//go:build realspark && recipes

package e2e

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/objectstore"
	"github.com/firesteel/firesteel/test/harness/postgres"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const (
	changesPage = "../../docs/operations/changes.md"
	// asManager connects as the administrator of a managed PostgreSQL, and verifies its certificate.
	asManager = "export PGUSER=manager PGPASSWORD=manager PGSSLMODE=verify-full PGSSLROOTCERT=/etc/ssl/certs/db.pem; "
	withKeys  = " --secret AWS_ACCESS_KEY_ID --secret AWS_SECRET_ACCESS_KEY "
)

// useManagedDatabase replaces the site's database by one that requires TLS, and whose administrator is no superuser.
func (l *lakeSite) useManagedDatabase() *postgres.Server {
	db := postgres.New(l.T, l.site.TestIP(), true)
	db.SQL("CREATE ROLE manager LOGIN CREATEROLE CREATEDB PASSWORD 'manager'")
	l.placeholders[1] = db.Address
	for _, host := range []string{"w1", "w2", "login"} {
		l.site.Host(host).Write("/etc/ssl/certs/db.pem", string(db.CA), 0o644)
	}
	return db
}

// startStream starts testdata/stream.py in a notebook of a user, and waits for its first batch.
func (l *lakeSite) startStream(u *reference.User) *proc.Process {
	l.copyScript(u, "stream.py")
	p, err := u.Start(l.new, useConnect+"python3 -u stream.py 2>&1")
	l.must(err)
	p.ExpectExit()
	_, err = p.WaitFor(l.ctx, regexp.MustCompile("STREAMING"))
	l.must(err)
	return p
}

func (l *lakeSite) copyScript(u *reference.User, name string) {
	text, err := os.ReadFile(filepath.Join("testdata", name))
	l.must(err)
	u.Write(name, string(text))
}

// clients returns the directory of Python packages that scripts/setup has installed.
func (l *lakeSite) clients(name string) string {
	return filepath.Join(filepath.Dir(l.new.Venv), "table-clients", name)
}

func TestRecipeCatalogDatabases(t *testing.T) {
	l := newLakeSite(t, []string{"4.3.0"}, "delta")
	db := l.useManagedDatabase()
	create := func(name, flags string) string {
		return "clusterctl catalog create " + name + " --group analytics --warehouse s3://lake/a --database " +
			db.Address + " " + flags
	}
	password := func(role string) string {
		return db.SQL("SELECT rolpassword FROM pg_authid WHERE rolname = '" + role + "'")
	}

	l.administer(false, asManager+create("big", "-c spark.sql.a=$(printf %017000d 0)"), "catalog limit exceeded")
	l.administer(false, asManager+"PGSSLROOTCERT=/etc/ssl/certs/store.pem "+create("big", ""),
		"certificate verify failed")
	l.administer(true, "clusterctl secrets list", "No secrets")
	if password("big") != "" {
		t.Error("a rejected request has created a role")
	}

	for _, format := range []string{"delta", "iceberg"} {
		command := asManager + "PGHOST=other.example PGPORT=1 " + create(format, "--format "+format)
		l.administer(true, command+"; clusterctl catalog show "+format, "sslmode=verify-full")
		first := password(format)
		l.administer(true, "clusterctl catalog remove "+format+"; "+command, "keeping the database")
		if first == "" || password(format) != first {
			t.Errorf("%s: creating the catalog again has changed its password", format)
		}
	}
	l.administer(false, asManager+create("second", "--database iceberg@"+db.Address+"/second"), "already has a role")
	l.administer(true, asManager+"clusterctl catalog remove delta; "+create("delta", "--format iceberg"),
		"new password")
	l.administer(true, asManager+"CATALOG_PASSWORD='m²-Haus´1' "+
		create("accent", "--format iceberg --secret CATALOG_PASSWORD"), "created")

	db.SQL("\\c accent\nSET ROLE accent; CREATE TABLE iceberg_tables AS SELECT 'accent' AS catalog_name, " +
		"'s3a://lake/a/main/sales/metadata/1.json' AS metadata_location")
	renamed := "CATALOG_PASSWORD='m²-Haus´1' " +
		create("renamed", "--format iceberg --secret CATALOG_PASSWORD --database accent@"+db.Address+"/accent")
	l.administer(false, renamed, `tables of the Iceberg catalog "accent" in this warehouse`)
	l.administer(true, renamed+" --warehouse s3://lake/ab", "which this catalog does not find")

	db.SQL("CREATE ROLE spark_user LOGIN PASSWORD 'from-dba'; CREATE DATABASE spark_db;")
	given := "--database spark_user@" + db.Address + "/spark_db --secret CATALOG_PASSWORD"
	l.administer(true, "echo from-dba | clusterctl secrets set analytics/dba; "+create("named", given+"=dba"),
		"tables were not created")
	const grant = "GRANT CREATE ON SCHEMA public TO spark_user"
	l.administer(false, "CATALOG_PASSWORD=from-dba "+create("given", given), grant)
	db.SQL("\\c spark_db\n" + grant)
	l.administer(true, "CATALOG_PASSWORD=from-dba "+create("given", given), "created")
	if got := db.SQL("\\c spark_db\nSELECT count(*) FROM \"TBLS\""); got != "0" {
		t.Errorf("Hive's list of tables has %s rows, want 0", got)
	}
}

// TestRecipeManagedServices uses MinIO, and a PostgreSQL that is set up as managed ones are.
func TestRecipeManagedServices(t *testing.T) {
	for _, format := range []string{"delta", "iceberg"} {
		t.Run(format, func(t *testing.T) {
			l := newLakeSiteOn(t, objectstore.Config{MinIO: true}, []string{"4.1.4"}, "delta", "iceberg")
			ana, db := l.site.Ana, l.useManagedDatabase()
			l.administer(true, asManager+"export CATALOG_PASSWORD=team; "+strings.TrimSpace(l.createCommand(format))+
				" --secret CATALOG_PASSWORD", "created")
			notebook := l.startStream(ana)

			l.administer(false, asManager+"clusterctl catalog remove analytics; export CATALOG_PASSWORD=other; "+
				strings.TrimSpace(l.createCommand(format))+" --secret CATALOG_PASSWORD", "would lock out driver-")
			l.administer(true, asManager+l.createCommand(format), "keeping the database", "server driver-")
			for _, service := range []interface {
				Stop()
				Start()
			}{db, l.store} {
				service.Stop()
				time.Sleep(8 * time.Second) // the outage
				service.Start()
			}
			ana.Write("continue", "")
			_, err := notebook.WaitFor(l.ctx, regexp.MustCompile(`COPIED \[1, 2\]`))
			l.must(err)

			l.readWithoutSpark(format)
			if format == "delta" {
				l.must(os.CopyFS(ana.Home(), os.DirFS(l.clients("notebook"))))
				l.copyScript(ana, "delta_table.py")
				l.prints(ana, l.new, true, useConnect+"python3 delta_table.py", "DONE")
				t.Log(regexp.MustCompile("VACUUM took.*").FindString(l.output.String()))
				log := l.do(0, "logs", "--stderr", l.namedServers()[0].ID)
				_, vacuum, found := strings.Cut(log, "VacuumCommand: Starting")
				if large := regexp.MustCompile(`with \d{3,} tasks`).FindString(vacuum); !found || large != "" {
					t.Errorf("VACUUM is not in the log, or has a stage %s", large)
				}
			}
		})
	}
}

// readWithoutSpark runs the guide's example for delta-rs or pyiceberg.
func (l *lakeSite) readWithoutSpark(format string) {
	heading := map[string]string{"delta": "delta-rs", "iceberg": "pyiceberg"}[format]
	ca := filepath.Join(l.TempDir(), "ca.pem")
	l.must(os.WriteFile(ca, l.store.CA, 0o600))
	cmd := exec.CommandContext(l.ctx, l.new.Python, "-c", l.blockOf(objectStorePage, heading, "python"))
	cmd.Env = []string{"PYTHONPATH=" + l.clients("other"), "SSL_CERT_FILE=" + ca, "AWS_EC2_METADATA_DISABLED=true",
		"AWS_ACCESS_KEY_ID=" + l.keys.ID, "AWS_SECRET_ACCESS_KEY=" + l.keys.Secret, "PGPASSWORD=team"}
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "2 rows") {
		l.Errorf("%s: %v; want 2 rows in:\n%s", heading, err, out)
	}
}

// TestRecipeKeyRotation follows the guide, except that it revokes the old key under one outdated server.
func TestRecipeKeyRotation(t *testing.T) {
	l := newLakeSite(t, []string{"4.3.0"}, "delta")
	ana, bob := l.site.Ana, l.site.Bob
	l.administer(true, l.createCommand("delta"), "created")
	pond := l.store.Keys["other"]
	l.administer(true, fmt.Sprintf("export POND_ID=%s POND_KEY=%s; %s", pond.ID, pond.Secret,
		l.blockOf(objectStorePage, "A second bucket", "sh")), "updated")
	l.administer(true, "clusterctl catalog update analytics --unset spark.hadoop.fs.s3a.bucket.pond.endpoint "+
		"-c spark.hadoop.fs.s3a.endpoint="+l.store.Endpoint, "updated") // only a bucket's own overrides the variable
	bob.Write("job.py", notebookPrelude+defaultSession+
		`spark.range(1).write.mode("append").parquet("s3://pond/runs")
spark.range(1).write.mode("append").parquet("s3://lake/runs")
print("RUNS", spark.read.parquet("s3://lake/runs").count())`)
	// The member's own AWS variables are meant for other buckets.
	l.prints(bob, l.new, true, "clusterctl schedule create job --cron '0 0 29 2 *' --total-executor-cores 1 "+
		"--env AWS_ACCESS_KEY_ID=own --env AWS_SECRET_ACCESS_KEY=own --env AWS_SESSION_TOKEN=own "+
		"--env AWS_ENDPOINT_URL=http://127.0.0.1:1 job.py; clusterctl schedule run job")
	l.until("RUNNING", "driver", "list")
	l.startStream(ana)

	worker := l.namedServers()[0].Worker
	l.asRoot(worker, "! clusterctl libraries remove postgresql", " of "+l.namedServers()[0].ID)

	l.keys = l.store.Keys["rotated"]
	l.administer(true, l.blockOf(changesPage, "Rotate the keys of a catalog", "sh"), "schedule bob/job",
		"server driver-", "is outdated: it started before a change of catalog analytics")
	l.until("outdated catalog analytics", "connect", "list")
	l.prints(bob, l.new, true, "clusterctl logs --follow job", "RUNS 1")
	l.store.Revoke("analytics")
	l.prints(bob, l.new, true, "clusterctl schedule run --follow job", "RUNS 2")

	t.Log(regexp.MustCompile(".*stream has failed.*").FindString(l.until("query copy: ", "events")))
	ana.Write("read.py", notebookPrelude+defaultSession+`print("ROWS", spark.table("sales").count())`)
	l.prints(ana, l.new, true, useConnect+"python3 read.py", "ROWS ") // a new session gets the new keys

	l.must(os.CopyFS(ana.Home(), os.DirFS(l.clients("notebook"))))
	ana.Write("api.py", notebookPrelude+defaultSession+`from delta.tables import DeltaTable
print("SAME", DeltaTable.forName(spark, "sales").toDF().schema == spark.table("sales").schema)`)
	l.prints(ana, l.new, true, useConnect+"python3 api.py", "SAME True")
}

// TestRecipeCatalogServers lets doctor use a Thrift metastore, a REST catalog without namespaces, and a database
// with few connections.
func TestRecipeCatalogServers(t *testing.T) {
	// Each REST catalog has its own warehouse, so that each must create its namespace.
	config := objectstore.Config{TableBuckets: []string{"tables", "prod"}}
	l := newLakeSiteOn(t, config, []string{"4.1.4"}, "delta", "iceberg")
	db := l.useManagedDatabase()
	l.keys = l.store.Keys[objectstore.Administrator]
	store := " --endpoint " + l.store.Endpoint + withKeys
	for name, flags := range map[string]string{
		"few":    "--format iceberg --warehouse s3://lake/few --database " + db.Address + store,
		"thrift": "--warehouse s3://lake/thrift --metastore " + l.startMetastore("s3a://lake/thrift") + store,
		"rest":   "--warehouse s3://tables -c spark.sql.catalog.rest.prefix=tables --rest " + l.store.REST + store,
		// SeaweedFS vends no credentials.
		"named": "--warehouse prod --rest " + l.store.REST + withKeys + strings.ReplaceAll("+prefix=prod "+
			"+client.region=us-east-1 +s3.path-style-access=true +s3.access-key-id='${env.AWS_ACCESS_KEY_ID}' "+
			"+s3.secret-access-key='${env.AWS_SECRET_ACCESS_KEY}' +s3.endpoint="+l.store.Endpoint,
			"+", "-c spark.sql.catalog.named."),
	} {
		l.administer(true, asManager+"clusterctl catalog create "+name+" --group analytics "+flags, "created")
	}
	db.SQL("ALTER ROLE few CONNECTION LIMIT 5")
	l.administer(true, "clusterctl doctor", "a table of thrift", "a table of rest", "a table of named",
		"the catalog can open 5")
}

// startMetastore runs the Hive metastore server whose classes Spark includes, and returns its URI.
func (l *lakeSite) startMetastore(warehouse string) string {
	ports, err := proc.Ports(1)
	l.must(err)
	java, err := spark.JavaHome()
	l.must(err)
	dir, site := l.TempDir(), ""
	settings := l.store.Properties("analytics")
	settings["hive.metastore.warehouse.dir"] = warehouse
	settings["hive.metastore.schema.verification"], settings["datanucleus.schema.autoCreateAll"] = "false", "true"
	settings["datanucleus.connectionPoolingType"] = "None"
	settings["hive.async.log.enabled"] = "false" // Spark lacks the library
	for key, value := range settings {
		site += fmt.Sprintf("<property name=%q value=%q/>", strings.TrimPrefix(key, "spark.hadoop."), value)
	}
	l.must(os.WriteFile(filepath.Join(dir, "hive-site.xml"), []byte("<configuration>"+site+"</configuration>"), 0o600))
	l.must(os.WriteFile(filepath.Join(dir, "ca.pem"), l.store.CA, 0o600))
	server := exec.CommandContext(l.Context(), "sh", "-ec", fmt.Sprintf(`exec >log 2>&1
		keytool -importcert -noprompt -keystore trust -storetype JKS -storepass changeit -file ca.pem
		exec java -XX:TieredStopAtLevel=1 -Djavax.net.ssl.trustStore=trust -cp '.:%s/jars/*' \
			org.apache.hadoop.hive.metastore.HiveMetaStore -p %d`, l.new.Home, ports[0]))
	server.Dir, server.Env = dir, []string{"PATH=" + java + "/bin", "AWS_EC2_METADATA_DISABLED=true"}
	l.must(server.Start())
	running, exited := context.WithCancel(l.ctx)
	go func() { _ = server.Wait(); exited() }()
	address := fmt.Sprint(l.site.TestIP(), ":", ports[0])
	err = client.Poll(running, "the metastore", func(context.Context) error {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			conn.Close()
		}
		return err
	})
	if log, _ := os.ReadFile(filepath.Join(dir, "log")); err != nil {
		l.Fatalf("%v\n%.6000s", err, log)
	}
	return "thrift://" + address
}

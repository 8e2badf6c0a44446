//go:build realspark && recipes

package e2e

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/libraryhome"
	"github.com/firesteel/firesteel/test/harness/objectstore"
	"github.com/firesteel/firesteel/test/harness/postgres"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const (
	objectStorePage = "../../docs/user-guide/object-store.md"
	// useConnect selects the client of the workers' Spark version, since a newer one is rejected.
	useConnect = `eval "$(clusterctl env --connect)"; export PYTHONPATH=$(printf %s: "$SPARK_HOME"/python/lib/*.zip); `

	// addDay appends a row for the day in its argument, and prints the table. It has no settings.
	addDay = `import sys
from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
for day in sys.argv[1:]:
    spark.sql("SELECT :day AS day, 1000L AS orders", {"day": day}).write.mode("append").saveAsTable("sales")
assert [table.name for table in spark.catalog.listTables()] == ["sales"]
print("DAYS", *sorted(row.day for row in spark.table("sales").collect()))
if hasattr(spark, "_sc"):
    assert spark.range(0, 3, 1, 1).rdd.count() == 3
    print("completed", spark.sparkContext.applicationId)
    spark.stop()
`
	// outsider tries the team's table by name and by path, and looks for the keys.
	outsider = notebookPrelude + defaultSession + `denied(lambda: spark.table("sales").count())
denied(lambda: spark.read.text("s3a://lake/jobs/day.py").count())
print("VARIABLES", [name for name in os.environ if "CATALOG_" in name])
`
)

// lakeSite is the reference deployment without shared storage, with PostgreSQL and an object store that requires
// keys and TLS.
type lakeSite struct {
	*catalogSite
	store *objectstore.Store
	keys  objectstore.Keys
}

func newLakeSite(t *testing.T, versions []string, sets ...string) *lakeSite {
	return newLakeSiteOn(t, objectstore.Config{}, versions, sets...)
}

func newLakeSiteOn(t *testing.T, store objectstore.Config, versions []string, sets ...string) *lakeSite {
	var releases []spark.Release
	for _, version := range versions {
		r, err := spark.Find(version)
		if err != nil {
			t.Fatal(err)
		}
		releases = append(releases, libraryhome.With(t, r, append(sets, "s3", "postgresql")...))
	}
	stopSharedSite(t)
	s := onSite(t, reference.Start(t, reference.Config{Releases: releases, NoStorage: true}))
	if !s.site.Isolated() {
		t.Fatal("the test needs root")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 8*testTimeout) // JVMs start one after the other
	t.Cleanup(cancel)
	s.admin.ctx = ctx
	l := &lakeSite{catalogSite: &catalogSite{recipes: &recipes{operator: s.admin}, old: releases[0],
		new: releases[len(releases)-1]}}
	store.IP, store.TLS = s.site.TestIP(), true
	store.Buckets = map[string][]string{"analytics": {"lake", "missing"}, "rotated": {"lake"}, "other": {"pond"}}
	l.store = objectstore.Start(t, store)
	l.keys = l.store.Keys["analytics"]
	address, superuser := postgres.Start(t, s.site.TestIP())
	l.succeeds(l.administrator(), superuser+` psql -c "ALTER ROLE postgres PASSWORD 'superuser'"`)
	l.placeholders = []string{"db.example:5432", address, "https://s3.example", l.store.Endpoint}
	for _, host := range []string{"w1", "w2", "login"} { // as update-ca-certificates does
		s.site.Host(host).Write("/etc/ssl/certs/store.pem", string(l.store.CA), 0o644)
		l.asRoot(host, "keytool -importcert -noprompt -cacerts -storepass changeit -file /etc/ssl/certs/store.pem", "")
	}
	return l
}

// administer runs a script of the administrator, with the keys and the superuser's password in its environment.
func (l *lakeSite) administer(succeeds bool, script string, want ...string) {
	l.Helper()
	l.prints(&reference.User{Account: l.site.Admin}, l.new, succeeds, fmt.Sprintf(
		"export PGPASSWORD=superuser AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s\n%s", l.keys.ID, l.keys.Secret,
		script), want...)
}

func (l *lakeSite) createCommand(format string) string {
	return strings.Replace(l.blockOf(objectStorePage, `2\. Create the catalog`, "sh"), "--format delta",
		"--format "+format, 1)
}

func (l *lakeSite) upload(key, text string) {
	_, err := l.store.Admin.PutObject(l.ctx, "lake", key, strings.NewReader(text), int64(len(text)),
		minio.PutObjectOptions{})
	l.must(err)
}

func TestRecipeDeltaInAnObjectStore(t *testing.T) {
	newLakeSite(t, []string{"3.5.9", "4.3.0"}, "delta").week("delta", "analytics/sales/_delta_log/")
}

func TestRecipeIcebergInAnObjectStore(t *testing.T) {
	newLakeSite(t, []string{"3.5.9", "4.1.4"}, "iceberg").week("iceberg", "analytics/main/sales/metadata/")
}

// week follows the guide, and then the tutorial's week: a notebook, a nightly job through a failover, and a colleague's
// report after the loss of a worker. No member gives a setting for the catalog.
func (l *lakeSite) week(format, metadata string) {
	ana, bob := l.site.Ana, l.site.Bob
	l.administer(false, "PGPASSWORD=wrong "+l.createCommand(format), "psql failed")
	l.administer(true, l.createCommand(format), "created")
	l.administer(true, l.blockOf(objectStorePage, `3\. Check it`, "sh"), "ana wrote, read and dropped a table",
		"tables are saved in team catalogs")

	ana.Write("notebook.py", l.blockOf(objectStorePage, "Use the tables", "python"))
	ana.Write("day.py", addDay)
	bob.Write("day.py", addDay)
	l.prints(ana, l.new, true, useConnect+"python3 -W error::UserWarning notebook.py", "|2026-01-01|   700|")
	first := <-l.store.Admin.ListObjects(l.ctx, "lake", minio.ListObjectsOptions{Prefix: metadata})
	if first.Key == "" {
		l.Errorf("the bucket has nothing under %s: %v", metadata, first.Err)
	}

	l.prints(ana, l.new, true, "clusterctl schedule create nightly --cron @yearly --connect day.py nightly; "+
		"clusterctl schedule run nightly")
	l.until("RUNNING", "schedule", "show", "ana/nightly")
	l.killLeader()
	l.prints(ana, l.new, true, "clusterctl logs --follow nightly; clusterctl logs --stderr nightly",
		"DAYS 2026-01-01 nightly\n")

	// Bob's script and event log are in the bucket too.
	l.upload("jobs/day.py", addDay)
	l.upload("logs/other", "")
	submit := "clusterctl driver submit --follow --total-executor-cores 1 --spark-version "
	l.prints(bob, l.old, true, submit+l.old.Version+" --conf spark.eventLog.enabled=true --conf "+
		"spark.eventLog.dir=s3a://lake/logs s3a://lake/jobs/day.py cluster", "DAYS 2026-01-01 cluster nightly\n")
	if app := regexp.MustCompile(`completed (app-[\d-]+)`).FindStringSubmatch(l.output.String()); app != nil {
		code, text := l.tenantOf(bob).loaded(l.leader().Master.Web() + "/proxy/" + app[1] + "/api/v1/applications/" +
			app[1] + "/environment")
		if l.output.WriteString(text); code != http.StatusOK || !strings.Contains(text, "bucket.lake.secret.key") {
			l.Errorf("the History Server responds with %d: %.1000s", code, text)
		}
	}

	l.loseWorkerOfServer()
	l.prints(bob, l.new, true, useConnect+"python3 day.py report", "DAYS 2026-01-01 cluster nightly report\n")

	client := strings.Replace(l.blockOf(objectStorePage, "Client mode", "sh"), "report.py",
		"--total-executor-cores 1 day.py", 1)
	l.prints(ana, l.old, false, client, "AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, CATALOG_PASSWORD")
	l.prints(ana, l.old, true, fmt.Sprintf("export AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s CATALOG_PASSWORD="+
		"$(clusterctl run --secret P=analytics/catalog.analytics.catalog_password -- printenv P)\n%s", l.keys.ID,
		l.keys.Secret, client), "DAYS 2026-01-01 cluster nightly report\n")

	l.do(0, "users", "update", "bob", "--remove-group", "analytics")
	bob.Write("outsider.py", outsider)
	l.prints(bob, l.old, false, submitScript+selectCatalog+"day.py lost", catalogDenied)
	l.prints(bob, l.old, false, submitScript+"day.py lost", "analytics is no longer your default")
	l.prints(bob, l.old, true, "clusterctl catalog use --private")
	l.prints(bob, l.old, true, submitScript+"--conf spark.master=local[1] --env AWS_EC2_METADATA_DISABLED=true "+
		"--conf spark.hadoop.fs.s3a.endpoint="+l.store.Endpoint+
		" --conf spark.hadoop.fs.s3a.endpoint.region=us-east-1 outsider.py", "TABLE_OR_VIEW_NOT_FOUND", "VARIABLES []")
	if l.wantInNoFile(l.keys.Secret); strings.Contains(l.output.String(), l.keys.Secret) {
		l.Error("a command or the Spark UI has shown the secret key")
	}
}

// loseWorkerOfServer kills the worker that runs the only Connect server.
func (l *lakeSite) loseWorkerOfServer() {
	servers := l.namedServers()
	i := slices.IndexFunc(l.Workers, func(w *cluster.Worker) bool {
		return len(servers) > 0 && w.ID == servers[0].Worker
	})
	if i < 0 {
		l.Fatalf("no worker has a Connect server: %v", servers)
	}
	l.must(l.Workers[i].Kill())
}

// TestRecipeCatalogMistakes has one catalog for each mistake. None gets as far as its metastore.
func TestRecipeCatalogMistakes(t *testing.T) {
	l := newLakeSite(t, []string{"4.3.0"}, "delta")
	l.must(l.store.Admin.RemoveBucket(l.ctx, "missing"))
	// SeaweedFS has the test's clock, so this server responds as Amazon S3 does to a skewed one.
	listener, err := net.Listen("tcp", net.JoinHostPort(l.site.TestIP(), "0"))
	l.must(err)
	skewed := &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.HandlerFunc(
		func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprint(w, "<Error><Code>RequestTimeTooSkewed</Code><Message>The difference between the request time "+
				"and the current time is too large.</Message></Error>")
		})}}
	skewed.Start()
	defer skewed.Close()
	untrusted := objectstore.Start(t, objectstore.Config{IP: l.site.TestIP(), TLS: true})

	var want []string
	for name, c := range map[string]struct{ variables, flags, cause string }{
		"id":        {"AWS_ACCESS_KEY_ID=unknown", "", "the access key is unknown"},
		"key":       {"AWS_SECRET_ACCESS_KEY=wrong", "", "the secret key is wrong"},
		"bucket":    {"", "--warehouse s3a://missing/a", "the bucket does not exist"},
		"rights":    {"", "--warehouse s3a://pond/a", "the key has no access to the bucket"},
		"endpoint":  {"", "--endpoint https://" + l.site.TestIP() + ":1", "the endpoint is unreachable"},
		"tls":       {"", "--endpoint " + untrusted.Endpoint, "a TLS certificate is not trusted"},
		"clock":     {"", "--endpoint " + skewed.URL, "the clock is wrong"},
		"libraries": {"", "--format iceberg", "libraries are missing"},
	} {
		l.administer(true, fmt.Sprintf("%s clusterctl catalog create %s --group analytics --metastore thrift://%s:1 "+
			"--warehouse s3a://lake/a --endpoint %s --secret AWS_ACCESS_KEY_ID --secret AWS_SECRET_ACCESS_KEY %s",
			c.variables, name, l.site.TestIP(), l.store.Endpoint, c.flags))
		want = append(want, "PROBLEM "+name+" "+c.cause)
	}
	l.administer(false, "set -o pipefail; clusterctl doctor | tr -s ' '", want...)
	t.Log(l.output.String())
}

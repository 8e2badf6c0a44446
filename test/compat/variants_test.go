//go:build realspark

package compat

import (
	"maps"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/released"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"github.com/google/uuid"
)

const upgradeJob = `from pyspark.sql import SparkSession
spark = SparkSession.builder.getOrCreate()
print("RESULT", spark.conf.get("spark.sql.session.timeZone"), spark.conf.get("spark.sql.shuffle.partitions"),
      sum(row[0].endswith("/rates.txt") for row in spark.sql("LIST FILES").collect()))
spark.stop()
`

// The latest release stores a team catalog with a secret, and starts a variant of ana's Spark Connect server for
// it. After the upgrade, her session keeps that server, and jobs and a new session get others with the catalog.
func TestCatalogAndServerVariantSurviveAnUpgrade(t *testing.T) {
	t.Parallel()
	old, current := versions(t, released.Latest())
	connect, err := spark.FindConnectClient()
	scope.Must(t, err)
	properties := maps.Clone(connectProperties)
	properties["spark.firesteel.connect.shareServers"] = "true"
	f := newFixture(t, old, cluster.Config{Masters: 1, Workers: 1, Secure: true, Cores: 6, Memory: 8192,
		Homes: []spark.Release{connect.Server}, MasterArgs: slices.Concat(frequentSnapshots, cluster.ConnectArgs),
		Properties: properties})
	f.startMasters(0)
	f.startWorker(f.Workers[0])
	m := &multiUser{fixture: f, python: connect.Python, session: uuid.NewString(),
		urlSettings: ";spark.firesteel.catalog=lake"}
	m.gateway, err = f.ConnectBalancer(f.ctx)
	f.must(err)
	// No query opens the metastore.
	f.sh(old, `clusterctl users add ana --group staff >ana.sh
		COLOR=blue clusterctl catalog create lake --group staff --metastore thrift://127.0.0.1:1 \
			--format parquet --warehouse "$PWD/lake" --secret COLOR --conf spark.sql.shuffle.partitions=17 \
			--conf 'spark.color=${env.COLOR}'
		`+as("ana", "sh ana.sh"))
	const show = `print(spark.conf.get("spark.sql.shuffle.partitions"), spark.conf.get("stored.by", "nobody"))`
	f.expect(old, m.connect(`spark.conf.set("stored.by", "ana"); `+show), "^17 ana$")
	f.expect(old, "clusterctl connect list", "@lake")
	const servers = "clusterctl driver list --all | grep -i 'connect server' | cut -d' ' -f1"
	server, listings := f.sh(old, servers), map[string]any{}
	for _, command := range []string{"catalog list", "catalog show lake", "secrets list"} {
		listings[command] = f.listing(old, command)
	}

	f.install(current)
	f.must(f.Masters[0].Kill())
	f.startMasters(1)
	f.expect(current, m.connect(show), "^17 ana$")
	f.sh(current, "echo >rates.txt; cat >job.py <<'END'\n"+upgradeJob+"END")
	job := as("ana", "clusterctl driver submit --connect --upload-local --follow --files rates.txt "+
		"--conf spark.firesteel.catalog=lake --conf spark.sql.session.timeZone=Japan --env PYSPARK_PYTHON="+
		connect.Python+" job.py")
	f.expect(current, job, "RESULT Japan 17 1")
	f.reload(f.Workers[0], old, current)
	f.expect(current, job, "RESULT Japan 17 1")
	f.expect(current, m.connect(show), "^17 ana$")
	f.sh(current, "clusterctl masters finish-upgrade")
	f.checkListings(current, listings)
	f.expect(current, "clusterctl settings", "shareServers +true +configured, ignored")
	m.session = uuid.NewString()
	f.expect(current, m.connect(show), "^17 nobody$")
	f.expect(current, "clusterctl connect list", `@lake\+2`)
	f.expect(current, "clusterctl connect list | grep -cF "+server, "^1$")
	f.expect(current, servers+" | wc -l", "^4$") // each job has had its own
	f.noComplaints()
}

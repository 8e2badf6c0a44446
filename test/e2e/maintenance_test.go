//go:build realspark

package e2e

import (
	"context"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
)

// sumUntilStopped repeats a shuffle through Python workers. A single failed task fails it.
const sumUntilStopped = `import os, sys, time
from pyspark import SparkConf, SparkContext
sc = SparkContext(conf=SparkConf().set("spark.cores.max", "1").set("spark.task.maxFailures", "1"))
while True:
    sums = sc.parallelize(range(100), 2).map(lambda n: (n % 2, n)).reduceByKey(lambda a, b: a + b).collect()
    assert sorted(sums) == [(0, 2450), (1, 2500)], sums
    with open("/dev/stdout", "a") as out:
        print("SUMMED", sc.version, file=out)
    if sys.argv[1] == "once" or os.path.exists("stop"):
        break
    time.sleep(3)
sc.stop()
`

// batchLoop submits one driver after the other, until one fails.
const batchLoop = `touch batches
until test -e stop; do
  clusterctl driver submit --upload-local --wait sum.py once
  echo done >>batches
done`

// TestMaintenance follows docs/operations/maintenance.md while a client-mode application and a series of
// cluster-mode drivers are running. None of them may fail.
func TestMaintenance(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	stopSharedSite(t)
	// The archives of the copied home and JDK would replace those that other tests share.
	site := reference.Start(t, reference.Config{Releases: suite.releases, Cores: 6,
		Properties: "spark.firesteel.worker.classData.enabled false\n"})
	f := newFixture(t, site.Cluster)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	f.ctx = ctx
	oldest, newest := suite.releases[0], suite.releases[len(suite.releases)-1]
	run := func(a *reference.Account, script string) string {
		t.Helper()
		out, err := a.Try(ctx, `await() { until eval "$1" >/dev/null 2>&1; do sleep 0.5; done; }; `+script)
		f.must(err)
		return out
	}
	onHost := func(name, script string) {
		t.Helper()
		h := site.Host(name)
		out, err := h.Sudo("root", "env", "OLD="+h.SparkHome(oldest), "NEW="+h.SparkHome(newest), "OPT="+h.Path("/opt"),
			"CONF="+h.Path("/etc/firesteel/worker.conf"), "bash", "-ec", "mkdir -p $OPT; cd $OPT; "+script,
		).CombinedOutput()
		if err != nil {
			t.Fatalf("%s on %s: %v: %s", script, name, err, out)
		}
	}
	restartWorkers := func(change string) {
		for _, w := range site.Workers {
			run(site.Admin, "clusterctl worker drain --wait "+w.ID)
			f.must(w.Term(ctx))
			onHost(w.ID, change)
			f.must(w.Start())
			run(site.Admin, `await 'clusterctl worker list | grep -E "^`+w.ID+` .*ALIVE +[^( ]"'`)
		}
	}
	restartWorkers(`java=$(readlink -f "$(command -v java)"); ln -s ${java%/bin/java} java; ln -s $OLD spark
		printf '%s\n' SPARK_HOMES=$OPT/spark JAVA_HOME=$OPT/java >>$CONF`)

	site.Ana.Write("sum.py", sumUntilStopped)
	site.Bob.Write("sum.py", sumUntilStopped)
	client, err := site.Ana.Start(oldest, useCluster+"exec spark-submit sum.py forever")
	f.must(err)
	batches, err := site.Bob.Start(oldest, batchLoop)
	f.must(err)
	go func() { // a failure ends every wait
		select {
		case <-client.Done():
		case <-batches.Done():
		}
		if _, err := site.Bob.Try(ctx, "test -e stop"); err != nil {
			cancel()
		}
	}()
	defer func() { t.Logf("client:\n%s\nbatches:\n%s", client.Tail(5), batches.Tail(15)) }()
	awaitWholeBatch := func() {
		run(site.Bob.Account, `n=$(wc -l <batches); await 'test $(wc -l <batches) -gt $((n + 1))'`)
	}
	f.said(client, regexp.MustCompile("SUMMED"))

	t.Log("restarting every host, and adding a feature release")
	for _, m := range site.Masters {
		site.Restart(m)
		_, err := site.WaitWhole(ctx)
		f.must(err)
	}
	restartWorkers("echo SPARK_HOMES=$OPT/spark,$NEW >>$CONF")

	t.Log("switching to another patch release, and on one worker to an incomplete JDK")
	patched := oldest.Version[:strings.LastIndex(oldest.Version, ".")] + ".99"
	for _, w := range site.Workers {
		onHost(w.ID, `cp -rs $OLD spark-next; rm -f spark-next/RELEASE; echo Spark `+patched+` >spark-next/RELEASE
			ln -sfn spark-next spark; cp -rs "$(readlink java)" java-next
			for f in bin/java lib/libjli.so lib/server/libjvm.so; do rm java-next/$f; cp java/$f java-next/$f; done`)
	}
	onHost("w2", "mv java-next/lib/server .; ln -sfn java-next java")
	t.Log(run(site.Admin, `await 'clusterctl status | grep "w2.*broken installation.*java -version failed"'
		await 'test $(clusterctl worker list -o wide | grep -cF `+patched+`) = 2'
		clusterctl status; clusterctl worker list -o wide`))
	awaitWholeBatch()

	t.Log("completing the Java upgrade")
	onHost("w2", "mv server java-next/lib")
	onHost("w1", "ln -sfn java-next java")
	run(site.Admin, `await '! clusterctl worker list | grep broken'; clusterctl worker drain --wait w1`)
	run(site.Bob.Account, "touch stop")
	for requested, want := range map[string]string{patched: oldest.Version, newest.Version: newest.Version} {
		out := run(site.Bob.Account, "clusterctl driver submit --upload-local --follow --spark-version "+requested+
			" sum.py once")
		if !strings.Contains(out, "SUMMED "+want) {
			t.Errorf("a driver for Spark %s has not run with the jars of %s:\n%s", requested, want, out)
		}
	}
	run(site.Ana.Account, "touch stop")
	for _, p := range []*proc.Process{client, batches} {
		if code, err := p.Wait(ctx); err != nil || code != 0 {
			t.Errorf("exit code of %s = %d, %v; want 0", p.Name, code, err)
		}
	}
	t.Log(run(site.Admin, "clusterctl driver list --state finished"))
}

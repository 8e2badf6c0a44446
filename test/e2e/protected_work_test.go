//go:build realspark

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// TestProtectedWork has bob ask for the capacity of ana's work that cannot be repeated, on one worker with two cores
// and default settings.
func TestProtectedWork(t *testing.T) {
	stopSharedSite(t)
	site := reference.Start(t, reference.Config{Releases: suite.releases, OneWorker: true})
	run := func(name string, test func(c *neighbors)) {
		t.Run(name, func(t *testing.T) {
			s := onSite(t, site)
			test(&neighbors{team{s.admin, s.admin.tenantOf(site.Ana), s.admin.tenantOf(site.Bob)}, s.exchangeDir()})
		})
	}
	run("command", (*neighbors).commandsRunOnce)
	for _, r := range suite.releases {
		run("barrier "+r.Version, func(c *neighbors) { c.barrierStageCompletes(r) })
	}
	run("notebook", (*neighbors).notebookKeepsItsCache)
	for _, r := range suite.releases {
		run("migration "+r.Version, func(c *neighbors) { c.blocksOutliveTheirExecutors(r) })
		run("full memory "+r.Version, func(c *neighbors) { c.migrationEvictsNothing(r) })
	}
}

// neighbors is a team with a directory through which the test lets ana's programs continue.
type neighbors struct {
	team
	dir string
}

// stepsPrelude defines step(NAME), which waits until the test has created the file NAME.
const stepsPrelude = `
import os, sys, time, uuid
DIR = sys.argv[1]
def step(name):
    while not os.path.exists(f"{DIR}/{name}"):
        time.sleep(0.1)
`

func (c *neighbors) allow(step string) { c.must(os.WriteFile(filepath.Join(c.dir, step), nil, 0o644)) }

// startProgram starts a Python program of ana with a command.
func (c *neighbors) startProgram(r spark.Release, command, program string) *proc.Process {
	c.Helper()
	c.site.Ana.Write("program.py", stepsPrelude+program)
	p, err := c.site.Ana.Start(r, command+" program.py "+c.dir)
	c.must(err)
	return p
}

// appOf returns the ID of a user's application, once there is one.
func (c *neighbors) appOf(user string) (id string) {
	c.Helper()
	c.must(client.Poll(c.ctx, "an application of "+user, func(context.Context) error {
		var list view.AppList
		c.must(json.Unmarshal([]byte(c.do(0, "app", "list", "--user", user, "-o", "json")), &list))
		if len(list.Apps) != 1 {
			return fmt.Errorf("got %d applications", len(list.Apps))
		}
		id = list.Apps[0].ID
		return nil
	}))
	return id
}

// awaitExecutors waits until the active executors of an application have these states and protected work.
func (c *neighbors) awaitExecutors(app string, want ...string) {
	c.Helper()
	c.must(client.Poll(c.ctx, fmt.Sprintf("the executors %q", want), func(context.Context) error {
		var list view.ExecutorList
		c.must(json.Unmarshal([]byte(c.do(0, "app", "executors", "-o", "json", app)), &list))
		var got []string
		for _, e := range list.Executors {
			got = append(got, strings.TrimSpace(e.State+" "+e.ProtectedWork))
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("got %q", got)
		}
		return nil
	}))
}

// wantAdvice checks that explain and the web UI name ana's work to bob.
func (c *neighbors) wantAdvice(work, app string) {
	c.Helper()
	claimant := c.appOf("bob")
	explained := strings.Join(strings.Fields(c.until("clusterctl app kill "+app, "explain", claimant)), " ")
	if !strings.Contains(explained, work) {
		c.Errorf("explain has printed %q, want %q", explained, work)
	}
	if _, page := c.bob.get(c.Masters[0].Web() + "/app/?appId=" + claimant); !strings.Contains(page, work) {
		c.Errorf("the page of bob's application lacks %q:\n%s", work, page)
	}
}

func (c *neighbors) commandsRunOnce() {
	r, ledger := suite.releases[0], filepath.Join(c.dir, "ledger")
	payments := c.ana.background(r, fmt.Sprintf("clusterctl run --each 1..2 --shell -- "+
		"'echo payment {} >>%s; until [ -e %s/done{} ]; do sleep 0.1; done'", ledger, c.dir))
	app := c.appOf("ana")
	c.awaitExecutors(app, "RUNNING a command without retries", "RUNNING a command without retries")
	short := c.bob.background(r, "clusterctl run -- true")
	// The second executor is preempted when the first has outlasted its grace period.
	c.awaitExecutors(app, "DECOMMISSIONED a command without retries", "DECOMMISSIONED a command without retries")
	c.wantAdvice("a command without retries", app)
	c.allow("done1")
	short()
	c.allow("done2")
	payments()
	written, err := os.ReadFile(ledger)
	c.must(err)
	got := slices.Sorted(strings.Lines(string(written)))
	if !slices.Equal(got, []string{"payment 1\n", "payment 2\n"}) {
		c.Errorf("the ledger has %q, want each payment once", got)
	}
}

const submitOnTwoExecutors = useCluster + "exec spark-submit --executor-cores 1 --executor-memory 512m"

// twoExecutorsPrelude defines sc, once both executors have registered.
const twoExecutorsPrelude = `
from pyspark import BarrierTaskContext, SparkContext
sc = SparkContext()
while sc._jsc.sc().getExecutorMemoryStatus().size() < 3:
    time.sleep(0.2)
`

const training = twoExecutorsPrelude + `
def train(rows):
    step("trained")
    BarrierTaskContext.get().barrier()
    yield sum(rows)
print("model", sum(sc.parallelize(range(10), 2).barrier().mapPartitions(train).collect()), flush=True)
`

func (c *neighbors) barrierStageCompletes(r spark.Release) {
	job := c.startProgram(r, submitOnTwoExecutors+" --conf spark.plugins= --conf spark.plugins.defaultList=", training)
	app := c.appOf("ana")
	c.awaitExecutors(app, "RUNNING a barrier stage", "RUNNING a barrier stage")
	short := c.bob.background(r, "clusterctl run -- true")
	c.wantAdvice("is running a barrier stage", app)
	c.awaitExecutors(app, "RUNNING a barrier stage", "RUNNING a barrier stage")
	c.allow("trained")
	c.said(job, regexp.MustCompile(`^model 45$`))
	c.exits(job, 0)
	short()
}

const merging = `
from pyspark.sql import SparkSession
from pyspark.sql.functions import udf
spark = SparkSession.builder.getOrCreate()
path = f"history-{uuid.uuid4()}"
spark.range(0, 100, 1, 1).write.csv(path)
merged = spark.read.csv(path, schema="id long").union(spark.range(100, 110, 1, 1)).cache()
keys = spark.range(0, 20, 1, 1).select(udf(lambda _: str(uuid.uuid4()))("id")).cache()
before = keys.collect()
print("cached", merged.count(), flush=True)
step("overwrite")
merged.write.mode("overwrite").csv(path)
print("saved", spark.read.csv(path).count(), "with the same keys:", keys.collect() == before, flush=True)
step("read")
try:
    print("next cell:", keys.collect(), flush=True)
except Exception as error:
    print("next cell:", " ".join(str(error).split()), flush=True)
`

func (c *neighbors) notebookKeepsItsCache() {
	connect, err := spark.FindConnectClient()
	c.must(err)
	notebook := c.startProgram(connect.Server, `eval "$(clusterctl env --connect)"; exec python3`, merging)
	c.said(notebook, regexp.MustCompile(`^cached 110$`))
	c.until("idle for", "connect", "list")
	c.bob.mustSh(connect.Server, "clusterctl run --cores 2 -- true")
	c.allow("overwrite")
	if got := c.said(notebook, regexp.MustCompile(`^(saved .*)`)); got != "saved 110 with the same keys: True" {
		c.Errorf("the notebook has printed %q, want 110 rows and the same keys", got)
	}

	// The executor's memory would be enough for bob, but the server must not continue without it.
	app := c.appOf("ana")
	c.until("idle for", "connect", "list")
	c.awaitExecutors(app, "RUNNING cached data")
	w := c.workers()[0]
	c.bob.mustSh(connect.Server, fmt.Sprintf("clusterctl run --memory %dm -- true", w.MemoryMB-w.MemoryUsedMB+256))
	c.allow("read")
	const reason = "it was idle, and pending work needed its memory"
	if got := c.said(notebook, regexp.MustCompile(`^next cell: (.*)`)); !strings.Contains(got, reason) {
		c.Errorf("the notebook has printed %q, want the reason %q", got, reason)
	}
	c.exits(notebook, 0)
}

const caching = twoExecutorsPrelude + `
keys = sc.parallelize(range(20), 4).map(lambda _: str(uuid.uuid4())).cache()
checkpoint = sc.parallelize(range(20), 4).map(lambda _: str(uuid.uuid4()))
checkpoint.localCheckpoint()
before = keys.collect(), checkpoint.collect()
print("cached", flush=True)
for name in "held", "migrated":
    step(name)
    print(name, (keys.collect(), checkpoint.collect()) == before, flush=True)
step("drained")
`

// blocksOutliveTheirExecutors decommissions all executors of an application by holding it. The last one has no
// executor to migrate to, like one that has cached a block just before its preemption.
func (c *neighbors) blocksOutliveTheirExecutors(r spark.Release) {
	job := c.startProgram(r, submitOnTwoExecutors+" --total-executor-cores 2", caching)
	c.said(job, regexp.MustCompile(`^cached$`))
	app := c.appOf("ana")
	c.until("cached data", "app", "executors", "-o", "json", app)
	c.do(0, "app", "hold", app)
	c.awaitExecutors(app, "DECOMMISSIONED cached data")
	c.bob.mustSh(r, "clusterctl run --cores 2 -- true")
	c.do(0, "app", "resume", app)
	wantSameBlocks := func(step string) {
		c.allow(step)
		if got := c.said(job, regexp.MustCompile(`^`+step+` (\w+)$`)); got != "True" {
			c.Errorf("%s: the cached keys are the same: %s, want True", step, got)
		}
	}
	wantSameBlocks("held")
	c.must(client.Poll(c.ctx, "the exit of the decommissioned executor", func(context.Context) error {
		if listed := c.do(0, "app", "executors", app); strings.Contains(listed, "DECOMMISSIONED") {
			return fmt.Errorf("got %s", listed)
		}
		return nil
	}))
	wantSameBlocks("migrated")

	c.until("cached data", "app", "executors", "-o", "json", app)
	worker := c.workers()[0].ID
	if listed := c.do(0, "worker", "drain", worker); !strings.Contains(listed, "cached data of "+app) {
		c.Errorf("the drain has printed %q, want the cached data of %s", listed, app)
	}
	c.awaitExecutors(app)
	c.do(0, "worker", "undrain", worker)
	c.allow("drained")
	c.exits(job, 0)
}

// filling caches 150 MiB in memory only. An executor of 512 MiB has about 120 MiB for blocks.
const filling = twoExecutorsPrelude + `
import zlib
def noise(_):
    time.sleep(1)  # so that the executors take turns
    return os.urandom(15 << 20)
cached = [sc.parallelize(range(n), n).map(noise).cache() for n in (4, 6)]
def checksums():
    return [rdd.map(zlib.crc32).collect() for rdd in cached]
before = checksums()
print("cached", checksums() == before, flush=True)
while not os.path.exists(f"{DIR}/compare"):
    sc.parallelize(range(2), 2).foreach(lambda _: time.sleep(1))
print("compared", checksums() == before, flush=True)
`

// migrationEvictsNothing has bob take one of two executors whose blocks do not fit into the memory of one.
func (c *neighbors) migrationEvictsNothing(r spark.Release) {
	job := c.startProgram(r, submitOnTwoExecutors, filling)
	c.said(job, regexp.MustCompile(`^cached True$`))
	c.bob.mustSh(r, "clusterctl run -- true")
	c.allow("compare")
	if got := c.said(job, regexp.MustCompile(`^compared (\w+)$`)); got != "True" {
		c.Errorf("the cached data is the same: %s, want True", got)
	}
	c.exits(job, 0)
}

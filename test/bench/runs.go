package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/test/harness/original"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const (
	// nightlyJobGoal is the time of a scheduled run on its spare, as a part of that of stock spark-submit.
	nightlyJobGoal = 0.5
	// repeatedJobGoal is the same for a job that its user submits again.
	repeatedJobGoal = 0.25
	// pathCheckGoal is the time of a write with the check of shared paths, as a multiple of that without it.
	pathCheckGoal = 1.02
)

// nightlyJob prints when it has its first result.
const nightlyJob = `import time
from pyspark.sql import SparkSession

assert SparkSession.builder.getOrCreate().range(2000).selectExpr("sum(id)").collect()[0][0] == 1999000
print("AT", int(time.time() * 1000))
`

// jobs measures a schedule with a server setting of its own. A run that is requested by hand has no spare.
func (n *notebookBench) jobs() {
	n.site.Ana.Write("job.py", nightlyJob)
	var onSpare, withoutSpare, stock Samples
	for round := range n.Jobs {
		name, due := fmt.Sprint("job", round), time.Now().UTC().Add(2*time.Minute).Truncate(time.Minute)
		n.run(fmt.Sprintf("clusterctl schedule create %s --cron '%d %d * * *' --time-zone UTC --connect "+
			"--conf spark.executor.memory=768m job.py", name, due.Minute(), due.Hour()))
		scope.Must(n.t, sleep(n.t.Context(), time.Until(due)+time.Second))
		onSpare = append(onSpare, n.resultTime(n.run("clusterctl logs --follow "+name)).Sub(due))
		scope.Must(n.t, sleep(n.t.Context(), compilerBacklog)) // its server exits meanwhile
		if n.Original {
			stock = append(stock, n.submitToStock(n.t.Context()))
		}
		began := time.Now()
		withoutSpare = append(withoutSpare, n.resultTime(n.run("clusterctl schedule run --follow "+name)).Sub(began))
		n.run("clusterctl schedule remove " + name)
	}
	n.lines = append(n.lines, onSpare.Line("due time -> first result, on a spare", Bounds{}),
		withoutSpare.Line("request -> first result, without a spare", Bounds{}))
	if n.Original {
		n.lines = append(n.lines, stock.Line("stock spark-submit -> first result", Bounds{}))
	}
	n.compare("scheduled job on a spare", onSpare, stock, nightlyJobGoal)
}

// tableJob prints when it has saved and read a table.
const tableJob = `import time, uuid
from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
table = f"orders_{uuid.uuid4().hex}"
spark.range(2000).selectExpr("id", "id % 5 AS region").coalesce(1).write.saveAsTable(table)
assert spark.table(table).selectExpr("sum(id)").collect()[0][0] == 1999000
print("AT", int(time.time() * 1000))
`

// repeatedJobs measures a job that ana submits again after a pause. Her first job has no spare.
func (n *notebookBench) repeatedJobs() {
	n.site.Ana.Write("job.py", tableJob)
	submit := func() time.Duration {
		began := time.Now()
		return n.resultTime(n.run("clusterctl submit --connect job.py")).Sub(began)
	}
	first := Samples{submit()}
	var repeated, stock Samples
	for range n.Jobs {
		n.awaitSpare()
		if n.Original {
			stock = append(stock, n.submitToStock(n.t.Context()))
		}
		repeated = append(repeated, submit())
	}
	n.lines = append(n.lines, first.Line("first submission -> result", Bounds{}),
		repeated.Line("repeated submission -> result", Bounds{}))
	if n.Original {
		n.lines = append(n.lines, stock.Line("stock spark-submit -> result", Bounds{}))
	}
	n.compare("repeated submission", repeated, stock, repeatedJobGoal)
}

// resultTime returns the time that a job has printed.
func (n *notebookBench) resultTime(output string) time.Time {
	_, printed, _ := strings.Cut(output, "AT ")
	printed, _, _ = strings.Cut(printed, "\n")
	at, err := strconv.ParseInt(strings.TrimSpace(printed), 10, 64)
	scope.Must(n.t, err)
	return time.UnixMilli(at)
}

// submitToStock returns the time to the result of job.py on Spark's own daemons, which are already running.
func (n *notebookBench) submitToStock(ctx context.Context) (took time.Duration) {
	scope.Must(n.t, n.withOriginal(ctx, original.Config{Workers: 1}, func(o *original.Cluster) error {
		env, err := spark.Environment(o.Run.Dir)
		if err != nil {
			return err
		}
		began := time.Now()
		job, err := o.Run.Start(proc.Config{Name: "job", Dir: o.Run.Dir,
			Path: filepath.Join(n.Release.Home, "bin", "spark-submit"),
			Args: []string{"--master", o.URL(), "--conf", "spark.driver.host=127.0.0.1",
				"--conf", "spark.sql.catalogImplementation=hive",
				filepath.Join(n.site.Ana.Home(), "job.py")},
			Env: append(append(env, n.Release.Env()...), "PYSPARK_PYTHON="+n.client.Python)})
		if err != nil {
			return err
		}
		if code, err := job.Wait(ctx); code != 0 || err != nil {
			return errors.Join(err, errors.New(job.Tail(30)))
		}
		took = n.resultTime(job.Tail(100)).Sub(began)
		return nil
	}))
	return took
}

// alternatingWrites times writes of 1,000 tasks. The order changes in each round, because the JVMs keep getting faster.
const alternatingWrites = `import sys, time
from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
for round in range(-1, int(sys.argv[2])):
    for check in sorted(["true", "false"], reverse=round % 2):
        spark.conf.set("spark.firesteel.checkSharedPaths", check)
        began = time.time()
        spark.range(0, 1000, 1, 1000).write.parquet(f"{sys.argv[1]}/{round}-{check}")
        print(check if round >= 0 else "warm-up", f"{time.time() - began:.3f}s")
`

// pathCheck measures what the check of shared paths adds to a write, in one application on two hosts.
func (n *notebookBench) pathCheck() {
	n.site.Ana.Write("writes.py", alternatingWrites)
	dir := n.site.Shared() + "/firesteel/groups/" + reference.Group
	times := timesByLabel(n.run(fmt.Sprint("clusterctl submit writes.py ", dir, " ", 2*n.Jobs)))
	with, without := times["true"], times["false"]
	n.lines = append(n.lines, with.Line("with the check", Bounds{}), without.Line("without it", Bounds{}),
		Most("with the check against without it (medians)", "ratio", "x", ms(with.Median())/ms(without.Median()),
			pathCheckGoal, len(with)))
}

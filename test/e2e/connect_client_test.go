//go:build realspark

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// salesNotebook saves a table, and counts its rows again when the file "appended" exists.
const salesNotebook = withSession + `import os, time
spark.range(100).write.saveAsTable("sales")
print("SAVED", flush=True)
while not os.path.exists("appended"):
    time.sleep(0.05)
print("ROWS", spark.table("sales").count(), flush=True)
`

const appendSales = withSession + `import os, sys, helper, shop.clean, tiny
from pyspark.sql.functions import udf
spark.range(5).write.mode("append").saveAsTable("sales")
names = udf(lambda _: shop.clean.join(helper.name(), tiny.VALUE))
name = spark.range(0, 1, 1, 1).select(names("id")).first()[0]
def copy(batch, _):
    import helper, shop.clean
    batch.sparkSession.sql(f"CREATE GLOBAL TEMP VIEW batch AS VALUES '{shop.clean.join(helper.name(), 'batch')}'")
batches = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 1).load()
batches.writeStream.foreachBatch(copy).trigger(once=True).start().awaitTermination()
assert spark.table("global_temp.batch").first()[0] == "module batch"
print("JOB", spark.table("sales").count(), sys.argv[1:], os.environ["REGION"], name,
      spark.conf.get("spark.sql.shuffle.partitions"), spark.conf.get("spark.executor.memory"))
`

// readEnvironment prints variables of an executor, and the size of the notebook's table.
const readEnvironment = withSession + `import os
from pyspark.sql.functions import udf
probe = udf(lambda _: f"{os.environ['MODE']} {len(os.environ['KEY'])}")
print("ENVIRONMENT", spark.range(0, 1, 1, 1).select(probe("id")).first()[0], spark.table("sales").count())
`

// endlessQuery has a task that locks the file "lock" in a directory. It makes another call after the file "proceed".
const endlessQuery = withSession + `import fcntl, os, sys, threading, time
from pyspark.sql.functions import udf
def hold(_, dir=sys.argv[1]):
    with open(dir + "/lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        os.chmod(lock.name, 0o644)
        os.mkdir(dir + "/locked")
        time.sleep(3600)
query = threading.Thread(target=spark.range(0, 1, 1, 1).select(udf(hold)("id")).collect)
query.start()
spark.conf.set("spark.shop.mode", "script")
while not os.path.exists(sys.argv[1] + "/proceed"):
    time.sleep(0.05)
later = spark.newSession()
print("CONNECTED", spark.sql("SHOW TABLES").collect()[0].tableName, query.is_alive(), spark.conf.get("spark.shop.mode"),
      later.conf.get("spark.shop.mode"), sum(row[0].endswith("/late.txt") for row in later.sql("LIST FILES").collect()))
query.join()
`

// connectRelease returns the Spark release of Connect servers.
func (u *tenant) connectRelease() spark.Release {
	u.Helper()
	connect, err := spark.FindConnectClient()
	u.must(err)
	return connect.Server
}

// connectJob submits a script with --connect on the reference deployment, and returns its driver's ID and the
// output of clusterctl.
func (u *tenant) connectJob(script, flags, args string) (id, output string) {
	u.Helper()
	u.login.Write("job.py", script)
	output, _ = u.sh(u.connectRelease(), "clusterctl driver submit --connect --upload-local "+flags+" job.py "+args)
	if id = driverID.FindString(output); id == "" {
		u.Fatalf("no driver was submitted:\n%s", output)
	}
	return id, output
}

// TestConnectJobs: jobs with --connect extend an open notebook's table with their own settings, report their
// exception, and outlast a failover and a reload of their worker. A kill cancels the query.
func TestConnectJobs(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	s := onSharedReference(t)
	ana := s.admin.tenantOf(s.site.Ana)
	release := ana.connectRelease()

	id, _ := ana.connectJob(withSession+"spark.table('sales').count()\n", "--wait --total-executor-cores 1", "")
	ana.wantFailure(release, id, "TABLE_OR_VIEW_NOT_FOUND")

	ana.login.Write("notebook.py", salesNotebook)
	notebook, err := ana.login.Start(release, `eval "$(clusterctl env --connect)"; exec python3 notebook.py`)
	s.must(err)
	s.said(notebook, regexp.MustCompile(`^SAVED$`))
	ana.login.Write("helper.py", "def name():\n    return 'module'\n")
	ana.mustSh(release, `mkdir shop; touch shop/__init__.py; echo 'def join(a, b): return a + " " + b' >shop/clean.py`)
	wheels := s.exchangeDir()
	s.writeWheel(wheels)
	began := time.Now()
	id, _ = ana.connectJob(appendSales, "--wait --py-files helper.py,shop,"+wheels+"/tiny-1.0-py3-none-any.whl "+
		"--env REGION=eu --executor-memory 3g --conf spark.sql.shuffle.partitions=7", "--date 2026-12-28")
	t.Logf("the job took %.1f s", time.Since(began).Seconds())
	logs := ana.mustSh(release, "clusterctl logs "+id+"; clusterctl logs --stderr "+id)
	const appended = "JOB 105 ['--date', '2026-12-28'] eu module from the wheel 7 3g"
	if !strings.Contains(logs, appended) || strings.Contains(logs, "fs-run-") {
		t.Errorf("want %q and no token in the logs:\n%s", appended, logs)
	}
	secret, _ := ana.setSecret("key")
	id, out := ana.connectJob(readEnvironment, "--follow --conf spark.executorEnv.MODE=fast --secret KEY=key", "")
	if want := fmt.Sprintf("ENVIRONMENT fast %d 105", len(secret)); !strings.Contains(out, want) {
		t.Errorf("want %s to print %q beside the notebook:\n%s", id, want, out)
	}
	id, _ = ana.connectJob("import sys\nsys.exit('no rows for today')\n", "--wait", "")
	ana.wantFailure(release, id, "no rows for today")
	classic := ana.failing(release, "exit.py", []byte("raise SystemExit('no input')\n"), "--wait", "")
	s.admin.until("exit code 1: last output: no input", "driver", "show", classic)
	ana.login.Write("appended", "")
	s.said(notebook, regexp.MustCompile(`^ROWS 105$`))
	<-notebook.Done()

	dir := s.exchangeDir()
	ana.login.Write("late.txt", strings.Repeat("several chunks\n", 50_000))
	id, _ = ana.connectJob(endlessQuery, "--conf spark.shop.mode=submitted --files late.txt", dir)
	s.must(client.Poll(s.ctx, "the task", func(context.Context) error {
		_, err := os.Stat(filepath.Join(dir, "locked"))
		return err
	}))
	s.failover()
	s.admin.do(0, "worker", "reload", "--all")
	s.must(os.WriteFile(filepath.Join(dir, "proceed"), nil, 0o644))
	s.admin.until("CONNECTED sales True script submitted 2", "logs", id)
	lock, err := os.Open(filepath.Join(dir, "lock"))
	s.must(err)
	defer lock.Close()
	tryLock := func(context.Context) error { return syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }
	if tryLock(s.ctx) == nil {
		t.Fatal("the task has ended before the kill")
	}
	s.admin.until("running "+id, "connect", "list")
	s.admin.until("Its queries run on the Spark Connect server ana/default", "explain", id)
	s.failover() // the new leader's gateway gets no call from the job
	ana.mustSh(release, "clusterctl driver kill "+id)
	soon, cancel := context.WithTimeout(s.ctx, time.Minute) // Spark abandons a query after five
	defer cancel()
	s.must(client.Poll(soon, "the end of the task", tryLock))
	s.admin.until("KILLED", "driver", "show", id)
	var job view.Driver
	s.must(json.Unmarshal([]byte(s.admin.do(0, "driver", "show", "-o", "json", id)), &job))
	s.admin.until("the job that the server was started for has ended", "driver", "show", job.ServerID)
}

//go:build realspark && recipes

package e2e

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/pythons"
	"github.com/firesteel/firesteel/test/harness/reference"
)

// appendingJob lets Python decide whether Spark appends. It also keeps a table.
const appendingJob = withSession + `import os
mode = "append" if os.path.exists("output/sales") else "overwrite"
spark.read.text("day.txt").write.mode(mode).text("output/sales")
spark.read.text("day.txt").write.mode("append").saveAsTable("days")
print("RESULT", mode, *sorted(row[0] for row in spark.table("days").collect()))
print("FILES", *sorted(name for name in os.listdir() if not name.startswith(".") and name != "__pycache__"))
`

// streamingJob copies new input through a checkpoint and foreachBatch. Spark follows a link, and skips a hidden file.
const streamingJob = withSession + `import glob, os, pathlib
pathlib.Path("inbox/.unfinished").write_text("hidden")
def save(batch, _):
    batch.write.mode("append").text("copied")
stream = spark.readStream.text("inbox").writeStream.foreachBatch(save).option("checkpointLocation", "checkpoint")
stream.trigger(availableNow=True).start().awaitTermination()
lines = [line for name in glob.glob("copied/part-*") for line in open(name).read().split()]
print("STREAMED", *sorted(lines), os.path.isdir("checkpoint/commits"))
`

func TestConnectJobHasOneBaseForRelativePaths(t *testing.T) {
	l := startProjectLaptop(t, reference.Config{})
	l.ana.Output("rm -r etl/*; touch etl/requirements.txt")
	l.ana.Write("etl/load.py", appendingJob)
	const run, files = "; clusterctl schedule run --follow load", "FILES day.txt load.py output requirements.txt\n"
	l.expect("echo mon >day.txt; clusterctl schedule create load --cron '0 0 29 2 *' --project . --connect "+
		"load.py"+run, "RESULT overwrite mon\n", files)
	for _, next := range []struct{ day, table string }{{"tue", "mon tue"}, {"wed", "mon tue wed"}} {
		l.expect("echo "+next.day+" >day.txt; clusterctl schedule update load --project . load.py"+run,
			"RESULT append "+next.table+"\n", files)
	}
	l.expect("cd $(mktemp -d); clusterctl storage cp -r storage:~/@jobs/schedule-load/output .; "+
		"echo GOT $(sort output/sales/part-*)", "GOT mon tue wed\n")
	l.expect("clusterctl storage ls storage:~/default", "metastore_db", "spark-warehouse")

	l.ana.Write("etl/stream.py", streamingJob)
	const stream = "; clusterctl submit --project . --connect --job-dir stream stream.py"
	l.expect("mkdir inbox; ln -s ../day.txt inbox/linked.txt"+stream, "STREAMED wed True\n")
	l.expect("echo thu >inbox/new.txt"+stream, "STREAMED thu wed True\n")

	l.expect("cp stream.py renamed.py; ! clusterctl submit --project . --connect renamed.py", "Checkpoint moved",
		"/@jobs/stream/checkpoint")
	l.expect("echo inbox/late.txt >.gitignore; echo fri >inbox/late.txt; ! clusterctl submit --project . --connect "+
		"--job-dir stream stream.py", "undecided data files", `include = ["/inbox/late.txt"]`)
	l.ana.Write("etl/pyproject.toml", "[tool.firesteel]\ninclude = ['/inbox/late.txt']\n")
	l.expect("true"+stream, "STREAMED fri thu wed True\n")

	// A catalog's relative warehouse would move with the base, and so would its tables.
	l.expect("! clusterctl submit --project . --connect --conf spark.sql.catalog.lake.warehouse=lake load.py",
		"Relative warehouse in a job: with spark.sql.catalog.lake.warehouse=lake")
}

// editingNotebook makes a number of edits, and stops its session once a file exists.
const editingNotebook = `import firesteel, os, pathlib, sys, time
from pyspark.sql.functions import udf
def version(_):
    import rules
    return f"{rules.VERSION} {os.path.getsize(os.environ['FIRESTEEL_PROJECT'] + '/table.bin')}"
def query(function):
    return spark.range(0, 1, 1, 1).selectExpr(function + "(id)").first()[0]
seconds = []
for edit in range(int(sys.argv[1])):
    began = time.monotonic()
    pathlib.Path("rules.py").write_text(f"VERSION = {edit}")
    spark = firesteel.session()
    spark.udf.register(f"f{edit}", udf(version))
    assert query(f"f{edit}") == f"{edit} 20000000"
    seconds.append(round(time.monotonic() - began, 1))
print("SECONDS", *seconds, flush=True)
pathlib.Path.home().joinpath("edited").touch()
while len(sys.argv) > 2 and not os.path.exists(sys.argv[2]):
    query("abs")  # keeps the executor
    time.sleep(1)
assert query("f0") == f"{edit} 20000000"
spark.stop()
`

// projectMB returns the size of the copies of editingNotebook's project on the workers.
func projectMB(site *reference.Deployment) (total int64) {
	for _, name := range []string{"w1", "w2"} {
		for _, dir := range []string{"/var", "/tmp"} {
			_ = filepath.WalkDir(site.Host(name).Outside(dir), func(_ string, entry fs.DirEntry, err error) error {
				if err != nil { // the cleanup runs meanwhile
					return nil
				}
				isCopy := entry.Name() == "table.bin" || strings.HasSuffix(entry.Name(), "_cache") ||
					strings.HasPrefix(entry.Name(), "firesteel-project-")
				if info, err := entry.Info(); isCopy && err == nil && info.Mode().IsRegular() {
					total += info.Size()
				}
				return nil
			})
		}
	}
	return total / 1e6
}

func TestClosedSessionLeavesNoCopiesOfItsProject(t *testing.T) {
	stopSharedSite(t)
	site := reference.Start(t, reference.Config{Releases: suite.releases})
	site.UseMirrors(pythons.Find(t))
	ana := site.Ana
	ana.Write("notebook.py", editingNotebook)
	ana.Output("mkdir open; cd open; cp ../notebook.py .; touch requirements.txt; " +
		"head -c 20000000 /dev/urandom >table.bin; cp -r . ../closed; echo >../closed/other.txt")
	awaitMB := func(limit int64) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); projectMB(site) > limit; time.Sleep(time.Second) {
			if time.Now().After(deadline) {
				t.Fatalf("the workers have %d MB of projects, want at most %d", projectMB(site), limit)
			}
		}
	}

	stillOpen := make(chan error, 1)
	go func() {
		out, err := ana.Try(t.Context(), reference.InVenv+"cd open; python notebook.py 1 ~/done 2>&1 || "+
			"{ touch ~/edited; false; }")
		if err != nil {
			err = fmt.Errorf("%w\n%s", err, out)
		}
		stillOpen <- err
	}()
	ana.Output("until [ -e edited ]; do sleep 0.2; done")
	ofOneEdit := projectMB(site)
	if ofOneEdit < 60 {
		t.Errorf("an open session has %d MB, want at least three copies of its project", ofOneEdit)
	}
	out := ana.Output(reference.InVenv + "cd closed; python notebook.py 10")
	t.Logf("one edit has %d MB, and all have %d MB at stop(); %s", ofOneEdit, projectMB(site), out)
	const onFurtherExecutors = 2 * 61 // on which the open session may have run since
	awaitMB(ofOneEdit + onFurtherExecutors)
	ana.Output("touch done")
	if err := <-stillOpen; err != nil {
		t.Fatalf("the open session has failed: %v", err)
	}
	awaitMB(0)
}

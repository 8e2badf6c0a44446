//go:build realspark && recipes

package e2e

import (
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
)

// ownDirScripts are the files of TestConnectJobsKeepOutOfTheNotebookDirectory.
var ownDirScripts = map[string]string{
	// clean.py removes what a laptop would have, before and after it uses a table.
	"clean.py": `import shutil, subprocess, sys
def clean():
    for leftover in ("spark-warehouse", "metastore_db"):
        shutil.rmtree(leftover, ignore_errors=True)
    subprocess.run("rm -rf spark-warehouse/* metastore_db/* metastore_db.lock 2>/dev/null", shell=True)
clean()
` + withSession + `spark.range(100).coalesce(1).write.mode("append").saveAsTable("customers")
clean()
print("RESULT", spark.table("customers").count())
`,
	// share.py hides its paths from the check of the script's text.
	"share.py": withSession + `import sys
paths = dict(zip(["input", "output", "all"], "sales.txt exports/days .".split()))
for step in sys.argv[1:]:
    try:
        if step == "read":
            print("READ", *(row[0] for row in spark.read.text(paths["input"]).collect()))
        elif step == "append":
            spark.sql("SELECT 'day'").write.mode("append").text(paths["output"])
            print("DAYS", spark.read.text(paths["output"]).count())
        elif step == "stream":
            rows = spark.readStream.text(paths["input"] + "*").writeStream.trigger(availableNow=True)
            rows.start(paths["output"] + "2", "text", checkpointLocation="state").awaitTermination()
        elif step == "follow":
            spark.readStream.text(paths["input"] + "*").writeStream.format("noop").trigger(availableNow=True).start()
        elif step == "partition":
            spark.sql("SELECT 'day'").write.text(paths["output"] + "/day=3")
        else:
            spark.range(1).write.mode("overwrite").parquet(paths["all"])
    except BaseException as error:
        print("FAILED", step, isinstance(error, Exception), str(error).splitlines()[0])
`,
	"position.py": `import sys
from pathlib import Path
position = Path("last_id.txt")
done = int(position.read_text()) if position.exists() else 0
position.write_text(sys.argv[1])
print("LOADED", int(sys.argv[1]) - done)
`,
}

func TestConnectJobsKeepOutOfTheNotebookDirectory(t *testing.T) {
	l := startProjectLaptop(t, reference.Config{})
	for name, text := range ownDirScripts {
		l.ana.Write("etl/"+name, text)
	}
	const fresh, shared = "clusterctl submit --connect ", "clusterctl submit --connect --job-dir @notebook "
	l.expect(shared+"clean.py", "RESULT 100\n") // it creates the catalog
	l.expect(fresh+"clean.py", "RESULT 200\n", "/@runs/")

	l.expect("echo sold >../sales.txt; clusterctl storage cp ../sales.txt storage:~/default/")
	l.expect(shared+"share.py read append stream overwrite append", "READ sold\n", "DAYS 1\n", "DAYS 2\n",
		"Tables in the overwritten directory")
	const onlyThere = " False Path only in the notebook directory: this job has a fresh directory, which lacks "
	l.expect(fresh+"share.py read append stream follow partition", "FAILED read"+onlyThere+`"sales.txt"`,
		"FAILED follow"+onlyThere+`"sales.txt*"`, "FAILED partition"+onlyThere+`"exports/days"`,
		"FAILED append"+onlyThere+`"exports/days"`, "FAILED stream"+onlyThere+`"state/offsets"`, "--job-dir @notebook")
	l.expect("! "+shared+"--files ../sales.txt share.py", "cannot have --project, --files or --archives")
	l.expect("! clusterctl submit --job-dir @notebook share.py", "requires --connect")

	l.expect(shared+"position.py 70", "LOADED 70\n")
	l.expect("! "+fresh+"position.py 80", `which lacks "last_id.txt"`)
	for _, c := range []struct{ name, first, second string }{{"orders", "1000", "1003"}, {"refunds", "5", "8"}} {
		run := "; clusterctl schedule run --follow " + c.name
		create := "clusterctl schedule create " + c.name + " --replace --cron '0 0 29 2 *' --connect position.py "
		l.expect(create+c.first+run, "LOADED "+c.first+"\n")
		l.expect(create+c.second+run, "LOADED 3\n")
	}
}

// movingJob uses its project's settings in a task, and then a relative path from another directory.
const movingJob = `import os, sys, prices
with open("attempts", "a") as file:
    file.write("x")
start = os.getcwd()
os.chdir("data")
` + withSession + `from pyspark.sql.functions import udf
print("GROSS", prices.gross(100), spark.range(100, 101, 1, 1).select(udf(prices.in_task)("id")).first()[0])
spark.sql("SELECT 'a'").write.mode("append").text(os.path.abspath("history"))
os.chdir(start)
open(f"data/{sys.argv[1]}.new", "w").close()
listed = udf(lambda _: " ".join(sorted(name for name in os.listdir("data") if name.endswith(".new"))))
print("ADDED", spark.range(0, 1, 1, 1).select(listed("id")).first()[0])
print("DAYS", spark.read.text("data/history").count(), os.path.exists("data/scratch"), open("attempts").read())
os.chdir("data")
try:
    spark.readStream.format("rate").load().writeStream.format("noop").start(checkpointLocation="state")
except BaseException as error:
    print("CHECKPOINT", str(error)[:50])
try:
    if sys.argv[1] == "write":
        spark.sql("SELECT 'b'").write.mode("overwrite").text("history")
    else:
        spark.readStream.text("history/*").writeStream.format("noop").trigger(availableNow=True).start()
except Exception:
    print("CAUGHT")
`

const pricesModule = `import configparser, os
config = configparser.ConfigParser()
config.read("conf/settings.ini")
def gross(net):
    return net * (100 + config.getint("prices", "vat", fallback=0)) // 100
def in_task(net):
    open("data/scratch", "w").close()
    return f"{gross(net)} {'/@jobs/' in __file__}"
`

func TestTasksFindTheProjectAndSparkRejectsPathsAfterChdir(t *testing.T) {
	l := startProjectLaptop(t, reference.Config{})
	l.ana.Write("etl/move.py", movingJob)
	l.ana.Write("etl/prices.py", pricesModule)
	l.ana.Output("mkdir etl/conf")
	for name, flag := range map[string]string{"classic": "", "client": "--connect"} {
		run := func(vat, use string) string {
			return "printf '[prices]\\nvat = " + vat + "' >conf/settings.ini; clusterctl schedule create " + name +
				" --replace --cron '0 0 29 2 *' --retries 2 --retry-delay 1s --project . " + flag + " move.py " + use +
				"; ! clusterctl schedule run --follow " + name
		}
		const failure = "Relative path has two locations: "
		l.expect(run("19", "write"), "GROSS 119 119 True\n", "ADDED write.new\n", "DAYS 1 False x\n",
			"CHECKPOINT "+failure+`"state`, failure+`"history" is rejected`)
		l.expect(run("7", "stream"), "GROSS 107 107 True\n", "ADDED stream.new write.new\n", "DAYS 2 False xx\n",
			failure+`"history/*" is rejected`)
	}
}

//go:build realspark && recipes

package e2e

import (
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/pythons"
	"github.com/firesteel/firesteel/test/harness/reference"
)

// incrementalJob passes files between the script, a UDF and Spark, by relative paths and below __file__.
const incrementalJob = withSession + `import os, pathlib, rules
from pyspark.sql.functions import udf
root = pathlib.Path(__file__).resolve().parent
assert root == pathlib.Path.cwd(), root
last = pathlib.Path("state/last_id")
last.write_text(str(int(last.read_text()) + 1))
base = f"{root}/" if "SPARK_REMOTE" in os.environ else ""
def label(value):
    pathlib.Path("stray.txt").touch()
    return rules.label(value)
rows = spark.read.text(base + "data").select(udf(label)("value"))
rows.write.mode("append").text(str(root / "gold"))
print("RESULT", *sorted(row[0] for row in spark.read.text(base + "gold").collect()))
`

const rulesModule = `import pathlib
def label(value):
    return value + "-old-" + (pathlib.Path(__file__).parent / "state/last_id").read_text().strip()
`

const localMasterJob = `import pathlib, rules
from pyspark.sql import SparkSession
spark = SparkSession.builder.master("local[*]").getOrCreate()
spark.sparkContext.textFile("data", 1).map(rules.label).saveAsTextFile(str(pathlib.Path(__file__).parent / "gold"))
`

// projectLaptop is ana's laptop with the project of incrementalJob.
type projectLaptop struct {
	t   *testing.T
	ana *reference.User
}

// startProjectLaptop gives each worker one core, so that a driver's executor is on the other host.
func startProjectLaptop(t *testing.T, cfg reference.Config) projectLaptop {
	stopSharedSite(t)
	cfg.Releases, cfg.Cores = suite.releases, 1
	site := reference.Start(t, cfg)
	site.UseMirrors(pythons.Find(t))
	site.Ana.Output("mkdir -p etl/data etl/state; cd etl; echo a >data/in.txt; echo 0 >state/last_id; " +
		"touch requirements.txt")
	site.Ana.Write("etl/etl.py", incrementalJob)
	site.Ana.Write("etl/rules.py", rulesModule)
	site.Ana.Write("etl/local.py", localMasterJob)
	return projectLaptop{t: t, ana: site.Ana}
}

func (l projectLaptop) expect(script string, texts ...string) string {
	l.t.Helper()
	out := l.ana.Output(". venv/bin/activate; cd etl; { "+script+"; } 2>&1") + "\n"
	for _, want := range texts {
		if !strings.Contains(out, want) {
			l.t.Fatalf("%s: want %q in:\n%s", script, want, out)
		}
	}
	return out
}

// expectDownload runs the command at the end of a job's log, and checks the directories and rows that it gets.
func (l projectLaptop) expectDownload(log, want string) {
	l.t.Helper()
	command := regexp.MustCompile(`clusterctl storage cp .*`).FindString(log)
	if command == "" {
		l.t.Fatalf("download command not found in:\n%s", log)
	}
	l.expect("cd $(mktemp -d); "+command+"; cd *; echo GOT $(find * -type f | cut -d/ -f1 | uniq; cat gold/part*)",
		"GOT "+want+"\n")
}

func TestJobDirectory(t *testing.T) {
	l := startProjectLaptop(t, reference.Config{})
	log := l.expect("clusterctl submit --project . etl.py", "RESULT a-old-1\n")
	if strings.Contains(log, "Local master") {
		t.Errorf("a job with executors is warned of a local master:\n%s", log)
	}
	l.expectDownload(log, "gold state a-old-1")

	const run = "clusterctl schedule run --follow etl"
	l.expect("clusterctl schedule create etl --cron '0 0 29 2 *' --project . etl.py; "+run, "RESULT a-old-1\n")
	l.expect("clusterctl schedule update etl etl.py", "only the script is replaced")
	l.expect("sed -i s/old/new/ rules.py; echo b >data/in.txt; echo 7 >state/last_id; "+
		"clusterctl schedule update etl --project . etl.py; "+run, "RESULT a-old-1 b-new-2\n",
		"in the job directory: state/last_id\n")

	// The upload precedes the server whose directory it goes to.
	l.expect("printf 'n\\n3\\n4\\n' >../sales.csv; clusterctl storage cp ../sales.csv storage:~/default/")
	log = l.expect("clusterctl submit --project . --connect --job-dir schedule-etl etl.py",
		"RESULT a-old-1 b-new-2 b-new-3\n")
	if strings.Contains(log, "Settings not applied") {
		t.Errorf("the job directory is treated as a setting of the server:\n%s", log)
	}
	l.expect("clusterctl schedule update etl --connect --job-dir fresh; "+run, "RESULT b-new-8\n",
		"The next run of this schedule will not see")
	l.ana.Write("notebook.py", `import firesteel
spark = firesteel.session()
print("RESULT", *(row.n for row in spark.read.csv("sales.csv", header=True).collect()))
spark.stop()`)
	l.expect("cd; python notebook.py", "RESULT 3 4\n")
}

func TestJobDirectoryWithoutSharedStorage(t *testing.T) {
	l := startProjectLaptop(t, reference.Config{NoStorage: true})
	l.expectDownload(l.expect("clusterctl submit --project . local.py", "set its master to local[*]",
		"only on the disk of"), "gold a-old-0")
	l.ana.Write("etl/udf.py", withSession+`import rules
print("RESULT", *spark.sparkContext.parallelize("b", 1).map(rules.label).collect())`)
	l.expect("clusterctl submit --project . udf.py", "RESULT b-old-0\n", "Cleanup deletes what tasks write there")
	l.expect("! clusterctl submit --project . --job-dir etl etl.py", "job directory not available: no shared storage")
	l.expect("! clusterctl submit --project . --job-dir ../etl etl.py", "--job-dir must be a name")
}

// newInputJob loads the files that are newer than its last run, and saves a report below ~ through Spark.
const newInputJob = withSession + `import datetime, os, pathlib, zoneinfo
mark = pathlib.Path("~/mark").expanduser()
since = mark.read_text() if mark.exists() else "2001-01-01T00:00:00"
zone = zoneinfo.ZoneInfo(spark.conf.get("spark.sql.session.timeZone"))
mark.write_text(datetime.datetime.now(zone).strftime("%Y-%m-%dT%H:%M:%S"))
rows = spark.read.option("modifiedAfter", since).text("data")
rows.write.mode("append").text(os.path.expanduser("~/gold"))
print("RESULT", *sorted(row[0] for row in spark.read.text(os.path.expanduser("~/gold")).collect()))
`

// timesNotebook prints the time that a UDF finds for a file of the project, before and after a touch.
const timesNotebook = `import os, firesteel
from pyspark.sql.functions import udf
seen = []
for modified in (1700000000_250000000, 1710000000_500000000):
    os.utime("data/in.txt", ns=(modified, modified))
    spark = firesteel.session()
    time_of = udf(lambda _: str(os.stat(os.environ["FIRESTEEL_PROJECT"] + "/data/in.txt").st_mtime_ns))
    seen.append(spark.range(1).select(time_of("id")).first()[0])
print("RESULT", *seen)
spark.stop()
`

func TestSparkSeesTheLaptopsTimes(t *testing.T) {
	l := startProjectLaptop(t, reference.Config{})
	l.ana.Write("etl/load.py", newInputJob)
	l.ana.Write("etl/notebook.py", timesNotebook)
	const submit = "clusterctl submit --project . --job-dir load load.py"
	l.expect("touch -d '1 day ago' data/in.txt; "+submit, "RESULT a\n")
	l.expect("echo b >data/new.txt; echo c >data/old.txt; touch -d '2 days ago' data/old.txt; "+submit, "RESULT a b\n")
	l.expect("clusterctl storage ls storage:~/@jobs/load/.home/gold", "part-")
	l.expect("python notebook.py", "RESULT 1700000000250000000 1710000000500000000\n")
}

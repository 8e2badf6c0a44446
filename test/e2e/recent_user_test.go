//go:build realspark

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// siteListener is a site's jar, which a wildcard in spark.jars names.
const siteListener = `import org.apache.spark.scheduler.*;
import org.apache.spark.sql.execution.QueryExecution;
public class Site extends SparkListener implements org.apache.spark.sql.util.QueryExecutionListener {
  public static int rate() { return RATE; }
  public void onJobStart(SparkListenerJobStart job) { System.out.println("SITE SAW job"); }
  public void onSuccess(String name, QueryExecution query, long nanos) { System.out.println("SITE SAW query"); }
  public void onFailure(String name, QueryExecution query, Exception error) {}
}`

// firstFunction prints whether the Python process of its first function is older than its session, and the files that
// the function finds. It then checks that the session's artifacts work.
const firstFunction = `import glob, os, time
from pyspark.sql import SparkSession
from pyspark.sql.functions import pandas_udf, udf

began = time.clock_gettime(time.CLOCK_BOOTTIME)
spark = SparkSession.builder.getOrCreate()

@pandas_udf("string")
def describe(ids):
    started = int(open("/proc/self/stat").read().rpartition(")")[2].split()[19]) / os.sysconf("SC_CLK_TCK")
    return ids.map(lambda _: f"{'ready' if started < began else 'new'} {glob.glob('*')}")

print(spark.range(0, 1, 1, 1).select(describe("id")).first()[0])
with open("added.py", "w") as file:
    file.write("RATE = 7")
spark.addArtifact("added.py", pyfile=True)
assert spark.range(0, 1, 1, 1).select(udf(lambda _: __import__("added").RATE, "int")("id")).first()[0] == 7
`

// TestSpareOfARecentUser: clusterctl env --connect starts a spare, whose warm-up leaves nothing that its user can see.
// It yields, and is not assigned after a change of the worker's configuration or of the site's jar.
func TestSpareOfARecentUser(t *testing.T) {
	s := onReference(t, 2)
	ana := s.site.Ana
	release := s.admin.tenantOf(ana).connectRelease()
	inSparkHomes := func(script string) {
		for _, name := range []string{"w1", "w2"} {
			host := s.site.Host(name)
			out, err := host.Sudo("root", "sh", "-ec", `cd "$0"; `+script, host.SparkHome(release),
				s.exchangeDir()).CombinedOutput()
			if err != nil {
				t.Fatalf("%s: %v: %s", script, err, out)
			}
		}
	}
	inSparkHomes(`mkdir $1/up $1/work; mount -t overlay -o lowerdir=$0,upperdir=$1/up,workdir=$1/work writable $0`)
	current := filepath.Join(s.exchangeDir(), "current")
	s.must(os.Symlink(s.exchangeDir(), current))
	siteJar := filepath.Join(current, "site.jar")
	writeSiteJar := func(path, rate string) {
		s.must(spark.WriteJar(s.ctx, path+".new", "sum", nil,
			spark.Class{Name: "Site", Source: strings.Replace(siteListener, "RATE", rate, 1), Release: release}))
		s.must(os.Rename(path+".new", path))
	}
	writeSiteJar(siteJar, "1")
	inSparkHomes("mkdir -p conf; printf '%s\\n' 'spark.jars " + filepath.Dir(siteJar) + "/*.jar' " +
		"'spark.extraListeners Site' 'spark.sql.queryExecutionListeners Site' >conf/spark-defaults.conf")
	eventLogs := func() []string { return s.inWorkDirs("*", "firesteel-event-logs", "*") }
	path, err := spark.ConnectClient{}.Program(s.Cluster.Run, "first_cells")
	s.must(err)
	cells, err := os.ReadFile(path)
	s.must(err)
	ana.Write("cells.py", string(cells))

	ana.Output("clusterctl env --connect")
	s.admin.until("running warm-up queries", "connect", "list")
	before := eventLogs()
	s.site.Bob.Output("clusterctl run --each 1..2 --cores 2 -- sh -c 'sleep 3; : {}'")
	s.listedServers("yielded its capacity")
	if after := eventLogs(); len(before) != 1 || slices.Contains(after, before[0]) {
		t.Errorf("the event logs are %v with a spare, and %v after it has yielded", before, after)
	}

	s.admin.until(view.ServerSpare, "connect", "list")
	spare := s.listedServers(view.ServerSpare)[0]
	if log := ana.Output("clusterctl logs --stderr " + spare.ID); strings.Contains(log, "warm-up not completed") ||
		!strings.Contains(log, "sample1") {
		t.Errorf("the spare has not saved its tables:\n%s", regexp.MustCompile(`.*not completed.*`).FindString(log))
	}
	siteSaw := func() []string {
		seen := regexp.MustCompile(`SITE SAW \w+`).FindAllString(ana.Output("clusterctl logs "+spare.ID), -1)
		slices.Sort(seen)
		return slices.Compact(seen)
	}
	if seen := siteSaw(); len(seen) != 0 {
		t.Errorf("during the warm-up: %q", seen)
	}
	for _, what := range []string{"usage", "storage usage"} {
		if out := s.admin.do(0, strings.Fields(what)...); regexp.MustCompile(`\bana\b`).MatchString(out) {
			t.Errorf("ana has %s:\n%s", what, out)
		}
	}

	ana.Write("function.py", firstFunction)
	const callFunction = `eval "$(clusterctl env --connect)"; python3 function.py`
	if out := ana.Output(callFunction); out != "ready []" {
		t.Errorf("the first function on a spare reports %q, want a ready process in an empty directory", out)
	}
	ana.Write("tables.py", `from pyspark.sql import SparkSession
print(*[table.name[:7] for table in SparkSession.builder.getOrCreate().catalog.listTables()], end="")`)
	out := ana.Output(`eval "$(clusterctl env --connect)"; python3 cells.py "$SPARK_REMOTE"; python3 tables.py`)
	if t.Log(out); !strings.HasSuffix(out, "\norders_") {
		t.Error("ana has other tables than her own")
	}
	if servers := s.listedServers(view.ServerReady); servers[0].ID != spare.ID {
		t.Fatalf("want the spare %s: %+v", spare.ID, servers)
	}
	if seen := siteSaw(); len(seen) != 2 {
		t.Errorf("want the site's listeners to see ana's jobs and queries: %q", seen)
	}
	app := regexp.MustCompile(`app-[\d-]+`).FindString(ana.Output("clusterctl connect list -o wide"))
	api := s.leader().Master.Web() + "/proxy/" + app + "/api/v1/applications/" + app
	_, jobs := s.admin.tenantOf(ana).loaded(api + "/jobs")
	if !strings.Contains(jobs, "SUCCEEDED") || regexp.MustCompile(`WarmUp|\(firesteel\)`).MatchString(jobs) {
		t.Errorf("want only ana's jobs in the Spark UI: %.2000s", jobs)
	}

	ana.Output("clusterctl connect stop default")
	s.admin.until(view.ServerSpare, "connect", "list")
	inSparkHomes("touch python/lib/pyspark.zip")
	if out := ana.Output(callFunction); out != "new []" {
		t.Errorf("after a change of the packages, the first function reports %q, want a new process", out)
	}

	ana.Output("clusterctl connect stop default")
	s.admin.until("running warm-up queries", "connect", "list")
	inSparkHomes("echo spark.shop.mode changed >>conf/spark-defaults.conf")
	ana.Write("mode.py", `from pyspark.sql import SparkSession
print(SparkSession.builder.getOrCreate().conf.get("spark.shop.mode", None), end="")`)
	if out := ana.Output(`eval "$(clusterctl env --connect)"; python3 mode.py`); out != "changed" {
		t.Errorf("a setting that is newer than the spare is %q", out)
	}

	ana.Output("clusterctl connect stop default")
	s.admin.until("running warm-up queries", "connect", "list")
	writeSiteJar(siteJar, "2")
	ana.Write("rate.py",
		withSession+`print(spark.sql("SELECT reflect('Site', 'rate') FROM range(0, 1, 1, 1)").first()[0])`)
	if out := ana.Output(`eval "$(clusterctl env --connect)"; python3 rate.py`); out != "2" {
		t.Errorf("a task has got the rate %q from a jar that is newer than the spare, want 2", out)
	}

	ana.Output("clusterctl connect stop default")
	s.admin.until("running warm-up queries", "connect", "list")
	s.must(os.Remove(current))
	s.must(os.Symlink(s.exchangeDir(), current))
	writeSiteJar(siteJar, "3")
	if out := ana.Output(`eval "$(clusterctl env --connect)"; python3 rate.py`); out != "3" {
		t.Errorf("a task has got the rate %q after the link to its jar has changed, want 3", out)
	}
}

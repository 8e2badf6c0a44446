//go:build realspark

package differential

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
)

// writingProgram writes 50 rows to each directory, and reads them.
const writingProgram = `import sys
from pyspark.sql import SparkSession
spark = SparkSession.builder.config("spark.cores.max", "1").config("spark.task.maxFailures", "1").getOrCreate()
spark.sparkContext.setLogLevel("OFF")
for name, path in zip(sys.argv[1::2], sys.argv[2::2]):
    try:
        spark.range(0, 50, 1, 2).selectExpr("id", "id % 2 AS p").write.partitionBy("p").parquet(path, "append")
        print("new:", name, "=", spark.read.parquet(path).count())
    except Exception as error:
        print("new:", name, "=", *str(error).splitlines()[:3])
spark.stop()
`

func groupDir(site *reference.Deployment) string {
	return site.Shared() + "/firesteel/groups/" + reference.Group
}

func TestClientModeWritesAllRowsOrNamesTheRemedy(t *testing.T) {
	o := &runOracle{release: releaseOfServers(t)}
	site := o.start(t)
	site.Ana.Write("write.py", writingProgram)
	site.Ana.Output("clusterctl storage usage") // creates the group's directory
	const submit = `eval "$(clusterctl env)"; $SPARK_HOME/bin/spark-submit write.py `
	ofGroup := " group " + groupDir(site) + "/export"

	out := o.run(t, site.Network, site.Ana.Account, submit+"unshared /tmp/export private $DIR/export"+ofGroup)
	got := statesIn(out)
	for name, want := range map[string]string{
		"unshared": "Output path not shared", "private": "Exception", "group": "must be in the Unix group",
	} {
		if !strings.Contains(got[name], want) {
			t.Errorf("%s = %s, want %q", name, got[name], want)
		}
	}
	if !strings.Contains(out, "/export: they run under another Unix account") {
		t.Errorf("the terminal has no remedy for the private directory:\n%s", out)
	}

	site.Ana.Host.Root().Output("groupadd --gid $(stat -c %g " + groupDir(site) + ") firesteel-analytics; " +
		"usermod --append --groups firesteel-analytics " + site.Ana.Name)
	for _, want := range []string{"50", "100"} {
		if got := statesIn(o.run(t, site.Network, site.Ana.Account, submit+ofGroup)); got["group"] != want {
			t.Errorf("the group's directory has %s rows, want %s", got["group"], want)
		}
	}
}

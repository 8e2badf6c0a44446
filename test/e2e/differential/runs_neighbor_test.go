//go:build realspark

package differential

import (
	"maps"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

var observation = regexp.MustCompile(`(?m)^observed by (\w+): (.*) = (.*)$`)

// visits runs three visitors beside the programs in $RESIDENTS. It needs the functions job, notebook and kill_job.
const visits = `
await() { until [ -e $DIR/$1 ]; do kill -0 $2 || { cat ./*.out; exit 1; }; sleep 0.1; done; }
after() { touch $DIR/after-$1; for r in $RESIDENTS; do await $r-$1 $(cat $r.pid); done; }
visit() { job neighbor.py $DIR visitor $1 >$1.out 2>&1 & visitor=$!; await $1-running $visitor; }
for r in $RESIDENTS; do $r neighbor.py $DIR resident $r >$r.out 2>&1 & echo $! >$r.pid; await $r-ready $!; done
visit end; after start
touch $DIR/end-leaves; wait $visitor; after end
visit fail; touch $DIR/fail-leaves; wait $visitor || true; after fail
visit kill; kill_job $visitor kill.out; wait $visitor || true; touch $DIR/kill-leaves; after kill
for r in $RESIDENTS; do wait $(cat $r.pid) || true; done
cat ./*.out; rm ./*.out
`

const visitsOfJobs = `RESIDENTS='job notebook'
job() { clusterctl submit --connect "$@"; }
notebook() { eval "$(clusterctl env --connect)"; python3 "$@"; }
kill_job() { clusterctl driver kill $(grep -om 1 'driver-[0-9-]*[0-9]' $2); }` + visits

// visitsOfNotebooks has notebooks in all roles, which share one server.
const visitsOfNotebooks = `RESIDENTS='job notebook'
notebook() { eval "$(clusterctl env --connect)"; exec python3 "$@"; }
job() { notebook "$@"; }
kill_job() { kill -KILL $1; }` + visits

// TestNeighborsKeepTheirState compares a job and a notebook with stock spark-submit, while other jobs or notebooks of
// their user start, end, fail and are killed. It compares those too.
func TestNeighborsKeepTheirState(t *testing.T) {
	o := &runOracle{release: releaseOfServers(t)}
	var want map[string]string
	t.Run("stock Spark", func(t *testing.T) {
		stock := newOracle(t, []spark.Release{o.release})
		script := "RESIDENTS=job\nkill_job() { kill $1; }\njob() { exec $SPARK_HOME/bin/spark-submit " +
			"--total-executor-cores 1 --master " + stock.master(t, o.release) + ` "$@" 2>stderr; }` + visits
		want = observationsIn(o.run(t, stock.network, stock.user, script))
	})
	if got := want["job: its overwritten input"]; got != "['added', 'old']" {
		t.Fatalf("on stock Spark, the overwritten input is %q, want both rows", got)
	}
	for key, value := range maps.Clone(want) {
		if kind, isOfResident := strings.CutPrefix(key, "job: "); isOfResident {
			want["notebook: "+kind] = value
		}
	}
	site := reference.Start(t, reference.Config{Releases: []spark.Release{o.release}, Cores: 4})
	for name, script := range map[string]string{"jobs": visitsOfJobs, "notebooks": visitsOfNotebooks} {
		t.Run(name, func(t *testing.T) {
			out := o.run(t, site.Network, site.Ana.Account, script)
			got := observationsIn(out)
			for key, value := range want {
				if got[key] != value {
					t.Errorf("%s = %s, want %s", key, got[key], value)
				}
			}
			if t.Failed() {
				t.Log(out)
			}
		})
	}
}

// observationsIn returns what the programs have observed, by their name and the kind of state.
func observationsIn(output string) map[string]string {
	all := map[string]string{}
	for _, m := range observation.FindAllStringSubmatch(output, -1) {
		all[m[1]+": "+m[2]] = m[3]
	}
	return all
}

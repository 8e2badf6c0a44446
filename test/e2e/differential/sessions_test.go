//go:build realspark

package differential

import (
	"maps"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// loadedClasses is the only kind of state that the notebooks of one server share.
const loadedClasses = "loaded classes"

// useClientOfServer gives notebooks the PySpark of the servers' version.
const useClientOfServer = `export PYTHONPATH=$(ls $SPARK_HOME/python/lib/*.zip | paste -sd:); `

// notebookCases are the ways in which a notebook follows another on a warm server.
var notebookCases = []runCase{
	{name: "after stop()", script: stateNotebook + "\n" + stateNotebook},
	{name: "after an exit", script: stateNotebook + "exit\n" + stateNotebook},
	{name: "after a killed kernel", script: stateNotebook + staysBeside + "kill -KILL $!\n" + stateNotebook},
	{name: "beside it", script: stateNotebook + staysBeside + stateNotebook + "\nwait $!"},
}

// TestNotebooksStartClean is TestRunsStartClean for the notebooks of one server, with each version of Spark.
func TestNotebooksStartClean(t *testing.T) {
	for _, release := range releasesWithServers(t) {
		t.Run(release.String(), func(t *testing.T) {
			o := newRunOracle(t, release, "")
			delete(o.want, loadedClasses)
			site := o.start(t)
			for _, c := range notebookCases {
				t.Run(c.name, func(t *testing.T) { o.compare(t, site, useClientOfServer+c.script) })
			}
			servers := site.Ana.Output("clusterctl connect list --all | grep -c 'ana  *default'")
			if strings.TrimSpace(servers) != "1" {
				t.Errorf("the notebooks have had %s servers, want 1", servers)
			}
			t.Run("the end of a cache", func(t *testing.T) {
				o.run(t, site.Network, site.Ana.Account, useClientOfServer+useConnect+"python3 servers.py cache")
			})
		})
	}
}

func releasesWithServers(t *testing.T) (all []spark.Release) {
	releases, err := spark.Chosen()
	check(t, err)
	for _, release := range releases {
		if release.Major() >= 4 {
			all = append(all, release)
		}
	}
	return all
}

// TestNotebooksGetTheirSettings runs scripts that ask for other settings than those before and beside them.
func TestNotebooksGetTheirSettings(t *testing.T) {
	o := &runOracle{release: releaseOfServers(t)}
	site := reference.Start(t, reference.Config{Releases: []spark.Release{o.release}, Cores: 4})
	for _, step := range []string{"settings", "remedies"} {
		t.Run(step, func(t *testing.T) {
			o.run(t, site.Network, site.Ana.Account, useConnect+"python3 servers.py "+step)
		})
	}
}

// changeScript runs changes.py in a reader, and in a writer beside it.
func changeScript(reader, writer string) string {
	return "(" + reader + " changes.py $DIR reader) &\nuntil [ -e $DIR/used ]; do kill -0 $!; sleep 0.1; done\n" +
		"(" + writer + " changes.py $DIR writer)\nwait $!"
}

// changesInOneSession returns what changes.py observes if one session of stock Spark runs all statements.
func (o *runOracle) changesInOneSession(t *testing.T) (want map[string]string) {
	t.Run("stock Spark", func(t *testing.T) {
		stock := newOracle(t, []spark.Release{o.release})
		want = statesIn(o.run(t, stock.network, stock.user, "2>stderr $SPARK_HOME/bin/spark-submit --master "+
			stock.master(t, o.release)+" --conf spark.sql.catalogImplementation=hive "+
			"--conf spark.sql.warehouse.dir=$DIR/warehouse changes.py $DIR both"))
	})
	if got := want["duplicates"]; got != `[["(1, 'mon')", "(2, 'mon')"]]` {
		t.Fatalf("on stock Spark, the table without duplicates has %s, want both rows", got)
	}
	return want
}

func compareChanges(t *testing.T, output string, want map[string]string) {
	if got := statesIn(output); !maps.Equal(got, want) {
		t.Errorf("the reader has observed\n%q, want\n%q\n%s", got, want, output)
	}
}

// TestStatementsSeeChanges compares a notebook, whose tables and functions a job changes, with one session of stock
// Spark that runs the statements of both.
func TestStatementsSeeChanges(t *testing.T) {
	for _, release := range releasesWithServers(t) {
		t.Run(release.String(), func(t *testing.T) {
			o := &runOracle{release: release}
			want := o.changesInOneSession(t)
			site := o.start(t)
			script := changeScript(useClientOfServer+useConnect+"python3", "clusterctl submit --connect")
			compareChanges(t, o.run(t, site.Network, site.Ana.Account, script), want)
		})
	}
}

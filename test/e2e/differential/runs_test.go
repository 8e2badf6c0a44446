//go:build realspark

package differential

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

var stateLine = regexp.MustCompile(`(?m)^new: (.*) = (.*)$`)

// The parts of the scripts in runCases.
const (
	stateProgram  = "shared_state.py $DIR "
	stateMark     = "--conf spark.shop.submission=old "
	stateJob      = "clusterctl submit --connect " + stateProgram
	markingJob    = "clusterctl submit --connect " + stateMark + stateProgram
	useConnect    = `eval "$(clusterctl env --connect)"; `
	stateNotebook = useConnect + "python3 " + stateProgram
	staysBeside   = "stay &\nuntil [ -e $DIR/changed ]; do kill -0 $!; sleep 0.1; done\n"
)

// runCase is a way in which a successor follows its predecessor. Each case runs with the private
// catalog, and some in a team catalog too.
type runCase struct {
	name, script  string
	inTeamCatalog bool
}

var runCases = []runCase{
	{name: "a notebook after a job", script: markingJob + "exit\n" + stateNotebook},
	{name: "a job after a notebook", script: stateNotebook + "\n" + stateJob, inTeamCatalog: true},
	{name: "a job after a job", script: markingJob + "\n" + stateJob},
	{name: "a job beside a job", script: markingJob + staysBeside + stateJob + "\nwait $!", inTeamCatalog: true},
	{name: "a job beside a notebook", script: stateNotebook + staysBeside + stateJob + "\nwait $!"},
	{name: "a retry", script: "clusterctl schedule create retried --cron '0 0 29 2 *' --connect --retries 1 " +
		"--retry-delay 1s " + stateProgram + "fail\nclusterctl schedule run --follow retried"},
	{name: "a restart", script: "clusterctl submit --connect --supervise " + stateProgram + "fail"},
}

// TestRunsStartClean compares what a program observes after a predecessor with its result under stock spark-submit.
func TestRunsStartClean(t *testing.T) {
	o := newRunOracle(t, releaseOfServers(t), "")
	site := o.start(t)
	for _, c := range runCases {
		t.Run(c.name, func(t *testing.T) { o.compare(t, site, c.script) })
	}
}

func releaseOfServers(t *testing.T) spark.Release {
	connect, err := spark.FindConnectClient()
	check(t, err)
	return connect.Server
}

// runOracle has what a successor observes on stock Spark.
type runOracle struct {
	release spark.Release
	want    map[string]string
	runs    int
}

func newRunOracle(t *testing.T, release spark.Release, flags string) *runOracle {
	o := &runOracle{release: release}
	t.Run("stock Spark", func(t *testing.T) {
		stock := newOracle(t, []spark.Release{release})
		submit := "2>stderr $SPARK_HOME/bin/spark-submit --master " + stock.master(t, release) + " " + flags
		o.want = statesIn(o.run(t, stock.network, stock.user, submit+stateMark+stateProgram+"\n"+submit+stateProgram))
	})
	if got := o.want["cached plans"]; got != "['new', 'old']" {
		t.Fatalf("on stock Spark, the successor reads %q, want both files", got)
	}
	return o
}

func (o *runOracle) start(t *testing.T) *reference.Deployment {
	return reference.Start(t, reference.Config{Releases: []spark.Release{o.release}})
}

// run runs a script with a new shared directory in $DIR.
func (o *runOracle) run(t *testing.T, n *reference.Network, user *reference.Account, script string) string {
	o.runs++
	name := fmt.Sprint("case", o.runs)
	check(t, os.Mkdir(filepath.Join(n.SharedOutside(), name), 0o777))
	check(t, os.Chmod(filepath.Join(n.SharedOutside(), name), 0o777))
	return o.runIn(t, n.Shared()+"/"+name, user, script)
}

func (o *runOracle) runIn(t *testing.T, dir string, user *reference.Account, script string) string {
	for _, program := range []string{"shared_state.py", "neighbor.py", "changes.py", "servers.py"} {
		source, err := os.ReadFile("testdata/" + program)
		check(t, err)
		user.Write(program, string(source))
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*programTimeout)
	defer cancel()
	out, err := user.Try(ctx, fmt.Sprintf("exec 2>&1; export SPARK_HOME=%s DIR=%s\n%s",
		user.Host.SparkHome(o.release), dir, script))
	check(t, err)
	return out
}

// compare checks what the successor of a script has observed.
func (o *runOracle) compare(t *testing.T, site *reference.Deployment, script string) {
	got := statesIn(o.run(t, site.Network, site.Ana.Account, script))
	for kind, value := range o.want {
		if got[kind] != value {
			t.Errorf("%s = %s, want %s", kind, got[kind], value)
		}
	}
}

// statesIn returns what the successor has observed, by the kind of state.
func statesIn(output string) map[string]string {
	states := map[string]string{}
	for _, m := range stateLine.FindAllStringSubmatch(output, -1) {
		states[m[1]] = m[2]
	}
	return states
}

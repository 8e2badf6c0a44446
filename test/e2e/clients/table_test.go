//go:build realspark

package clients

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// clients run through all faults. Each prints numbered steps until the file $STOP exists.
var clients = []struct{ name, script string }{
	{name: "spark-submit", script: `eval "$(clusterctl env)"
$SPARK_HOME/bin/spark-submit --total-executor-cores 1 steps.py jobs $STOP`},
	{name: "submit", script: `clusterctl submit steps.py count $STOP`},
	{name: "logs-follow", script: `clusterctl logs --follow "$(clusterctl driver list | grep -oP '^\S+(?=.*steps)')"`},
	{name: "run", script: `clusterctl run --ungroup --upload steps.py -- python3 steps.py count $STOP`},
	{name: "notebook-in-a-query", script: `python steps.py notebook-increment $STOP`},
	{name: "notebook-fetching", script: `python steps.py notebook-fetch $STOP`},
	{name: "connect-job", script: `clusterctl submit --connect steps.py increment $STOP`},
	{name: "pyspark-client", script: `eval "$(clusterctl env --connect)"; python steps.py increment $STOP`},
	{name: "jdbc", script: `eval "$(clusterctl env --connect)"
keytool -importcert -noprompt -file "$GRPC_DEFAULT_SSL_ROOTS_FILE_PATH" -keystore trust.p12 -storepass changeit
java -Djavax.net.ssl.trustStore=trust.p12 -Djavax.net.ssl.trustStorePassword=changeit \
  --add-opens=java.base/java.nio=ALL-UNNAMED -cp ".:$SPARK_HOME/jars/connect-repl/*:$SPARK_HOME/jars/*" \
  Steps "jdbc:$FIRESTEEL_CONNECT_URL;token=$SPARK_CONNECT_AUTHENTICATE_TOKEN" $STOP`},
}

var stepLine = regexp.MustCompile(`STEP (\d+)$`)

type table struct {
	cluster
	running   []*proc.Process // in the order of clients
	idle      *reference.Notebook
	signals   string
	scheduled time.Time
}

// TestEveryClientSurvivesEveryFault gives each fault to the masters in turn. A client stays with its
// master until that fails, so each fault hits the master of each client. The first of them is also the
// leader, and a schedule is due. All clients have left the follower that has failed last, so only an
// exhaustive run gives it the next fault too.
func TestEveryClientSurvivesEveryFault(t *testing.T) {
	c := &table{cluster: start(t, dnsName)}
	c.addCores()
	c.startClients()
	var failedLast *reference.Host
	for _, fault := range []reference.MasterFault{reference.Kill, reference.Hang, reference.DropPackets} {
		for i, h := range testtool.Covering(c.Hosts, func(h *reference.Host) bool { return h != failedLast }) {
			c.Lead(c.Hosts[0])
			if i == 0 {
				c.awaitDueTime()
			}
			repair := fault.Inject(h)
			c.checkProgress(fault.Name + " of " + h.Name)
			if fault.Name != reference.Hang.Name { // a hung master accepts connections, so a browser tries no other
				c.run(c.Ana, `eval "$(clusterctl env)"; curl -fsS --connect-timeout 10 `+
					`--cacert "$GRPC_DEFAULT_SSL_ROOTS_FILE_PATH" --oauth2-bearer "$SPARK_CONNECT_AUTHENTICATE_TOKEN" `+
					"https://"+dnsName+":8080/", `Unavailable: `+h.Name)
			}
			repair()
			failedLast = h
		}
	}
	c.upgrade()
	c.checkResults()
}

// addCores gives the workers the cores for four servers beside all clients.
func (c *table) addCores() {
	for _, h := range c.Hosts {
		c.run(h.Root(), "echo SPARK_WORKER_CORES=5 >>/etc/firesteel/worker.conf\nsystemctl restart firesteel-worker")
		c.AwaitHealthy()
	}
}

func (c *table) startClients() {
	var signals string
	c.signals, signals = c.signalDir()
	c.Ana.Write("steps.py", read("testdata/steps.py"))
	source, err := filepath.Abs("testdata/Steps.java")
	scope.Must(c, err)
	scope.Must(c, spark.Compile(c.Context(), c.Release, c.Ana.Home(), source))
	c.idle = c.OpenNotebook("notebook-idle")
	c.idle.Run(createView)
	for i, client := range clients {
		c.running = append(c.running, c.StartClient(client.name, fmt.Sprintf("export SPARK_HOME=%s; STOP=%s/stop\n%s",
			c.Ana.Host.SparkHome(c.Release), signals, client.script)))
		c.awaitStep(i, 0, "its start")
	}
	c.Ana.Write("due.py", `import sys
from pyspark.sql import SparkSession
due = SparkSession.builder.getOrCreate().sql("VALUES (?)", args=[sys.argv[1]]).first()[0]
with open(sys.argv[2], "a") as runs:
    print(due, file=runs)
`)
	c.run(c.Ana, "clusterctl schedule create minutely --cron '* * * * *' --time-zone UTC --connect due.py '{{time}}' "+
		signals+"/runs")
	c.scheduled = time.Now()
}

// awaitDueTime returns when the schedule is due.
func (c *table) awaitDueTime() {
	delay.For(c.Context(), time.Until(time.Now().Truncate(time.Minute).Add(time.Minute)))
}

func (c *table) awaitStep(client, from int, after string) proc.Line {
	ctx, cancel := context.WithTimeout(c.Context(), patience)
	defer cancel()
	line, err := c.running[client].WaitNext(ctx, from, stepLine)
	if err != nil {
		c.Fatalf("%s has no step after %s: %v\n%s", clients[client].name, after, err, c.running[client].Tail(30))
	}
	return line
}

// checkProgress waits until new clients have worked, and each running client has made a whole step since the fault.
func (c *table) checkProgress(fault string) {
	began := time.Now()
	var marks []int
	for _, p := range c.running {
		marks = append(marks, p.Mark())
	}
	c.run(c.Ana, "clusterctl submit --connect steps.py increment /", `(?m)^STEP 1\nLAST 1$`)
	c.idle.Run("assert firesteel.session() is spark\n" + checkView)
	report := fault + ":"
	for i, mark := range marks {
		second := c.awaitStep(i, c.awaitStep(i, mark, fault).N+1, fault)
		report += fmt.Sprintf(" %s %.0f s,", clients[i].name, second.At.Sub(began).Seconds())
	}
	c.Log(report)
}

// upgrade has the restarts and reloads of docs/operations/upgrade.md. test/compat also changes the version.
func (c *table) upgrade() {
	for i, h := range c.Hosts {
		c.Lead(h)
		if i == 0 {
			c.awaitDueTime()
		}
		c.run(h.Root(), "systemctl restart firesteel-master")
	}
	c.run(c.Hosts[1].Root(), "clusterctl worker reload --all; clusterctl masters finish-upgrade")
	c.checkProgress("a rolling upgrade")
}

// checkResults checks that each step appears once, in order, and then checks the runs of the schedule.
func (c *table) checkResults() {
	lastDue := time.Now().Truncate(time.Minute)
	scope.Must(c, os.WriteFile(filepath.Join(c.signals, "stop"), nil, 0o644))
	ctx, cancel := context.WithTimeout(c.Context(), patience)
	defer cancel()
	for i, p := range c.running {
		code, err := p.Wait(ctx)
		steps := p.Find(stepLine)
		isComplete := len(p.Find(regexp.MustCompile(fmt.Sprintf(`LAST %d$`, len(steps))))) == 1
		if code != 0 || err != nil || !isComplete {
			c.Errorf("%s has exited with %d, %v after %d steps:\n%s", clients[i].name, code, err, len(steps),
				p.Tail(20))
		}
		for j, step := range steps {
			if step.Match[1] != strconv.Itoa(j+1) {
				c.Errorf("step %d of %s has the number %s", j+1, clients[i].name, step.Match[1])
				break
			}
		}
	}
	c.checkRuns(lastDue)
}

// checkRuns waits until the schedule has reached a due time, and checks that it has run for each minute once. A run
// can take longer than a minute on a slow host. Only the minutes that were due before its end may then be missed.
func (c *table) checkRuns(lastDue time.Time) {
	var dues []time.Time
	c.eventually("the run of "+lastDue.String(), func() bool {
		dues = c.readDueTimes()
		return len(dues) > 0 && !dues[len(dues)-1].Before(lastDue)
	})
	if dues[0].After(c.scheduled.Add(time.Minute)) {
		c.Errorf("the schedule of %v has first run at %v", c.scheduled, dues[0])
	}
	var schedule view.Schedule
	scope.Must(c, json.Unmarshal([]byte(c.run(c.Ana, "clusterctl schedule show minutely -o json")), &schedule))
	records := map[int64]view.ScheduleRun{}
	for _, run := range schedule.Runs {
		records[int64(run.Due)] = run
	}
	for i := 1; i < len(dues); i++ {
		previous := dues[i-1]
		missed := int32(dues[i].Sub(previous).Minutes()) - 1
		if missed < 0 {
			c.Fatalf("the due time %v is repeated or out of order", dues[i])
		}
		if missed == 0 {
			continue
		}
		ended := time.UnixMilli(int64(records[previous.UnixMilli()].Ended))
		// A run that has had to wait can also be missed while the masters are unavailable.
		hasOverlapped := ended.After(dues[i].Add(-time.Minute))
		isReported := records[previous.Add(time.Minute).UnixMilli()].Missed == missed
		if !hasOverlapped || !isReported {
			c.Fatalf("the run for %v follows that for %v, want each minute once:\n%+v", dues[i], previous,
				schedule.Runs)
		}
		c.Logf("the run for %v has lasted until %v", previous, ended.UTC())
	}
}

// readDueTimes returns the due times that the schedule's runs have written, in their order.
func (c *table) readDueTimes() []time.Time {
	var dues []time.Time
	for _, field := range strings.Fields(read(filepath.Join(c.signals, "runs"))) {
		due, err := time.Parse(time.RFC3339, field)
		scope.Must(c, err)
		dues = append(dues, due)
	}
	return dues
}

//go:build realspark

package clients

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const (
	createView = `spark.range(10, numPartitions=1).createTempView("kept")`
	checkView  = `assert spark.sql("SELECT sum(id) FROM kept").first()[0] == 45`
	// device selects the network interface of a host.
	device = `dev "$(ip -o route | grep -oPm1 'dev \K\S+')"`
)

// heldQuery is a query of the view whose task runs until the test releases it.
type heldQuery struct {
	cluster
	notebook *reference.Notebook
	dir      string
}

// beginQuery returns when the task is running.
func (c cluster) beginQuery(n *reference.Notebook) heldQuery {
	c.Helper()
	outside, inside := c.signalDir()
	n.Begin(fmt.Sprintf(`
def held(n):
    import os, time
    if n == 0:
        with open("%[1]s/runs", "a") as runs:
            runs.write("x")
    while not os.path.exists("%[1]s/release"):
        time.sleep(0.05)
    return str(n)

rows = spark.table("kept").select(udf(held)("id")).collect()
assert [row[0] for row in rows] == list("0123456789"), rows`, inside))
	c.eventually("the query's task", func() bool { return read(filepath.Join(outside, "runs")) != "" })
	return heldQuery{cluster: c, notebook: n, dir: outside}
}

// finish checks that the query has run once, and that the notebook gets all its rows.
func (q heldQuery) finish() {
	q.Helper()
	scope.Must(q, os.WriteFile(filepath.Join(q.dir, "release"), nil, 0o644))
	q.notebook.Finish()
	if runs := len(read(filepath.Join(q.dir, "runs"))); runs != 1 {
		q.Errorf("the query has run %d times, want 1", runs)
	}
}

func TestNotebookOutlivesEachMaster(t *testing.T) {
	c := start(t, "")
	n := c.OpenNotebook("notebook")
	n.Run(createView)
	c.Ana.Write("child.py", `from pyspark.sql import SparkSession
assert SparkSession.builder.getOrCreate().sql("SELECT 6 * 7").first()[0] == 42
`)
	for remaining := slices.Clone(c.Hosts); len(remaining) > 0; {
		i := max(slices.Index(remaining, n.Master()), 0)
		victim := remaining[i]
		remaining = slices.Delete(remaining, i, i+1)
		c.Lead(victim)
		query := c.beginQuery(n)
		repair := reference.Kill.Inject(victim)
		query.finish()
		n.Run(`
import subprocess, sys
from pyspark.sql import SparkSession
assert SparkSession.builder.getOrCreate() is spark
subprocess.run([sys.executable, "child.py"], check=True)
assert firesteel.session() is spark
` + checkView)
		repair()
	}
}

// TestNotebookWithOtherAddresses has masters that advertise no IPv4 address.
func TestNotebookWithOtherAddresses(t *testing.T) {
	for kind, name := range map[string]func(*reference.Host) string{
		"host names": func(h *reference.Host) string { return h.DNSName },
		"IPv6":       (*reference.Host).AddIPv6,
	} {
		t.Run(kind, func(t *testing.T) {
			c := cluster{T: t, ThreeHosts: reference.StartThreeHosts(t, reference.Names{Master: name})}
			n := c.OpenNotebook("notebook")
			n.Run(createView + `; import os; print(os.environ["SPARK_REMOTE"])`)
			n.Await(`^sc://(m\d\.example|\[fd00:\w+::2\]):15002/;use_ssl=true`)
			for _, h := range c.Hosts {
				repair := reference.Kill.Inject(h)
				n.Run(checkView)
				repair()
				c.AwaitHealthy()
			}
		})
	}
}

// TestNotebookInTrouble has the faults beyond the loss of one master process.
func TestNotebookInTrouble(t *testing.T) {
	c := start(t, "")
	n := c.OpenNotebook("notebook")
	n.Run(createView)
	for _, step := range []func(*reference.Notebook){c.useOtherSessions, c.distrust, c.renewLogin, c.slowLink,
		c.sleep, c.leaveStatementBehind, c.partitionItsMaster, c.loseQuorum, c.loseAllMasters, c.stopWithoutMasters,
		c.powerOffItsServer} {
		step(n)
		n.Run(checkView)
	}
}

func (c cluster) useOtherSessions(n *reference.Notebook) {
	n.Run(`
other = spark.newSession()
assert not other.catalog.tableExists("kept")
other.stop()

import multiprocessing
from pyspark.sql import SparkSession
def count(n):
    return SparkSession.builder.getOrCreate().range(n).count()
with multiprocessing.get_context("fork").Pool(2) as pool:
    assert pool.map(count, [3, 4]) == [3, 4]`)
	c.Ana.Write("at_exit.py", `import atexit, firesteel
atexit.register(lambda: print("version", spark.version))
spark = firesteel.session()
`)
	c.run(c.Ana, "python -W ignore::FutureWarning at_exit.py", `^version [\d.]+\n$`)
	n.Begin(`firesteel.session(server="other")`)
	n.Await(`^CELL Error a session on another server or cluster is active`)
}

// distrust checks that masters are rejected if their CA or their cluster ID is not that of the login.
func (c cluster) distrust(*reference.Notebook) {
	c.Ana.Write("distrust.py", `
import dataclasses, pathlib
from firesteel import _gateways, _session
login = _session.Login(None)
public = pathlib.Path("/etc/ssl/certs/ca-certificates.crt").read_bytes()
for cluster, credentials, want in [
    (login.cluster, dataclasses.replace(login.credentials(), roots=public), "CERTIFICATE_VERIFY_FAILED"),
    ("other", login.credentials(), "another cluster"),
]:
    gateways = _gateways.Gateways(cluster, print, print)
    gateways.configure(login.masters, login.address, credentials)
    while not gateways.outage:
        assert gateways.connection(0.1) is None
    assert gateways.outage.count(want) == 3, gateways.outage`)
	c.run(c.Ana, "python distrust.py")
}

func (c cluster) renewLogin(n *reference.Notebook) {
	login := c.Hosts[1].Root().Output("clusterctl users rotate ana --ttl 240h")
	n.Begin(checkView)
	n.Await(`^CELL .*authentication failed`)
	c.Ana.Output(reference.InVenv + login)
	n.Run(`assert firesteel.session() is spark`)
	n.Await(`your login expires on`)
}

// slowLink sends one message in each direction that takes longer than all timeouts, behind a queue of 4 s.
func (c cluster) slowLink(n *reference.Notebook) {
	limit := func(h *reference.Host, match string) {
		h.Root().Output(fmt.Sprintf(`tc qdisc add %[1]s root handle 1: htb
tc class add %[1]s parent 1: classid 1:1 htb rate 800kbit
tc qdisc add %[1]s parent 1:1 bfifo limit 400000
tc filter add %[1]s parent 1: u32 match ip %s %s flowid 1:1`, device, match, c.Ana.Host.IP))
	}
	limit(c.Ana.Host, "src")
	for _, h := range c.Hosts {
		limit(h, "dst")
	}
	n.Run(`
import os
from pyspark.sql.functions import lit
data = os.urandom(2_500_000)
assert spark.range(1, numPartitions=1).select(lit(data).alias("data")).collect()[0][0] == data`)
	for _, h := range append([]*reference.Host{c.Ana.Host}, c.Hosts...) {
		h.Root().Output("tc qdisc delete " + device + " root")
	}
}

// sleep suspends the laptop until the master has forgotten its connections.
func (c cluster) sleep(n *reference.Notebook) {
	master, query := n.Master(), c.beginQuery(n)
	scope.Must(c, n.Signal(syscall.SIGSTOP))
	scope.Must(c, c.Net().Isolate(c.Ana.Host.Link()))
	reference.Kill.Inject(master)()
	c.AwaitHealthy()
	scope.Must(c, n.Signal(syscall.SIGCONT))
	n.Await(`No master is reachable`) // the network returns later than the process
	c.heal()
	query.finish()
}

// leaveStatementBehind sends a statement to a master that receives it only after another master has run it.
func (c cluster) leaveStatementBehind(n *reference.Notebook) {
	for _, fault := range []reference.MasterFault{reference.Hang, reference.DropPackets} {
		n.Run(`spark.sql("DECLARE OR REPLACE runs = 0")`)
		master := n.Master()
		repair := fault.Inject(master)
		n.Run(`spark.sql("SET VAR runs = runs + 1")`)
		repair()
		c.AwaitHealthy()
		c.eventually("the end of the old connection", func() bool {
			return master.Root().Output("ss -Ht sport = 15002 dst "+c.Ana.Host.IP) == ""
		})
		n.Run(`assert spark.sql("SELECT runs FROM VALUES 0").first()[0] == 1`)
	}
}

// partitionItsMaster leaves the notebook's master reachable from the laptop, but without a leader.
func (c cluster) partitionItsMaster(n *reference.Notebook) {
	master := n.Master()
	c.Lead(c.others(master)[0])
	for _, h := range c.others(master) {
		rule := fmt.Sprintf(` to %s uidrange "$(id -u firesteel)-$(id -u firesteel)" blackhole`, h.IP)
		master.Root().Output("ip rule add" + rule)
		defer master.Root().Output("ip rule delete" + rule)
	}
	n.Run(checkView)
}

func (c cluster) loseQuorum(n *reference.Notebook) {
	c.AwaitHealthy()
	repair := injectAll(reference.Kill, c.others(n.Master()))
	n.Begin(checkView)
	n.Await(`Retrying, because the cluster has no leader`)
	repair()
	n.Finish()
}

func (c cluster) loseAllMasters(n *reference.Notebook) {
	for _, fault := range []reference.MasterFault{reference.Kill, reference.Hang} {
		c.AwaitHealthy()
		query := c.beginQuery(n)
		repair := injectAll(fault, c.Hosts)
		n.Await(`No master is reachable`)
		repair()
		n.Await(`Reconnected`)
		query.finish()
	}
	repair := injectAll(reference.Kill, c.Hosts)
	c.Ana.Write("first.py", "import firesteel; firesteel.session()")
	c.run(c.Ana, "! python first.py", `firesteel.Error: cannot open a session`)
	n.Begin(`assert firesteel.session() is spark`)
	n.Await(`No master is reachable`)
	repair()
	n.Finish()
}

// stopWithoutMasters tries Ctrl-C, stop() and the exit of a process that has not called stop().
func (c cluster) stopWithoutMasters(n *reference.Notebook) {
	c.AwaitHealthy()
	stopped, exited := c.OpenNotebook("stopped"), c.OpenNotebook("exited")
	c.beginQuery(n)
	scope.Must(c, c.Net().Isolate(c.Ana.Host.Link()))
	scope.Must(c, n.Signal(syscall.SIGINT))
	exited.Close()
	stopped.Run("spark.stop()")
	stopped.Close()
	n.Await(`^CELL KeyboardInterrupt`)
	ctx, cancel := context.WithTimeout(c.Context(), patience)
	defer cancel()
	for _, other := range []*reference.Notebook{stopped, exited} {
		if code, err := other.Wait(ctx); code != 0 || err != nil {
			c.Errorf("exit code = %d, %v, want 0:\n%s", code, err, other.Tail(20))
		}
	}
	c.heal()
	// The interrupted query never completes, so it is gone only if the cancellation has arrived.
	n.Run(`
import time
while any("RUNNING" in str(s) for s in spark.client._get_operation_statuses().operation_statuses):
    time.sleep(0.2)`)
}

func (c cluster) powerOffItsServer(n *reference.Notebook) {
	c.beginQuery(n)
	servers := c.Ana.Output(reference.InVenv + "clusterctl connect list -o json")
	ip := c.find(servers, `"worker\w*": "[^"]*?(\d+\.\d+\.\d+\.\d+)`)
	c.Hosts[slices.IndexFunc(c.Hosts, func(h *reference.Host) bool { return h.IP == ip })].PowerOff()
	began, lost := time.Now(), n.Await(`^CELL .*Spark Connect session lost`)
	c.Logf("after %.0f s: %s", lost.At.Sub(began).Seconds(), lost.Text)
	n.Run(`
from pyspark.sql import SparkSession
spark = firesteel.session()
assert SparkSession.builder.getOrCreate() is spark
` + createView)
}

//go:build realspark && recipes

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/postgres"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// tableJob prints all that could depend on its server. Between two queries, it waits for the file "proceed".
const tableJob = `import importlib.util, os, sys, time
from pyspark.sql import SparkSession
spark = SparkSession.builder.enableHiveSupport().getOrCreate()
from pyspark.sql.functions import udf
def probe(_):
    tiny, key = importlib.util.find_spec("tiny"), os.environ.get("KEY", "")
    return f"tiny={bool(tiny)} secret={len(key)} {os.environ.get('MODE')}"
spark.range(0, 1, 1, 1).createTempView("one")
origin = spark.sql("SHOW TABLES LIKE 'of_*'").collect()
os.mkdir(sys.argv[1] + "/paused")
while not os.path.exists(sys.argv[1] + "/proceed"):
    time.sleep(0.05)
print("RESULT", [t.tableName for t in origin], spark.table("one").select(udf(probe)("id")).first()[0],
      spark.conf.get("spark.sql.session.timeZone") == "Japan", spark.conf.get("spark.shop.mode", None))
`

// tableNotebook creates a table in each catalog. Its second session selects none, and must not get the team's.
const tableNotebook = `import os, threading, time
from pyspark.sql import SparkSession
url = os.environ["SPARK_REMOTE"]
team = SparkSession.builder.remote(url).config("spark.firesteel.catalog", "analytics").create()
def keep_alive():
    while team.conf.get("spark.app.id"):
        time.sleep(5)
threading.Thread(target=keep_alive, daemon=True).start()
own = SparkSession.builder.remote(url).create()
team.sql("CREATE TABLE of_team (id INT) USING parquet")
own.sql("CREATE TABLE of_ana (id INT) USING parquet")
print("READY", flush=True)
while not os.path.exists("moved") and own.conf.get("spark.app.id"):
    time.sleep(1)
print("TABLES", *([t.tableName for t in s.sql("SHOW TABLES").collect()] for s in (team, own)), flush=True)
`

type jobKind struct {
	name, flags, result string
}

// jobTable is a reference deployment with a team catalog, and with timeouts that a test can wait for.
type jobTable struct {
	*secureCluster
	ana, bob *tenant
	release  spark.Release
}

const tableIdleTimeout = 45 * time.Second

// TestConnectJobTable runs each kind of job, each state of its owner's server and each event. An exhaustive run has
// all their pairs. A job has the result that it has alone.
func TestConnectJobTable(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	const defaults = "spark.firesteel.connect.default."
	stopSharedSite(t)
	site := reference.Start(t, reference.Config{Releases: suite.releases, Cores: 4, Properties: fmt.Sprintf(
		"spark.firesteel.connect.idleTimeout %[2]s\n%[1]sspark.cores.max 1\n"+
			"%[1]sspark.connect.session.manager.defaultSessionTimeout %[2]s\n"+
			"%[1]sspark.connect.session.manager.maintenanceInterval 2s\n", defaults, tableIdleTimeout)})
	wheels := newJobTable(t, site).prepare()
	plain := jobKind{name: "plain", result: "['of_ana'] tiny=False secret=0"}
	requirements := jobKind{name: "requirements", flags: "--requirements " + wheels + "/requirements.txt",
		result: "['of_ana'] tiny=True secret=0"}
	secret := jobKind{name: "secret", flags: "--secret KEY=key", result: "['of_ana'] tiny=False secret=26"}
	team := jobKind{name: "team catalog", flags: "--conf spark.firesteel.catalog=analytics --secret KEY=key",
		result: "['of_team'] tiny=False secret=26"}

	states := []string{"none", "idle", "busy", "other settings", "stopping"}
	events := []string{"memory pressure", "idle timeout", "drain", "reload", "failover"}
	kinds := [][]jobKind{ // by state and event
		{plain, requirements, secret, team, requirements},
		{requirements, secret, team, plain, plain},
		{secret, team, plain, plain, requirements},
		{team, secret, plain, requirements, secret},
		{requirements, plain, requirements, secret, team},
	}
	type cell struct {
		kind         jobKind
		state, event string
	}
	cells := []cell{{secret, "none", "memory pressure"}, {plain, "other settings in use", ""},
		{team, "other settings in use", "failover"}}
	for i, state := range states {
		for j, event := range events {
			// The diagonal has each kind, state and event. Its first state and event are in a cell above.
			if isCovering := i == j && i > 0; isCovering || exhaustive {
				cells = append(cells, cell{kinds[i][j], state, event})
			}
		}
	}
	for _, c := range testtool.Part(t, cells) {
		t.Run(c.kind.name+", "+c.state+", "+c.event, func(t *testing.T) {
			s := newJobTable(t, site)
			defer s.stopServers()
			s.enter(c.state, c.kind.name == team.name)
			s.wantResult(c.kind, c.event)
		})
	}
}

func newJobTable(t *testing.T, site *reference.Deployment) *jobTable {
	s := &jobTable{secureCluster: onSite(t, site)}
	s.ana, s.bob = s.admin.tenantOf(site.Ana), s.admin.tenantOf(site.Bob)
	s.release = s.ana.connectRelease()
	return s
}

// prepare creates the catalog, the tables and the secret, and returns the directory of a requirements.txt.
func (s *jobTable) prepare() (wheels string) {
	address, superuser := postgres.Start(s.T, s.site.TestIP())
	s.must(exec.CommandContext(s.ctx, "sh", "-c", superuser+` psql -c "ALTER ROLE postgres PASSWORD 'pw'"`).Run())
	wheels, w1 := s.exchangeDir(), s.site.Host("w1")
	s.must(os.CopyFS(wheels, os.DirFS(filepath.Join(filepath.Dir(s.release.Venv), "storage-recipes/jars/postgresql"))))
	s.ana.mustSh(s.release, "clusterctl storage usage") // creates the group's directory
	out, err := w1.Sudo("root", "sh", "-c", fmt.Sprintf("PGPASSWORD=pw clusterd create-catalog --storage-dir "+
		"%s/firesteel --spark-home %s --database %s --jdbc-driver %s/*.jar %s", s.site.Shared(),
		w1.SparkHome(s.release), address, wheels, reference.Group)).CombinedOutput()
	if err != nil {
		s.Fatalf("%v: %s", err, out)
	}
	s.writeWheel(wheels)
	s.must(os.WriteFile(wheels+"/requirements.txt", []byte("--no-index\n-f "+wheels+"\ntiny\n"), 0o644))
	s.ana.setSecret("key")
	// Memory alone decides whether bob's driver can start.
	s.site.Admin.Write("queues.yaml", "queues:\n  - name: default\n    driverShare: 100%\n")
	s.site.Admin.Output("clusterctl queues apply queues.yaml")

	s.ana.login.Write("tables.py", tableNotebook)
	notebook, err := s.ana.login.Start(s.release, `eval "$(clusterctl env --connect)"; exec python3 tables.py`)
	s.must(err)
	s.said(notebook, regexp.MustCompile(`^READY$`))
	for _, m := range s.Masters { // no gateway remembers the sessions after this
		s.site.Restart(m)
		_, err := s.WaitWhole(s.ctx)
		s.must(err)
	}
	s.ana.login.Write("moved", "")
	s.said(notebook, regexp.MustCompile(`^TABLES \['of_team'\] \['of_ana'\]$`))
	s.stopServers()
	return wheels
}

func (s *jobTable) stopServers() {
	s.must(client.Poll(s.ctx, "the end of all servers", func(context.Context) error {
		for _, d := range s.admin.namedServers() {
			s.admin.try("driver", "kill", d.ID)
			return fmt.Errorf("%s is %s", d.ID, d.State)
		}
		return nil
	}))
}

// enter has a notebook bring the server of a catalog into a state.
func (s *jobTable) enter(state string, onTeamCatalog bool) {
	const wait = "import time; time.sleep(3600)"
	const query = `spark.range(0, 9000, 1, 9000).selectExpr("reflect('java.lang.Thread', 'sleep', 1000L)").collect()`
	url, then := "", map[string]string{"idle": wait, "other settings in use": wait, "busy": query}[state]
	if state == "none" {
		return
	}
	if strings.HasPrefix(state, "other settings") {
		url = ";conf1=spark.executorEnv.MODE:notebook;conf2=spark.shop.mode:notebook"
	}
	if state == "busy" || state == "idle" { // defaults of sessions, which a job need not share
		url = ";conf1=spark.sql.session.timeZone:Japan;conf2=spark.shop.mode:notebook"
	}
	if onTeamCatalog {
		url += ";spark.firesteel.catalog=analytics"
	}
	s.ana.login.Write("notebook.py", withSession+"spark.version\nprint('READY', flush=True)\n"+then+"\n")
	notebook, err := s.ana.login.Start(s.release,
		`eval "$(clusterctl env --connect)"; SPARK_REMOTE="$SPARK_REMOTE`+url+`" exec python3 notebook.py`)
	s.must(err)
	s.Cleanup(func() { _ = notebook.Signal(syscall.SIGKILL) })
	s.said(notebook, regexp.MustCompile(`^READY$`))
	switch state {
	case "idle", "other settings": // the second has exited without spark.stop()
		s.admin.until("idle for", "connect", "list")
	case "stopping":
		s.admin.do(0, "driver", "kill", s.admin.namedServers()[0].ID)
	}
}

func (s *jobTable) wantResult(kind jobKind, event string) {
	dir := s.exchangeDir()
	id, _ := s.ana.connectJob(tableJob, kind.flags, dir)
	var job view.Driver
	s.must(client.Poll(s.ctx, "the pause of the job", func(context.Context) error {
		_, err := os.Stat(dir + "/paused")
		if s.must(json.Unmarshal([]byte(s.admin.do(0, "driver", "show", "-o", "json", id)), &job)); job.Ended != 0 {
			s.Fatalf("the job has ended: %s\n%s", job.Exception, s.admin.do(0, "logs", "--stderr", id))
		}
		return err
	}))
	var server view.Driver
	s.must(json.Unmarshal([]byte(s.admin.do(0, "driver", "show", "-o", "json", job.ServerID)), &server))
	switch event {
	case "memory pressure":
		other := map[string]string{"w1": "w2", "w2": "w1"}[server.Worker]
		s.admin.do(0, "worker", "drain", other)
		big := s.bob.failing(s.release, "big.py", nil, "--driver-memory 7600m", "")
		time.Sleep(20 * time.Second) // an idle server is stopped within 16 s
		s.admin.until("SUBMITTED", "driver", "show", big)
		s.admin.do(0, "driver", "kill", big)
		s.admin.do(0, "worker", "undrain", other)
	case "idle timeout":
		time.Sleep(tableIdleTimeout + 5*time.Second)
	case "drain":
		s.admin.do(0, "worker", "drain", server.Worker)
		defer s.admin.do(0, "worker", "undrain", server.Worker)
	case "reload":
		s.admin.do(0, "worker", "reload", "--all")
	case "failover":
		s.failover()
	}
	s.admin.until("running "+id, "connect", "list")
	s.must(os.WriteFile(dir+"/proceed", nil, 0o644))
	out, _ := s.ana.sh(s.release, fmt.Sprintf("clusterctl driver wait %s; clusterctl logs %[1]s", id))
	if want := "RESULT " + kind.result + " None False None\n"; !strings.Contains(out, want) {
		s.Errorf("want %q in:\n%s\n%s", want, out, s.admin.do(0, "logs", "--stderr", id))
	}
}

//go:build realspark

package compat

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/released"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/google/uuid"
)

var connectProperties = map[string]string{
	"spark.firesteel.worker.isolateUsers": "false", // generated accounts cannot read the cache
	// An executor would change the listings when it starts and when it is idle.
	"spark.firesteel.connect.default.spark.dynamicAllocation.initialExecutors": "0",
	"spark.firesteel.connect.autoWarm.max":                                     "0", // so would a spare server
}

// The latest release stores users, queues, usage, an upload, an event log and the tables of a private
// catalog, and starts two servers. The current source has them all after a restart of the masters,
// after a reload of the release's supervisor, and in the newest state format. The release's wheel
// remains a client.
func TestMultiUserDataSurvivesAnUpgrade(t *testing.T) {
	t.Parallel()
	old, current := versions(t, released.Latest())
	connect, err := spark.FindConnectClient()
	if err != nil {
		t.Fatal(err)
	}
	f := newFixture(t, old, cluster.Config{Workers: 1, Secure: true, Memory: 8192,
		Homes: []spark.Release{connect.Server}, MasterArgs: slices.Concat(frequentSnapshots, cluster.ConnectArgs),
		Properties: connectProperties})
	f.startMasters(0)
	f.startWorker(f.Workers[0])
	m := &multiUser{fixture: f, python: connect.Python, session: uuid.NewString()}
	m.gateway, err = f.ConnectBalancer(f.ctx)
	f.must(err)
	m.store(old)

	f.install(current)
	for _, master := range f.Masters {
		f.must(master.Kill())
	}
	f.startMasters(1)
	m.check(current)

	f.reload(f.Workers[0], old, current)
	f.sh(current, "clusterctl masters finish-upgrade")
	f.expectFormat(current, current.format)
	m.check(current)
	m.use(current)
	m.readWithWheel(old)
	f.must(f.WaitSameState(f.ctx))
	f.noComplaints()
}

// multiUser is a cluster with the users ana and bob, and what they have stored.
type multiUser struct {
	*fixture
	python, gateway, session string // of Spark Connect
	urlSettings              string // appended to the Spark Connect URL

	app           string // ana's completed application, which has an event log
	held          string // bob's held driver, which has an upload
	historyServer string
	listings      map[string]any // by command
}

// as returns a script that runs with the login of a user.
func as(user, script string) string {
	return "unset FIRESTEEL_TOKEN; export XDG_CONFIG_HOME=$PWD/" + user + "\n" + script
}

const queueFile = `queues:
  - {name: etl, weight: 3, users: [bob], max: {cores: 4}}
  - {name: default}
`

const application = `from pyspark import SparkContext
context = SparkContext()
print(context.applicationId)
context.stop()
`

// createTables fills ana's private catalog. Only the metastore has the partitions, the view and the property.
const createTables = `spark.range(1, 101, 1, 1).write.saveAsTable("numbers")
spark.sql("CREATE DATABASE shop")
spark.sql("CREATE TABLE shop.sales (amount INT, day INT) USING parquet PARTITIONED BY (day) "
          "TBLPROPERTIES ('unit' = 'EUR')")
spark.sql("INSERT INTO shop.sales VALUES (10, 1), (20, 2)")
spark.sql("CREATE VIEW shop.large AS SELECT amount FROM shop.sales WHERE amount > 10")
`

// printTables prints the definitions and the rows of those tables.
const printTables = `for query in ["SHOW TABLES", "SHOW TABLES IN shop", "SHOW PARTITIONS shop.sales",
              "SHOW TBLPROPERTIES shop.sales ('unit')", "FROM shop.sales SELECT amount, day",
              "FROM shop.large SELECT amount", "FROM numbers SELECT sum(id)"]:
    print(*sorted(":".join(map(str, row[:2])) for row in spark.sql(query).collect()))
`

// extendTables adds rows to a table and to a partition, and adds a partition and a table.
const extendTables = `spark.range(101, 102, 1, 1).write.mode("append").saveAsTable("numbers")
spark.sql("INSERT INTO shop.sales VALUES (30, 2), (40, 3)")
spark.sql("CREATE TABLE shop.returns (amount INT) USING parquet")
`

// The output of printTables before and after extendTables.
const (
	storedTables = `default:numbers
shop:large shop:sales
day=1 day=2
unit:EUR
10:1 20:2
20
5050`
	extendedTables = `default:numbers
shop:large shop:returns shop:sales
day=1 day=2 day=3
unit:EUR
10:1 20:2 30:2 40:3
20 30 40
5151`
)

func (m *multiUser) store(v version) {
	m.Helper()
	for name, text := range map[string]string{"queues.yaml": queueFile, "app.py": application} {
		m.must(os.WriteFile(filepath.Join(m.home, name), []byte(text), 0o644))
	}
	for _, user := range []string{"ana", "bob", "carol"} {
		m.sh(v, "clusterctl users add "+user+" --group staff >"+user+".sh\n"+as(user, "sh "+user+".sh"))
	}
	m.sh(v, "clusterctl users remove carol; clusterctl queues apply queues.yaml")

	// No worker has room for its executors, so the driver is the only JVM.
	driver := m.sh(v, as("ana", "clusterctl driver submit --upload-local --conf spark.executor.memory=99g "+
		"--env PYSPARK_PYTHON="+shell.Quote(m.spark.Python)+" app.py"))
	m.sh(v, "clusterctl driver wait "+driver)
	m.app = m.sh(v, "clusterctl logs "+driver+" | grep ^app-")
	m.showsSparkUI()
	m.historyServer = m.sh(v, "clusterctl driver list | grep -i history | cut -d' ' -f1")
	// This server has an executor, so it stops before the listings are recorded.
	m.sh(v, m.connect(createTables))
	m.stopServer(v)
	m.sh(v, m.connect(`spark.conf.set("stored.by", "`+v.name+`")`))

	// Bob's first driver takes all that the queue allows, so the second can be held before it starts.
	first := m.submitAsBob(v, "first", "--driver-cores 4")
	m.waitDriver(first, "RUNNING")
	m.held = m.submitAsBob(v, "held", "", "exit 0")
	m.sh(v, "clusterctl app hold "+m.held+"; clusterctl driver kill "+first)
	m.waitDriver(first, "KILLED")

	const usage = "usage --user bob --by user,queue"
	m.expect(v, "clusterctl -o json "+usage, `"queue": "etl",\s+"coreHours": [0-9.]*[1-9]`)
	// An idle server releases its core, and each check waits for that state.
	m.until(v, `clusterctl -o json queues list >queues.json; ! grep -q '"running": 1' queues.json`)
	m.listings = map[string]any{}
	for _, command := range []string{"users list --all", "tokens list --all", "queues list", usage, "connect list",
		"driver list --all", "app list --all", "audit -n 1000", "events -n 5000"} {
		m.listings[command] = m.listing(v, command)
	}
}

// submitAsBob submits a scripted driver with an uploaded jar to the queue etl, and returns its ID.
func (m *multiUser) submitAsBob(v version, name, flags string, script ...string) string {
	m.Helper()
	d := m.driver(name, script...)
	command := fmt.Sprintf("echo jar of %[1]s >%[1]s.jar; clusterctl driver submit --upload-local --queue etl %[2]s "+
		"--class Main --env JAVA_HOME=%[3]s %[1]s.jar", name, flags, shell.Quote(d.Environment["JAVA_HOME"]))
	for _, arg := range d.Args {
		command += " " + shell.Quote(arg)
	}
	return m.sh(v, as("bob", command))
}

// connect returns a script that runs Python code in ana's one Spark Connect session.
func (m *multiUser) connect(code string) string {
	// A client that exits normally releases its session.
	program := "import os\nfrom pyspark.sql import SparkSession\nspark = SparkSession.builder.getOrCreate()\n" + code +
		"\nos._exit(0)"
	m.must(os.WriteFile(filepath.Join(m.home, "client.py"), []byte(program), 0o644))
	return as("ana", `eval "$(clusterctl env)"; unset SPARK_HOME PYTHONPATH
		export SPARK_REMOTE="sc://`+m.gateway+`/;use_ssl=true;session_id=`+m.session+m.urlSettings+`"
		no_grpc_proxy=127.0.0.1 `+shell.Quote(m.python)+" -u client.py")
}

// stopServer stops ana's Spark Connect server.
func (m *multiUser) stopServer(v version) {
	m.Helper()
	id := m.sh(v, "clusterctl driver list | grep -i connect | cut -d' ' -f1")
	m.sh(v, "clusterctl driver kill "+id)
	m.waitDriver(id, "KILLED")
	m.session = uuid.NewString()
}

// showsSparkUI waits until a History Server shows ana's application.
func (m *multiUser) showsSparkUI() {
	m.Helper()
	m.must(client.Poll(m.ctx, "the Spark UI of "+m.app, func(ctx context.Context) error {
		url := m.Masters[0].Web() + "/proxy/" + m.app + "/api/v1/applications"
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		m.must(err)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		if err == nil && (response.StatusCode != http.StatusOK || !strings.Contains(string(text), m.app)) {
			err = fmt.Errorf("%s: %.500s", response.Status, text)
		}
		return err
	}))
}

// check reads all that was stored, and uses the servers that were started before.
func (m *multiUser) check(v version) {
	m.Helper()
	m.checkListings(v, m.listings, "since", "until", "idle", "idleSince")
	m.expect(v, as("ana", "clusterctl whoami"), "^ana, submitter, groups? staff")
	m.expect(v, as("carol", "! clusterctl whoami 2>&1"), "revoked|removed")
	m.expect(v, as("bob", "! clusterctl logs "+m.historyServer+" 2>&1"), "(?i)permission denied")
	m.expect(v, m.connect(`print(spark.conf.get("stored.by"))`), "^"+released.Short(released.Latest())+"$")
	m.showsSparkUI()
	m.expect(v, "clusterctl driver list --all | grep -i history", "^"+m.historyServer+" .*RUNNING.*$")
}

// use starts new processes from the upload and from the event log, and a server that reads and extends the tables.
func (m *multiUser) use(v version) {
	m.Helper()
	m.sh(v, "clusterctl app resume "+m.held)
	m.waitDriver(m.held, "FINISHED")
	m.expect(v, as("bob", "clusterctl logs "+m.held), "^output of held$")
	m.expect(v, "cat "+filepath.Join(m.WorkDir(m.Workers[0]), m.held, "held.jar"), "^jar of held$")

	m.sh(v, "clusterctl driver kill "+m.historyServer)
	m.waitDriver(m.historyServer, "KILLED")
	m.showsSparkUI()

	m.stopServer(v)
	m.expect(v, m.connect(printTables+extendTables), "^"+storedTables+"$")
}

// readWithWheel reads the extended tables in a new server, with the module and the clusterctl of a release's wheel.
func (m *multiUser) readWithWheel(v version) {
	m.Helper()
	m.stopServer(v)
	program := "import firesteel\nspark = firesteel.session()\n" + printTables
	m.must(os.WriteFile(filepath.Join(m.home, "notebook.py"), []byte(program), 0o644))
	m.sh(v, fmt.Sprintf(installWheel, shell.Quote(released.Source(m.T, v.name)), runtime.GOARCH,
		shell.Quote(m.python)))
	m.expect(v, as("ana", "unset SPARK_HOME PYTHONPATH; no_grpc_proxy=127.0.0.1 venv/bin/python notebook.py"),
		"^"+extendedTables+"$")
}

// installWheel builds the wheel of a source tree for a processor type, with the clusterctl on the PATH. It installs
// that in ./venv, which shares the packages of a Python interpreter.
const installWheel = `source=%s arch=%s python=%s
wheel=$(go -C "$source" run ./packaging/internal/wheel "$PWD" "$(cat "$source/internal/version/VERSION")" \
	linux/$arch "$(command -v clusterctl)")
packages='import site; print(site.getsitepackages()[0])'
"$python" -m venv --without-pip venv
"$python" -c "$packages" >"$(venv/bin/python -c "$packages")/client.pth"
venv/bin/python -m pip install --quiet --no-index --no-deps "$wheel"`

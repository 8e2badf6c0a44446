package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/libraryhome"
	"github.com/firesteel/firesteel/test/harness/objectstore"
	"github.com/firesteel/firesteel/test/harness/original"
	"github.com/firesteel/firesteel/test/harness/postgres"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// Goals of a first result. All but the last are ratios to stock Spark, including the start of its server.
const (
	returningUserGoal = 0.10
	newServerGoal     = 0.5
	spareDelayGoal    = time.Second
)

// compilerBacklog is how long a server's JVMs keep compiling after their last query.
const compilerBacklog = 5 * time.Second

func firstResultRows() []Row {
	row := func(name, title, goal string, sets []string, measure func(*notebookBench)) Row {
		return Row{Name: name, Title: title, Goal: goal, Limit: time.Hour,
			Run: func(ctx context.Context, b *Bench) ([]Line, error) { return b.onNotebookSite(ctx, sets, measure) }}
	}
	goal := fmt.Sprintf("<= %vx of stock Spark for a returning user, <= %vx on a new server", returningUserGoal,
		newServerGoal)
	return []Row{
		row("first-result-private", "a notebook's first three cells, with the private catalog", goal, nil,
			(*notebookBench).cells),
		row("first-result-s3", "a notebook's first three cells, with a team catalog and Delta Lake on S3", goal,
			[]string{"s3", "delta", "postgresql"}, func(n *notebookBench) { n.createCatalog(); n.cells() }),
		row("first-result-group", "a notebook's first three cells, with a group's catalog and Delta Lake", goal, nil,
			func(n *notebookBench) { n.createGroupCatalog(); n.cells() }),
		row("first-result-submit", "a repeated submit --connect that saves a table",
			fmt.Sprintf("<= %vx of stock spark-submit", repeatedJobGoal), nil, (*notebookBench).repeatedJobs),
		row("first-result-job", "a scheduled job with --connect, from its due time to its first result",
			fmt.Sprintf("<= %vx of stock spark-submit", nightlyJobGoal), nil, (*notebookBench).jobs),
		row("warm-server-private", "later scripts and repeated queries on a running server",
			"no goal; compare two versions", nil, (*notebookBench).warmServer),
		row("warm-server-s3", "the same with a team catalog on S3", "no goal; compare two versions",
			[]string{"s3", "delta", "postgresql"}, func(n *notebookBench) { n.createCatalog(); n.warmServer() }),
		row("delta-statements", "a one-row append and a repeated query in a group's catalog, on a running server",
			fmt.Sprintf("<= %vx of stock Spark with Delta Lake", deltaStatementGoal), nil,
			(*notebookBench).deltaStatements),
		row("path-check", "a write of 1,000 tasks with the check of shared paths",
			fmt.Sprintf("<= %vx of the time without it", pathCheckGoal), nil, (*notebookBench).pathCheck),
		row("task-python", "a loop of copy.deepcopy in a project's task; requires scripts/setup --python",
			fmt.Sprintf("<= %vx of plain Python", taskPythonGoal), nil, (*notebookBench).taskPython),
		row("first-result-python", "the first UDF with a project's environment; requires scripts/setup --python",
			fmt.Sprintf("<= %vx of the worker's Python; after a change <= %vx of a new server", cachedEnvironmentGoal,
				projectChangeGoal), nil, (*notebookBench).ownPython),
		row("first-result-yield", "the delay of other work by a spare server",
			fmt.Sprint("p95 <= ", spareDelayGoal), nil, (*notebookBench).yield),
		notebookFailoverRow(),
	}
}

// notebookBench measures ana's sessions on the reference deployment, and those of a stock Spark Connect server.
type notebookBench struct {
	*Bench
	t             scope.T
	site          *reference.Deployment
	client        spark.ConnectClient
	stockSettings map[string]string
	lines         []Line
}

func (b *Bench) onNotebookSite(ctx context.Context, sets []string, measure func(*notebookBench)) ([]Line, error) {
	own := *b
	n := &notebookBench{Bench: &own, stockSettings: map[string]string{"spark.sql.catalogImplementation": "hive"}}
	failures := scope.Run(ctx, func(line string) { b.Say("    %s", line) }, func(t scope.T) {
		var err error
		n.client, err = spark.FindConnectClient()
		scope.Must(t, err)
		if n.t, n.Release = t, n.client.Server; len(sets) > 0 {
			n.Release = libraryhome.With(t, n.Release, sets...)
		}
		n.site = reference.Start(t, reference.Config{Releases: []spark.Release{n.Release}, Clusterd: b.Binary,
			Keep: b.Keep, NoStorage: len(sets) > 0})
		n.site.AwaitClassData()
		measure(n)
	})
	return n.lines, errors.Join(failures...)
}

// run runs a script of ana's that must succeed.
func (n *notebookBench) run(script string) string {
	out, err := n.site.Ana.Try(n.t.Context(), script)
	scope.Must(n.t, err)
	return out
}

// copyProgram writes a test program into a file of ana's.
func (n *notebookBench) copyProgram(name, file string) {
	path, err := n.client.Program(n.site.Cluster.Run, name)
	scope.Must(n.t, err)
	source, err := os.ReadFile(path)
	scope.Must(n.t, err)
	n.site.Ana.Write(file, string(source))
}

// createCatalog gives ana a default catalog, and stock Spark its settings.
func (n *notebookBench) createCatalog() {
	store := objectstore.Start(n.t, objectstore.Config{IP: n.site.TestIP(),
		Buckets: map[string][]string{reference.Group: {"lake"}}})
	address, superuser := postgres.Start(n.t, n.site.TestIP())
	keys := store.Keys[reference.Group]
	scope.Must(n.t, exec.CommandContext(n.t.Context(), "sh", "-c",
		superuser+` psql -c "ALTER ROLE postgres PASSWORD 'x'"`).Run())
	create := n.site.Admin.Command(n.t.Context(), n.Release, fmt.Sprintf(`
		PGPASSWORD=x AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s clusterctl catalog create lake --group %s \
		--database %s --warehouse s3a://lake/tables --endpoint %s --secret AWS_ACCESS_KEY_ID \
		--secret AWS_SECRET_ACCESS_KEY --format delta --default`,
		keys.ID, keys.Secret, reference.Group, address, store.Endpoint))
	if out, err := create.CombinedOutput(); err != nil {
		n.t.Fatalf("create the catalog: %v\n%s", err, out)
	}
	var catalog struct{ Properties, Secrets map[string]string }
	scope.Must(n.t, json.Unmarshal([]byte(n.run("clusterctl catalog show -o json lake")), &catalog))
	n.stockSettings = catalog.Properties
	for variable, secret := range catalog.Secrets {
		value := strings.TrimSpace(n.run(fmt.Sprintf("clusterctl run --secret V=%s/%s -- printenv V", reference.Group,
			strings.TrimPrefix(secret, reference.Group+"/"))))
		for key, text := range n.stockSettings {
			n.stockSettings[key] = strings.ReplaceAll(text, teamcatalog.Reference(variable), value)
		}
	}
}

// createGroupCatalog gives ana a default catalog in her group's directory, and stock Spark the same Delta Lake.
func (n *notebookBench) createGroupCatalog() {
	provideGroupCatalog(n.site)
	n.Release = libraryhome.With(n.t, n.Release, libraries.Delta)
	n.stockSettings["spark.sql.extensions"] = "io.delta.sql.DeltaSparkSessionExtension"
	n.stockSettings["spark.sql.catalog.spark_catalog"] = "org.apache.spark.sql.delta.catalog.DeltaCatalog"
	n.stockSettings["spark.sql.sources.default"] = "delta"
	// As in the catalog, so that the comparison shows the cost of its checks.
	n.stockSettings["spark.databricks.delta.snapshotPartitions"] = "2"
	n.stockSettings["spark.databricks.delta.snapshotCache.storageLevel"] = "NONE"
}

// cellTimes has samples by cell, and their sums as "total".
type cellTimes map[string]Samples

// add adds the output of first_cells.py. The first cell also waits for the server.
func (c cellTimes) add(output string, server time.Duration) {
	total := server
	for line := range strings.Lines(output) {
		if m := connectTime.FindStringSubmatch(strings.TrimSpace(line)); m != nil {
			took, _ := time.ParseDuration(m[2] + "ms") // digits
			c[m[1]], total, server = append(c[m[1]], server+took), total+took, 0
		}
	}
	c["total"] = append(c["total"], total)
}

// measureCells alternates between a spare, a server that has to start, and stock Spark. Ana has used her catalog
// before. The new server has another name, so it creates its private catalog, as stock Spark does.
func (n *notebookBench) measureCells() (returning, fresh, stock cellTimes) {
	n.copyProgram("first_cells", "cells.py")
	session := func(options string) string {
		return n.run(`eval "$(clusterctl env --connect)"; python3 cells.py "$SPARK_REMOTE` + options + `"`)
	}
	session("")
	n.run("clusterctl connect stop default")
	returning, fresh, stock = cellTimes{}, cellTimes{}, cellTimes{}
	for round := range n.Jobs {
		n.awaitSpare()
		returning.add(session(""), 0)
		scope.Must(n.t, sleep(n.t.Context(), compilerBacklog))
		fresh.add(session(fmt.Sprint(";server=new", round)), 0)
		n.run(fmt.Sprint("clusterctl connect stop new", round))
		n.onStock(stock)
		n.run("clusterctl connect stop default")
	}
	return returning, fresh, stock
}

// cells reports each cell, and the ratios of the sums.
func (n *notebookBench) cells() {
	returning, fresh, stock := n.measureCells()
	for _, cell := range []string{"query", "table", "udf", "total"} {
		n.lines = append(n.lines, returning[cell].Line("returning user, "+cell, Bounds{}),
			fresh[cell].Line("new server, "+cell, Bounds{}))
		if n.Original {
			n.lines = append(n.lines, stock[cell].Line("stock Spark, "+cell, Bounds{}))
		}
	}
	n.compare("returning user", returning["total"], stock["total"], returningUserGoal)
	n.compare("new server", fresh["total"], stock["total"], newServerGoal)
}

func (n *notebookBench) compare(subject string, own, stock Samples, goal float64) {
	if len(stock) > 0 {
		n.lines = append(n.lines, Most(subject+" against stock Spark (medians)", "ratio", "x",
			ms(own.Median())/ms(stock.Median()), goal, len(own)))
	}
}

// awaitSpare returns when ana has a warm spare, and its JVMs have compiled their code.
func (n *notebookBench) awaitSpare() {
	scope.Must(n.t, client.Poll(n.t.Context(), "a warm spare", func(ctx context.Context) error {
		list := n.run("clusterctl connect list")
		if strings.Contains(list, view.ServerSpare) {
			return sleep(ctx, compilerBacklog)
		}
		return errors.Join(errors.New(list), sleep(ctx, time.Second))
	}))
}

// onStock runs the cells on a new stock server.
func (n *notebookBench) onStock(into cellTimes) {
	if !n.Original {
		return
	}
	scope.Must(n.t, n.withStockServer(func(run *proc.Run, url string, starting time.Duration) error {
		output, err := n.runOnStock(run, "first_cells", url)
		into.add(output, starting)
		return err
	}))
}

// runOnStock returns the output of a test program that is a client of a stock server.
func (n *notebookBench) runOnStock(run *proc.Run, program, url string) (string, error) {
	script, err := n.client.Start(run, program, url)
	if err != nil {
		return "", err
	}
	if code, err := script.Wait(n.t.Context()); code != 0 || err != nil {
		return "", errors.Join(err, errors.New(script.Tail(30)))
	}
	return script.Tail(100), nil
}

// withStockServer starts Spark's own Connect server on Spark's own daemons, and passes it to a function.
func (n *notebookBench) withStockServer(use func(run *proc.Run, url string, starting time.Duration) error) error {
	ctx := n.t.Context()
	return n.withOriginal(ctx, original.Config{Workers: 1}, func(o *original.Cluster) error {
		ports, errPorts := proc.Ports(1)
		env, errEnv := spark.Environment(o.Run.Dir)
		if err := errors.Join(errPorts, errEnv); err != nil {
			return err
		}
		args := []string{"--master", o.URL(), "--class", "org.apache.spark.sql.connect.service.SparkConnectServer",
			"--conf", "spark.connect.grpc.binding.address=127.0.0.1", "--conf", "spark.driver.host=127.0.0.1",
			"--conf", fmt.Sprint("spark.connect.grpc.binding.port=", ports[0])}
		for key, value := range n.stockSettings {
			args = append(args, "--conf", key+"="+value)
		}
		began := time.Now()
		server, err := o.Run.Start(proc.Config{Name: "connect-server", Dir: o.Run.Dir,
			Path: filepath.Join(n.Release.Home, "bin", "spark-submit"), Args: append(args, "spark-internal"),
			Env: append(append(env, n.Release.Env()...), "PYSPARK_PYTHON="+n.client.Python)})
		if err != nil {
			return err
		}
		address := fmt.Sprint("127.0.0.1:", ports[0])
		if err := awaitPort(ctx, server, address); err != nil {
			return err
		}
		if err := use(o.Run, "sc://"+address, time.Since(began)); err != nil {
			return err
		}
		return server.Signal(syscall.SIGKILL)
	})
}

func awaitPort(ctx context.Context, server *proc.Process, address string) error {
	return client.Poll(ctx, address, func(ctx context.Context) error {
		if !server.Running() {
			return fmt.Errorf("%w: %s", client.ErrImpossible, server.Tail(30))
		}
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// yield measures when the last of the tasks starts that fill the cluster, with a spare and right after its end.
func (n *notebookBench) yield() {
	fill := func() time.Duration {
		began, last := time.Now(), int64(0)
		out := n.site.Bob.Output("clusterctl run --each 1..4 -- sh -c 'date +%s%3N; sleep 3; : {}'")
		for _, text := range strings.Fields(out) {
			at, err := strconv.ParseInt(text, 10, 64)
			scope.Must(n.t, err)
			last = max(last, at)
		}
		return time.UnixMilli(last).Sub(began)
	}
	n.run("clusterctl env --connect")
	var delays Samples
	for range n.Jobs {
		n.awaitSpare()
		with := fill()
		delays = append(delays, max(0, with-fill()))
	}
	n.lines = append(n.lines, delays.Line("delay by a spare", Bounds{}),
		Most("delay by a spare, p95", "p95_ms", "ms", ms(delays.Percentile(95)), ms(spareDelayGoal), len(delays)))
}

//go:build realspark && recipes

package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const (
	otherToolsPage = "../../docs/user-guide/other-tools.md"
	airflowPage    = "../../docs/user-guide/airflow.md"

	// airflowJob saves the ID of its DAG run, and a value from the DAG's --py-files.
	airflowJob = `import sys
from pyspark.sql import SparkSession
import helper

spark = SparkSession.builder.getOrCreate()
row = {"day": sys.argv[1], "orders": helper.ORDERS}
spark.sql("SELECT :day AS day, :orders AS orders", row).write.saveAsTable("sales")
print("SAVED", helper.ORDERS)
`
	// jdkTools provides the commands that Debian's headless JRE has only as modules. These expand no wildcards.
	jdkTools = `javac() {
  java -m jdk.compiler/com.sun.tools.javac.Main "$@" -cp "$(printf %s: "$SPARK_HOME"/jars/*.jar)"
}
jar() { java -m jdk.jartool/sun.tools.jar.Main "$@"; }
`
	brokerProperties = `process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://%[1]s,CONTROLLER://%[2]s
controller.listener.names=CONTROLLER
controller.quorum.voters=1@%[2]s
log.dirs=data
log.cleaner.enable=false
offsets.topic.replication.factor=1
`
)

// TestRecipeOtherTools runs the pages' examples on one team catalog. An Airflow task and a Kafka
// stream each write a table, and the Thrift Server serves both.
func TestRecipeOtherTools(t *testing.T) {
	l := newLakeSite(t, []string{"4.3.0"}, "delta", "kafka")
	l.administer(true, strings.TrimSpace(l.createCommand("delta"))+ // these settings save CPU time
		" --conf spark.databricks.delta.snapshotPartitions=1 --conf spark.sql.shuffle.partitions=1", "created")
	run := func(name string, steps func()) {
		t.Run(name, func(sub *testing.T) {
			l.T = sub
			defer func() { l.T = t }()
			steps()
		})
	}
	run("Airflow", l.airflow)
	run("Kafka", l.kafkaStream)
	run("ThriftServer", l.thriftServer)
}

// installed returns a directory that scripts/setup has created in the cache.
func (l *lakeSite) installed(name string) string {
	dir := filepath.Join(filepath.Dir(l.new.Venv), name)
	if _, err := os.Stat(dir + "/.complete"); err != nil {
		l.Fatalf("%s not found: run scripts/setup --storage", dir)
	}
	return dir
}

// airflow runs the DAG under a Unix account that has never logged in to the cluster.
func (l *lakeSite) airflow() {
	env := "export PATH=$PATH:" + l.installed("apache-airflow-3.3.2") + "/bin AIRFLOW__CORE__LOAD_EXAMPLES=False " +
		"DO_NOT_TRACK=1\n"
	login := l.site.Admin.Output(l.blockOf(airflowPage, "Create a service account", "sh"))
	token := regexp.MustCompile(`fs-user-[-\w]+`).FindString(login)
	l.placeholders = append(l.placeholders, "m1.example", l.site.MasterNames[0], "m2.example", l.site.MasterNames[1],
		"m3.example", l.site.MasterNames[2])
	u := &reference.User{Account: l.site.Admin.Host.AddAccount("airflow")}
	u.Output("mkdir -p airflow/dags/spark")
	u.Write("airflow/dags/nightly.py", l.blockOf(airflowPage, "Write the DAG", "python"))
	u.Write("airflow/dags/.airflowignore", "spark/\n")
	u.Write("airflow/dags/spark/etl.py", airflowJob)
	u.Write("airflow/dags/spark/helper.py", "ORDERS = 700\n")
	l.prints(u, l.new, true, env+"airflow db migrate; TOKEN="+token+"\n"+
		l.blockOf(airflowPage, "Create a connection", "sh"))

	l.prints(u, l.new, true, env+"airflow dags test nightly_etl", "SAVED 700")
	u.Write("airflow/dags/spark/helper.py", "raise KeyError('no orders')\n")
	l.prints(u, l.new, false, env+"airflow dags test nightly_etl", "KeyError: 'no orders'")
	l.prints(l.site.Bob, l.new, true, "clusterctl logs "+l.driverNamed("etl.py", "--state", "finished").ID, "SAVED 700")
}

// kafkaStream kills the stream's driver between a batch's commits to the table and to the
// checkpoint, so that the restarted driver repeats the batch.
func (l *lakeSite) kafkaStream() {
	address, produce := l.startKafka()
	l.placeholders = append(l.placeholders, "kafka.example:9092", address)
	l.site.Ana.Write("stream.py", l.blockOf(otherToolsPage, "A Kafka stream", "python"))
	produce(1, 100)
	l.prints(l.site.Ana, l.new, true, l.blockOf(otherToolsPage, "A Kafka stream", "sh"))
	l.awaitSupervised("orders", 0, func() bool { return l.streamHasCommitted(100) })

	// The kill cannot be timed, so the test removes what the driver would not have written.
	l.must(l.store.Admin.RemoveObject(l.ctx, "lake", "checkpoints/orders/commits/0", minio.RemoveObjectOptions{}))
	l.killJVM("stream.py")
	produce(101, 200)
	l.awaitSupervised("orders", 1, func() bool { return l.streamHasCommitted(200) })
	l.do(0, "driver", "kill", l.driverNamed("orders").ID)
}

// startKafka starts a broker until the test has completed. It returns its address, and a function
// that sends a range of numbers to the topic orders.
func (l *lakeSite) startKafka() (address string, produce func(first, last int)) {
	home, err := spark.JavaHome()
	l.must(err)
	ports, err := proc.Ports(2)
	l.must(err)
	address, dir := fmt.Sprint(l.site.TestIP(), ":", ports[0]), l.TempDir()
	l.must(os.WriteFile(dir+"/broker.properties",
		fmt.Appendf(nil, brokerProperties, address, fmt.Sprint("127.0.0.1:", ports[1])), 0o600))
	java := []string{home + "/bin/java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp",
		l.installed("kafka-4.4.0") + "/*"}
	tool := func(input string, args ...string) {
		cmd := exec.CommandContext(l.ctx, java[0], slices.Concat(java[1:], args)...)
		cmd.Dir, cmd.Stdin = dir, strings.NewReader(input)
		if out, err := cmd.CombinedOutput(); err != nil {
			l.Fatalf("%s: %v\n%s", args[0], err, out)
		}
	}
	tool("", "kafka.tools.StorageTool", "format", "--config", "broker.properties", "--cluster-id",
		"firesteelKafkaTest000A")
	broker, err := l.Cluster.Run.Start(proc.Config{Name: "kafka", Dir: dir, Path: java[0],
		Args: slices.Concat(java[1:], []string{"kafka.Kafka", "broker.properties"})})
	l.must(err)
	l.Cleanup(func() {
		l.must(broker.Signal(syscall.SIGKILL))
		<-broker.Done()
	})
	for !accepts(address) {
		if !broker.Running() || !delay.For(l.ctx, 100*time.Millisecond) {
			l.Fatalf("the Kafka broker has not started:\n%s", broker.Tail(30))
		}
	}
	return address, func(first, last int) {
		var records strings.Builder
		for n := first; n <= last; n++ {
			fmt.Fprintln(&records, n)
		}
		tool(records.String(), "org.apache.kafka.tools.ConsoleProducer", "--bootstrap-server", address, "--topic",
			"orders", "--sync", "--request-timeout-ms", "60000")
	}
}

// streamHasCommitted reports whether the checkpoint has a completed batch that ends at an offset.
func (l *lakeSite) streamHasCommitted(offset int) bool {
	const commits = "checkpoints/orders/commits/"
	found := false
	for commit := range l.store.Admin.ListObjects(l.ctx, "lake", minio.ListObjectsOptions{Prefix: commits}) {
		l.must(commit.Err)
		if batch := strings.TrimPrefix(commit.Key, commits); regexp.MustCompile(`^\d+$`).MatchString(batch) {
			object, err := l.store.Admin.GetObject(l.ctx, "lake", "checkpoints/orders/offsets/"+batch,
				minio.GetObjectOptions{})
			l.must(err)
			text, err := io.ReadAll(object)
			object.Close()
			l.must(err)
			found = found || strings.Contains(string(text), fmt.Sprintf(`{"orders":{"0":%d}}`, offset))
		}
	}
	return found
}

// thriftServer reads the tables of the other subtests as bob, from a server of ana's.
func (l *lakeSite) thriftServer() {
	ana, bob := l.site.Ana, l.site.Bob
	ana.Write("Password.java", l.blockOf(otherToolsPage, "Require a password", "java"))
	ana.Write("password.txt", "sesame\n")
	l.prints(ana, l.new, true, jdkTools+l.blockOf(otherToolsPage, "Start the server", "sh"))
	l.awaitSupervised("thrift", 0, func() bool { return l.driverNamed("thrift").Host != "" })
	host := l.driverNamed("thrift").Host
	listens := func() bool { return accepts(net.JoinHostPort(host, "10000")) }
	l.awaitSupervised("thrift", 0, listens)

	beeline := strings.Replace(l.blockOf(otherToolsPage, "Connect", "sh"), "w1.example", host, 1)
	bob.Write("password.txt", "wrong\n")
	l.prints(bob, l.new, false, beeline, "Error validating the login")
	bob.Write("password.txt", "sesame\n")
	l.prints(bob, l.new, true, beeline, "| manual__", "| 700 ", "1 row selected")

	l.killJVM("HiveThriftServer2")
	l.awaitSupervised("thrift", 1, listens)
	l.prints(bob, l.new, true, strings.Replace(beeline, "'SELECT * FROM sales'",
		`"SELECT concat_ws(' ', count(*), count(DISTINCT value), sum(int(value))) AS totals FROM orders"`, 1),
		"| 200 200 20100 ")
}

type listedDriver struct {
	ID, Host string
	Restarts int
}

// driverNamed returns the only driver that clusterctl driver list finds for a name.
func (l *lakeSite) driverNamed(name string, flags ...string) listedDriver {
	l.Helper()
	var list struct{ Drivers []listedDriver }
	out := l.do(0, append([]string{"-o", "json", "driver", "list", "--name", name}, flags...)...)
	l.must(json.Unmarshal([]byte(out), &list))
	if len(list.Drivers) != 1 {
		l.Fatalf("want one driver named %s:\n%s", name, out)
	}
	return list.Drivers[0]
}

// awaitSupervised waits until a driver is ready after a number of restarts. It fails at a further restart.
func (l *lakeSite) awaitSupervised(name string, restarts int, ready func() bool) {
	l.Helper()
	for {
		d := l.driverNamed(name)
		if d.Restarts == restarts && ready() {
			return
		}
		if d.Restarts > restarts || !delay.For(l.ctx, time.Second) {
			out, said, _ := l.operator.try("logs", "--stderr", d.ID)
			l.Fatalf("%s is not ready after %d restarts:\n%s", name, d.Restarts,
				stackFrames.ReplaceAllString(out+said, ""))
		}
	}
}

// killJVM kills the site's only JVM that has a text in its command line.
func (l *lakeSite) killJVM(text string) {
	l.Helper()
	killed := l.kill(func(i proc.Info) bool {
		program, args, _ := strings.Cut(i.Command, " ")
		return filepath.Base(program) == "java" && strings.Contains(args, text)
	})
	if killed != 1 {
		l.Fatalf("killed %d JVMs with %s, want 1", killed, text)
	}
}

func accepts(address string) bool {
	conn, err := net.DialTimeout("tcp", address, time.Second)
	if err == nil {
		conn.Close()
	}
	return err == nil
}

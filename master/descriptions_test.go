package master

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/master/submission/admission"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
)

// TestGoldenDescriptions compares the bytes that are stored for each kind of submission with golden files,
// which -write replaces. TestGoldenCommandLines in worker/launch launches the same files.
func TestGoldenDescriptions(t *testing.T) {
	t.Parallel()
	type texts = map[string]string
	const version = "4.1.4"
	table, _ := tableOf(t, version, "2.13")
	plain := openOne(t)
	shared := openOne(t, func(c *Config) { c.Spark.History.EventLogDir = "hdfs://nn/events" })

	byREST := func(m *Master, resource, class string, properties, environment texts) string {
		environment["SPARK_SCALA_VERSION"] = "2.13"
		body, _ := json.Marshal(map[string]any{"action": "CreateSubmissionRequest", "clientSparkVersion": version,
			"appResource": resource, "mainClass": class, "appArgs": []string{"--conf", "own=1", "two words"},
			"sparkProperties": properties, "environmentVariables": environment})
		return restOf(t, m).ask("POST", "create", string(body)).SubmissionID
	}
	byGRPC := func(resource string, properties texts) string {
		reply, err := plain.admin.SubmitDriver(t.Context(), &clusterpb.SubmitDriverRequest{AppResource: resource,
			SparkVersion: version, Args: []string{"2026"}, Properties: properties, Environment: texts{"REGION": "eu"}})
		if err != nil {
			t.Fatal(err)
		}
		return reply.GetDriverId()
	}
	server := func(spec servers.Spec) string {
		spec.By, spec.Release = admission.Submitter{Claimed: "ana"}, releases.Label(table.Build(), version)
		started, err := plain.servers.Start(t.Context(), spec)
		if err != nil {
			t.Fatal(err)
		}
		return started.ID
	}
	fromClient := descriptionOf("-Dspark.master=spark://old:7077", "-Dspark.firesteel.idempotencyKey=k",
		"-Dspark.app.name=etl", "-Dspark.authenticate.secret=s3cr3t", "-Dspark.ssl.rpc.keyPassword=s3cr3t",
		"-Dspark.eventLog.enabled=true", "-Dspark.firesteel.driverEnv.TZ=UTC", "-Dflag", "-XX:+UseG1GC")
	fromClient.Command.Environment["PATH"] = "/of/the/client"

	checkDescription(t, "java-rpc", shared, askAll[*messages.SubmitDriverResponse](newRPCClient(t, table, shared),
		&messages.RequestSubmitDriver{Driver: fromClient})[0].DriverID)
	checkDescription(t, "java", plain, byREST(plain, "https://repo/app.jar", "org.acme.Main", texts{
		"spark.app.name": "etl", "spark.master": "spark://old:6066", "spark.driver.memory": "2g",
		"spark.driver.cores": "2", "spark.driver.supervise": "true", "spark.jars.packages": "org.acme:lib:1",
		"spark.driver.extraClassPath": "/opt/a.jar:/opt/b.jar", "spark.driver.extraLibraryPath": "/opt/lib",
		"spark.driver.extraJavaOptions":    `-Da="b c" -Dspark.authenticate.secret=s3cr3t`,
		"spark.driver.resource.gpu.amount": "1", "spark.firesteel.idempotencyKey": "k",
	}, texts{"REGION": "eu", "SPARK_LOCAL_IP": "192.0.2.1"}))
	checkDescription(t, "python-shared-log", shared, byREST(shared, "https://repo/etl.py", "", texts{
		"spark.app.name": "etl", "spark.submit.deployMode": "cluster", "spark.authenticate.secret": "s3cr3t",
		"spark.executorEnv." + releases.DriverRun: "driver-0", "spark.ui.filters": "org.acme.SSO",
	}, texts{}))
	checkDescription(t, "python", plain, byGRPC("https://repo/etl.py", texts{
		"spark.app.name": "etl", "spark.firesteel.python.requirements": "pandas==2.3 # pinned\n\nrequests",
		"spark.archives": "https://repo/data.zip#data", "spark.jars.packages": "org.acme:lib:1",
		"spark.firesteel.driverEnv.PYSPARK_PYTHON": "python3.12", "spark.eventLog.compress": "false",
	}))
	checkDescription(t, "r", plain, byGRPC("https://repo/model.R", texts{"spark.app.name": "model",
		"spark.eventLog.dir": "file:///work/driver-0/firesteel-event-logs", "spark.eventLog.enabled": "true"}))
	checkDescription(t, "connect", plain, server(servers.Spec{Kind: fsm.ConnectServer, Version: version,
		Properties: texts{"spark.pyspark.python": "/opt/python", "spark.remote": "sc://m", "spark.sql.a": "b"}}))
	checkDescription(t, "history", plain, server(servers.Spec{Kind: fsm.HistoryServer, Version: "4.1", System: true,
		Idle: time.Minute, Environment: texts{"SPARK_LOCAL_IP": "127.0.0.1"}, Properties: texts{
			"spark.driver.memory": "512m", "spark.driver.extraJavaOptions": "-XX:+ExitOnOutOfMemoryError",
			"spark.eventLog.enabled": "false"}}))
}

func checkDescription(t *testing.T, name string, m *Master, id string) {
	t.Helper()
	d, ok := m.fsm.State().Driver(id)
	if !ok {
		t.Fatalf("%s: driver %q not found", name, id)
	}
	javaString := func(s string) []byte { return append(binary.BigEndian.AppendUint16(nil, uint16(len(s))), s...) }
	got := d.Description
	for _, prefix := range []string{"-Dspark.master=", "spark.master="} { // the port differs in every run
		got = bytes.ReplaceAll(got, javaString(prefix+m.URL()), javaString(prefix+"spark://m1:7077"))
	}
	file := "../internal/job/driverspec/testdata/" + name + ".ser"
	if *writeKept {
		if err := os.WriteFile(file, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Errorf("%s:\ngot  %s\nwant %s", file, showDescription(got), showDescription(want))
	}
}

func showDescription(stored []byte) string {
	d, err := messages.DecodeDriverDescription(stored, javaser.DefaultLimits())
	if err != nil {
		return err.Error()
	}
	d.Tree = nil
	return fmt.Sprintf("%+v", *d)
}

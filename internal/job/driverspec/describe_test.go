package driverspec

import (
	"maps"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/spark/messages"
)

const allMasters = "spark://m1:7077,m2:7077"

func described(t *testing.T, r Request) *messages.DriverDescription {
	t.Helper()
	d, err := r.Describe(allMasters, func(name string) (string, bool) { return "filled", name == "KNOWN" })
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func wantList(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s = %q, want %q", what, got, want)
	}
}

// The JVM uses the last value of an option.
func TestExtraJavaOptionsOverrideDefaultOnesAndProperties(t *testing.T) {
	t.Parallel()
	d := described(t, Request{Properties: map[string]string{"a": "property",
		"spark.driver.defaultJavaOptions": "-Da=default", "spark.driver.extraJavaOptions": `-Da="extra option"`}})
	options := slices.DeleteFunc(d.Command.JavaOpts, func(option string) bool { return option[:4] != "-Da=" })
	wantList(t, "options", options, "-Da=property", "-Da=default", "-Da=extra option")
}

func TestDriverHasWhatItsPropertiesRequest(t *testing.T) {
	t.Parallel()
	d := described(t, Request{AppResource: "file:/a.jar", MainClass: "Main", Args: []string{"1", "2"},
		Properties: map[string]string{"spark.driver.cores": "3", "spark.driver.memory": "2g",
			"spark.driver.supervise": "TRUE", "spark.executor.cores": "5", "spark.executor.memory": "7g",
			"spark.driver.extraClassPath": "/a.jar::/b.jar", "spark.driver.extraLibraryPath": "/lib",
			"spark.driver.resource.gpu.amount": "4", "spark.driver.resource.gpu.vendor": "v",
			"spark.driver.memoryOverhead": "1g", "spark.executor.memoryOverhead": "2g"}})
	if d.JarURL != "file:/a.jar" || d.Cores != 3 || d.MemoryMB != 2048 || !d.Supervise {
		t.Errorf("driver = %+v, want file:/a.jar with 3 cores and 2048 MiB, supervised", d)
	}
	if want := []messages.ResourceRequirement{{Name: "gpu", Amount: 4, NumParts: 1}}; !slices.Equal(d.ResourceReqs,
		want) {
		t.Errorf("resources = %v, want %v", d.ResourceReqs, want)
	}
	if got := CommandOf(&d.Command).OverheadMB(); got != 1024 {
		t.Errorf("overhead = %d MiB, want 1024", got)
	}
	wantList(t, "class path", d.Command.ClassPath, "/a.jar", "/b.jar")
	wantList(t, "library path", d.Command.LibraryPath, "/lib")
	wantList(t, "arguments", d.Command.Arguments, "{{WORKER_URL}}", "{{USER_JAR}}", "Main", "1", "2")
	if d = described(t, Request{}); d.Cores != 1 || d.MemoryMB != 1024 || d.Supervise {
		t.Errorf("driver = %+v, want Spark's defaults of 1 core and 1024 MiB, unsupervised", d)
	}
}

func TestDriverGetsAllMastersAndNothingOfItsClient(t *testing.T) {
	t.Parallel()
	for named, want := range map[string]string{"spark://m1:7077": allMasters, "local[2]": "local[2]"} {
		sent := &messages.DriverDescription{Command: messages.Command{
			JavaOpts: []string{"-Dspark.master=" + named, "-D" + appconf.IdempotencyKey + "=key"}}}
		byRPC := FromDescription(sent)
		for _, r := range []Request{*byRPC, {Properties: byRPC.Properties}} {
			wantList(t, "options", described(t, r).Command.JavaOpts, "-Dspark.master="+want)
		}
	}
	d := described(t, Request{Environment: map[string]string{"SPARK_LOCAL_IP": "10.0.0.1",
		"SPARK_LOCAL_HOSTNAME": "laptop", "A": "{{KNOWN}}", "B": "{{OTHER}}"}})
	if want := map[string]string{"A": "filled", "B": "{{OTHER}}"}; !maps.Equal(d.Command.Environment, want) {
		t.Errorf("environment = %v, want %v", d.Command.Environment, want)
	}
}

func TestScriptRunsInClientModeOnThisCluster(t *testing.T) {
	t.Parallel()
	d := described(t, Request{AppResource: "file:/a.py", Args: []string{"1"}, Properties: map[string]string{
		"spark.submit.deployMode": "cluster", "spark.driver.resource.gpu.amount": "1", "spark.a": "b"}})
	wantList(t, "arguments", d.Command.Arguments[2:], SparkSubmit, "--conf", "spark.submit.deployMode=client",
		"--conf", "spark.a=b", "--conf", "spark.master="+allMasters, "{{USER_JAR}}", "1")
}

package driverspec

import (
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// checkRuns checks the file and the arguments that SparkSubmit runs for a request.
func checkRuns(t *testing.T, r *Request, want ...string) {
	t.Helper()
	d, err := r.Describe("spark://m:7077", nil)
	if err != nil {
		t.Fatal(err)
	}
	c := CommandOf(&d.Command)
	c.Set("spark.a", "edited")
	if _, got := c.submitOptions(); !c.RunsSparkSubmit() || !slices.Equal(got, want) {
		t.Errorf("class %q with %q runs %q, want %q", r.MainClass, r.Args, got, want)
	}
}

func TestArgumentsReachTheScript(t *testing.T) {
	const script = "file:/x/job.py"
	plain := [][]string{nil, {"--date", "2026-12-28"}, {"--version", "3"}, {"--version"}, {"-h"}, {"-"}, {"--"}, {"-1"},
		{""}, {"--name", "x", "y"}, {"--conf", "spark.a=1"}, {"--input", "a.py"}, {"--mode=x", "a.py"}, {"a.jar"},
		{"--files", "a.py"}, {"run", "a.py"}}
	otherScripts := [][]string{{"other.py"}, {"--verbose", "model.R"}}

	for _, args := range slices.Concat(plain, otherScripts, [][]string{{"/x/job.py"}}) { // clusterctl, HTTP API
		r := &clusterpb.SubmitDriverRequest{AppResource: script, Args: args}
		if err := Complete(r); err != nil {
			t.Fatal(err)
		}
		checkRuns(t, FromProto(r), append([]string{userJar}, args...)...)
	}
	for _, args := range slices.Concat(plain, otherScripts) { // gRPC and the HTTP API
		r := &clusterpb.SubmitDriverRequest{AppResource: script, MainClass: SparkSubmit, Args: args}
		checkRuns(t, FromProto(r), append([]string{userJar}, args...)...)
	}
	for _, args := range plain { // REST
		r := &Request{AppResource: script, MainClass: SparkSubmit, Args: args}
		checkRuns(t, r, append([]string{userJar}, args...)...)
	}
}

func TestCommandLinesOfSparkSubmitAreKept(t *testing.T) {
	for line, want := range map[string]string{
		"/x/job.py --date 1":                         "/x/job.py --date 1",
		"{{USER_JAR}} a":                             "{{USER_JAR}} a",
		"--py-files lib.py --name=n -v /x/main.py a": "/x/main.py a",
		"--class C /x/app.jar a":                     "/x/app.jar a",
	} {
		for _, resource := range []string{"", "file:/x/job.py"} {
			r := &Request{AppResource: resource, MainClass: SparkSubmit, Args: strings.Fields(line)}
			checkRuns(t, r, strings.Fields(want)...)
		}
	}
	checkRuns(t, FromProto(&clusterpb.SubmitDriverRequest{AppResource: "file:/x/job.py", MainClass: SparkSubmit,
		Args: []string{"/x/job.py", "a"}}), "/x/job.py", "a")
}

//go:build realspark

package e2e

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"html"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const withSession = "from pyspark.sql import SparkSession\nspark = SparkSession.builder.getOrCreate()\n"

// mistakes are jobs that fail, with a part of the reason that users must see. Each has a script, or the class and
// the arguments for mistakesJava.
var mistakes = []struct {
	name, script, class, args, want string
	// everyRelease is set if Spark adds a task's traceback or a log line, whose format can depend on the release.
	everyRelease bool
}{
	{name: "missing module", script: "import reports", want: "ModuleNotFoundError: No module named 'reports'"},
	{name: "syntax", script: "print((1)", want: "SyntaxError: "},
	{name: "missing argument", script: "import argparse\np = argparse.ArgumentParser()\np.add_argument('day')\n" +
		"p.parse_args()", want: "error: the following arguments are required: day"},
	{name: "missing file", script: withSession + "spark.read.csv('/no/sales.csv')", want: "file:/no/sales.csv"},
	{name: "missing column", script: withSession + "spark.range(1).select('price')",
		want: "`price` cannot be resolved", everyRelease: true},
	{name: "failed task", script: withSession + "spark.sparkContext.range(1).map(lambda x: 1 / x).collect()",
		want: "ZeroDivisionError: division by zero", everyRelease: true},
	{name: "failed UDF", script: withSession + "from pyspark.sql.functions import udf\n" +
		"spark.range(1).select(udf(lambda x: {}['day'])('id')).collect()", want: "KeyError: 'day'", everyRelease: true},
	{name: "missing JDBC driver", script: withSession + "spark.read.jdbc('jdbc:none://db/x', 't')",
		want: "No suitable driver"},
	{name: "wrong class", class: "Missing", want: "ClassNotFoundException: Missing"},
	{name: "wrong number", class: "Job", args: "ten", want: `NumberFormatException: For input string: "ten"`},
}

const mistakesJava = `public class Job {
  public static void main(String[] args) {
    try {
      Integer.parseInt(args[0]);
    } catch (RuntimeException e) {
      throw new IllegalStateException("no count", e);
    }
  }
}`

var driverID = regexp.MustCompile(`driver-\d+-\d+`)

// failing submits a job as a user, and returns the ID of its driver. file is the content of its script or jar.
func (u *tenant) failing(r spark.Release, name string, file []byte, flags, args string) string {
	u.Helper()
	out, _ := u.sh(r, fmt.Sprintf(`cd "$(mktemp -d)"; echo %s | base64 -d >%s
		clusterctl driver submit --spark-version %s --upload-local %s %[2]s %[5]s`,
		base64.StdEncoding.EncodeToString(file), name, r.Version, flags, args))
	id := driverID.FindString(out)
	if id == "" {
		u.Fatalf("no driver was submitted:\n%s", out)
	}
	return id
}

func mistakesJar(t *testing.T, r spark.Release) []byte {
	dir := t.TempDir()
	source := filepath.Join(dir, "Job.java")
	err := os.WriteFile(source, []byte(mistakesJava), 0o644)
	if err == nil {
		err = spark.Compile(t.Context(), r, filepath.Join(dir, "classes"), source)
	}
	var jar bytes.Buffer
	w := zip.NewWriter(&jar)
	if err = errors.Join(err, w.AddFS(os.DirFS(filepath.Join(dir, "classes"))), w.Close()); err != nil {
		t.Fatal(err)
	}
	return jar.Bytes()
}

// TestOrdinaryMistakes checks that driver show and the web UI name the cause of each failure. The releases take
// turns, unless the run is exhaustive.
func TestOrdinaryMistakes(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	for _, r := range suite.releases {
		t.Run(r.Version, func(t *testing.T) {
			s := onReference(t, 2)
			ana, jar := s.admin.tenantOf(s.site.Ana), mistakesJar(t, r)
			for i, m := range mistakes {
				if !m.everyRelease && !slices.Contains(oneRelease(i), r) {
					continue
				}
				name, file, flags := "job.py", []byte(m.script+"\n"), "--wait"
				if m.class != "" {
					name, file, flags = "job.jar", jar, "--wait --class "+m.class
				}
				ana.wantFailure(r, ana.failing(r, name, file, flags, m.args), m.want)
			}
		})
	}
}

// wantFailure checks the reason of a driver in the CLI, and its exception on its page.
func (u *tenant) wantFailure(r spark.Release, id, want string) {
	u.Helper()
	shown := u.mustSh(r, "clusterctl driver show "+id)
	u.Logf("%s", shown[max(strings.Index(shown, "exit code"), 0):])
	if !strings.Contains(shown, want) {
		u.Errorf("driver show lacks %q:\n%s\n%s", want, shown, u.mustSh(r, "clusterctl logs "+id+" | tail -n 80"))
		return
	}
	u.must(client.Poll(u.ctx, "the exception on the page of "+id, func(context.Context) error {
		_, page := u.get(u.Masters[0].Web() + "/driver/?driverId=" + id)
		if _, trace, _ := strings.Cut(html.UnescapeString(page), "Exception in std"); !strings.Contains(trace, want) {
			return fmt.Errorf("the page lacks %q:\n%s", want, trace)
		}
		return nil
	}))
}

// restartsSayWhy checks what its owner and another user see of a supervised driver that keeps failing.
func (c *team) restartsSayWhy() {
	r := suite.releases[0]
	id := c.ana.failing(r, "nightly.py", []byte("{}['day']\n"), "--supervise", "")
	c.until("KeyError: 'day'", "events", "--kind", "DRIVER_RESTARTED")
	c.ana.wantFailure(r, id, "KeyError: 'day'")
	if out := c.bob.mustSh(r, "clusterctl driver list --user ana --state running --name nightly; "+
		"clusterctl events"); !strings.Contains(out, "the last after: "+view.Withheld) ||
		strings.Contains(out, "KeyError") {
		c.Errorf("bob sees:\n%s", out)
	}
	c.ana.mustSh(r, "clusterctl driver kill "+id+"; clusterctl driver wait "+id+" || true")
}

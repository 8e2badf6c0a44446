//go:build realspark

package tutorial

import (
	"net/http"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const connectPage = "docs/reference/connect.md"

// desktop returns Ana's account on a host with Java, and the commands that select Spark there.
func (r *team) desktop() (ana *reference.Account, useSpark string) {
	if r.site.Host("desktop") == nil {
		r.accounts["ana@desktop"] = r.site.AddHost("desktop").AddAccount("ana")
		r.run(r.root("desktop"), r.block(tutorialPage, "apt install").Text)
		r.run(r.accounts["ana@desktop"], r.logins["ana"])
	}
	ana = r.accounts["ana@desktop"]
	return ana, "export SPARK_HOME=" + ana.Host.SparkHome(r.release) + "\nPATH=$SPARK_HOME/bin:$PATH\n"
}

// buildJar compiles a program of testdata.
func (r *team) buildJar(class, jar string) {
	classes := r.TempDir()
	scope.Must(r, spark.Compile(r.Context(), r.release, classes, filepath.Join("testdata", class+".java")))
	scope.Must(r, spark.Pack(classes, jar))
}

// useConnect reads the tutorial's table with Python and JDBC, in one shell.
func (r *team) useConnect() {
	ana, useSpark := r.desktop()
	ana.Write("etl.py", `from pyspark.sql import SparkSession
print("rows:", SparkSession.builder.getOrCreate().table("sales").count())
`)
	r.buildJar("Report", filepath.Join(ana.Home(), "report.jar"))
	r.run(ana, useSpark+r.block(connectPage, "env --connect").Text+r.block(connectPage, "keytool").Text,
		`rows: 2\n`, `total orders: 1700\n`)
}

// moveApplication moves, holds and resumes the application of Ana's Spark Connect server.
func (r *team) moveApplication() {
	const page = "docs/operations/queues.md"
	r.run(r.admin, r.block(page, "queues apply").Text)
	type app struct {
		ID, Queue, HeldBy string
		Priority          int
	}
	type list struct{ Apps []app }
	id := r.find(r.run(r.admin, "clusterctl connect list -o wide"), `(?m)^ana +default@analytics .*(app-[-\d]+)`)
	commands := slices.Collect(strings.Lines(r.block(page, "app move").Text))
	holders := []string{"", "operator", ""}
	if len(commands) != len(holders) {
		r.Fatalf("want the commands move, hold and resume, got %q", commands)
	}
	for i, command := range commands {
		r.run(r.admin, strings.ReplaceAll(command, r.find(command, `(app-[-\d]+)`), id))
		want := app{ID: id, Queue: "etl", Priority: 5, HeldBy: holders[i]}
		query(r.reader, "app list", func(l list) bool { return slices.Contains(l.Apps, want) })
	}
}

// runClassicSpark uses Spark's shell and both deploy modes.
func (r *team) runClassicSpark() {
	ana, useSpark := r.desktop()
	ana.Write("etl.py", `from pyspark import SparkContext
sc = SparkContext()
print("script:", sc.master, sc.parallelize(range(10), 1).sum())
`)
	repository := r.TempDir()
	r.buildJar("Etl", filepath.Join(repository, "etl.jar"))
	commands := strings.ReplaceAll(r.block(usersPage, "pyspark").Text, "https://repo.example",
		r.serve(http.FileServer(http.Dir(repository))))
	// This Spark was installed by pip, so its shell needs that virtual environment.
	useSpark += "PATH=" + reference.Quote(filepath.Dir(r.release.Python)) + ":$PATH\n"
	// script provides a terminal, without which pyspark creates no session.
	out := r.runWithInput(ana, useSpark+reference.Quote("script", "-qec", reference.Quote("bash", "-ec", commands),
		"/dev/null"), `print("shell:", sc.master, sc.getConf().get("spark.authenticate"))`+"\nexit()\n",
		`shell: spark://m\d\.example\S* true\b`, `script: spark://m\d\.example\S* 45\b`)
	driver := r.find(out, `(driver-\d{14}-\d{4})`)
	r.run(ana, "clusterctl driver wait "+driver+"\nclusterctl logs "+driver, `ETL account: firesteel-\d+`)
}

// stopServers lets Ana, as an operator, stop her own Spark Connect server and one of Alice's.
func (r *team) stopServers(aliceToken string) {
	alice := r.site.Host("login").AddAccount("alice")
	alice.Write("session.py", `from pyspark.sql import SparkSession
print("version:", SparkSession.builder.getOrCreate().version)
`)
	r.runWithInput(alice, `clusterctl login --address m1.example
eval "$(clusterctl env --connect)"
SPARK_REMOTE="$SPARK_REMOTE;server=etl" python3 session.py`, aliceToken+"\n", "version: "+r.release.Version)
	r.run(alice, "! clusterctl run -- ls "+salesPath, `Permission denied`) // she is not in the group
	r.run(r.admin, "clusterctl connect list\nclusterctl users update ana --role operator",
		`ana.*default.*READY`, `alice.*etl.*READY`)
	r.run(r.accounts["ana"], r.block("docs/operations/connect.md", "connect stop").Text)
	r.run(r.admin, "clusterctl connect list --all\nclusterctl users update ana --role submitter",
		`ana.*default.*STOPP`, `alice.*etl.*STOPP`)
}

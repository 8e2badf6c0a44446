//go:build realspark

package differential

import (
	"archive/zip"
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// workKind is a way to start a driver.
type workKind string

const (
	asJar        workKind = "jar"
	asScript     workKind = "script"
	asProject    workKind = "project"
	asSchedule   workKind = "schedule"
	asConnectJob workKind = "connect job"
	asNotebook   workKind = "notebook"
)

var workKinds = []workKind{asJar, asScript, asProject, asSchedule, asConnectJob, asNotebook}

func (k workKind) hasServer() bool { return k == asConnectJob || k == asNotebook }

// propertyDifference is a row of the table in docs/reference/submission.md, "Differences from spark-submit".
type propertyDifference struct {
	names   []string // a name that ends with * is a prefix
	applies func(c *defaultsCase, key string) bool
}

func always(*defaultsCase, string) bool { return true }

func onlyAdded(c *defaultsCase, key string) bool {
	_, inSpark := c.stock[key]
	return !inSpark
}

var propertyDifferences = []propertyDifference{
	{names: []string{"spark.master", "spark.submit.deployMode", "spark.app.submitTime"}, applies: always},
	{names: []string{"spark.deploy.*", "spark.worker.*", "spark.ui.view.acls", "spark.executor.logs.*",
		"spark.local.dir"}, applies: always},
	{names: []string{"spark.firesteel.*", "spark.executorEnv.FIRESTEEL_*", "spark.eventLog.*",
		"spark.ui.filters", "spark.pyspark.*"}, applies: onlyAdded},
	{names: []string{"spark.stage.ignoreDecommissionFetchFailure",
		"spark.scheduler.maxRetainedRemovedDecommissionExecutors"}, applies: onlyAdded},
	{names: []string{"spark.executor.instances"},
		applies: func(c *defaultsCase, key string) bool {
			return slices.Contains(c.flags, "--num-executors") && c.ours[key] == c.own[key]
		}},
	{names: []string{"spark.dynamicAllocation.*", "spark.executor.cores", "spark.connect.*"},
		applies: func(c *defaultsCase, key string) bool { return c.kind.hasServer() && onlyAdded(c, key) }},
	{names: []string{"spark.app.name"}, applies: func(c *defaultsCase, _ string) bool { return c.kind.hasServer() }},
	{names: []string{"spark.driver.memory", "spark.driver.cores", "spark.driver.extraLibraryPath", "spark.jars",
		"spark.files", "spark.archives", "spark.submit.pyFiles"},
		applies: func(c *defaultsCase, key string) bool {
			_, isOwn := c.own[key]
			return c.kind == asConnectJob && isOwn
		}},
}

func (d propertyDifference) explains(c *defaultsCase, key string) bool {
	return d.applies(c, key) && slices.ContainsFunc(d.names, func(name string) bool {
		prefix, isPrefix := strings.CutSuffix(name, "*")
		return key == name || isPrefix && strings.HasPrefix(key, prefix)
	})
}

func TestPropertyDifferencesAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/submission.md")
	check(t, err)
	_, section, _ := strings.Cut(string(page), "\n### Differences from spark-submit\n")
	section, _, _ = strings.Cut(section, "\n#")
	for _, d := range propertyDifferences {
		if row := "\n| `" + strings.Join(d.names, "`, `") + "` |"; !strings.Contains(section, row) {
			t.Errorf("docs/reference/submission.md has no row for %q", d.names)
		}
	}
}

// recordingJava stands in for java. It copies the arguments of a driver or server to a new file in RECORDS.
const recordingJava = `#!/bin/sh
[ "$1" = -version ] && { echo 'openjdk version "17.0.9"' >&2; exit 0; }
record=$(mktemp RECORDS/XXXXXX)
for a; do case $a in @*) cat "${a#@}" ;; *) printf '%s\n' "$a" ;; esac; done >"$record"
mv "$record" "$record.args"
`

// emptyUV stands in for uv, and resolves every project to no packages.
const emptyUV = `#!/bin/sh
[ "$1 $2" = "python find" ] && echo PYTHON
while [ $# -gt 0 ]; do [ "$1" = --output-file ] && echo 'lock-version = "1.0"' >"$2"; shift; done
exit 0
`

// opensSession starts a server with the settings in its arguments, and ignores that the server exits.
const opensSession = `import sys
from pyspark.sql import SparkSession
builder = SparkSession.builder
for setting in sys.argv[2::2]:
    builder = builder.config(*setting.split("=", 1))
try:
    builder.getOrCreate().version
except Exception as error:
    print(error)
`

// caseKey marks the command of a case's driver or server.
const caseKey = "spark.test.case"

// defaultsCase is one submission to one site.
type defaultsCase struct {
	name        string
	kind        workKind
	own         map[string]string
	flags       []string
	stock, ours map[string]string
}

// defaultsSite is a cluster that has imported a spark-defaults.conf.
type defaultsSite struct {
	*testing.T
	ctx     context.Context
	client  spark.ConnectClient
	dir     string // has the file, the programs and the recorded commands
	control string
	master  *cluster.Master
	skipped string // what the import has reported
	cases   []*defaultsCase
}

// TestSiteDefaultsAsInSparkSubmit compares the properties that a driver gets after clusterctl settings import with
// those that Spark's own SparkSubmit resolves from the same file and flags.
func TestSiteDefaultsAsInSparkSubmit(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	client, err := spark.FindConnectClient()
	check(t, err)
	server, err := cluster.Build(ctx, t.TempDir())
	check(t, err)
	control, err := cluster.BuildControl(ctx, t.TempDir())
	check(t, err)

	var sites []*defaultsSite
	for seed, probability := range []float64{1, 0.5, 0.5} {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		s := &defaultsSite{T: t, ctx: ctx, client: client, dir: t.TempDir(), control: control}
		s.install(generateSite(random, probability))
		run := s.start(server)
		for _, probability := range []float64{0, 0.4, 0.8} {
			for _, kind := range workKinds {
				c := &defaultsCase{name: fmt.Sprintf("site%d-case%d", seed, len(s.cases)), kind: kind}
				c.own, c.flags = generateSubmission(random, probability)
				s.submit(c)
				s.cases = append(s.cases, c)
			}
		}
		run.Sweep()
		sites = append(sites, s)
	}
	resolveWithSpark(ctx, t, client.Server, sites)
	for _, s := range sites {
		for _, c := range s.cases {
			s.compare(c)
		}
	}
}

func (s *defaultsSite) write(name, text string) {
	file := filepath.Join(s.dir, name)
	check(s.T, os.MkdirAll(filepath.Dir(file), 0o755))
	check(s.T, os.WriteFile(file, []byte(text), 0o755))
}

func (s *defaultsSite) install(defaults string) {
	s.write("spark-defaults.conf", strings.ReplaceAll(defaults, "DIR", s.dir))
	s.write("jdk/release", `JAVA_VERSION="17.0.9"`+"\n")
	s.write("jdk/bin/java", strings.ReplaceAll(recordingJava, "RECORDS", s.dir))
	s.write("uv", strings.ReplaceAll(emptyUV, "PYTHON", s.client.Python))
	s.write("session.py", opensSession)
	for _, name := range []string{"app.py", "project/app.py", "site.py", "own.py", "site.txt", "own.txt"} {
		s.write(name, "pass\n")
	}
	var archive bytes.Buffer
	writer := zip.NewWriter(&archive)
	_, err := writer.Create("part")
	check(s.T, err)
	check(s.T, writer.Close())
	for _, name := range []string{"app.jar", "site.jar", "site2.jar", "own.jar", "site.zip", "own.zip"} {
		s.write(name, archive.String())
	}
}

func (s *defaultsSite) start(binary string) *proc.Run {
	run, err := proc.NewRun(s.TempDir())
	check(s.T, err)
	s.Cleanup(func() { run.Sweep() })
	c, err := cluster.New(cluster.Config{Binary: binary, Run: run, Masters: 1, Workers: 1, Cores: 16, Memory: 16384,
		Homes: []spark.Release{s.client.Server}, MasterArgs: cluster.ConnectArgs,
		Properties: map[string]string{"spark.firesteel.worker.allowRoot": "true"},
		Env: []string{"JAVA_HOME=" + filepath.Join(s.dir, "jdk"), "FIRESTEEL_CLASS_DATA=false",
			"PYSPARK_PYTHON=" + s.client.Python}})
	check(s.T, err)
	check(s.T, c.Start())
	_, err = c.WaitCluster(s.ctx, 1, 1)
	check(s.T, err)
	s.master = c.Masters[0]
	s.skipped = s.clusterctl("settings", "import", "spark-defaults.conf")
	return run
}

func (s *defaultsSite) run(env []string, program string, args ...string) string {
	s.Helper()
	cmd := exec.CommandContext(s.ctx, program, s.inDir(args)...)
	cmd.Dir, cmd.Env = s.dir, append(env, "HOME="+s.dir, "PATH=/usr/bin:/bin")
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

func (s *defaultsSite) clusterctl(args ...string) string {
	s.Helper()
	env := []string{"UV=" + filepath.Join(s.dir, "uv")}
	return s.run(env, s.control, append([]string{"--address", s.master.RPC()}, args...)...)
}

func (s *defaultsSite) inDir(args []string) (replaced []string) {
	for _, arg := range args {
		replaced = append(replaced, strings.ReplaceAll(arg, "DIR", s.dir))
	}
	return replaced
}

// submit runs a case on the cluster, and reads the properties of its driver or server.
func (s *defaultsSite) submit(c *defaultsCase) {
	c.own[caseKey], c.flags = c.name, append(c.flags, "--conf", caseKey+"="+c.name)
	submit := func(application ...string) string {
		return s.clusterctl(slices.Concat([]string{"submit"}, c.flags, application)...)
	}
	var out string
	switch c.kind {
	case asJar:
		out = submit("--class", "shop.Main", "app.jar")
	case asScript:
		out = submit("app.py")
	case asProject:
		out = submit("--project", "project", "project/app.py")
	case asSchedule:
		s.clusterctl(slices.Concat([]string{"schedule", "create", c.name, "--cron", "0 3 29 2 *"}, c.flags,
			[]string{"--class", "shop.Main", "app.jar"})...)
		s.clusterctl("schedule", "update", c.name, "--retries", "1")
		out = s.clusterctl("schedule", "run", c.name, "--follow")
	case asConnectJob:
		out = submit("--connect-server", c.name, "session.py")
	case asNotebook:
		gateway, err := s.master.Connect(s.ctx)
		check(s.T, err)
		c.flags = asConf(c.own)
		out = s.run([]string{"SPARK_REMOTE=sc://" + gateway + "/;user_id=" + c.name}, s.client.Python,
			append([]string{"session.py"}, c.flags...)...)
	}
	records, err := filepath.Glob(filepath.Join(s.dir, "*.args"))
	check(s.T, err)
	for _, record := range records {
		text, err := os.ReadFile(record)
		check(s.T, err)
		if properties := recordedProperties(string(text)); properties[caseKey] == c.name {
			c.ours = properties
			return
		}
	}
	s.Fatalf("%s (%s, %q) has started no JVM:\n%s", c.name, c.kind, c.flags, out)
}

// recordedProperties returns the Spark properties of a driver's command. Those of an argument file are quoted.
func recordedProperties(record string) map[string]string {
	var args []string
	for line := range strings.Lines(record) {
		if strings.HasPrefix(line, `"`) {
			args = append(args, driverspec.SplitCommand(line)...)
		} else {
			args = append(args, strings.TrimSuffix(line, "\n"))
		}
	}
	main := max(slices.Index(args, driverspec.DriverWrapper), 0)
	command := driverspec.Command{JavaOpts: args[:main], Arguments: args[min(main+1, len(args)):]}
	return command.Properties()
}

// resolveWithSpark has one JVM resolve all cases. Spark has no cluster mode for scripts and servers, so it resolves
// their flags for an application without a file, whose class has the name of the script.
func resolveWithSpark(ctx context.Context, t *testing.T, release spark.Release, sites []*defaultsSite) {
	java, err := spark.JavaHome()
	check(t, err)
	classes := t.TempDir()
	check(t, spark.Compile(ctx, release, classes, "testdata/ResolveSubmissions.java"))
	args := []string{"-cp", classes + ":" + filepath.Join(release.Home, "jars", "*"), "ResolveSubmissions"}
	for _, s := range sites {
		for _, c := range s.cases {
			application := []string{"--class", "app.py", "spark-internal"}
			if c.kind == asJar || c.kind == asSchedule {
				application = []string{"--class", "shop.Main", "DIR/app.jar"}
			}
			lines := slices.Concat([]string{"DIR", "--master", "spark://127.0.0.1:1", "--deploy-mode", "cluster"},
				c.flags, application)
			s.write(c.name, strings.Join(s.inDir(lines), "\n")+"\n")
			args = append(args, filepath.Join(s.dir, c.name))
		}
	}
	if out, err := exec.CommandContext(ctx, filepath.Join(java, "bin", "java"), args...).CombinedOutput(); err != nil {
		t.Fatalf("resolve with Spark: %v\n%s", err, out)
	}
	for _, s := range sites {
		for _, c := range s.cases {
			text, err := os.ReadFile(filepath.Join(s.dir, c.name+".resolved"))
			check(t, err)
			c.stock = map[string]string{}
			for line := range strings.Lines(string(text)) {
				key, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
				c.stock[key] = value
			}
		}
	}
}

// comparableValue returns a value without what depends on the host: the directories of files, and Firesteel's own
// items of a list. An empty value counts as none.
func comparableValue(key, value string) string {
	switch {
	case key == "spark.driver.supervise" && value == "false": // SparkSubmit sets the default
		return ""
	case key != "spark.plugins.defaultList" && !slices.Contains(driverspec.FileLists, key):
		return value
	}
	var names []string
	for _, item := range config.SplitList(value) {
		if !driverspec.IsOfProject(item) && !strings.HasPrefix(item, "firesteel.") && item != "spark-internal" {
			names = append(names, path.Base(item))
		}
	}
	return strings.Join(names, ",")
}

// hasReported reports whether the import has said that applications do not get a property. Advice to keep it in the
// host's file does not say so, because stock Spark gives that file to applications.
func (s *defaultsSite) hasReported(key string) bool {
	_, rest, isSkipped := strings.Cut(s.skipped, key+" cannot be stored")
	reason, _, _ := strings.Cut(rest, "\n")
	return isSkipped && !strings.Contains(reason, "host's spark-defaults.conf")
}

func (s *defaultsSite) compare(c *defaultsCase) {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(c.stock)), maps.Keys(c.ours))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		stock, ours := comparableValue(key, c.stock[key]), comparableValue(key, c.ours[key])
		_, isOwn := c.own[key]
		inSession := c.kind.hasServer() && isOwn && appconf.ScopeOf(key) == appconf.Session // see TestConnectServer
		isListed := slices.ContainsFunc(propertyDifferences, func(d propertyDifference) bool {
			return d.explains(c, key)
		})
		if stock != ours && !inSession && (isOwn || !s.hasReported(key)) && !isListed {
			s.Errorf("%s (%s): %s = %q, but Spark resolves %q", c.name, c.kind, key, ours, stock)
		}
	}
}

//go:build realspark

package differential

import (
	"archive/zip"
	"bytes"
	"context"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// connectDifferences is like differences, for the table in docs/reference/connect.md.
var connectDifferences = map[string]string{
	"Master":                  `/local master: True => False$`,
	"Dynamic allocation":      `/spark.dynamicAllocation.enabled: None => true$`,
	"Daemon settings":         `/spark.deploy.defaultCores: 2 => None$`,
	"Builder settings":        `/spark.hadoop.hive.metastore.uris: None => thrift://127.0.0.1:1$`,
	"URL settings":            `/(spark.driver.maxResultSize: None => 123m|(JVM )?spark.site.fromUrl: None => a=b;c)$`,
	"Settings without effect": `/second session warns of spark.hadoop.fs.defaultFS: False => True$`,
}

// siteDefaults is written with a byte order mark and CRLF. DIR is the directory of the site.
const siteDefaults = `# Shared by daemons and applications
spark.master                     local[1]
spark.deploy.defaultCores        2
spark.eventLog.enabled           true
spark.eventLog.dir               DIR/events
spark.sql.warehouse.dir          DIR/warehouse
spark.sql.session.timeZone       Asia/Tokyo
spark.executor.memory=512m
spark.cores.max                  1
spark.ui.enabled                 false
spark.jars.packages              org.example:site:1
spark.jars.ivySettings           DIR/ivy.xml
spark.jars.ivy                   DIR/ivy
spark.driver.extraJavaOptions    -Dsite.option="two words" \
                                 -Dsite.other=1
`

const ivySettings = `<ivysettings><settings defaultResolver="site"/><resolvers><filesystem name="site">
<artifact pattern="DIR/[artifact]-[revision].[ext]"/></filesystem></resolvers></ivysettings>`

// urlSettings are valid for every client.
const urlSettings = "/;user_id=ana;conf1=spark.site.fromUrl:a%253Db%253Bc;spark.driver.maxresultsize=123m"

// connectSite is a conf directory, with the programs that use it.
type connectSite struct {
	*testing.T
	ctx    context.Context
	client spark.ConnectClient
	dir    string
}

// TestConnectServer runs the same clients and conf directory with Spark's own Connect server and with the gateway.
func TestConnectServer(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 12*time.Minute)
	defer cancel()
	s := &connectSite{T: t, ctx: ctx, dir: t.TempDir()}
	s.install()
	stock, _ := s.observe(s.startStock)
	ours, jvm := s.observe(s.startGateway, "list")
	for name, want := range map[string]string{"spark.sql.warehouse.dir": "file:" + s.dir + "/warehouse",
		"driver option": "two words", "package in a task": "42", "foreachBatch": "[0, 1, 2]", "event logs": "1",
		"JDBC time zone": "Asia/Tokyo", "own time zone": "UTC", "first session warns of spark.driver.host": "True"} {
		if ours[name] != want {
			t.Errorf("%s: got %q, want %q", name, ours[name], want)
		}
	}
	unseen := maps.Clone(connectDifferences)
	for _, result := range compare("Connect", stock, ours) {
		intended := false
		for name, pattern := range connectDifferences {
			if regexp.MustCompile(pattern).MatchString(result) {
				intended = true
				delete(unseen, name)
			}
		}
		if !intended {
			t.Error("unintended difference: ", result)
		}
	}
	if len(unseen) > 0 {
		t.Errorf("intended differences that the test does not show: %q", slices.Sorted(maps.Keys(unseen)))
	}
	checkStaticProperties(t, jvm)
}

// checkStaticProperties compares the scopes of package appconf with Spark's list of SQL properties.
func checkStaticProperties(t *testing.T, jvm *proc.Process) {
	lines := jvm.Find(regexp.MustCompile(`^STATIC (\S+) (true|false)$`))
	if len(lines) < 500 {
		t.Errorf("Spark has listed only %d properties", len(lines))
	}
	for _, line := range lines {
		key, static := line.Match[1], line.Match[2] == "true"
		if scope := appconf.ScopeOf(key); scope != appconf.Cluster && static != scope.Fixed() {
			t.Errorf("%s has the scope %s, but static is %v in Spark", key, scope, static)
		}
	}
}

func TestConnectDifferencesAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/connect.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Differences from Spark's own server\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for name := range connectDifferences {
		if !strings.Contains(section, "\n| "+name+" |") {
			t.Errorf("docs/reference/connect.md does not list the difference %q", name)
		}
	}
}

func (s *connectSite) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *connectSite) write(name, text string) {
	s.must(os.WriteFile(filepath.Join(s.dir, name), []byte(strings.ReplaceAll(text, "DIR", s.dir)), 0o644))
}

// install writes the conf directory and its Maven package, and compiles the JVM client.
func (s *connectSite) install() {
	var err error
	s.client, err = spark.FindConnectClient()
	s.must(err)
	s.write("spark-defaults.conf", "\uFEFF"+strings.ReplaceAll(siteDefaults, "\n", "\r\n"))
	s.write("ivy.xml", ivySettings)
	// The client's Python has the gRPC packages. It imports the compiled files of the server's PySpark, because
	// compiling Spark's archive can exceed the 10 s in which a foreachBatch process must start.
	s.write("python", "#!/bin/sh\nPYTHONPATH="+shell.Quote(filepath.Dir(s.client.Server.Home))+" exec "+
		shell.Quote(s.client.Python)+` "$@"`)
	s.must(os.Chmod(filepath.Join(s.dir, "python"), 0o755))
	classes := filepath.Join(s.dir, "classes") // the conf directory itself is on the server's class path
	s.must(spark.Compile(s.ctx, s.client.Server, classes, "testdata/Site.java", "testdata/ConnectClients.java"))
	class, err := os.ReadFile(filepath.Join(classes, "Site.class"))
	s.must(err)
	var jar bytes.Buffer
	archive := zip.NewWriter(&jar)
	entry, err := archive.Create("Site.class")
	s.must(err)
	_, err = entry.Write(class)
	s.must(err)
	s.must(archive.Close())
	s.must(os.WriteFile(filepath.Join(s.dir, "site-1.jar"), jar.Bytes(), 0o644))
}

// serverEnv returns the variables of the hosts that run servers.
func (s *connectSite) serverEnv() []string {
	return []string{"SPARK_CONF_DIR=" + s.dir, "PYSPARK_PYTHON=" + s.dir + "/python", "no_grpc_proxy=localhost"}
}

// startStock starts Spark's own server, and returns its address.
func (s *connectSite) startStock(run *proc.Run) string {
	env, err := spark.Environment(run.Dir)
	s.must(err)
	ports, err := proc.Ports(1)
	s.must(err)
	port, home := strconv.Itoa(ports[0]), s.client.Server.Home
	server, err := run.Start(proc.Config{Name: "server", Path: filepath.Join(home, "bin", "spark-submit"), Dir: run.Dir,
		Env: slices.Concat(env, s.client.Server.Env(), s.serverEnv()),
		Args: []string{"--class", "org.apache.spark.sql.connect.service.SparkConnectServer", "--conf",
			"spark.connect.grpc.binding.address=127.0.0.1", "--conf", "spark.connect.grpc.binding.port=" + port}})
	s.must(err)
	s.must(client.Poll(s.ctx, "Spark's own server", func(context.Context) error {
		if !server.Running() {
			s.Fatal("the server has exited: ", server.Tail(30))
		}
		conn, err := net.Dial("tcp", "127.0.0.1:"+port)
		if err != nil {
			return err
		}
		return conn.Close()
	}))
	return "127.0.0.1:" + port
}

// startGateway starts a cluster without certificates whose worker is not at localhost, and returns its address.
func (s *connectSite) startGateway(run *proc.Run) string {
	binary, err := cluster.Build(s.ctx, s.TempDir())
	s.must(err)
	c, err := cluster.New(cluster.Config{Binary: binary, Run: run, Masters: 1, Workers: 1, Env: s.serverEnv(),
		Cores: 4, Memory: 8192, Homes: []spark.Release{s.client.Server}, MasterArgs: cluster.ConnectArgs})
	s.must(err)
	c.UseAddress(c.Workers[0], "127.0.0.2")
	s.must(c.Start())
	_, err = c.WaitWhole(s.ctx)
	s.must(err)
	address, err := c.Masters[0].Connect(s.ctx)
	s.must(err)
	return address
}

// observe runs the clients against a new server. It also returns the JVM client, which gets further arguments.
func (s *connectSite) observe(start func(*proc.Run) string, more ...string) (observations, *proc.Process) {
	run, err := proc.NewRun(s.TempDir())
	s.must(err)
	defer run.Sweep()
	run.FailOnCrash(s)
	events := filepath.Join(s.dir, "events")
	s.must(os.RemoveAll(events))
	s.must(os.Mkdir(events, 0o755))
	address, seen := "sc://"+start(run), observations{}
	runClient := func(c proc.Config) *proc.Process {
		c.Dir = run.Dir
		p, err := run.Start(c)
		s.must(err)
		if code, err := p.Wait(s.ctx); code != 0 || err != nil {
			s.Fatalf("%s at %s has exited with %d, %v:\n%s", c.Name, address, code, err, p.Tail(80))
		}
		for _, line := range p.Find(regexp.MustCompile(`^SEEN (.+?): (.*)$`)) {
			seen[line.Match[1]] = line.Match[2]
		}
		return p
	}
	program, err := s.client.Program(run, "connect_settings")
	s.must(err)
	runClient(proc.Config{Name: "python", Path: s.client.Python, Args: []string{program, address + urlSettings},
		Env: s.client.Env(filepath.Dir(s.client.Python))})
	logs, err := os.ReadDir(events)
	s.must(err)
	seen["event logs"] = strconv.Itoa(len(logs))
	java, err := spark.JavaHome()
	s.must(err)
	jars := filepath.Join(s.client.Server.Home, "jars")
	jvm := runClient(proc.Config{Name: "jvm", Path: filepath.Join(java, "bin", "java"), Args: append([]string{
		"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "--add-opens=java.base/java.nio=ALL-UNNAMED", "-cp",
		s.dir + "/classes:" + jars + "/connect-repl/*:" + jars + "/*", "ConnectClients", address + urlSettings,
		address + "/;user_id=ana;spark.driver.maxResultSize=9m"}, more...)})
	return seen, jvm
}

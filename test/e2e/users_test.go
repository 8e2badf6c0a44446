//go:build realspark

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// sparkUser is a user whose home directory has Spark settings of their own and no cluster settings.
type sparkUser struct {
	*secureCluster
	name, home string
	release    spark.Release
	login      *reference.Account // only on the reference deployment
}

// oneAccount keeps the worker from registering Unix accounts on the test host.
var oneAccount = map[string]string{"spark.firesteel.worker.isolateUsers": "false"}

// addUser adds a user, and runs the login command that this prints.
func (s *secureCluster) addUser(name string, r spark.Release) *sparkUser {
	s.Helper()
	a := &sparkUser{secureCluster: s, name: name, home: filepath.Join(s.TempDir(), name+"'s-$HOME"), release: r}
	a.writeOwnSettings()
	login, said, code := s.admin.try("users", "add", name, "--group", "analytics")
	if code != 0 || !strings.Contains(said, "1 worker cannot isolate users") {
		s.Fatalf("users add exits with %d, and must warn of the worker: %s", code, said)
	}
	s.exits(a.start(login), 0)
	return a
}

// sparkUserOf returns a user of the reference deployment.
func (s *secureCluster) sparkUserOf(u *reference.User, r spark.Release) *sparkUser {
	a := &sparkUser{secureCluster: s, name: u.Name, home: u.Home(), release: r, login: u.Account}
	a.writeOwnSettings()
	return a
}

func (a *sparkUser) writeOwnSettings() {
	a.must(os.MkdirAll(filepath.Join(a.home, "conf"), 0o755))
	a.write("conf/spark-defaults.conf", "spark.master local[1]\nspark.own.setting defaults\nspark.cores.max 1\n"+
		"spark.executor.memory 512m\nspark.ui.enabled false")
	a.write("conf/spark-env.sh", "OWN_VARIABLE=script\n")
}

func (a *sparkUser) write(name, content string) {
	a.Helper()
	a.must(os.WriteFile(filepath.Join(a.home, name), []byte(content), 0o644))
}

// start runs a shell script as the user.
func (a *sparkUser) start(script string) *proc.Process {
	a.Helper()
	if a.login != nil {
		p, err := a.login.Start(a.release, "export SPARK_CONF_DIR=conf; "+script)
		a.must(err)
		return p
	}
	env, err := spark.Environment(a.Cluster.Run.Dir)
	a.must(err)
	path := []string{filepath.Dir(suite.control), filepath.Join(a.release.Home, "bin"), os.Getenv("PATH")}
	p, err := a.Cluster.Run.Start(proc.Config{Name: "user-" + a.name, Path: "sh", Args: []string{"-ec", script},
		Dir: a.home, Env: append(append(env, a.release.Env()...), "XDG_CONFIG_HOME="+a.home, "SPARK_CONF_DIR=conf",
			"PATH="+strings.Join(path, ":"), "FIRESTEEL_TOKEN", "CLUSTERCTL_ADDRESS")})
	a.must(err)
	a.Cleanup(func() {
		if p.Running() {
			a.must(p.SignalGroup(syscall.SIGKILL))
			<-p.Done()
		}
	})
	return p
}

const useCluster = `eval "$(clusterctl env)"; `

// secret returns the Spark secret that clusterctl env stores.
func (a *sparkUser) secret() string {
	a.Helper()
	return a.said(a.start(useCluster+`cat "$SPARK_CONF_DIR/spark-defaults.conf"`),
		regexp.MustCompile(`^spark.authenticate.secret=(\w+)`))
}

// notebook is the input of a pyspark shell. It runs a query at its start, and one whenever the file of
// the next step appears.
const notebook = `
import os, time
print("\nREADY", sc.applicationId, sc.getConf().get("spark.own.setting"), os.getenv("OWN_VARIABLE"))
for step in range(9):
    print("\nSUM", step, sc.parallelize(range(100), 2).sum(), flush=True)
    while not os.path.exists(f"step{step + 1}"):
        time.sleep(0.1)

`

// TestManagedUsers: two users run unmodified Spark after nothing but their login command and clusterctl
// env. Their work survives a rotation and a failover, and ends with their removal.
func TestManagedUsers(t *testing.T) {
	for i := range oneRelease(0) {
		first, second := suite.releases[i], suite.releases[(i+1)%len(suite.releases)]
		t.Run(first.Version+"-"+second.Version, func(t *testing.T) { runManagedUsers(t, first, second) })
	}
}

func runManagedUsers(t *testing.T, first, second spark.Release) {
	s := onReference(t, 2)
	ana, bob := s.sparkUserOf(s.site.Ana, first), s.sparkUserOf(s.site.Bob, second)
	secrets := []string{ana.secret(), bob.secret()}

	ana.write("notebook.py", notebook)
	// The shell of a PySpark from PyPI needs the interpreter that it was installed for.
	shell := ana.start(useCluster + "PYSPARK_DRIVER_PYTHON=" + first.Python +
		" PYSPARK_DRIVER_PYTHON_OPTS=-i pyspark <notebook.py")
	jar, err := scriptedDriverJar(s.driverFixture, second)
	s.must(err)
	submit := useCluster + "spark-submit --deploy-mode cluster --class " + spark.ScriptedDriverClass
	driver := s.said(bob.start(submit+" "+jar+" "+strings.Join(s.Args(second.Version, "app"), " ")), submitted)
	app := s.said(shell, regexp.MustCompile(`^READY (app-\S+) defaults script`))
	s.said(shell, regexp.MustCompile(`^SUM 0 4950`))
	s.work(second, "before")
	s.admin.until(app, "users", "show", "ana")
	s.admin.until(driver, "users", "show", "bob")
	notOnCommandLines(t, secrets)

	// The shell keeps its secret through a rotation and a failover, also for a new executor.
	login := s.admin.value("users", "rotate", "ana")
	s.exits(ana.start(useCluster+"true"), 1)
	s.failover()
	s.killExecutorsOf(app)
	ana.write("step1", "")
	s.said(shell, regexp.MustCompile(`^SUM 1 4950`))
	s.work(second, "after")

	// With --properties-file, Spark does not read spark-defaults.conf.
	ana.write("job.py", "import pyspark\nsc = pyspark.SparkContext()\nprint('SUM', sc.master, sc.range(100).sum())\n")
	ana.write("job.conf", "spark.cores.max 1\nspark.executor.memory 512m\nspark.ui.enabled false\n")
	job := ana.start(login + "; " + useCluster + "spark-submit --properties-file job.conf job.py")
	s.said(job, regexp.MustCompile(`^SUM spark://\S+ 4950`))
	secrets = append(secrets, ana.secret())

	// A shell that was set up before the removal still has the secret.
	late := bob.start(useCluster + "echo READY; until [ -e removed ]; do sleep 0.1; done; " +
		strings.TrimPrefix(submit, useCluster) + " " + jar)
	s.said(late, regexp.MustCompile(`^READY`))
	s.admin.do(1, "users", "remove", "bob") // his driver is still running
	s.exits(bob.start("clusterctl whoami"), 0)
	s.admin.do(0, "users", "remove", "--kill", "bob")
	bob.write("removed", "")
	s.said(late, regexp.MustCompile(`the Spark secret of user bob was rotated or revoked`))
	s.exits(bob.start("clusterctl whoami"), 1)
	s.oneDriver(spark.ScriptedDriverClass, driver, "KILLED")
	s.admin.until("Killed: "+app, "users", "remove", "--kill", "ana")
	s.said(shell, spark.Removed)
	s.isNotWritten(secrets...)
}

// notOnCommandLines fails the test if a secret is among the arguments of a process.
func notOnCommandLines(t *testing.T, secrets []string) {
	t.Helper()
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, file := range files {
		line, _ := os.ReadFile(file) // the process may have exited
		for i, secret := range secrets {
			if strings.Contains(string(line), secret) {
				t.Errorf("secret %d is in the command line %q", i, line)
			}
		}
	}
}

// killExecutorsOf kills the executor processes of an application.
func (s *secureCluster) killExecutorsOf(app string) {
	s.Helper()
	executors, err := s.Executors()
	s.must(err)
	executors = slices.DeleteFunc(executors, func(e proc.Info) bool { return !cluster.ExecutorOf(app)(e) })
	if len(executors) == 0 {
		s.Fatalf("%s has no executor", app)
	}
	for _, e := range executors {
		s.must(syscall.Kill(e.PID, syscall.SIGKILL))
	}
}

// TestUserSecretOutlivesMasters: a secret works on a master that joins after a CA rotation, and after the
// loss of all masters. It needs no JVM.
func TestUserSecretOutlivesMasters(t *testing.T) {
	t.Parallel()
	s := newSecureCluster(t, 1, oneAccount)
	s.whole()
	ana := s.addUser("ana", suite.releases[0])
	secret := ana.secret()
	s.admin.until("cannot isolate users", "doctor", "--no-canary")
	register := func(master string) {
		t.Helper()
		app, err := client.NewApp(client.AppConfig{Auth: auth.Settings{Secrets: []string{secret}, Method: auth.GCM2}})
		s.must(err)
		defer app.Close()
		id, _, err := app.Register(s.ctx, "job", []string{master}, time.Second)
		s.must(err)
		s.admin.until(id, "users", "show", "ana")
	}
	s.admin.do(0, "certs", "rotate", "--step", "5s")
	s.admin.until(`"authorities": 1`, "keyring", "list", "-o", "json")
	register(s.Masters[0].Spark())

	backup := filepath.Join(t.TempDir(), "backup.snap")
	s.admin.do(0, "snapshot", "save", "--keys", backup)
	s.loseMasters(3)
	s.recoverFrom(backup)
	register(s.Masters[1].Spark())
	if ana.secret() != secret {
		t.Error("clusterctl env returns another secret after the recovery")
	}

	ports, err := proc.Ports(5)
	s.must(err)
	args := []string{"master", "--id", "m4", "--data-dir", t.TempDir(), "--host", "127.0.0.1", "--bind", "127.0.0.1",
		"--token", s.admin.value("tokens", "create", "--role", "master") + "@" + s.Masters[0].RPC()}
	for i, flag := range []string{"--port", "--rest-port", "--webui-port", "--rpc-port", "--gossip-port"} {
		args = append(args, flag, strconv.Itoa(ports[i]))
	}
	later, err := s.Cluster.Run.Start(proc.Config{Name: "m4", Path: suite.binary, Args: args})
	s.must(err)
	defer func() { _ = later.Signal(syscall.SIGKILL); <-later.Done() }()
	s.admin.until("ana", "--address", "127.0.0.1:"+strconv.Itoa(ports[3]), "users", "list")
	register("127.0.0.1:" + strconv.Itoa(ports[0]))
	s.isNotWritten(secret)
}

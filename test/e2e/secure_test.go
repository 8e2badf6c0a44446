//go:build realspark

package e2e

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/scripted"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// secureCluster is a cluster made by clusterd init, with three masters and one Firesteel worker.
type secureCluster struct {
	*driverFixture
	admin   *operator
	workers int // that are registered
}

func newSecureCluster(t *testing.T, cores int, properties map[string]string) *secureCluster {
	t.Helper()
	return secureClusterOf(t, cluster.Config{Cores: cores, Homes: suite.releases, Properties: properties})
}

// secureClusterOf is newSecureCluster with further options.
func secureClusterOf(t *testing.T, c cluster.Config) *secureCluster {
	t.Helper()
	c.Secure, c.Workers, c.Memory = true, 1, 16384
	f := newMasters(t, c).fixture
	ctx, cancel := context.WithTimeout(t.Context(), 3*testTimeout) // dozens of JVMs start
	t.Cleanup(cancel)
	f.ctx = ctx
	f.must(f.Start())
	var masters []string
	for _, m := range f.Masters {
		masters = append(masters, m.RPC())
	}
	return &secureCluster{driverFixture: f.driverFixture(), workers: 1,
		admin: &operator{fixture: f, path: suite.control, masters: strings.Join(masters, ",")}}
}

// whole starts the masters that do not run, and waits for all machines.
func (s *secureCluster) whole() {
	s.Helper()
	s.must(s.Start())
	_, err := s.WaitCluster(s.ctx, len(s.Masters), s.workers)
	s.must(err)
}

func (s *secureCluster) failover() {
	s.Helper()
	dead, _ := s.killLeader()
	_, err := s.WaitLeader(s.ctx, dead.Term+1)
	s.must(err)
	s.whole()
}

// merged returns all settings; later ones count.
func merged(all ...map[string]string) map[string]string {
	out := map[string]string{}
	for _, conf := range all {
		maps.Copy(out, conf)
	}
	return out
}

func withSecret(secret string) map[string]string {
	return authenticated("spark.authenticate.secret", secret)
}

// submit runs spark-submit in cluster mode, with settings in a file, for a driver that makes an
// application and waits. Only the Firesteel worker has the memory for it.
func (s *secureCluster) submit(r spark.Release, conf map[string]string) *proc.Process {
	s.Helper()
	jar, err := scriptedDriverJar(s.driverFixture, r)
	s.must(err)
	text := "spark.executor.memory 512m\nspark.ui.enabled false\n"
	for key, value := range conf {
		text += key + " " + value + "\n"
	}
	file := filepath.Join(s.TempDir(), "spark.conf")
	s.must(os.WriteFile(file, []byte(text), 0o600))
	return s.program(r, sparkSubmit, append([]string{"--master", s.URL(), "--deploy-mode", "cluster", "--driver-memory",
		"1g", "--properties-file", file, "--class", spark.ScriptedDriverClass, jar}, s.Args(r.Version, "app")...)...)
}

// work has the driver of a release run a job. step is a word that it has not been given before.
func (s *secureCluster) work(r spark.Release, step string) *scripted.Process {
	s.Helper()
	driver, err := s.WaitProcess(s.ctx, r.Version, 1)
	s.must(err)
	s.must(driver.Send("work\nsay " + step))
	_, err = driver.WaitLine(s.ctx, step)
	s.must(err)
	return driver
}

// TestSecureModes: on a cluster of clusterd init, each release runs in each of Spark's ways to
// authenticate and encrypt: in cluster mode, with dynamic allocation, with one executor on a Firesteel worker
// and one on Spark's own Worker, and through a failover. Unless the run is exhaustive, one
// combination stands for all.
func TestSecureModes(t *testing.T) {
	const password = "only-for-tls-5c2e"
	store := newKeyStore(t, password)
	for _, r := range oneRelease(1) {
		run := func(mode string, conf map[string]string) {
			if !exhaustive && mode != "ctr" {
				return
			}
			t.Run(r.Version+"-"+mode, func(t *testing.T) { runSecureMode(t, r, conf) })
		}
		for _, c := range ciphers {
			if r.Version >= c.since {
				run(c.name, c.conf)
			}
		}
		if r.Major() >= 4 {
			run("tls", authenticated("spark.ssl.rpc.enabled", "true", "spark.ssl.rpc.keyStore", store,
				"spark.ssl.rpc.keyStorePassword", password, "spark.ssl.rpc.trustStore", store,
				"spark.ssl.rpc.trustStorePassword", password))
		}
	}
}

func runSecureMode(t *testing.T, r spark.Release, mode map[string]string) {
	s := newSecureCluster(t, 2, merged(mode, withSecret(""), // "": that of clusterd init
		map[string]string{"spark.firesteel.authenticate.sparkWorkers": "true"}))
	conf := merged(mode, withSecret(s.Secrets.Spark))
	own, err := spark.NewWorker(s.Cluster.Run, spark.WorkerConfig{Release: r, Master: s.URL(), Cores: 1, Memory: 512,
		Conf: conf})
	s.must(err)
	s.must(own.Start())
	s.workers++
	s.whole()
	id := s.said(s.submit(r, merged(conf, spark.Dynamic(2).Conf, map[string]string{
		"spark.master.rest.enabled": "false", "spark.dynamicAllocation.executorIdleTimeout": "1h"})), submitted)
	s.work(r, "before")
	s.must(client.Poll(s.ctx, "an executor on each worker", func(context.Context) error {
		if n := len(spark.ExecutorRegistered.FindAllString(s.logOf(id, "stderr")+s.logOf(id, "stdout"), -1)); n < 2 {
			return fmt.Errorf("%d have registered", n)
		}
		return nil
	}))
	if _, said, _ := s.admin.try("keyring", "rotate", "--spark"); !strings.Contains(said, "stock Spark Worker") {
		t.Errorf("a second secret beside Spark's own Worker: %s", said)
	}
	s.failover()
	driver := s.work(r, "after")
	if line := lost.FindString(s.logOf(id, "stderr") + s.logOf(id, "stdout")); line != "" {
		t.Error(line)
	}
	s.must(driver.Send("exit 0"))
	s.oneDriver(spark.ScriptedDriverClass, id, "FINISHED")
}

// TestSecureRotation: on a cluster of clusterd init with TLS for its pages, the secret, the key of
// gossip, the authority and a token are replaced, and the leader is killed twice. Jobs that use the
// shuffle service go on, and so do drivers that spark-submit has sent with nothing but a token.
func TestSecureRotation(t *testing.T) {
	t.Parallel()
	ports, err := proc.Ports(1)
	if err != nil {
		t.Fatal(err)
	}
	shuffle := map[string]string{"spark.shuffle.service.enabled": "true",
		"spark.shuffle.service.port": strconv.Itoa(ports[0]), "spark.cores.max": "1"}
	const password = "only-for-pages-81d0"
	s := newSecureCluster(t, 16, merged(shuffle, map[string]string{
		"spark.ssl.standalone.enabled": "true", "spark.ssl.standalone.keyStore": newKeyStore(t, password),
		"spark.ssl.standalone.keyStorePassword": password}))
	s.whole()
	token := s.admin.value("tokens", "create", "--role", "operator", "--user", "alice")
	var jobs []*spark.Job
	var drivers []string
	for i, r := range suite.releases {
		submission := s.submit(r, merged(shuffle,
			map[string]string{"spark.master.rest.enabled": "true", "spark.firesteel.token": token}))
		drivers = append(drivers, s.said(submission, created))
		s.exits(submission, 0)
		s.work(r, "before")
		jobs = append(jobs, s.launch(r, spark.JobConfig{Program: "rounds", Args: []string{"until"},
			Conf: merged(shuffle, cipherFor(r, 2*i), withSecret(s.Secrets.Spark))}))
	}
	s.atRound(jobs, nil)

	newSecret := s.admin.value("keyring", "rotate", "--spark")
	newToken := s.admin.value("tokens", "rotate", strings.Split(token, "-")[3])
	s.replaceKeys()
	s.atRound(jobs, marks(jobs))
	for i, r := range suite.releases {
		s.undisturbed(jobs[i], 1)
		s.work(r, "after")
		s.admin.until("Connected to Spark cluster", "logs", "--stderr", drivers[i]) // from the worker's pages
		s.killByToken(r, drivers[i], newToken)
	}
	s.replaceExecutors(jobs)
	s.stop(jobs...)

	s.admin.do(0, "keyring", "revoke")
	for i, r := range suite.releases {
		job := spark.Dynamic(1)
		job.Conf = merged(job.Conf, shuffle, cipherFor(r, 2*i+1), withSecret(newSecret))
		s.succeeded(s.launch(r, job))
	}
	s.await(s.launch(suite.releases[0], spark.JobConfig{Program: "pi", Conf: withSecret(s.Secrets.Spark)}),
		regexp.MustCompile(`does not know the secret`))
	s.isNotWritten(s.Secrets.Spark, newSecret, token, newToken, password)
}

// value returns the one line that a command prints.
func (o *operator) value(args ...string) string {
	o.Helper()
	return strings.TrimSpace(o.do(0, args...))
}

// cipherFor returns the settings of the n-th of the ciphers, or of the next one that a release has.
func cipherFor(r spark.Release, n int) map[string]string {
	for r.Version < ciphers[n%len(ciphers)].since {
		n++
	}
	return ciphers[n%len(ciphers)].conf
}

// replaceKeys replaces the authority and the key of gossip. The leader is killed as soon as it has made
// them, and again when the old ones are dropped, so that all machines connect by the new ones.
func (s *secureCluster) replaceKeys() {
	s.Helper()
	s.admin.do(0, "certs", "rotate", "--step", "20s")
	s.admin.do(0, "keyring", "rotate", "--step", "20s")
	s.failover()
	s.admin.until(`"authorities": 1`, "keyring", "list", "-o", "json")
	s.admin.until(`"gossip": 1`, "keyring", "list", "-o", "json")
	if list := s.admin.do(0, "certs", "list"); strings.Contains(list, strings.Split(s.Secrets.Admin, "-")[2]) {
		s.Errorf("the first authority is still trusted: %s", list)
	}
	s.whole()
	s.failover()
}

// killByToken ends a driver by spark-submit, with a token as the name of its HTTP client.
func (s *secureCluster) killByToken(r spark.Release, id, token string) {
	s.Helper()
	env, err := spark.Environment(s.Cluster.Run.Dir)
	s.must(err)
	options := filepath.Join(s.TempDir(), "options")
	s.must(os.WriteFile(options, []byte("-Dhttp.agent="+token+"\n"), 0o600))
	p, err := s.Cluster.Run.Start(proc.Config{Name: "kill-" + r.Version,
		Path: filepath.Join(r.Home, "bin", sparkSubmit),
		Args: []string{"--master", strings.Replace(s.Masters[0].REST(), "http", "spark", 1), "--kill", id},
		Env:  append(append(env, r.Env()...), "SPARK_SUBMIT_OPTS=@"+options)})
	s.must(err)
	s.said(p, regexp.MustCompile(`Kill request for `+id+` submitted`))
}

// replaceExecutors kills the executors of jobs, and waits until they go on with new ones.
func (s *secureCluster) replaceExecutors(jobs []*spark.Job) {
	s.Helper()
	executors, err := s.Executors()
	s.must(err)
	for _, j := range jobs {
		id, err := j.AppID(s.ctx)
		s.must(err)
		from := j.Mark()
		for _, e := range executors {
			if cluster.ExecutorOf(id)(e) {
				s.must(syscall.Kill(e.PID, syscall.SIGKILL))
			}
		}
		s.awaitAfter(j, from, spark.ExecutorRegistered)
	}
	s.atRound(jobs, marks(jobs))
}

// isNotWritten fails the test if a secret is in the log of a master or worker, or in their data or work
// directories outside the credentials.
func (s *secureCluster) isNotWritten(secrets ...string) {
	s.Helper()
	roots := []string{filepath.Join(s.Cluster.Run.Dir, "data"), s.WorkDir(s.Workers[0])}
	if s.site != nil {
		roots = nil
		for _, p := range s.Cluster.Processes() {
			roots = append(roots, s.site.Host(p.Name).Outside("/var/lib/firesteel"))
		}
	}
	for _, p := range s.Cluster.Processes() {
		roots = append(roots, p.LogPath)
	}
	for _, root := range roots {
		s.must(filepath.WalkDir(root, func(path string, e os.DirEntry, err error) error {
			if err != nil || !e.Type().IsRegular() || filepath.Base(filepath.Dir(path)) == "security" {
				return err
			}
			text, err := os.ReadFile(path)
			for i, secret := range secrets {
				if strings.Contains(string(text), secret) {
					s.Errorf("secret %d is in %s", i, path)
				}
			}
			return err
		}))
	}
}

//go:build realspark

package e2e

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// secret is the secret of the cluster of TestAuthentication.
const secret = "only-for-this-test-7f3a91"

// authenticated returns settings of programs that know the secret.
func authenticated(pairs ...string) map[string]string {
	conf := map[string]string{"spark.authenticate": "true", "spark.authenticate.secret": secret}
	for i := 0; i < len(pairs); i += 2 {
		conf[pairs[i]] = pairs[i+1]
	}
	return conf
}

// ciphers are Spark's ways to encrypt what its programs say, by the first release that has them.
var ciphers = []struct {
	name  string
	since string
	conf  map[string]string
}{
	{"plain", "3", authenticated()},
	{"3des", "3", authenticated("spark.authenticate.enableSaslEncryption", "true")},
	{"ctr", "3", authenticated("spark.network.crypto.enabled", "true")},
	{"gcm", "4", authenticated("spark.network.crypto.enabled", "true", "spark.network.crypto.authEngineVersion", "2",
		"spark.network.crypto.cipher", "AES/GCM/NoPadding")},
}

// TestAuthentication: where masters and workers have a secret, programs with it run in all of
// Spark's ways of authentication and encryption, through a failover, on Firesteel workers and on Spark's own
// Workers, and in cluster mode. Programs without it are refused, and their log says why. The secret
// is in no data of the masters and on no command line.
func TestAuthentication(t *testing.T) {
	s := newMasters(t, cluster.Config{Workers: 1, Cores: 8, Memory: 8192, Homes: suite.releases,
		Properties: authenticated("spark.network.crypto.enabled", "true")})
	s.must(s.Start())
	_, err := s.WaitWhole(s.ctx)
	s.must(err)

	newest := suite.releases[len(suite.releases)-1]
	own, err := spark.NewWorker(s.Cluster.Run, spark.WorkerConfig{Release: newest, Master: s.URL(), Cores: 1,
		Conf: authenticated()})
	s.must(err)
	s.must(own.Start())

	var jobs []*spark.Job
	for n, r := range suite.releases {
		for i, c := range ciphers {
			if r.Version < c.since || !exhaustive && i != (2*n+1)%len(ciphers) {
				continue
			}
			conf := map[string]string{"spark.cores.max": "1"}
			maps.Copy(conf, c.conf)
			jobs = append(jobs, s.launch(r, spark.JobConfig{Program: "rounds", Args: []string{"until"}, Name: c.name,
				Conf: conf}))
		}
	}
	s.atRound(jobs, nil)
	executors, err := s.Executors()
	s.must(err)
	for _, e := range executors {
		if strings.Contains(e.Command, secret) {
			t.Errorf("the secret is on a command line: %s", e.Command)
		}
	}
	from := marks(jobs)
	dead, _ := s.killLeader()
	for i, j := range jobs {
		s.awaitAfter(j, from[i], spark.MasterChanged)
	}
	s.atRound(jobs, marks(jobs))
	s.stop(jobs...)
	s.must(dead.Master.Start())
	_, err = s.WaitCluster(s.ctx, len(s.Masters), 2)
	s.must(err)

	df := s.driverFixture()
	jar, err := scriptedDriverJar(df, newest)
	s.must(err)
	args := []string{"--master", s.URL(), "--deploy-mode", "cluster", "--driver-memory", "512m", "--conf",
		"spark.executor.memory=512m", "--conf", "spark.cores.max=1", "--conf", "spark.ui.enabled=false"}
	for key, value := range authenticated("spark.network.crypto.enabled", "true") {
		args = append(args, "--conf", key+"="+value)
	}
	args = append(args, "--class", spark.ScriptedDriverClass, jar)
	id := s.said(
		s.program(newest, sparkSubmit, append(args, df.Args("by-rpc", "app", "work", "exit 0")...)...),
		submitted,
	)
	s.oneDriver(spark.ScriptedDriverClass, id, "FINISHED")

	for _, c := range []struct {
		name string
		conf map[string]string
		says string
	}{
		{"without", nil, `spark\.authenticate`},
		{"wrong", authenticated("spark.authenticate.secret", "another"), `secret`},
	} {
		j := s.launch(newest, spark.JobConfig{Program: "pi", Name: c.name, Conf: c.conf})
		s.await(j, regexp.MustCompile(c.says))
	}
	s.isNotKept(secret)
}

// TestUsersAndRotation: programs of users run with the secret of each, and belong to them, and use one
// shuffle service. When all secrets are replaced, programs with the old ones go on, and get new
// executors too.
func TestUsersAndRotation(t *testing.T) {
	users := filepath.Join(t.TempDir(), "users")
	write := func(lines ...string) {
		t.Helper()
		text := strings.Join(lines, "\n") + "\n"
		if err := errors.Join(os.WriteFile(users+"~", []byte(text), 0o600), os.Rename(users+"~", users)); err != nil {
			t.Fatal(err)
		}
	}
	old := map[string]string{"*": "old-shared-0123456789", "alice": "old-alice-0123456789"}
	newer := map[string]string{"*": "new-shared-0123456789", "alice": "new-alice-0123456789"}
	write("* "+old["*"], "alice "+old["alice"])
	ports, err := proc.Ports(1)
	if err != nil {
		t.Fatal(err)
	}
	port := strconv.Itoa(ports[0])
	s := newMasters(t, cluster.Config{Masters: 1, Workers: 1, Cores: 8, Memory: 8192, Homes: suite.releases,
		// By default, a worker with one Unix account would serve only alice.
		Properties: merged(oneAccount, map[string]string{"spark.authenticate": "true",
			"spark.network.crypto.enabled": "true", "spark.firesteel.authenticate.usersFile": users,
			"spark.shuffle.service.enabled": "true", "spark.shuffle.service.port": port})})
	s.must(s.Start())
	_, err = s.WaitWhole(s.ctx)
	s.must(err)
	launch := func(name string, secrets map[string]string) (jobs []*spark.Job) {
		for i, r := range suite.releases {
			user := []string{"*", "alice"}[i%2]
			conf := authenticated("spark.authenticate.secret", secrets[user], "spark.cores.max", "1",
				"spark.shuffle.service.enabled", "true", "spark.shuffle.service.port", port)
			if i%2 == 0 {
				conf["spark.network.crypto.enabled"] = "true"
			}
			jobs = append(jobs, s.launch(r, spark.JobConfig{Program: "rounds", Args: []string{"until"},
				Name: name + "-" + r.Version, Conf: conf}))
		}
		return jobs
	}
	before := launch("before", old)
	s.atRound(before, nil)

	write("* "+newer["*"], "* "+old["*"], "alice "+newer["alice"], "alice "+old["alice"])
	after := launch("after", newer)
	s.atRound(after, nil)
	from := marks(before)
	executors, err := s.Executors()
	s.must(err)
	for _, e := range executors {
		s.must(syscall.Kill(e.PID, syscall.SIGKILL))
	}
	for i, j := range before {
		s.awaitAfter(j, from[i], spark.ExecutorRegistered)
	}
	s.atRound(before, marks(before))
	s.stop(append(before, after...)...)
}

// TestTLS: with spark.ssl.rpc.enabled, programs of Spark 4 and the cluster speak TLS in both directions.
// A program without it is refused, and its log says why. The password is in no data of the masters and
// on no command line.
func TestTLS(t *testing.T) {
	newest := suite.releases[len(suite.releases)-1]
	if newest.Version < "4" {
		t.Skip("Spark 3 has no TLS for its RPC")
	}
	const password = "only-for-tls-5c2e"
	store := newKeyStore(t, password)
	conf := authenticated("spark.ssl.rpc.enabled", "true", "spark.ssl.rpc.keyStore", store,
		"spark.ssl.rpc.keyStorePassword", password, "spark.ssl.rpc.trustStore", store,
		"spark.ssl.rpc.trustStorePassword", password)
	s := newMasters(t, cluster.Config{Masters: 1, Workers: 1, Cores: 4, Memory: 4096, Homes: suite.releases,
		Properties: conf})
	s.must(s.Start())
	_, err := s.WaitWhole(s.ctx)
	s.must(err)

	ofJob := maps.Clone(conf)
	ofJob["spark.cores.max"] = "1"
	job := s.launch(newest, spark.JobConfig{Program: "rounds", Args: []string{"until"}, Name: "tls", Conf: ofJob})
	s.atRound([]*spark.Job{job}, nil)
	all, err := s.Executors()
	s.must(err)
	for _, e := range all {
		if strings.Contains(e.Command, password) {
			t.Errorf("the password is on a command line: %s", e.Command)
		}
	}
	s.stop(job)
	plain := s.launch(newest, spark.JobConfig{Program: "pi", Name: "plain", Conf: authenticated()})
	s.await(plain, regexp.MustCompile(`set spark\.ssl\.rpc\.enabled=true`))
	s.isNotKept(password)
}

// isNotKept fails the test if a text is in the data of a master.
func (s *masterSet) isNotKept(text string) {
	s.Helper()
	for _, m := range s.Masters {
		s.must(filepath.WalkDir(s.DataDir(m), func(path string, e fs.DirEntry, err error) error {
			if err != nil || !e.Type().IsRegular() {
				return err
			}
			b, err := os.ReadFile(path)
			if bytes.Contains(b, []byte(text)) {
				s.Errorf("a secret is in %s", path)
			}
			return err
		}))
	}
}

// newKeyStore returns the path of a key store with a new certificate.
func newKeyStore(t *testing.T, password string) string {
	t.Helper()
	store := filepath.Join(t.TempDir(), "store.p12")
	out, err := exec.Command(testtool.Path(t, "keytool"), "-genkeypair", "-alias", "spark", "-keyalg", "EC", "-dname",
		"CN=spark", "-storetype", "PKCS12", "-keystore", store, "-storepass", password).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return store
}

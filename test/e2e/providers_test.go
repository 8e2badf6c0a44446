//go:build realspark && providers

package e2e

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/slurm"
	"github.com/firesteel/firesteel/test/harness/spark"
)

func (p *pooled) awaitSize(n int) view.Pool {
	p.Helper()
	return p.awaitPool(fmt.Sprint(n, " workers"),
		func(x view.Pool) bool { return len(x.Workers) == n && x.Running == n })
}

// slurmSite is the reference deployment with a Slurm node that has the package. Its static worker is drained.
type slurmSite struct {
	*pooled
	batch slurm.Slurm
	node  *reference.Host
}

func newSlurmSite(t *testing.T) *slurmSite {
	site := reference.Start(t, reference.Config{Releases: suite.releases[:1], OneWorker: true})
	if !site.Isolated() {
		t.Fatal("Slurm needs root")
	}
	f := newFixture(t, site.Cluster)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	t.Cleanup(cancel)
	f.site, f.ctx = site, ctx
	o, dir := f.operator(), filepath.Join(site.Run.Dir, "slurm")
	s := &slurmSite{pooled: &pooled{operator: o, ana: o.tenantOf(site.Ana), bob: o.tenantOf(site.Bob)},
		batch: slurm.In(dir), node: site.AddInstalledHost("node")}
	f.must(os.Mkdir(dir, 0o755))
	f.must(s.batch.StartOn(ctx, site.Run, s.node, site.Host("m1"), site.Host("m2"), site.Host("m3")))
	// The marker only lets the test end the jobs' processes.
	s.node.Write("/opt/it's a $etup", fmt.Sprintf("export %s=%s\n", proc.Marker, site.Run.ID), 0o644)
	s.node.Write("/etc/firesteel/spark-defaults.conf", "spark.firesteel.worker.classData.enabled false\n", 0o644)
	o.do(0, "worker", "drain", "w1")
	return s
}

// apply configures pools with the names of their partitions. Each argument is "PARTITION, MORE OPTIONS".
func (s *slurmSite) apply(settings string, pools ...string) {
	s.Helper()
	file, r := "pools:\n", suite.releases[0]
	for _, options := range pools {
		name := regexp.MustCompile(`^\w+`).FindString(options)
		file += fmt.Sprintf(`  - {name: %s, provider: slurm, %s, worker: {cores: 1, memory: 2g, spark: [%s]},
     options: {sparkHome: %q, setup: "/opt/it's a $etup", cacheDir: /var/tmp/caches, partition: %s}}
`, name, settings, r.Version, s.node.SparkHome(r), options)
	}
	s.do(0, "pools", "apply", s.file("pools.yaml", file))
}

// awaitNoJob waits until Slurm has no job, and the node none of their files.
func (s *slurmSite) awaitNoJob() {
	s.Helper()
	s.must(client.Poll(s.ctx, "the end of all jobs", func(ctx context.Context) error {
		jobs, err := s.batch.Run(ctx, "squeue", "--all", "--noheader")
		dirs, _ := filepath.Glob(s.node.Outside("/var/tmp/firesteel.*"))
		if err == nil && (jobs != "" || len(dirs) > 0) {
			return fmt.Errorf("the jobs are %q, with %s", jobs, dirs)
		}
		return err
	}))
	if logs, _ := filepath.Glob(s.node.Outside("/var/tmp/*.log")); len(logs) > 0 {
		s.Errorf("the jobs have left %s", logs)
	}
	s.awaitSize(0)
}

// TestProviderSlurm runs pools on Debian's Slurm. The masters submit as the package's account, which has no
// login shell.
func TestProviderSlurm(t *testing.T) {
	s := newSlurmSite(t)
	s.rejectedOption()
	s.hiddenPartition()
	s.secondUser()
	s.partitionTimeLimit()
	s.drainBeforeTimeLimit()
	s.sparkWithLastingCache()
	s.failedWorker()
}

func (s *slurmSite) rejectedOption() {
	s.apply("max: 2", "none; touch pwned")
	if _, said, code := s.try("pools", "check", "none"); code == 0 || !strings.Contains(said, "nvalid partition") {
		s.Errorf("the check with an unknown partition has exit code %d: %s", code, said)
	}
}

func (s *slurmSite) hiddenPartition() {
	s.apply("max: 1, idleAfter: 2s", "hidden, hostMemory: 3GiB, time: 1h")
	out := s.bob.background(suite.releases[0], `clusterctl run -q --shell -- 'id -un; umask; env; ls -l /var/tmp'`)()
	for _, want := range []string{`^firesteel$`, `^0022$`, `^PATH=.*/usr/bin`, `^HOME=/var/tmp/firesteel\.`,
		`^TMPDIR=/var/tmp/firesteel\.\w+/scratch/`, `^SLURM_MEM_PER_NODE=3072$`, `^-rw------- .* hidden-.*\.log$`} {
		if !regexp.MustCompile("(?m)" + want).MatchString(out) {
			s.Errorf("no line matches %s:\n%s", want, out)
		}
	}
	if strings.Contains(out, "FIRESTEEL_MASTER_ID") {
		s.Errorf("the job has the master's environment:\n%s", out)
	}
	s.awaitNoJob()
}

// secondUser shows that the jobs' account has become bob's, although none of his workers is left.
func (s *slurmSite) secondUser() {
	out := s.ana.background(suite.releases[0], `job=$(clusterctl run --detach -- true)
clusterctl explain "$job"; clusterctl driver kill "$job"`)()
	if !strings.Contains(out, "pool hidden cannot switch Unix accounts, so it serves only user bob") {
		s.Errorf("explain has printed %s, want that the pool serves only bob", out)
	}
	s.awaitNoJob()
}

// twoWorkers shuffles between two executors, which import a requirement.
const twoWorkers = `
import time
from pyspark import SparkContext
sc = SparkContext()
while sc._jsc.sc().getExecutorMemoryStatus().size() <= 2:
    sc.parallelize([1], 1).foreach(time.sleep)  # an idle application would get no worker
def key(i):
    import tiny
    return tiny.__file__, i
print("SUMS", sc.parallelize(range(8), 8).map(key).reduceByKey(lambda a, b: a + b, 4).collect())
sc.stop()
`

func (s *slurmSite) sparkWithLastingCache() {
	s.apply("max: 2, idleAfter: 20s", "batch, time: '4:00:00'")
	s.writeWheel(s.node.Outside("/opt"))
	out := s.bob.background(suite.releases[0], fmt.Sprintf(useCluster+"spark-submit --total-executor-cores 2 "+
		"--conf spark.executorEnv.FIRESTEEL_REQUIREMENTS='tiny @ file:///opt/tiny-1.0-py3-none-any.whl' %q",
		s.file("shuffle.py", twoWorkers)))()
	sums := regexp.MustCompile(`SUMS \[\('(/var/tmp/caches/python/.*?)', 28\)\]`).FindStringSubmatch(out)
	if sums == nil {
		s.Fatalf("the workers have not shared one environment:\n%s", out)
	}
	s.awaitNoJob()
	if _, err := os.Stat(s.node.Outside(sums[1])); err != nil {
		s.Errorf("the environment has ended with its workers: %v", err)
	}
	s.apply("max: 3", "batch") // a worker with one core has no room for an executor beside the driver
	if out := s.do(0, "pools", "check", "batch"); !strings.Contains(out, "a shuffle across 2 workers") {
		s.Errorf("the check has printed %s", out)
	}
	s.awaitNoJob()
}

func (s *slurmSite) partitionTimeLimit() {
	s.apply("max: 1, idleAfter: 2s", "short, time: '4:00:00'", "batch")
	out := s.bob.background(suite.releases[0], "clusterctl run -q -- printenv SLURM_JOB_PARTITION 2>&1")()
	if !strings.HasSuffix("\n"+out, "\nbatch\n") {
		s.Errorf("the command has printed %q", out)
	}
	s.until("exceeds a limit of the partition", "pools", "list")
	s.awaitNoJob()
}

func (s *slurmSite) drainBeforeTimeLimit() {
	s.apply("min: 1, max: 3", "short, time: 10m")
	first := s.awaitSize(1).Workers[0].Name
	job, err := s.batch.Run(s.ctx, "squeue", "--noheader", "--format=%i", "--name="+first)
	s.must(err)
	_, err = s.batch.Run(s.ctx, "scontrol", "update", "JobId="+strings.TrimSpace(job), "TimeLimit=2")
	s.must(err)
	s.awaitPool("a replacement", func(x view.Pool) bool {
		return len(x.Workers) == 1 && x.Running == 1 && x.Workers[0].Name != first
	})
	s.apply("max: 3, idleAfter: 1s", "short, time: 10m")
	s.awaitNoJob()
	if events := s.do(0, "events", "--limit", "1000"); strings.Contains(events, "WORKER_LOST") {
		s.Errorf("the events are:\n%s", events)
	}
}

// failedWorker shows that a worker reads the node's configuration, and that its log remains after a failure.
func (s *slurmSite) failedWorker() {
	s.node.Write("/etc/firesteel/spark-defaults.conf", "spark.worker.cleanup.interval soon\n", 0o644)
	s.apply("max: 1", "batch")
	s.do(1, "pools", "check", "batch")
	logs, _ := filepath.Glob(s.node.Outside("/var/tmp/batch-*.log"))
	if len(logs) == 0 {
		s.Fatal("the job has left no log")
	}
	if log, err := os.ReadFile(logs[0]); !strings.Contains(string(log), "spark.worker.cleanup.interval") {
		s.Errorf("the log is %q, %v", log, err)
	}
}

// TestProviderEC2 starts a spot instance in moto, runs its user data here without systemd, and interrupts
// it. scripts/vm/ec2 runs it under cloud-init and systemd.
func TestProviderEC2(t *testing.T) {
	cache, err := spark.CacheDir()
	if err != nil {
		t.Fatal(err)
	}
	tools := filepath.Join(cache, "providers", "aws", "bin")
	env := []string{"PATH=" + tools + ":" + os.Getenv("PATH"), "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test",
		"AWS_EC2_METADATA_DISABLED=true", "AWS_CONFIG_FILE=/dev/null", "AWS_SHARED_CREDENTIALS_FILE=/dev/null"}
	p, r := newPooled(t, cluster.Config{Env: env}), suite.releases[0]
	ports, err := proc.Ports(1)
	p.must(err)
	endpoint := fmt.Sprint("http://127.0.0.1:", ports[0])
	moto, err := p.Cluster.Run.Start(proc.Config{Name: "moto", Path: filepath.Join(tools, "moto_server"), Env: env,
		Args: []string{"--host", "127.0.0.1", "--port", fmt.Sprint(ports[0])}})
	p.must(err)
	_, err = moto.WaitFor(p.ctx, regexp.MustCompile("Running on"))
	p.must(err)
	aws := func(args ...string) string {
		cmd := exec.CommandContext(p.ctx, filepath.Join(tools, "aws"),
			append(append([]string{"ec2"}, args...), "--endpoint-url", endpoint,
				"--region=us-east-1", "--output=text")...)
		cmd.Env = append(os.Environ(), env...)
		out, err := cmd.Output()
		p.must(err)
		return strings.TrimSpace(string(out))
	}
	var interrupted atomic.Bool
	metadata := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			fmt.Fprint(w, "session")
		} else if !interrupted.Load() || r.Header.Get("X-aws-ec2-metadata-token") != "session" ||
			r.URL.Path != "/latest/meta-data/spot/instance-action" {
			http.NotFound(w, r)
		}
	}))
	defer metadata.Close()
	p.do(0, "pools", "apply", p.file("pools.yaml", fmt.Sprintf(`pools:
  - {name: spot, provider: ec2, max: 1, idleAfter: 1h, worker: {cores: 1, memory: 1g},
     options: {image: %s, instanceType: m5.large, spot: true, region: us-east-1, endpoint: %q, metadataUrl: %q,
               clusterd: %q, dir: %q, setup: %q}}`, aws("describe-images", "--query=Images[0].ImageId"), endpoint,
		metadata.URL, p.binary, p.dir, p.file(`a "setup" \`, "export SPARK_LOCAL_HOSTNAME=127.0.0.1\n"))))
	command := p.bob.background(r, "clusterctl run -- id -un")
	p.until("BOOTING", "pools", "list")
	id := aws("describe-instances", "--query=Reservations[].Instances[].InstanceId")
	userData, err := base64.StdEncoding.DecodeString(aws("describe-instance-attribute", "--instance-id", id,
		"--attribute=userData", "--query=UserData.Value"))
	p.must(err)

	// The real shutdown is not on this PATH, and an empty /run hides this machine's systemd.
	stubs := t.TempDir()
	p.must(os.WriteFile(filepath.Join(stubs, "shutdown"), []byte("#!/bin/sh\necho shutting down\n"), 0o755))
	instance, err := p.Cluster.Run.Start(proc.Config{Name: "instance", Path: "unshare",
		Args: []string{"--mount", "sh", "-c", `mount -t tmpfs tmpfs /run && exec sh "$0"`,
			p.file("user-data", string(userData))}, Env: []string{"PATH=" + stubs + ":/usr/bin"}})
	p.must(err)
	if out := command(); !strings.Contains(out, p.bob.account) {
		t.Errorf("bob's command has printed %q", out)
	}
	interrupted.Store(true)
	p.must(client.Poll(p.ctx, "the termination", func(context.Context) error {
		if state := aws("describe-instances", "--query=Reservations[].Instances[].State.Name"); state != "terminated" {
			return fmt.Errorf("the instance is %s", state)
		}
		return nil
	}))
	p.must(instance.Signal(syscall.SIGTERM))
	_, err = instance.WaitFor(p.ctx, regexp.MustCompile("^shutting down$"))
	p.must(err)
	p.stoppedAsPlanned()
}

// TestProviderForConnect: the first call of a session waits for a worker.
func TestProviderForConnect(t *testing.T) {
	connect, err := spark.FindConnectClient()
	if err != nil {
		t.Fatal(err)
	}
	p := newPooled(t, cluster.Config{})
	p.applyLocal(connect.Server, 2, "") // the server and its executor need a worker each
	session, query := p.bob.connectSession(1)
	query(0)
	p.exits(session, 0)
	p.awaitSize(2)
	p.do(0, "connect", "stop", "--user", "bob", "default")
	p.stoppedAsPlanned()
}

// TestProviderWithShuffleService: neither the pool nor a drain gives up a worker whose shuffle service has the
// files of a running application.
func TestProviderWithShuffleService(t *testing.T) {
	ports, err := proc.Ports(1)
	if err != nil {
		t.Fatal(err)
	}
	r, port := suite.releases[0], fmt.Sprint(ports[0])
	p := newPooled(t, cluster.Config{Properties: map[string]string{"spark.shuffle.service.enabled": "true",
		"spark.shuffle.service.port": port}})
	p.applyLocal(r, 1, "")
	again := p.shuffle(r, 0, "--conf spark.shuffle.service.enabled=true --conf spark.shuffle.service.port="+port+
		" --conf spark.dynamicAllocation.enabled=true --conf spark.dynamicAllocation.maxExecutors=1"+
		" --conf spark.dynamicAllocation.executorIdleTimeout=1s")
	p.until(`"executors": 0`, "worker", "list", "-o", "json")
	worker := p.awaitSize(1).Workers[0].Name
	_, said, code := p.try("worker", "drain", worker, "--wait", "--wait-timeout", "8s") // longer than idleAfter
	if code == 0 || !strings.Contains(said, "shuffle files of 1 running application") {
		t.Errorf("the drain has exit code %d: %s", code, said)
	}
	p.do(0, "worker", "undrain", worker)
	again()
	p.stoppedAsPlanned()
}

//go:build realspark && providers

package containers

import (
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

var chart = filepath.Join(top, "packaging/helm/firesteel")

// newStrictKubernetes returns a cluster with baseline Pod Security and a resource quota.
func newStrictKubernetes(t *testing.T, sparkVersion string) *kubernetes {
	k := newKubernetes(t, newEngine(t, buildImage(t, map[string]string{"SPARK_VERSION": sparkVersion})))
	k.do("kubectl", "label", "namespace", "default", "pod-security.kubernetes.io/enforce=baseline")
	k.do("kubectl", "create", "quota", "all", "--hard=requests.cpu=100,requests.memory=100Gi")
	return k
}

func (k *kubernetes) helm(args ...string) string {
	return k.do(filepath.Join(k.tools, "helm"), args...)
}

// awaitPoolJob waits until the only Job has exited, and returns its name, output and exit code.
func (k *kubernetes) awaitPoolJob() (job, output string, code int) {
	k.t.Helper()
	k.until("the Job that applies the pools", func() error {
		k.sync()
		job = k.do("kubectl", "get", "jobs", "--output=jsonpath={.items[*].metadata.name}")
		for name, c := range k.pods {
			if strings.HasPrefix(name, job+"-") && !c.main.Running() {
				output, code = k.wait(c.main)
				return nil
			}
		}
		return fmt.Errorf("the Jobs are %q", job)
	})
	return job, output, code
}

func (k *kubernetes) awaitPools() {
	k.t.Helper()
	if job, output, code := k.awaitPoolJob(); code != 0 {
		k.t.Fatalf("%s has exit code %d:\n%s", job, code, output)
	}
}

func (k *kubernetes) awaitWorkers(n int) {
	k.t.Helper()
	k.until(fmt.Sprint(n, " workers"), func() error {
		k.sync()
		if out := k.do("kubectl", "get", "pods,secrets", "--output=name"); strings.Count(out, "/workers-") != 2*n {
			return fmt.Errorf("there are:\n%s", out)
		}
		return nil
	})
}

// laptop is a host outside the cluster, which cannot resolve the cluster's names.
type laptop struct {
	*kubernetes
	host *netns.Host
	home string
}

// newLaptop returns a laptop that forwards the ports of the Service to one master, as kubectl port-forward does.
func (k *kubernetes) newLaptop() *laptop {
	host, err := k.net.Host("laptop")
	check(k.t, err)
	master := k.pods["spark-master-1"].host
	ports := k.do("kubectl", "get", "service", "spark", "--output=jsonpath={.spec.ports[*].port}")
	for _, port := range strings.Fields(ports) {
		to := netip.MustParseAddrPort(master.IP.String() + ":" + port)
		listener, err := host.ListenOnLoopback(int(to.Port()))
		check(k.t, err)
		k.t.Cleanup(func() { listener.Close() })
		go func() {
			for in, err := listener.Accept(); err == nil; in, err = listener.Accept() {
				out, err := master.Dial(k.t.Context(), to)
				if err != nil {
					in.Close()
					continue
				}
				go func() { _, _ = io.Copy(in, out); in.Close() }()
				go func() { _, _ = io.Copy(out, in); out.Close() }()
			}
		}()
	}
	return &laptop{k, host, k.t.TempDir()}
}

// shell runs a script that must succeed with an output that matches, and returns the output.
func (l *laptop) shell(pattern, script string) string {
	l.t.Helper()
	client, err := spark.FindConnectClient()
	check(l.t, err)
	path := []string{filepath.Dir(client.Python), filepath.Join(l.image.root, "opt/firesteel/bin"), os.Getenv("PATH")}
	p, err := l.run.Start(l.host.Place(proc.Config{Name: "laptop", Path: "timeout", Dir: l.home, Args: []string{"10m",
		"env", "-i", "HOME=" + l.home, "KUBECONFIG=" + filepath.Join(l.dir, "config"),
		"PATH=" + strings.Join(path, ":"), "sh", "-ec", script}}))
	check(l.t, err)
	for p.Running() {
		l.sync()
	}
	out, code := l.wait(p)
	if code != 0 || !regexp.MustCompile(pattern).MatchString(out) {
		l.t.Fatalf("%s\nhas exit code %d, want 0 and %s:\n%s", script, code, pattern, out)
	}
	return out
}

// commandsOf returns the commands in the chart's notes, except for the port forwarding.
func commandsOf(notes string) (script string) {
	for line := range strings.Lines(notes) {
		if strings.HasPrefix(line, "  ") && !strings.Contains(line, "port-forward") {
			script += line
		}
	}
	return script
}

// TestProviderKubernetes installs the Helm chart and follows its notes from outside the cluster. It then replaces
// a master's pod, fixes the number of workers, and uninstalls the chart.
func TestProviderKubernetes(t *testing.T) {
	k := newStrictKubernetes(t, "4.3.0")
	// A worker has one core, so the executors of a driver or a Spark Connect server are in another pod.
	notes := k.helm("install", "spark", chart, "--set=image=firesteel,sparkVersion=4.3.0,sharedStorage.size=1Gi",
		"--set=workers.cores=1,workers.max=2,workers.memory=2g,workers.patch.spec.nodeSelector.disk=ssd",
		`--set-json=workers.scratch={"emptyDir": {}}`, "--set=workers.cacheClaim=cache",
		"--set=workers.env[0].name=JAVA_TOOL_OPTIONS,workers.env[0].value=-XX:TieredStopAtLevel=1") // saves CPU time
	k.awaitPools()
	if claims := k.do("kubectl", "get", "pvc", "--output=name"); strings.Count(claims, "data-spark-master-") != 3 {
		t.Errorf("the volume claims are:\n%s", claims)
	}
	l := k.newLaptop()
	l.shell(`(?s)counted 100.*counted 100`, commandsOf(notes))
	l.shell(`sum 90`, `cat >udf.py <<END
from pyspark.sql import SparkSession, functions as f
spark = SparkSession.builder.getOrCreate()
spark.range(10).select(f.pandas_udf(lambda s: s * 2, "long")("id").alias("n")).write.parquet("doubled")
print("sum", spark.read.parquet("doubled").agg(f.sum("n")).first()[0])
END
eval "$(clusterctl env --connect)"
SPARK_REMOTE='sc://localhost:15002/;use_ssl=true' python3 udf.py
clusterctl connect stop default`)
	shell(t, `ls "$1"/spark-shared/users/admin/default/doubled/*.parquet`, k.volumes)

	// The replacement has the same volume and another address. The kubelet has applied fsGroup again.
	k.pods["spark-master-0"].kill()
	delete(k.pods, "spark-master-0")
	shell(t, `chmod -R g+rw "$1/data-spark-master-0"`, k.volumes)
	k.helm("upgrade", "spark", chart, "--reuse-values", "--set=workers.min=2,workers.cores=2")
	k.awaitPools()
	k.awaitLine(k.pods["spark-master-0"].main, "master ready")
	k.until("two workers with the new values", func() error {
		k.sync()
		if got := k.do("kubectl", "get", "pods", "--selector=firesteel-pool=workers",
			"--output=jsonpath={..nodeSelector.disk} {..requests.cpu}"); got != "ssd ssd 2 2" {
			return fmt.Errorf("their node selectors and cores are %q", got)
		}
		return nil
	})
	l.shell(`hello`, `clusterctl run -- echo hello`)
	if masters := l.shell(`m1`, `clusterctl masters list`); strings.Contains(masters, "gossip") {
		t.Errorf("a master gossips a wrong address:\n%s", masters)
	}

	k.helm("uninstall", "spark")
	k.awaitWorkers(0)
}

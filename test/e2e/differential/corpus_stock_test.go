//go:build realspark

package differential

import (
	"context"
	"crypto/sha256"
	"embed"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/pythons"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// oracleSources are the files that decide what the oracle observes, apart from the program.
//
//go:embed corpus_program_test.go corpus_run_test.go corpus_stock_test.go
var oracleSources embed.FS

// oracle runs programs on stock Spark's Master, Worker and Connect server. They and the client have
// one host and one account, so that every path means the same to all of them.
type oracle struct {
	network  *reference.Network
	user     *reference.Account
	releases []spark.Release
	masters  map[string]string // URLs by Spark version

	server      *proc.Process // the running Connect server, or nil
	serverFlags string
}

func newOracle(t *testing.T, releases []spark.Release) *oracle {
	o := &oracle{network: reference.NewNetwork(t, releases), releases: releases, masters: map[string]string{}}
	host := o.network.AddHost("stock")
	o.user = host.AddAccount("spark")
	o.user.Write("worker.conf", host.AddGPUs(workerGPUs))
	check(t, os.Chmod(o.network.SharedOutside(), 0o777))
	return o
}

// result returns what a program does on stock Spark. It is cached until the program, Spark, a Python
// package or the oracle changes. Stock Spark has no cluster mode for Python, so client mode stands in.
func (o *oracle) result(t *testing.T, p program, m mode) (seen observations) {
	t.Helper()
	if m == clusterMode {
		m = clientMode
	}
	file := o.cacheFile(t, p, m)
	if cached, err := os.ReadFile(file); err == nil && json.Unmarshal(cached, &seen) == nil {
		return seen
	}
	seen, stderr := o.run(t, p, m)
	if seen[exitStatus] != p.exitStatus() || seen[standardOutput] == "" {
		t.Fatalf("on stock Spark, the program must print something and exit with %s; it exited with %s:\n%s\n%s",
			p.exitStatus(), seen[exitStatus], seen[standardOutput], lastLines(stderr))
	}
	text, err := json.Marshal(seen)
	check(t, err)
	check(t, os.MkdirAll(filepath.Dir(file), 0o755))
	check(t, atomicfile.WriteUnsynced(file, text, 0o644))
	return seen
}

func (o *oracle) cacheFile(t *testing.T, p program, m mode) string {
	cache, err := spark.CacheDir()
	check(t, err)
	packages, err := filepath.Glob(filepath.Join(cache, "pyspark-client-*/lib/*/site-packages/*.dist-info"))
	check(t, err)
	key := fmt.Append(nil, p.source, p.release(m, o.releases), packages, workerCores, workerGPUs)
	sources, err := oracleSources.ReadDir(".")
	check(t, err)
	for _, file := range sources {
		source, err := oracleSources.ReadFile(file.Name())
		check(t, err)
		key = append(key, source...)
	}
	return filepath.Join(cache, "stock-results", fmt.Sprintf("%s-%s-%.8x.json", p.name, m, sha256.Sum256(key)))
}

func (o *oracle) run(t *testing.T, p program, m mode) (observations, string) {
	r := programRun{program: p, network: o.network, user: o.user, hosts: []*reference.Host{o.user.Host},
		release: p.release(m, o.releases), out: p.name + "-" + string(m), stop: signalPython}
	submit := "spark-submit --master " + o.master(t, r.release)
	if m != connectMode || o.serverFlags != p.confFlags() {
		o.stopServer(t) // it holds all cores
	}
	switch {
	case m == connectMode:
		if o.server == nil {
			o.serverFlags = p.confFlags()
			o.server, _ = o.daemon(t, r.release, submit+o.serverFlags+" --conf spark.connect.grpc.binding.address="+
				o.user.Host.IP+" --class org.apache.spark.sql.connect.service.SparkConnectServer",
				"Spark Connect server started")
		}
		r.command = "SPARK_REMOTE=sc://" + o.user.Host.IP + " exec python3" + p.invocation()
	case m == jobMode:
		r.command = "exec " + submit + laptopPython(t) + p.submission()
	case p.has("supervise"):
		r.command = submit + p.submission() + " || " + submit + p.submission()
	default:
		r.command = "exec " + submit + p.submission()
	}
	return r.observe(t)
}

// master returns the URL of a release's cluster, which starts on first use.
func (o *oracle) master(t *testing.T, r spark.Release) string {
	if o.masters[r.Version] == "" {
		const class = "spark-class org.apache.spark.deploy."
		_, url := o.daemon(t, r, class+"master.Master", `spark://\S+`)
		o.daemon(t, r, fmt.Sprintf("%sworker.Worker -c %d -m 8g -d ~/work-%s --properties-file worker.conf %s", class,
			workerCores, r.Version, url), "Successfully registered with master")
		o.masters[r.Version] = url
	}
	return o.masters[r.Version]
}

// daemon starts a command, and waits for the text that it logs when it is ready.
func (o *oracle) daemon(t *testing.T, r spark.Release, command, ready string) (p *proc.Process, text string) {
	ctx, cancel := context.WithTimeout(t.Context(), programTimeout)
	defer cancel()
	p, err := o.user.Start(r, "exec "+command)
	check(t, err)
	line, err := p.WaitFor(ctx, regexp.MustCompile(ready))
	check(t, err)
	return p, line.Match[0]
}

func (o *oracle) stopServer(t *testing.T) {
	if o.server != nil {
		check(t, o.server.Signal(syscall.SIGTERM))
		<-o.server.Done()
		o.server = nil
	}
}

func laptopPython(t *testing.T) string {
	return " --conf spark.pyspark.python=" + pythons.Find(t).Python(pythons.Laptop)
}

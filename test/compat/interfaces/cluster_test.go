package interfaces

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

const workerID, webPort = "worker", "web port"

// cluster is a master and a worker with a pending application and a pending driver. The worker is too
// small for them, so no JVM starts.
type cluster struct {
	ctx         context.Context
	transport   *http.Transport
	urls        map[string]string // by the name of the port
	app, driver string
}

// startCluster runs a cluster of the program clusterd until the test ends.
func startCluster(t *testing.T, clusterd string) *cluster {
	t.Helper()
	version := spark.DefaultVersions[len(spark.DefaultVersions)-1]
	cache, err := spark.CacheDir()
	check(t, err)
	testtool.File(t, filepath.Join(cache, "spark-"+version))
	release, err := spark.Find(version)
	check(t, err)
	numbers, err := proc.Ports(6)
	check(t, err)
	port := func(i int) string { return strconv.Itoa(numbers[i]) }
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	const host = "127.0.0.1"
	master, web, rest := host+":"+port(0), "http://"+host+":"+port(1), "http://"+host+":"+port(2)
	c := &cluster{ctx: ctx, transport: &http.Transport{}, urls: map[string]string{"RPC port": "http://" + master,
		webPort: web, "REST port": rest, "worker": "http://" + host + ":" + port(5)}}
	t.Cleanup(c.transport.CloseIdleConnections)

	run, err := proc.NewRun(t.TempDir())
	check(t, err)
	t.Cleanup(func() { run.Sweep() })
	run.FailOnCrash(t)
	env, err := spark.Environment(run.Dir)
	check(t, err)
	env = append(env, "SPARK_MASTER_OPTS=-Dspark.decommission.enabled=true") // for POST /workers/kill
	start := func(args ...string) {
		p, err := run.Start(proc.Config{Name: args[0], Path: clusterd, Args: args, Env: env})
		check(t, err)
		t.Cleanup(func() {
			if t.Failed() && !p.Running() {
				t.Log(p.Tail(10))
			}
		})
	}
	start("master", "--id", "master", "--data-dir", "master", "--host", host, "--port", port(0),
		"--webui-port", port(1), "--rest-port", port(2), "--rpc-port", port(3), "--gossip-port", port(4),
		"--bootstrap-expect", "1", "--disk-reserve", "0")
	start("worker", "--id", workerID, "--host", host, "--webui-port", port(5), "--cores", "1", "--memory", "256m",
		"--work-dir", "work", "--spark-home", release.Home, "spark://"+master)
	check(t, client.Poll(ctx, "the worker's registration", func(ctx context.Context) error {
		s, err := client.ReadMaster(ctx, web)
		if err == nil && s.AliveWorkers == 0 {
			err = errors.New("no worker is ALIVE")
		}
		return err
	}))

	app, err := client.NewApp(client.AppConfig{Cores: 1})
	check(t, err)
	t.Cleanup(func() { _ = app.Close() })
	c.app, _, err = app.Register(ctx, "etl", []string{master}, time.Second)
	check(t, err)
	c.driver, err = client.Submit(ctx, rest, client.Submission{Version: version, MainClass: "Etl",
		Resource: fmt.Sprintf("file:%s/etl.jar", run.Dir)}, "")
	check(t, err)
	return c
}

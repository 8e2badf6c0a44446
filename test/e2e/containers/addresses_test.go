//go:build realspark

package containers

import (
	"context"
	"io"
	"net/netip"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const (
	oneMaster = "master --insecure --id m1 --data-dir /tmp/data --bootstrap-expect 1 --gossip-key-file /tmp/key"
	oneWorker = "worker --cores 2 --memory 2g --gossip-key-file /tmp/key "
)

var gossipKey = membership.GenerateKey()

// machine returns a container for a daemon with the cluster's gossip key.
func (e *engine) machine(hostname string, env ...string) *container {
	c := e.create(hostname, env, nil)
	c.exec("sh", "-c", "umask 077; echo "+gossipKey+" >/tmp/key")
	return c
}

// forward passes the connections to a port of one container on to a port of another.
func forward(from *container, port int, to *container, toPort uint16) {
	ln, err := from.host.Listen(port)
	check(from.t, err)
	from.t.Cleanup(func() { ln.Close() })
	go func() {
		for {
			in, err := ln.Accept()
			if err != nil {
				return
			}
			go func() {
				defer in.Close()
				out, err := from.host.Dial(context.Background(), netip.AddrPortFrom(to.host.IP, toPort))
				if err != nil {
					return
				}
				go func() {
					_, _ = io.Copy(out, in)
					out.Close()
				}()
				_, _ = io.Copy(in, out)
			}()
		}
	}()
}

// TestAddresses runs set-ups that work with stock Spark, each on its own network.
func TestAddresses(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	img := buildImage(t, map[string]string{"SPARK_VERSION": spark.DefaultVersions[0]})
	for name, run := range map[string]func(*engine){
		"wildcard hosts": wildcardHosts, "underscores": underscores, "service name": serviceName,
		"port forwarding": portForwarding, "renumbered hosts": renumberedHosts, "recreated master": recreatedMaster,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(newEngine(t, img))
		})
	}
}

func wildcardHosts(e *engine) {
	m := e.machine("m", "SPARK_MASTER_HOST=0.0.0.0").start(oneMaster)
	w := e.machine("w1.example").start(oneWorker + "--host 0.0.0.0 spark://" + m.host.IP.String() + ":7077")
	m.until(`ALIVE .*`+w.host.IP.String()+`:\d+`, "clusterctl", "worker", "list", "-o", "wide")
	m.exec("clusterctl", "doctor", "--no-canary")
	for _, name := range []string{"w1", "w1.example", w.host.IP.String()} { // the master cannot resolve the names
		m.exec("clusterctl", "worker", "drain", "--wait", name)
		m.exec("clusterctl", "worker", "undrain", name)
	}
	m.until(`WORKER_`, "clusterctl", "events", "-o", "json", "w1")
}

func underscores(e *engine) {
	m, w := e.machine("spark_master"), e.machine("spark_worker")
	w.resolve(m, w)
	m.start(oneMaster + " --host spark_master")
	w.start(oneWorker + "--host spark_worker spark://spark_master:7077")
	e.awaitLine(m.main, `advertising its IP address.*underscore`)
	e.awaitLine(w.main, `cannot use this master URL.*underscore`)
	m.until(`ALIVE .*`+w.host.IP.String()+`:\d+`, "clusterctl", "worker", "list", "-o", "wide")
	m.exec("clusterctl", "doctor", "--no-canary")
}

// serviceName has a master that only its own pod can resolve, behind a Service with the Spark port.
func serviceName(e *engine) {
	m, service, w := e.machine("box-m"), e.machine("spark-master"), e.machine("box-w")
	forward(service, 7077, m, 7077)
	w.resolve(service, w)
	m.start(oneMaster + " --host box-m")
	w.start(oneWorker + "spark://spark-master:7077")
	e.awaitLine(w.main, `session open`)
	w.write("job.py", "from pyspark import SparkContext\nsc = SparkContext()\n"+
		"print(sc.master, sc.parallelize(range(5), 1).sum())\nsc.stop()\n")
	driver := w.until(`driver-[\d-]+`, "clusterctl", "--address", "spark-master:7077", "driver", "submit", "--wait",
		"file:///tmp/job.py")[0]
	w.kill() // so that the log must come from the master, to which it was uploaded
	m.until(`spark://spark-master:7077 10`, "clusterctl", "logs", driver)
}

// portForwarding has a master whose private address drops packets, behind another port number.
func portForwarding(e *engine) {
	m, gateway, w := e.machine("m"), e.machine("gateway"), e.machine("w")
	forward(gateway, 17077, m, 7077)
	check(e.t, e.net.Drop(w.host, m.host))
	w.resolve(gateway, w)
	m.start(oneMaster)
	w.start(oneWorker + "spark://gateway:17077")
	e.awaitLine(w.main, `session open`)
	w.until(`result 7`, "clusterctl", "--address", "gateway:17077", "run", "--each", "7..7", "--",
		"echo", "result", "{}")
	// The exit code is 1, because the master cannot reach the worker either.
	out, _ := e.wait(w.spawn("clusterctl", "--address", "gateway:17077", "doctor"))
	if !strings.Contains(out, "port forwarder") || !strings.Contains(out, "cannot download the job's jar") ||
		strings.Contains(out, "connect to master") {
		e.t.Errorf("doctor does not warn of the forwarder:\n%s", out)
	}
}

// renumberedHosts restarts masters that advertise IP addresses at new ones, without --join.
func renumberedHosts(e *engine) {
	for _, flags := range []string{" --bootstrap-expect 3 --join m1:7946", ""} {
		var masters []*container
		for _, id := range []string{"m1", "m2", "m3"} {
			c := e.machine(id)
			shell(e.t, `mkdir -p "$1"; chmod 777 "$1"`, filepath.Join(e.volumes, id))
			c.mounts = "mount --bind " + filepath.Join(e.volumes, id) + ` "$root/var/lib/firesteel"` + "\n"
			masters = append(masters, c)
		}
		for _, c := range masters {
			c.resolve(masters...)
			c.start("master --insecure --data-dir data --gossip-key-file /tmp/key --id " + c.hostname + flags)
		}
		for _, c := range masters {
			c.until(`(?s)"leader": "m\d".*("alive": true,\s*"member": true,\s*"voter": true.*){3}`,
				"clusterctl", "masters", "list", "-o", "json")
			c.until(`(?s)(m\d:7946.*){2}`, "cat", "data/gossip-peers")
		}
		for _, c := range masters {
			c.kill()
		}
	}
}

// recreatedMaster replaces a master, whose term has grown, with one that has no data.
func recreatedMaster(e *engine) {
	m := e.machine("m").start(oneMaster)
	url := "spark://" + m.host.IP.String() + ":7077"
	idle := e.machine("idle").start(oneWorker + "--id idle --drained " + url)
	busy := e.machine("busy", "SPARK_WORKER_OPTS=-Dspark.firesteel.worker.restoreTimeout=2s").
		start(oneWorker + "--id busy " + url)
	e.awaitLine(idle.main, `session open`)
	m.kill()
	m.start(oneMaster)
	e.awaitLine(idle.main, `session open.*term=([3-9]|\d\d)`)
	job := m.spawn("clusterctl", "run", "--each", "1..1", "--", "sh", "-c", "touch /tmp/running; exec sleep 1000")
	busy.until(``, "ls", "/tmp/running")
	check(e.t, job.SignalGroup(syscall.SIGSTOP)) // it keeps its executor, and does not register again
	m.kill()
	m.start(strings.Replace(oneMaster, "/tmp/data", "/tmp/new", 1))
	e.awaitLine(busy.main, `waiting for a snapshot restore`)
	m.until(`(?s)busy +ALIVE.*idle +DECOMMISSIONED`, "clusterctl", "worker", "list")
	e.awaitLine(busy.main, `executor.*asked by the master`)
}

package trial

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

var (
	//go:embed Rounds.java
	roundsSource []byte
	//go:embed connect_job.py
	connectSource []byte
	//go:embed task.sh
	taskSource []byte
)

// Workload is a kind of job.
type Workload struct {
	Name string
	// OnStock reports whether it also runs on stock Spark.
	OnStock bool
	// Tasks is the size of a task array, or 0.
	Tasks int

	sparkExecutor bool // it has one
	driverOnHost  bool // its journal's start event is that of a cluster-mode driver
	late          bool // it starts when both workers are alive
	start         func(s *Site, name string) status
}

func (w Workload) parts() int { return max(1, w.Tasks) }

// status returns Running, Succeeded, or how a job has failed.
type status func(context.Context) (string, error)

const arrayTasks = 2

// Client is a client-mode application.
var Client = clientMode("")

// ReplacingClient is Client with early replacement of unreachable executors.
var ReplacingClient = clientMode(" --conf spark.firesteel.replaceAfter=3s")

// ExecutorBound are jobs for which Spark cannot simply repeat the tasks of a lost executor.
var ExecutorBound = []Workload{
	{Name: "checkpoint", OnStock: true, sparkExecutor: true, driverOnHost: true, start: driver("checkpoint", false)},
	{Name: "barrier", OnStock: true, sparkExecutor: true, driverOnHost: true, start: driver("barrier", false)},
}

// Workloads are the ways to run a job. The stream is a supervised driver with a checkpoint.
var Workloads = []Workload{
	Client,
	{Name: "cluster", OnStock: true, sparkExecutor: true, driverOnHost: true, start: driver("batch", false)},
	{Name: "supervised", OnStock: true, sparkExecutor: true, driverOnHost: true, start: driver("batch", true)},
	{Name: "stream", OnStock: true, sparkExecutor: true, driverOnHost: true, start: driver("stream", true)},
	{Name: "connect", sparkExecutor: true, start: (*Site).startConnect},
	{Name: "scheduled", driverOnHost: true, start: (*Site).startScheduled},
	{Name: "array", Tasks: arrayTasks, late: true, start: (*Site).startArray},
	{Name: "detached-array", Tasks: arrayTasks, start: (*Site).startDetachedArray},
}

const quickJVM = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MetaspaceSize=200m"

// properties are those of every Spark application. A driver has two cores, so that the first worker
// keeps fewer free cores than the second.
var properties = map[string]string{
	"spark.driver.cores": "2", "spark.driver.memory": "600m", "spark.driver.extraJavaOptions": quickJVM,
	"spark.executor.cores": "1", "spark.executor.memory": "512m", "spark.executor.extraJavaOptions": quickJVM,
	"spark.cores.max": "1", "spark.ui.enabled": "false",
}

// settings returns the properties as arguments for a shell, each after a prefix.
func settings(prefix string) (line string) {
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		line += " " + prefix + reference.Quote(key+"="+properties[key])
	}
	return line
}

// installPrograms writes the jobs' programs to the shared file system. The jar is compiled once per
// machine.
func (s *Site) installPrograms() {
	cache, err := spark.CacheDir()
	s.must(err)
	cached := filepath.Join(cache, fmt.Sprintf("rounds-%s-%.8x.jar", s.Release.Version, sha256.Sum256(roundsSource)))
	jar, err := os.ReadFile(cached)
	if err != nil {
		s.must(spark.WriteJar(s.t.Context(), s.outside("rounds.jar"), "source.sha256", roundsSource,
			spark.Class{Name: "Rounds", Source: string(roundsSource), Release: s.Release}))
		jar, err = os.ReadFile(s.outside("rounds.jar"))
		s.must(err)
		s.must(atomicfile.WriteUnsynced(cached, jar, 0o644))
	}
	s.must(errors.Join(s.write("rounds.jar", jar), s.write("connect_job.py", connectSource),
		s.write("task.sh", taskSource)))
}

// command starts a shell script on the login host, whose exit code is the job's result.
func (s *Site) command(script string) status {
	p, err := s.user.Start(s.Release, script)
	s.must(err)
	return func(ctx context.Context) (string, error) {
		if p.Running() {
			return Running, nil
		}
		code, err := p.Wait(ctx)
		if code != 0 {
			return fmt.Sprintf("exit code %d", code), err
		}
		return Succeeded, err
	}
}

func clientMode(flags string) Workload {
	return Workload{Name: "client", OnStock: true, sparkExecutor: true, start: func(s *Site, name string) status {
		return s.command(s.sparkSubmit + settings("--conf ") + flags + " --class Rounds " +
			reference.Quote(s.inside("rounds.jar"), s.inside(""), name, "batch"))
	}}
}

func driver(mode string, supervised bool) func(*Site, string) status {
	return func(s *Site, name string) status {
		jar := "file://" + s.inside("rounds.jar")
		d := client.Submission{Version: s.Release.Version, Resource: jar, MainClass: "Rounds",
			Args: []string{s.inside(""), name, mode}, Properties: properties}.
			With("spark.app.name", name).With("spark.jars", jar)
		if mode == "barrier" { // its two tasks must run at the same time
			d = d.With("spark.executor.cores", "2").With("spark.cores.max", "2")
		}
		if supervised {
			d = d.Supervised()
		}
		ctx, cancel := context.WithTimeout(s.t.Context(), startTimeout)
		defer cancel()
		body, err := d.JSON()
		s.must(err)
		// A retry after a timeout would create a second driver on stock Spark.
		id, err := client.NewRESTClient(s.rest[0], true).Submit(ctx, body, "")
		s.must(err)
		return s.driverStatus(id)
	}
}

// driverStatus follows a driver. If stock Spark relaunches it under a new ID, it stays RELAUNCHING.
func (s *Site) driverStatus(id string) status {
	return func(ctx context.Context) (string, error) {
		response, err := client.DriverStatus(ctx, s.rest[0], id)
		switch {
		case err != nil:
			return "", err
		case !response.Success:
			return "driver not found", nil
		case response.DriverState == "FINISHED":
			return Succeeded, nil
		case slices.Contains([]string{"FAILED", "KILLED", "ERROR"}, response.DriverState):
			return "driver " + response.DriverState, nil
		}
		return Running, nil
	}
}

func (s *Site) startConnect(name string) status {
	return s.command(`eval "$(clusterctl env --connect)"; exec python3 ` +
		reference.Quote(s.inside("connect_job.py"), s.inside(""), name) + settings("") +
		" spark.dynamicAllocation.initialExecutors=0 spark.dynamicAllocation.executorIdleTimeout=1h")
}

// startScheduled requests a run of a paused schedule. It has a retry, so that a repetition shows.
func (s *Site) startScheduled(name string) status {
	s.user.Output("clusterctl schedule create " + name + " --cron '0 0 1 1 *' --retries 1 --retry-delay 1s" +
		settings("--conf ") + " --class Rounds " +
		reference.Quote(s.inside("rounds.jar"), s.inside(""), name, "local") +
		"; clusterctl schedule pause " + name + "; clusterctl schedule run " + name)
	return func(ctx context.Context) (string, error) {
		out, err := s.user.Try(ctx, "exec clusterctl schedule show -o json "+name)
		if err != nil {
			return "", err
		}
		var shown struct{ Runs []struct{ State string } }
		if err := json.Unmarshal([]byte(out), &shown); err != nil {
			return "", err
		}
		if len(shown.Runs) == 0 {
			return "run not found", nil
		}
		switch state := shown.Runs[0].State; state {
		case "WAITING", "PENDING", "RUNNING":
			return Running, nil
		case "SUCCEEDED":
			return Succeeded, nil
		default:
			return "run " + state, nil
		}
	}
}

func (s *Site) arrayArguments(name string) string {
	return fmt.Sprintf("--name %s --each 1..%d -- sh %s", name, arrayTasks,
		reference.Quote(s.inside("task.sh"), s.inside(""), name))
}

func (s *Site) startArray(name string) status {
	return s.command("exec clusterctl run " + s.arrayArguments(name))
}

func (s *Site) startDetachedArray(name string) status {
	return s.driverStatus(s.user.Output("clusterctl run --detach " + s.arrayArguments(name)))
}

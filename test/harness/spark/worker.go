package spark

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/test/harness/proc"
)

// WorkerConfig configures a [Worker].
type WorkerConfig struct {
	Release Release
	Master  string // spark://host:port[,host:port...]
	Name    string // of the process and its log; "" is derived from the release
	// Cores and Memory (MiB); 0 is 2 and 2048.
	Cores, Memory int
	// Conf are settings of the worker.
	Conf map[string]string
}

// Worker is Spark's own Worker of a release, unmodified.
type Worker struct {
	*proc.Member
	Release Release
	port    int
}

// small returns variables that give the worker's JVM little memory, and its settings. Its executors
// do not inherit them.
func small(conf map[string]string) []string {
	var opts []string
	for _, key := range slices.Sorted(maps.Keys(conf)) {
		opts = append(opts, "-D"+key+"="+conf[key])
	}
	return []string{"SPARK_DAEMON_MEMORY=256m", "SPARK_DAEMON_JAVA_OPTS=" + strings.Join(opts, " ")}
}

// NewWorker prepares a worker; Start starts it. It keeps its port when it is restarted.
func NewWorker(run *proc.Run, c WorkerConfig) (*Worker, error) {
	if c.Name == "" {
		c.Name = "jvm-worker-" + c.Release.Version
	}
	if c.Cores == 0 {
		c.Cores = 2
	}
	if c.Memory == 0 {
		c.Memory = 2048
	}
	ports, err := proc.Ports(2)
	if err != nil {
		return nil, err
	}
	env, err := Environment(run.Dir)
	if err != nil {
		return nil, err
	}
	args := []string{"org.apache.spark.deploy.worker.Worker", "--host", "127.0.0.1", "--port", strconv.Itoa(ports[0]),
		"--webui-port", strconv.Itoa(ports[1]),
		"-c", strconv.Itoa(c.Cores), "-m", strconv.Itoa(c.Memory) + "m", "-d", filepath.Join(run.Dir, "work",
			c.Name), c.Master}
	env = append(env, c.Release.Env()...)
	m := run.NewMember(proc.Config{Name: c.Name, Path: filepath.Join(c.Release.Home, "bin", "spark-class"),
		Args: args, Env: append(env, small(c.Conf)...)})
	return &Worker{Member: m, Release: c.Release, port: ports[0]}, nil
}

// Has reports whether an id, such as worker-20261121143244-127.0.0.1-35649, is of this worker. Each
// start has a new id.
func (w *Worker) Has(id string) bool {
	return strings.HasSuffix(id, fmt.Sprintf("-127.0.0.1-%d", w.port))
}

package original

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Config configures a [Cluster].
type Config struct {
	Run     *proc.Run
	Release spark.Release
	Workers int
	// Cores and Memory (MiB) of each worker; 0 is 2 and 4096.
	Cores, Memory int
	// Recover keeps the master's state in files (spark.deploy.recoveryMode=FILESYSTEM).
	Recover bool
	// Standby runs a second master, and a ZooKeeper, which has the masters' state and elects the
	// leader. Its jars are in every Spark release.
	Standby bool
	// REST enables the masters' REST servers (spark.master.rest.enabled).
	REST bool
	// Properties are spark.* settings of masters and workers.
	Properties map[string]string
}

// Master is one of Spark's masters.
type Master struct {
	*proc.Member
	port, web, rest int
}

// REST returns http://host:port of its REST server, with Config.REST.
func (m *Master) REST() string { return "http://" + addr(m.rest) }

// Spark returns host:port for drivers.
func (m *Master) Spark() string { return addr(m.port) }

// Web returns http://host:port of its web UI.
func (m *Master) Web() string { return "http://" + addr(m.web) }

func addr(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

// Cluster is a cluster of Spark's own Master and Workers.
type Cluster struct {
	Run       *proc.Run
	Master    *Master      // the first
	Masters   []*Master    // one, or two with Standby
	ZooKeeper *proc.Member // nil without Standby
	Workers   []*proc.Member

	zkAddr string
}

// New prepares a cluster; [Cluster.Start] starts it.
func New(c Config) (*Cluster, error) {
	if c.Cores == 0 {
		c.Cores = 2
	}
	if c.Memory == 0 {
		c.Memory = 4096
	}
	env, err := spark.Environment(c.Run.Dir)
	if err != nil {
		return nil, err
	}
	masters := 1
	if c.Standby {
		masters = 2
	}
	ports, err := proc.Ports(1 + 3*masters + 2*c.Workers)
	if err != nil {
		return nil, err
	}
	cl := &Cluster{Run: c.Run, zkAddr: addr(ports[0])}
	if c.Standby {
		if cl.ZooKeeper, err = c.zooKeeper(env, ports[0]); err != nil {
			return nil, err
		}
	}
	env = append(append(env, c.Release.Env()...), "SPARK_DAEMON_MEMORY=512m")
	if opts := c.javaOpts(ports[0]); len(opts) > 0 {
		env = append(env, "SPARK_DAEMON_JAVA_OPTS="+strings.Join(opts, " "))
	}
	ports = ports[1:]
	for i := range masters {
		cl.Masters = append(cl.Masters, c.master(env, i, ports[3*i], ports[3*i+1], ports[3*i+2]))
	}
	cl.Master, ports = cl.Masters[0], ports[3*masters:]
	for i := range c.Workers {
		cl.Workers = append(cl.Workers, c.worker(env, cl.URL(), i, ports[2*i], ports[2*i+1]))
	}
	return cl, nil
}

func (c Config) javaOpts(zooKeeper int) []string {
	var opts []string
	switch {
	case c.Standby:
		opts = []string{"-Dspark.deploy.recoveryMode=ZOOKEEPER", "-Dspark.deploy.zookeeper.url=" + addr(zooKeeper)}
	case c.Recover:
		opts = []string{"-Dspark.deploy.recoveryMode=FILESYSTEM",
			"-Dspark.deploy.recoveryDirectory=" + filepath.Join(c.Run.Dir, "recovery")}
	}
	for k, v := range c.Properties {
		opts = append(opts, "-D"+k+"="+v)
	}
	return opts
}

func (c Config) class(name string, env []string, args ...string) *proc.Member {
	return c.Run.NewMember(proc.Config{Name: name, Path: filepath.Join(c.Release.Home, "bin", "spark-class"),
		Env: env, Args: args})
}

func (c Config) master(env []string, i, port, web, rest int) *Master {
	if c.REST {
		env = append(slices.Clone(env), fmt.Sprintf(
			"SPARK_MASTER_OPTS=-Dspark.master.rest.enabled=true -Dspark.master.rest.port=%d", rest))
	}
	name := "master-" + c.Release.Version
	if i > 0 {
		name = "standby-" + c.Release.Version
	}
	return &Master{port: port, web: web, rest: rest, Member: c.class(name, env, "org.apache.spark.deploy.master.Master",
		"--host", "127.0.0.1", "--port", strconv.Itoa(port), "--webui-port", strconv.Itoa(web))}
}

func (c Config) worker(env []string, masters string, i, port, web int) *proc.Member {
	name := fmt.Sprintf("worker%d-%s", i+1, c.Release.Version)
	return c.class(name, env, "org.apache.spark.deploy.worker.Worker",
		"--host", "127.0.0.1", "--port", strconv.Itoa(port), "--webui-port", strconv.Itoa(web),
		"-c", strconv.Itoa(c.Cores), "-m", strconv.Itoa(c.Memory)+"m", "-d", filepath.Join(c.Run.Dir, "work",
			name), masters)
}

// URL returns the spark:// URL with all masters, for drivers.
func (c *Cluster) URL() string {
	var all []string
	for _, m := range c.Masters {
		all = append(all, m.Spark())
	}
	return "spark://" + strings.Join(all, ",")
}

// Web returns http://host:port of the first master's web UI.
func (c *Cluster) Web() string { return c.Master.Web() }

// Start starts the processes that do not run. It waits until ZooKeeper answers, without which
// masters exit.
func (c *Cluster) Start() error {
	if err := c.startZooKeeper(); err != nil {
		return err
	}
	for _, m := range c.members() {
		if err := m.Start(); err != nil {
			return err
		}
	}
	return nil
}

// members returns the masters and workers, masters first.
func (c *Cluster) members() []*proc.Member {
	var all []*proc.Member
	for _, m := range c.Masters {
		all = append(all, m.Member)
	}
	return append(all, c.Workers...)
}

// WaitWhole waits until a master is ALIVE with all workers, and the other one answers if there is
// one.
func (c *Cluster) WaitWhole(ctx context.Context) error {
	_, err := c.WaitState(ctx, fmt.Sprintf("the original's %d workers", len(c.Workers)),
		func(b client.MasterState) error {
			if b.AliveWorkers != len(c.Workers) {
				return errors.New("not yet")
			}
			return nil
		})
	for _, m := range c.Masters {
		if err == nil {
			err = client.Poll(ctx, "the original's masters",
				func(ctx context.Context) error { _, err := client.ReadMaster(ctx, m.Web()); return err })
		}
	}
	return err
}

// Leader returns the master that is ALIVE and its state.
func (c *Cluster) Leader(ctx context.Context) (*Master, client.MasterState, error) {
	errs := []error{errors.New("no master is ALIVE")}
	for _, m := range c.Masters {
		p := m.Process()
		if p == nil || !m.Answering() {
			continue
		}
		b, err := client.ReadMaster(ctx, m.Web())
		if err == nil && b.Status == "ALIVE" {
			return m, b, nil
		}
		errs = append(errs, err)
	}
	return nil, client.MasterState{}, errors.Join(errs...)
}

// WaitState waits until want returns nil for the state of the master that is ALIVE.
func (c *Cluster) WaitState(ctx context.Context, what string,
	want func(client.MasterState) error) (client.MasterState, error) {
	var b client.MasterState
	err := client.Poll(ctx, what, func(ctx context.Context) error {
		for _, m := range c.Masters {
			if p := m.Process(); p != nil && !p.Running() && !m.WasKilled() {
				return fmt.Errorf("%w: a master has ended; its log ends with\n%s", client.ErrImpossible, p.Tail(10))
			}
		}
		var err error
		if _, b, err = c.Leader(ctx); err != nil {
			return err
		}
		if err := want(b); err != nil {
			return fmt.Errorf("%w: %v", err, b)
		}
		return nil
	})
	return b, err
}

// Processes returns the running processes of masters and workers, without ZooKeeper.
func (c *Cluster) Processes() []*proc.Process {
	var all []*proc.Process
	for _, m := range c.members() {
		if m.Running() {
			all = append(all, m.Process())
		}
	}
	return all
}

// Close kills all processes.
func (c *Cluster) Close() { c.Run.Sweep() }

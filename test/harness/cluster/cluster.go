package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Config configures a [Cluster].
type Config struct {
	// Binary is the path of clusterd.
	Binary string
	// Run starts the processes.
	Run *proc.Run
	// Masters and Workers are their numbers; 0 masters means 3.
	Masters, Workers int
	// MasterArgs are further arguments of every master.
	MasterArgs []string
	// MasterPrefix is that of the masters' ids; "" is m.
	MasterPrefix string
	// Homes are the Spark releases that every worker has.
	Homes []spark.Release
	// Cores and Memory (MiB) of each worker; 0 is 2 and 4096.
	Cores, Memory int
	// WorkerHosts are the host names that the workers announce if Net is nil; those without one
	// announce 127.0.0.1.
	WorkerHosts []string
	// Properties are spark.* settings of masters and workers.
	Properties map[string]string
	// Env is added to the environment of masters and workers, which executors inherit.
	Env []string
	// Net, if set, has a host for every master and worker, named by its id; without it all are on
	// loopback. Drivers must then run where they reach all hosts, such as on Net.Outside, and
	// announce that address.
	Net *netns.Net
	// Secure makes the cluster by clusterd init, and has all other machines join by its tokens.
	Secure bool
	// AllDefaults leaves out the settings of predictableSettings, as on the reference deployment.
	AllDefaults bool
	// Outlive keeps the cluster running after the end of this process.
	Outlive bool
}

// Cluster is a cluster of clusterd processes.
type Cluster struct {
	Run     *proc.Run
	Masters []*Master
	Workers []*Worker
	// Secrets are what clusterd init has made; empty without Config.Secure.
	Secrets Secrets

	newMaster func(m *Master) *proc.Member
	newWorker func(w *Worker) *proc.Member
	net       *netns.Net
}

// Master is one master. Its addresses stay the same when its process is restarted.
type Master struct {
	*proc.Member
	ID                           string
	host                         host
	port, rest, web, rpc, gossip int
	pages                        string // what the URL of its pages has before the host
	dataDir                      string // "" is below the run's directory
}

// Spark returns host:port for drivers.
func (m *Master) Spark() string { return m.host.addr(m.port) }

// Host returns its host on the cluster's Net, or nil on loopback.
func (m *Master) Host() *netns.Host { return m.host.host }

// URL returns the spark:// URL of this master alone.
func (m *Master) URL() string { return "spark://" + m.Spark() }

// Web returns http://host:port of its web UI. On a secure cluster it has a token as its password.
func (m *Master) Web() string { return m.pages + m.host.addr(m.web) }

// REST returns http://host:port of its REST server.
func (m *Master) REST() string { return "http://" + m.host.addr(m.rest) }

// RPC returns host:port of its gRPC server.
func (m *Master) RPC() string { return m.host.addr(m.rpc) }

// Gossip returns host:port of its gossip.
func (m *Master) Gossip() string { return m.host.addr(m.gossip) }

// Worker is one worker.
type Worker struct {
	*proc.Member
	ID   string
	host host
	name string // what it announces
	bind string // where it listens
	web  int

	workDir string // "" is below the run's directory
}

// Host returns its host on the cluster's Net, or nil on loopback.
func (w *Worker) Host() *netns.Host { return w.host.host }

// Web returns http://host:port of its web UI.
func (w *Worker) Web() string { return "http://" + net.JoinHostPort(w.bind, strconv.Itoa(w.web)) }

// New prepares a cluster; [Cluster.Start] starts it.
func New(c Config) (*Cluster, error) {
	if c.Masters == 0 {
		c.Masters = 3
	}
	if c.Cores == 0 {
		c.Cores = 2
	}
	if c.Memory == 0 {
		c.Memory = 4096
	}
	ports, err := proc.Ports(portsPerMaster*c.Masters + c.Workers)
	if err != nil {
		return nil, err
	}
	env, err := prepareClassData(&c)
	if err != nil {
		return nil, err
	}
	env = append(env, "XDG_DATA_HOME="+filepath.Join(c.Run.Dir, "share")) // has the local storage directory
	env = append(env, c.Env...)
	properties, err := writeProperties(c)
	if err != nil {
		return nil, err
	}
	gossip, err := gossipArgs(c)
	if err != nil {
		return nil, err
	}
	cl := &Cluster{Run: c.Run, net: c.Net}
	cl.newMaster = func(m *Master) *proc.Member {
		m.pages = cl.pagesPrefix(c)
		args := append(slices.Insert(cl.masterArgs(m, c.Masters, properties), 1, gossip...), c.MasterArgs...)
		return c.Run.NewMember(m.host.place(proc.Config{Name: m.ID, Path: c.Binary, Args: args, Env: env,
			Outlive: c.Outlive}))
	}
	for i := range c.Masters {
		m := &Master{ID: cmp.Or(c.MasterPrefix, "m") + strconv.Itoa(i+1)}
		m.setPorts(ports[portsPerMaster*i:])
		if m.host, err = hostFor(c.Net, m.ID); err != nil {
			return nil, err
		}
		cl.Masters = append(cl.Masters, m)
	}
	if c.Secure {
		if cl.Secrets, err = cl.runInit(c.Binary); err != nil {
			return nil, err
		}
	}
	for _, m := range cl.Masters {
		m.Member = cl.newMaster(m)
	}
	for i := range c.Workers {
		w := &Worker{ID: "w" + strconv.Itoa(i+1), web: ports[portsPerMaster*c.Masters+i]}
		if w.host, err = hostFor(c.Net, w.ID); err != nil {
			return nil, err
		}
		w.name, w.bind = w.host.ip(), w.host.ip()
		if c.Net == nil && i < len(c.WorkerHosts) {
			w.name = c.WorkerHosts[i]
		}
		cl.Workers = append(cl.Workers, w)
	}
	cl.newWorker = func(w *Worker) *proc.Member {
		args := slices.Insert(cl.workerArgs(w, c, properties), 1, gossip...)
		args = slices.Insert(args, 1, cl.joinArgs(cl.Secrets.worker)...)
		return c.Run.NewMember(w.host.place(proc.Config{Name: w.ID, Path: c.Binary, Args: args, Env: env,
			Outlive: c.Outlive}))
	}
	for _, w := range cl.Workers {
		w.Member = cl.newWorker(w)
	}
	return cl, nil
}

// propertyEscapes escapes a value as in a file of Java's Properties.
var propertyEscapes = strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\r", `\r`, "\t", `\t`)

// predictableSettings turn off the defaults with which a test could not predict a heap's size or the number of drivers,
// or would download Python. Config.Properties take precedence.
func predictableSettings(c Config) map[string]string {
	settings := map[string]string{}
	if c.AllDefaults {
		return settings
	}
	settings["spark.firesteel.worker.memoryBurst"] = "1"
	settings["spark.firesteel.worker.python.downloads"] = "false"
	if !c.Secure {
		settings["spark.firesteel.connect.autoWarm.max"] = "0"
	}
	return settings
}

func writeProperties(c Config) (string, error) {
	properties := predictableSettings(c)
	maps.Copy(properties, c.Properties)
	var b strings.Builder
	for k, v := range properties {
		fmt.Fprintf(&b, "%s %s\n", k, propertyEscapes.Replace(v))
	}
	if c.Net != nil { // only root can make one, and executors run as this process's user
		b.WriteString("spark.firesteel.worker.allowRoot true\n")
	}
	path := filepath.Join(c.Run.Dir, "cluster.conf")
	if err := os.WriteFile(path, []byte(b.String()), 0o644); err != nil {
		return "", fmt.Errorf("write the cluster's settings: %w", err)
	}
	return path, nil
}

func (c *Cluster) masterArgs(m *Master, expect int, properties string) []string {
	var join []string
	for _, o := range c.Masters {
		if o.ID != m.ID {
			join = append(join, o.Gossip())
		}
	}
	args := []string{"master", "--id", m.ID, "--data-dir", c.DataDir(m), "--host", m.host.ip(), "--bind", m.host.ip(),
		"--port", strconv.Itoa(m.port), "--rest-port", strconv.Itoa(m.rest), "--webui-port", strconv.Itoa(m.web),
		"--rpc-port", strconv.Itoa(m.rpc), "--gossip-port", strconv.Itoa(m.gossip),
		"--properties-file", properties}
	if c.Secrets.Admin != "" {
		return append(args, c.joinArgs(c.Secrets.master)...)
	}
	args = append(args, "--bootstrap-expect", strconv.Itoa(expect))
	if c.net != nil { // other machines could reach it
		args = append(args, "--insecure")
	}
	if len(join) > 0 {
		args = append(args, "--join", strings.Join(join, ","))
	}
	return args
}

func (c *Cluster) workerArgs(w *Worker, cfg Config, properties string) []string {
	var homes []string
	for _, h := range cfg.Homes {
		homes = append(homes, h.Home)
	}
	return []string{"worker", "--id", w.ID, "--data-dir", filepath.Join(c.Run.Dir, "data", w.ID), "--host", w.name,
		"--bind", w.bind,
		"--webui-port", strconv.Itoa(w.web), "-c", strconv.Itoa(cfg.Cores), "-m", strconv.Itoa(cfg.Memory) + "m",
		"-d", c.WorkDir(w), "--spark-home", strings.Join(homes, ","), "--properties-file", properties, c.URL()}
}

// URL returns the spark:// URL with all masters, for drivers.
func (c *Cluster) URL() string {
	var all []string
	for _, m := range c.Masters {
		all = append(all, m.Spark())
	}
	return "spark://" + strings.Join(all, ",")
}

// Start starts the masters and workers that do not run. It does not wait until they are ready.
func (c *Cluster) Start() error {
	for _, m := range c.members() {
		if err := m.Start(); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) members() []*proc.Member {
	var all []*proc.Member
	for _, m := range c.Masters {
		all = append(all, m.Member)
	}
	for _, w := range c.Workers {
		all = append(all, w.Member)
	}
	return all
}

// Processes returns the running processes of masters and workers.
func (c *Cluster) Processes() []*proc.Process {
	var all []*proc.Process
	for _, m := range c.members() {
		if m.Running() {
			all = append(all, m.Process())
		}
	}
	return all
}

// Master returns the master with an id, or nil.
func (c *Cluster) Master(id string) *Master {
	i := slices.IndexFunc(c.Masters, func(m *Master) bool { return m.ID == id })
	if i < 0 {
		return nil
	}
	return c.Masters[i]
}

// ErrLeftovers means that processes were left behind by a cluster that has ended.
var ErrLeftovers = errors.New("processes were left behind")

// Leftovers returns the processes of the run that are neither masters nor workers.
func (c *Cluster) Leftovers() ([]proc.Info, error) { return c.Run.Others(c.Processes()...) }

// Stop ends the cluster by SIGTERM, workers first, and kills what remains. It returns an error if
// anything remained or has crashed.
func (c *Cluster) Stop(ctx context.Context) error {
	errs := []error{termAll(ctx, c.workerMembers()), termAll(ctx, c.masterMembers())}
	if errors.Join(errs...) == nil {
		quick, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		if err := c.Run.WaitGone(quick, nil); err != nil {
			errs = append(errs, fmt.Errorf("%w: %w", ErrLeftovers, err))
		}
	}
	c.Run.Sweep()
	return errors.Join(append(errs, c.Run.Crashes())...)
}

func (c *Cluster) workerMembers() []*proc.Member { return c.members()[len(c.Masters):] }
func (c *Cluster) masterMembers() []*proc.Member { return c.members()[:len(c.Masters)] }

func termAll(ctx context.Context, members []*proc.Member) error {
	errs := make([]error, len(members))
	done := make(chan struct{})
	for i, m := range members {
		go func() { errs[i] = m.Term(ctx); done <- struct{}{} }()
	}
	for range members {
		<-done
	}
	return errors.Join(errs...)
}

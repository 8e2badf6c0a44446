package sparksuites

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const (
	startTimeout = 2 * time.Minute
	stopTimeout  = time.Minute
)

// clusters runs a Firesteel cluster for each Spark context that requests one, and kills their
// leaders. It is the server of our class LocalSparkCluster.
type clusters struct {
	binary    string // clusterd
	dir       string // of the clusters' files
	release   spark.Release
	tests     []string      // class path of the test classes, which Spark's Worker has too, as a part of the test's JVM
	killEvery time.Duration // 0: never
	log       *slog.Logger

	listener net.Listener
	server   *http.Server
	done     sync.WaitGroup
	cancel   context.CancelFunc

	mu      sync.Mutex
	running map[string]*runningCluster
	counted counts
}

// counts are totals of all clusters so far.
type counts struct {
	started, kills int
	faults         []string // clusters that did not end in order
}

type runningCluster struct {
	*cluster.Cluster
	mu      sync.Mutex // held while a leader is killed and while the cluster stops
	stopped bool
}

// serve starts the server, and the killer if killEvery is not 0.
func (c *clusters) serve() error {
	var err error
	if c.listener, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		return fmt.Errorf("listen for requests of test suites: %w", err)
	}
	c.running = map[string]*runningCluster{}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /start", func(w http.ResponseWriter, r *http.Request) { answer(w, r, c.start) })
	mux.HandleFunc("POST /stop", func(w http.ResponseWriter, r *http.Request) {
		answer(w, r, func(_ context.Context, form url.Values) (string, error) { return "", c.stop(form.Get("id")) })
	})
	c.server = &http.Server{Handler: mux}
	c.done.Go(func() { _ = c.server.Serve(c.listener) }) // returns when close closes it
	ctx, cancel := context.WithCancel(context.Background())
	c.cancel = cancel
	if c.killEvery > 0 {
		c.done.Go(func() { c.killLeaders(ctx) })
	}
	return nil
}

// url returns the URL of the server.
func (c *clusters) url() string { return "http://" + c.listener.Addr().String() }

func (c *clusters) counts() counts {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.counted
}

// close ends the server and all clusters that still run. It waits for them.
func (c *clusters) close() {
	c.cancel()
	_ = c.server.Close() // only the listener can fail to close, and it is not used again
	c.stopAll()
	c.done.Wait()
}

// stopAll stops the clusters that still run, such as those of tests that never stop their context.
func (c *clusters) stopAll() {
	c.mu.Lock()
	left := maps.Clone(c.running)
	c.mu.Unlock()
	for id := range left {
		if err := c.stop(id); err != nil {
			c.log.Warn("cluster did not stop cleanly", "cluster", id, "error", err)
		}
	}
}

func answer(w http.ResponseWriter, r *http.Request, do func(context.Context, url.Values) (string, error)) {
	err := r.ParseForm()
	var text string
	if err == nil {
		text, err = do(r.Context(), r.PostForm)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	fmt.Fprint(w, text)
}

// start starts a cluster as LocalSparkCluster.start of Spark does, and returns its id, the port of
// a master's web UI and the masters' URLs, one a line.
func (c *clusters) start(ctx context.Context, form url.Values) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	number := func(key string) (n int) {
		n, err := strconv.Atoi(form.Get(key))
		if err != nil {
			c.log.Warn("request without a number", "key", key, "error", err)
		}
		return n
	}
	run, err := proc.NewRun(c.dir)
	if err != nil {
		return "", err
	}
	env := []string{quickStart, "SPARK_DIST_CLASSPATH=" + strings.Join(c.tests, ":")}
	if name := form.Get("SPARK_PUBLIC_DNS"); name != "" {
		env = append(env, "SPARK_PUBLIC_DNS="+name)
	}
	cl, err := cluster.New(cluster.Config{
		Binary: c.binary, Run: run, Workers: number("workers"), Cores: number("cores"), Memory: number("memory"),
		Homes: []spark.Release{c.release}, Properties: properties(form), Env: env,
	})
	if err != nil {
		return "", err
	}
	if err = cl.Start(); err == nil {
		_, err = cl.WaitWhole(ctx)
	}
	if err != nil {
		run.Sweep()
		return "", fmt.Errorf("start a cluster with %s workers: %w", form.Get("workers"), err)
	}
	c.mu.Lock()
	c.counted.started++
	c.running[run.ID] = &runningCluster{Cluster: cl}
	c.mu.Unlock()
	answer := []string{run.ID, cl.Masters[0].Web()[strings.LastIndexByte(cl.Masters[0].Web(), ':')+1:]}
	for _, m := range cl.Masters {
		answer = append(answer, m.URL())
	}
	return strings.Join(answer, "\n"), nil
}

// properties are the settings of masters and workers: those of the context, but for the shuffle
// service, which Spark's LocalSparkCluster turns off too.
func properties(form url.Values) map[string]string {
	all := map[string]string{}
	for key := range form {
		if strings.HasPrefix(key, "spark.") {
			all[key] = form.Get(key)
		}
	}
	all["spark.shuffle.service.enabled"] = "false"
	return all
}

// stop stops a cluster. It is a fault if that leaves processes behind.
func (c *clusters) stop(id string) error {
	c.mu.Lock()
	cl := c.running[id]
	delete(c.running, id)
	c.mu.Unlock()
	if cl == nil {
		return nil
	}
	cl.mu.Lock()
	defer cl.mu.Unlock()
	cl.stopped = true
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	err := cl.Stop(ctx)
	if err != nil {
		c.mu.Lock()
		c.counted.faults = append(c.counted.faults, err.Error())
		c.mu.Unlock()
		return err
	}
	return os.RemoveAll(cl.Run.Dir)
}

// killLeaders regularly kills the leader of each cluster by SIGKILL and starts it again.
func (c *clusters) killLeaders(ctx context.Context) {
	tick := time.NewTicker(c.killEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		c.mu.Lock()
		all := maps.Clone(c.running)
		c.mu.Unlock()
		for id, cl := range all {
			if err := c.killLeader(ctx, cl); err != nil && !errors.Is(err, context.Canceled) {
				c.log.Warn("leader could not be killed", "cluster", id, "error", err)
			}
		}
	}
}

func (c *clusters) killLeader(ctx context.Context, cl *runningCluster) error {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if cl.stopped {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.killEvery)
	defer cancel()
	leader, err := cl.WaitLeader(ctx, 0)
	if err != nil {
		return err
	}
	if err := leader.Master.Kill(); err != nil {
		return err
	}
	c.mu.Lock()
	c.counted.kills++
	c.mu.Unlock()
	return leader.Master.Start()
}

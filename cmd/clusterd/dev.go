package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/cmd/internal/findspark"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master"
	"github.com/firesteel/firesteel/worker"
	"github.com/urfave/cli/v2"
)

func devCommand() *cli.Command {
	return &cli.Command{
		Name:  "dev",
		Usage: "run a local development cluster in one process",
		Description: "Starts masters and workers on loopback, and prints the URL for pyspark --master. It needs no\n" +
			"configuration. Spark is located through --spark-home, SPARK_HOME, the spark-submit in PATH, or the\n" +
			"pyspark package of python3, in that order.",
		HideHelpCommand: true,
		Flags: []cli.Flag{
			&cli.IntFlag{Name: "masters", Value: 3, Usage: "`NUMBER` of masters: 1, 3 or 5"},
			&cli.IntFlag{Name: "workers", Value: 2, Usage: "`NUMBER` of workers"},
			&cli.IntFlag{Name: "cores", Aliases: []string{"c"}, Usage: "`CORES` per worker (default: all)"},
			&cli.StringFlag{Name: "memory", Aliases: []string{"m"}, Value: "4g", Usage: "`MEMORY` per worker"},
			&cli.StringFlag{Name: "spark-home", Usage: "comma-separated `DIRS` of Spark installations"},
			&cli.StringFlag{Name: "data-dir",
				Usage: "store the cluster's data in `DIR` (default: a temporary directory that is deleted on exit)"},
			connectWarmFlag(),
			&cli.StringFlag{Name: "properties-file", Usage: "read spark.* properties from `FILE`"},
		},
		Action: runDev,
	}
}

func runDev(c *cli.Context) error {
	if err := noArguments(c); err != nil {
		return err
	}
	n := c.Int("masters")
	if n < 1 || n%2 == 0 || c.Int("workers") < 0 {
		return cliflags.Errorf(c, "--masters %d --workers %d: the number of masters must be odd, and the number of "+
			"workers cannot be negative",
			n, c.Int("workers"))
	}
	var homes []string
	if c.Int("workers") > 0 {
		var err error
		homes, err = findspark.Homes(c.Context, config.SplitList(c.String("spark-home")))
		if errors.Is(err, findspark.ErrNotFound) {
			slog.Warn("only native programs run here", "reason", err)
		} else if err != nil {
			return err
		}
	}
	env, err := becomeDaemon(homes)
	if err != nil {
		return err
	}
	dir, remove, err := devDir(c.String("data-dir"))
	if err != nil {
		return err
	}
	defer remove()
	ctx, stop := stopSignals(c.Context)
	defer stop()
	d := &devCluster{c: c, dir: dir, homes: homes, env: env}
	if d.storage, err = devStorage(c.String("data-dir"), env); err != nil {
		return err
	}
	return errors.Join(d.run(ctx), d.close())
}

// devCluster is a cluster in one process.
type devCluster struct {
	c       *cli.Context
	dir     string
	storage string // for saved tables
	homes   []string
	env     config.Env
	setups  map[string]config.HomeSetup // loaded for the first worker
	masters []*master.Master
	workers []*worker.Worker
}

func (d *devCluster) run(ctx context.Context) error {
	var urls, rpcs []string
	for i := range d.c.Int("masters") {
		m, err := d.startMaster(ctx, i)
		if err != nil {
			return err
		}
		d.masters = append(d.masters, m)
		urls = append(urls, strings.TrimPrefix(m.URL(), "spark://"))
		rpcs = append(rpcs, m.RPCAddr())
	}
	for i := range d.c.Int("workers") {
		w, err := d.startWorker(ctx, i, urls)
		if err != nil {
			return err
		}
		d.workers = append(d.workers, w)
	}
	if err := d.waitReady(ctx); err != nil {
		return err
	}
	fmt.Fprintf(d.c.App.Writer, "\n  Spark URL:  spark://%[1]s\n  Web UI:     %[2]s\n"+
		"  gRPC:       %[3]s\n  Connect:    %[4]s\n  Storage:    %[5]s\n"+
		"  try:        pyspark --master spark://%[1]s\n"+
		"              clusterctl --address %[3]s status\n"+
		"  stop:       Ctrl-C\n\n",
		strings.Join(urls, ","), d.masters[0].WebURL(), strings.Join(rpcs, ","), d.masters[0].ConnectURL(),
		d.storage)
	<-ctx.Done()
	return nil
}

const devHost = "127.0.0.1"

// startMaster starts a master that joins those started before. The first one uses the default ports
// if they are free.
func (d *devCluster) startMaster(ctx context.Context, i int) (*master.Master, error) {
	id, host, anyPort := "m"+strconv.Itoa(i+1), devHost, 0
	port, pages, rpcPort := 7077, 8080, 7078 // 7078 is where clusterctl looks without --address
	gateway := &master.ConnectGateway{Port: defaultConnectPort}
	if i > 0 {
		port, pages, rpcPort, gateway.Port = 0, 0, 0, 0
	}
	spark, err := config.LoadMaster(config.MasterFlags{
		Host: &host, Port: &port, WebUIPort: &pages, RESTPort: &anyPort, PropertiesFile: d.c.String("properties-file"),
		SparkHome: firstHome(d.homes), ConnectWarm: given(d.c, "connect-warm", d.c.Int),
		DataDir: filepath.Join(d.dir, id),
	}, d.env)
	if err != nil {
		return nil, err
	}
	if i == 0 {
		reportIgnored(spark.Ignored())
	}
	var join []string
	for _, other := range d.masters {
		join = append(join, other.GossipAddr())
	}
	m, err := master.Open(ctx, master.Config{
		DiskReserve: -1, // three short-lived masters share one disk
		ID:          id, DataDir: filepath.Join(d.dir, id), Spark: spark, RPCPort: rpcPort, AnyPort: true,
		BootstrapExpect: d.c.Int("masters"), Join: join, Connect: gateway,
		Profile: "normal", Logger: slog.Default().With("master", id), OwnLog: ownLog,
		Exit: func(int) {}, // the others go on
	})
	if err != nil {
		return nil, fmt.Errorf("start master %s: %w", id, err)
	}
	return m, nil
}

func (d *devCluster) startWorker(ctx context.Context, i int, masters []string) (*worker.Worker, error) {
	id := "worker-" + strconv.Itoa(i+1)
	host, anyPort, dir, memory := devHost, 0, filepath.Join(d.dir, id, "work"), d.c.String("memory")
	spark, err := config.LoadWorker(config.WorkerFlags{
		Host: &host, Port: &anyPort, WebUIPort: &anyPort, Cores: given(d.c, "cores", d.c.Int), Memory: &memory,
		WorkDir:        &dir,
		PropertiesFile: d.c.String("properties-file"), SparkHome: firstHome(d.homes),
	}, d.env)
	if err != nil {
		return nil, err
	}
	if spark.ClassData.Dir == "" { // shared by the workers, and retained for the next run
		spark.ClassData.Dir = filepath.Join(d.dir, "class-data")
		if cache, err := os.UserCacheDir(); err == nil {
			spark.ClassData.Dir = filepath.Join(cache, "firesteel", "class-data")
		}
	}
	if i == 0 {
		reportIgnored(spark.Ignored())
		d.storage = cmp.Or(spark.StorageDir, d.storage)
		if d.setups, err = homeSetups(d.c, d.env, d.homes, spark, false); err != nil {
			return nil, err
		}
	}
	w, err := worker.Open(ctx, worker.Config{
		ID: id, Masters: masters, Homes: d.homes, Spark: spark, Env: d.env, Logger: slog.Default().With("worker", id),
		OwnLog: ownLog, HomeSetups: d.setups, LocalStorage: d.storage,
	})
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", id, err)
	}
	return w, nil
}

const devStartTime = 30 * time.Second

// waitReady waits until every master sees a leader and every worker, and the leader schedules.
func (d *devCluster) waitReady(ctx context.Context) error {
	start, cancel := context.WithTimeout(ctx, devStartTime)
	defer cancel()
	for _, m := range d.masters {
		if err := m.WaitWorkers(start, len(d.workers)); err != nil && ctx.Err() == nil {
			return fmt.Errorf("the cluster is not ready after %s: %w", devStartTime, err)
		}
	}
	for !d.led() {
		select {
		case <-time.After(20 * time.Millisecond):
		case <-start.Done():
			if ctx.Err() == nil {
				return fmt.Errorf("the cluster is not ready after %s: no leader was elected", devStartTime)
			}
			return nil // stopped by the user
		}
	}
	return nil
}

// led reports whether one of the masters leads and schedules.
func (d *devCluster) led() bool { return slices.ContainsFunc(d.masters, (*master.Master).Leading) }

// close stops the workers first, since they deregister at the leader, then all masters at once.
func (d *devCluster) close() error {
	return errors.Join(allAtOnce(d.workers, (*worker.Worker).Close), allAtOnce(d.masters, (*master.Master).Stop))
}

func allAtOnce[T any](all []T, end func(T) error) error {
	errs := make([]error, len(all))
	var wg sync.WaitGroup
	for i, one := range all {
		wg.Go(func() { errs[i] = end(one) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/spark/sparkenv"
	"github.com/firesteel/firesteel/worker"
	"github.com/firesteel/firesteel/worker/uplink/discovery"
	"github.com/urfave/cli/v2"
	"google.golang.org/grpc/codes"
	grpcstatus "google.golang.org/grpc/status"
)

func workerCommand() *cli.Command {
	return &cli.Command{
		Name:      "worker",
		Usage:     "run a worker",
		ArgsUsage: "spark://HOST:PORT[,HOST:PORT...]",
		Description: "" +
			"The worker finds the leader through any master in the URL, and runs executors and drivers for every\n" +
			"Spark version in --spark-home. They keep running while no master is reachable, and stop when the\n" +
			"worker stops.\n\n" +
			"If spark.decommission.enabled is set, SIGPWR (spark.worker.decommission.signal) drains the worker: it\n" +
			"accepts no new work, and drivers release its executors. A restart without --drained ends the drain.\n\n" +
			"SIGUSR1 reloads the worker: its agent is replaced by the installed binary, and executors and drivers\n" +
			"keep running. They also keep running if the agent crashes.",
		HideHelpCommand: true,
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: "id",
				Usage: "`ID` of this worker (default: worker-<time>-<host>-<port>, stored in --data-dir)"},
			&cli.StringFlag{Name: "data-dir",
				Usage: "store the worker's ID and certificate in `DIR`, so that they survive restarts"},
			&cli.StringFlag{Name: "host", Aliases: []string{"h", "ip", "i"},
				Usage: "`HOST` to advertise (SPARK_LOCAL_HOSTNAME; default: this host's IP address);\n" +
					"0.0.0.0 or :: listens on all addresses and advertises the default"},
			&cli.StringFlag{Name: "bind",
				Usage: "`ADDRESS` to listen on (default: the advertised host, and localhost for the web UI)"},
			&cli.IntFlag{Name: "port", Aliases: []string{"p"},
				Usage: "RPC `PORT` that executors connect to (SPARK_WORKER_PORT; default: any free port)"},
			&cli.IntFlag{Name: "webui-port", Usage: "web UI `PORT` (SPARK_WORKER_WEBUI_PORT; default 8081)"},
			&cli.IntFlag{Name: "cores", Aliases: []string{"c"},
				Usage: "`CORES` to offer (SPARK_WORKER_CORES; default: all cores of the host or container)"},
			&cli.StringFlag{Name: "memory", Aliases: []string{"m"},
				Usage: "`MEMORY` to offer, such as 8g or 512m (SPARK_WORKER_MEMORY; default: total memory minus 1 " +
					"GiB)"},
			&cli.StringFlag{Name: "work-dir", Aliases: []string{"d"},
				Usage: "run executors and drivers in `DIR` (SPARK_WORKER_DIR; default: $SPARK_HOME/work)"},
			&cli.StringFlag{Name: "spark-home",
				Usage: "comma-separated `DIRS` of Spark distributions or installed pyspark packages (SPARK_HOME)"},
			&cli.StringFlag{Name: "labels",
				Usage: "`LABELS` that queues and applications can require, such as ssd,zone=a " +
					"(spark.firesteel.worker.labels)"},
			&cli.BoolFlag{Name: "drained",
				Usage: "start drained, and accept no work until clusterctl worker undrain"},
			&cli.BoolFlag{Name: "ephemeral",
				Usage: "run as the worker of a pool: SIGPWR drains it, and it exits after 10 minutes without a " +
					"leader;\nit reads /etc/firesteel, and as root its applications run as nobody unless runAs is set"},
			&cli.StringFlag{Name: "properties-file",
				Usage: "read spark.* properties from `FILE` (default: conf/spark-defaults.conf)"},
			tokenFlag(),
		}, gossipFlags()...),
		Action: runWorker,
	}
}

func runWorker(c *cli.Context) error {
	if supervisor != nil {
		return runAgent(c)
	}
	if _, err := workerMasters(c); err != nil {
		return err
	}
	if c.Bool("ephemeral") {
		if err := useSiteConfiguration(); err != nil {
			return err
		}
	}
	if _, err := becomeDaemon(config.SplitList(c.String("spark-home"))); err != nil {
		return startError(err, "")
	}
	abortOnPanic()
	return superviseAgents()
}

// runAgent runs a worker under its supervisor, until it stops or is replaced.
func runAgent(c *cli.Context) error {
	if supervisor.Resumed() {
		if err := adjustFlagsForLaterAgent(c); err != nil {
			return err
		}
	}
	cfg, err := workerConfig(c)
	if err != nil {
		return startError(err, c.String("data-dir"))
	}
	warnOfMissingFixes()
	reportIgnored(cfg.Spark.Ignored())
	draining := drainSignal(cfg.Spark)
	cfg.Supervisor, cfg.DrainSignal = supervisor, draining
	ctx, stop := stopSignals(c.Context, draining)
	defer stop()
	w, err := worker.Open(ctx, cfg)
	if stoppedWhileStarting(ctx, err) && !supervisor.Resumed() { // a later agent has processes to end
		slog.Info("stopped while starting")
		return nil
	}
	if err != nil {
		return startError(fmt.Errorf("start the worker: %w", err), cfg.DataDir)
	}
	// A token that has not replaced an expired certificate at this start would not do so at the next.
	rejoins := c.String("token") != "" && cfg.Credentials != nil && time.Now().Before(cfg.Credentials.Expires())
	resolve.StoreIn(cfg.DataDir)
	go warnOfUnreachableWorker(ctx, &cfg.Spark, cfg.Masters)
	drainOn(ctx, draining, cfg.Spark.DecommissionEnabled, w.Decommission)
	slog.Info("worker ready", "worker", w.ID(), "port", w.Port(), "pages_port", w.WebUIPort())
	err = w.Serve(ctx, func() { drainIfEnabled(draining, cfg.Spark.DecommissionEnabled, w.Decommission) })
	switch {
	case errors.Is(err, worker.ErrReplaced):
		return nil
	case err == nil:
		slog.Info("stopping", "worker", w.ID())
	case join.IsRevoked(err):
		err = revokedError{err}
	case grpcstatus.Code(err) == codes.Unauthenticated: // its certificate has expired
		if !rejoins { // otherwise its service manager restarts it, and it uses the token
			err = configError{err}
		}
	case grpcstatus.Code(err) == codes.InvalidArgument: // the leader rejects what this worker offers
		err = configError{err}
	case isCopy(err): // a restart during a network interruption would take the identity from the original
		err = configError{fmt.Errorf("%w; if this host is a clone, run clusterd setup --join on it", err)}
	}
	if closing := w.Close(); err == nil {
		err = closing
	}
	return err
}

// isCopy reports whether the leader has reached another process with this worker's ID. Masters of all versions report
// that by the text alone.
func isCopy(err error) bool {
	return grpcstatus.Code(err) == codes.AlreadyExists && strings.Contains(err.Error(), "is held by a live worker at ")
}

func workerMasters(c *cli.Context) ([]string, error) {
	if c.NArg() != 1 {
		return nil, cliflags.Errorf(c,
			"expected one master URL, spark://host:7077[,host:7077...]; got %d arguments", c.NArg())
	}
	masters, err := discovery.ParseMasterURL(c.Args().First())
	if err != nil {
		return nil, cliflags.Errorf(c, "%s", err)
	}
	return masters, nil
}

// ephemeralTimeout is how long the worker of a pool looks for a leader.
const ephemeralTimeout = 10 * time.Minute

// siteConfDir is the FIRESTEEL_CONF_DIR of the package's units.
const siteConfDir = "/etc/firesteel"

// useSiteConfiguration gives a process, such as the worker of a pool, the configuration that the package's units give
// the daemons. An empty variable opts out.
func useSiteConfiguration() error {
	if _, set := os.LookupEnv(sparkenv.OwnDirVariable); set || sparkenv.Missing(siteConfDir) {
		return nil
	}
	return os.Setenv(sparkenv.OwnDirVariable, siteConfDir)
}

// defaultRunAs chooses an account for the applications of a pool's worker that could not start without one,
// because it runs as root on a network address.
func defaultRunAs(ctx context.Context, spark *config.Worker) {
	runAs := &spark.Isolation.RunAs
	host := strings.Trim(cmp.Or(spark.Listener.Bind, spark.Host), "[]")
	if os.Geteuid() == 0 && !runAs.Set() && !runAs.AllowRoot && !resolve.IsLoopback(ctx, host) {
		runAs.Others = "nobody"
	}
}

func workerConfig(c *cli.Context) (worker.Config, error) {
	masters, err := workerMasters(c)
	if err != nil {
		return worker.Config{}, err
	}
	homes := config.SplitList(c.String("spark-home"))
	env, err := becomeDaemon(homes)
	if err != nil {
		return worker.Config{}, err
	}
	if err := checkProfile(c); err != nil {
		return worker.Config{}, err
	}
	resolve.Load(c.String("data-dir"))
	if !supervisor.Resumed() { // a later agent keeps the directories and the address of the first
		workDir := cmp.Or(c.String("work-dir"), env.Get("SPARK_WORKER_DIR"))
		if err := checkWorkerOwner(c.String("data-dir"), workDir); err != nil {
			return worker.Config{}, err
		}
		if config.LacksAddress(c.String("host"), c.String("bind"), env) {
			awaitAddressFor(c.Context, masters)
		}
	}
	if dir := c.String("data-dir"); dir != "" && c.String("token") != "" {
		create := trusted.MkdirAllDurable
		if supervisor.Resumed() { // a later agent must not wait for a sync
			create = trusted.MkdirAll
		}
		// Storing the certificate would make it private, but it may contain the work directory.
		if err := create(dir, 0o755); err != nil {
			return worker.Config{}, fmt.Errorf("create the worker's data directory: %w", err)
		}
	}
	joining, exitAfter := c.Context, time.Duration(0)
	if c.Bool("ephemeral") {
		var cancel context.CancelFunc
		joining, cancel = context.WithTimeout(joining, ephemeralTimeout)
		defer cancel()
		exitAfter = ephemeralTimeout
	}
	credentials, err := credentialsFor(joining, c, authority.Worker,
		config.AdvertisedHost(c.String("host"), c.String("bind"), env))
	if err != nil {
		return worker.Config{}, err
	}
	spark, err := config.LoadWorker(config.WorkerFlags{
		Host: given(c, "host", c.String), Port: given(c, "port", c.Int), WebUIPort: given(c, "webui-port", c.Int),
		Cores: given(c, "cores", c.Int), Memory: given(c, "memory", c.String), WorkDir: given(c, "work-dir", c.String),
		PropertiesFile: c.String("properties-file"), SparkHome: firstHome(homes),
		Properties: worker.InheritedProperties(supervisor),
		Keyring:    keyringOf(credentials), Bind: c.String("bind"), Labels: given(c, "labels", c.String),
		Ephemeral: c.Bool("ephemeral"), DataDir: c.String("data-dir"),
	}, env)
	if err != nil {
		return worker.Config{}, err
	}
	if c.Bool("ephemeral") {
		defaultRunAs(c.Context, &spark)
	}
	key, err := gossipKeyOf(c, credentials)
	if err != nil {
		return worker.Config{}, err
	}
	if len(homes) == 0 {
		homes = config.SplitList(env.Get("SPARK_HOME"))
	}
	setups, err := homeSetups(c, env, homes, spark, credentials != nil)
	if err != nil {
		return worker.Config{}, err
	}
	spark.DecommissionEnabled = spark.DecommissionEnabled || c.Bool("ephemeral")
	leaveRPCPort(c.Context, &spark, masters)
	return worker.Config{
		ID: c.String("id"), Bind: spark.Listener.Bind, Masters: masters, Homes: homes, DataDir: c.String("data-dir"),
		Drained: c.Bool("drained"), Spark: spark, Env: env, HomeSetups: setups,
		GossipKey: key, GossipProfile: c.String("profile"), Logger: slog.Default(), OwnLog: ownLog,
		Credentials: credentials, ExitWithoutLeader: exitAfter,
		GossipKeyShared: credentials != nil && c.String("gossip-key-file") == "", BusyFile: busyFile(c),
	}, nil
}

// busyFile returns the file whose deletion the preStop hook of a pool's pod waits for; "" for other workers.
func busyFile(c *cli.Context) string {
	if !c.Bool("ephemeral") || c.String("data-dir") == "" {
		return ""
	}
	return filepath.Join(c.String("data-dir"), "busy")
}

package main

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"slices"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterd/internal/setup"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/master"
	"github.com/firesteel/firesteel/master/pools"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/urfave/cli/v2"
)

func masterCommand() *cli.Command {
	return &cli.Command{
		Name:  "master",
		Usage: "run a master",
		Description: "" +
			"For high availability, run three masters; the cluster then tolerates the loss of any one. Start them\n" +
			"in any order, each with --bootstrap-expect 3 and with --join set to the gossip address of at least\n" +
			"one other master. A restarted master rejoins under its --id and --data-dir.\n\n" +
			"For a single-master cluster, use --bootstrap-expect 1 without --join. A master that is started with\n" +
			"--join never forms a cluster on its own, but waits to be added to one.\n\n" +
			"--port serves Spark RPC, and also HTTP (REST submissions and GET /v1/cluster). --rest-port serves\n" +
			"only REST submissions. --webui-port serves the web UI and the HTTP API. --rpc-port serves gRPC and\n" +
			"Raft for masters, workers and clusterctl. --gossip-port uses both TCP and UDP.",
		HideHelpCommand: true,
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: "id", Usage: "permanent `ID` of this master, unique in the cluster",
				EnvVars: []string{"FIRESTEEL_MASTER_ID"}},
			&cli.StringFlag{Name: "data-dir",
				Usage:   "store the Raft log and snapshots in `DIR`; each master needs its own",
				EnvVars: []string{"FIRESTEEL_DATA_DIR"}},
			&cli.StringFlag{Name: "disk-reserve",
				Usage: "" +
					"`SIZE` of the disk reserve file; writes are rejected when free space falls below this size\n" +
					"(default: 64m, less on a small disk; 0 disables the reserve)"},
			&cli.StringFlag{Name: "kept-logs",
				Usage: "" +
					"maximum total `SIZE` of the executor and driver log tails that are retained for lost workers\n" +
					"(default: 1g, less on a small disk; 0 disables retention)"},
			&cli.StringFlag{Name: "host", Aliases: []string{"h", "ip", "i"},
				Usage: "`HOST` to advertise (SPARK_MASTER_HOST; default: this host's IP address); 0.0.0.0 or ::\n" +
					"listens on all addresses and advertises the default"},
			&cli.StringFlag{Name: "bind",
				Usage: "`ADDRESS` to listen on (default: the advertised host, and localhost for local tools)"},
			&cli.IntFlag{Name: "port", Aliases: []string{"p"},
				Usage: "Spark RPC `PORT` (SPARK_MASTER_PORT; default 7077)"},
			&cli.IntFlag{Name: "rest-port",
				Usage: "REST submission `PORT` (spark.master.rest.port; default 6066, or the next free one)"},
			&cli.IntFlag{Name: "webui-port",
				Usage: "web UI and HTTP API `PORT` (SPARK_MASTER_WEBUI_PORT; default 8080)"},
			connectWarmFlag(),
			&cli.IntFlag{Name: "rpc-port", Value: defaultRPCPort, Usage: "gRPC and Raft `PORT`"},
			&cli.IntFlag{Name: "gossip-port", Value: defaultGossipPort, Usage: "gossip `PORT`, TCP and UDP"},
			connectPortFlag(), connectHostFlag(),
			&cli.IntFlag{Name: "bootstrap-expect",
				Usage: "form a new cluster when this `NUMBER` of masters is present: 1, 3 or 5"},
			&cli.StringFlag{Name: "join", Usage: "comma-separated gossip `ADDRESSES` (host:port) of other masters",
				EnvVars: []string{setup.SeedsVariable}},
			&cli.Uint64Flag{Name: "snapshot-threshold", Value: 8192,
				Usage: "`NUMBER` of new log entries that triggers a Raft snapshot"},
			&cli.DurationFlag{Name: "snapshot-interval", Value: 30 * time.Second,
				Usage: "`INTERVAL` between checks of the snapshot threshold"},
			&cli.Uint64Flag{Name: "trailing-logs", Value: 20_000,
				Usage: "`NUMBER` of log entries retained after a snapshot; a master that lags further receives the " +
					"snapshot"},
			&cli.StringFlag{Name: "properties-file",
				Usage: "read spark.* properties from `FILE` (default: conf/spark-defaults.conf)"},
			&cli.StringFlag{Name: "provider-dir", Value: pools.DefaultProviderDir,
				Usage: "find custom providers of worker pools in `DIR`", EnvVars: []string{"FIRESTEEL_PROVIDER_DIR"}},
			tokenFlag(),
			&cli.BoolFlag{Name: "insecure",
				Usage: "listen beyond loopback without authentication; anyone who reaches the ports can run code"},
		}, gossipFlags()...),
		Action: runMaster,
	}
}

func connectWarmFlag() cli.Flag {
	return &cli.IntFlag{Name: "connect-warm",
		Usage: "keep `NUMBER` spare Spark Connect servers warm (spark.firesteel.connect.warm; default 0)"}
}

func runMaster(c *cli.Context) error {
	defer returnToOwner(c.String("data-dir"))
	cfg, err := masterConfig(c)
	if err != nil {
		return startError(err, c.String("data-dir"))
	}
	abortOnPanic()
	warnOfMissingFixes()
	reportIgnored(cfg.Spark.Ignored())
	needsAddress := cfg.Spark.Listener.NoAddress && awaitAddressFor(c.Context, cfg.Join)
	movable := needsAddress || mayLeaveLoopback(&cfg, c.Bool("insecure"))
	avoidBusyPorts(c, &cfg)
	ctx, stop := stopSignals(c.Context)
	defer stop()
	defer runtime.KeepAlive(tuneHeap())
	for again := true; again; {
		if movable {
			if err := adoptAddress(&cfg, c.Bool("insecure")); err != nil {
				return startError(err, cfg.DataDir)
			}
		}
		useRandomGossipKey(&cfg)
		if again, err = serveMaster(ctx, cfg, movable && cfg.Spark.Listener.NoAddress); err != nil {
			return err
		}
	}
	return nil
}

// serveMaster runs a master until ctx ends, or until it has to be opened again: at its own request, or with
// untilAddress when this host has a network address.
func serveMaster(ctx context.Context, cfg master.Config, untilAddress bool) (again bool, err error) {
	restart := make(chan struct{}, 2)
	cfg.Restart = func() { restart <- struct{}{} }
	opened := extendStartTimeout(ctx)
	m, err := master.Open(ctx, cfg)
	opened()
	if stoppedWhileStarting(ctx, err) {
		slog.Info("stopped while starting", "master", cfg.ID)
		return false, nil
	}
	if err != nil {
		return false, startError(fmt.Errorf("start master %s: %w", cfg.ID, explainBusyPort(&cfg, err)), cfg.DataDir)
	}
	resolve.StoreIn(cfg.DataDir)
	returnToOwner(cfg.DataDir) // also if this process is killed later
	if untilAddress {
		watch, cancel := context.WithCancel(ctx)
		defer cancel()
		go func() {
			if awaitAddress(watch) {
				slog.Info("network address appeared", "master", cfg.ID)
				cfg.Restart()
			}
		}()
	}
	go notifyWhenRejoined(ctx, m)
	// The URL is last: launch scripts take it from "spark://" to the end of the line.
	slog.Info("master ready", "master", cfg.ID, "pages", m.WebURL(), "url", m.URL())
	select {
	case <-restart:
		slog.Warn("opening this master again", "master", cfg.ID)
		return true, m.Close()
	case <-ctx.Done():
	}
	slog.Info("stopping", "master", cfg.ID)
	return false, m.Close()
}

func masterConfig(c *cli.Context) (master.Config, error) {
	if err := noArguments(c); err != nil {
		return master.Config{}, err
	}
	env, err := becomeDaemon(nil) // before the checks: spark-env.sh may set the variables of flags
	if err != nil {
		return master.Config{}, err
	}
	if err := checkMasterFlags(c); err != nil {
		return master.Config{}, err
	}
	resolve.Load(c.String("data-dir"))
	restore, err := pendingRestore(c)
	if err != nil {
		return master.Config{}, err
	}
	credentials, err := credentialsFor(c.Context, c, authority.Master, c.String("id"))
	if err != nil {
		return master.Config{}, err
	}
	spark, err := config.LoadMaster(config.MasterFlags{
		Host: given(c, "host", c.String), Port: given(c, "port", c.Int), WebUIPort: given(c, "webui-port", c.Int),
		RESTPort: given(c, "rest-port", c.Int), PropertiesFile: c.String("properties-file"),
		Keyring: keyringOf(credentials), Bind: c.String("bind"), ConnectWarm: given(c, "connect-warm", c.Int),
		HadNoDriverFiles: hadNoDriverFiles(bundleOf(credentials)),
		FromSetup:        credentials != nil && credentials.Bundle().Setup != "", DataDir: c.String("data-dir"),
	}, env)
	if err != nil {
		return master.Config{}, err
	}
	key, err := gossipKeyOf(c, credentials)
	if err != nil {
		return master.Config{}, err
	}
	reserve, err := sizeOrNone(c, "disk-reserve")
	if err != nil {
		return master.Config{}, err
	}
	keptLogs, err := sizeOrNone(c, "kept-logs")
	if err != nil {
		return master.Config{}, err
	}
	gateway, err := connectGateway(c)
	if err != nil {
		return master.Config{}, err
	}
	cfg := master.Config{
		ID: c.String("id"), DataDir: c.String("data-dir"), Bind: spark.Listener.Bind, Spark: spark,
		RPCPort: c.Int("rpc-port"), GossipPort: c.Int("gossip-port"), BootstrapExpect: c.Int("bootstrap-expect"),
		Join:        config.SplitList(c.String("join")),
		DiskReserve: reserve, KeptLogs: keptLogs, ProviderDir: c.String("provider-dir"),
		Snapshots: master.Snapshots{Threshold: c.Uint64("snapshot-threshold"),
			Interval: c.Duration("snapshot-interval"), Trailing: c.Uint64("trailing-logs")},
		Profile: c.String("profile"), GossipKey: key, Logger: slog.Default().With("master", c.String("id")),
		OwnLog: ownLog, Credentials: credentials, Connect: gateway,
		GossipKeyShared: credentials != nil && c.String("gossip-key-file") == "",
	}
	if credentials != nil {
		first, err := token.ReadFirst(cfg.DataDir)
		if err != nil {
			return master.Config{}, err
		}
		joinByCredentials(&cfg, credentials.Bundle(), len(first) > 0)
	}
	if restore != nil {
		joinForRestore(&cfg, restore)
	}
	return cfg, checkExposure(&cfg, c.Bool("insecure"))
}

// isSecured reports whether a master authenticates all clients.
func isSecured(cfg *master.Config) bool {
	return cfg.Credentials != nil && cfg.Spark.Auth.Enabled() && !cfg.Spark.Auth.AllowPlain
}

// checkExposure returns an error if a master without authentication would serve other machines and
// the operator has not accepted that.
func checkExposure(cfg *master.Config, accepted bool) error {
	hosts := []string{cmp.Or(cfg.Bind, cfg.Spark.Host)}
	advice := "join a cluster with --token (also after losing this disk), create one with `clusterd init`"
	switch spark := &cfg.Spark; {
	case isSecured(cfg):
		return nil
	case cfg.Credentials != nil:
		advice = "remove spark.authenticate=false and spark.firesteel.authenticate.required=false from its settings"
	case spark.REST.Enabled && spark.REST.Host != "" && len(spark.REST.Filters) == 0:
		hosts = append(hosts, spark.REST.Host)
	}
	exposed := slices.IndexFunc(hosts, func(host string) bool { return !master.IsLoopback(config.Unbracket(host)) })
	if exposed < 0 {
		return nil
	}
	if !accepted {
		return fmt.Errorf("this master would listen on %s without authentication, so anyone who reaches it could run "+
			"code: %s, or accept the risk with --insecure", hosts[exposed], advice)
	}
	cfg.Insecure = true
	return nil
}

// joinByCredentials lets a master that has joined by a token find the others, and the one on which
// clusterd init ran begin the cluster, without flags for that. begins is whether the cluster has never
// had a leader: credentials that were restored from a copy must not form a second cluster.
func joinByCredentials(cfg *master.Config, b authority.Bundle, begins bool) {
	cfg.Voters = b.Masters
	if len(cfg.Join) > 0 || cfg.BootstrapExpect > 0 {
		return
	}
	if cfg.Join = b.Seeds; len(b.Seeds) == 0 && begins {
		cfg.BootstrapExpect = 1
	}
}

// sizeOrNone returns a flag in bytes: 0 if it was not given, negative for none.
func sizeOrNone(c *cli.Context, flag string) (int64, error) {
	text := c.String(flag)
	if text == "" {
		return 0, nil
	}
	n, err := config.ParseSize(text, config.Byte)
	if err != nil {
		return 0, cliflags.Errorf(c, "--%s: %v", flag, err)
	}
	if n == 0 {
		return -1, nil
	}
	return n, nil
}

// checkMasterFlags checks what needs nothing but the flags.
func checkMasterFlags(c *cli.Context) error {
	for _, name := range []string{"id", "data-dir"} {
		if c.String(name) == "" {
			return cliflags.Errorf(c, "--%s is required", name)
		}
	}
	if !setup.IDPattern.MatchString(c.String("id")) {
		return cliflags.Errorf(c,
			"--id %q: use up to 63 letters, digits, dots, dashes and underscores, starting with a "+
				"letter or digit", c.String("id"))
	}
	if n := c.Int("bootstrap-expect"); n < 0 || n > 0 && n%2 == 0 {
		return cliflags.Errorf(c, "--bootstrap-expect %d: the number of masters must be odd, such as 3", n)
	}
	_, noCertificate := authority.Load(credentialsDir(c.String("data-dir"))) // with one, the token is not used
	if c.Int("bootstrap-expect") > 0 && c.String("token") != "" && noCertificate != nil {
		return cliflags.Errorf(c, "--bootstrap-expect cannot be combined with --token (FIRESTEEL_TOKEN): the first "+
			"forms a new cluster, and the second joins one")
	}
	for _, name := range []string{"rpc-port", "gossip-port"} {
		if p := c.Int(name); p < 0 || p > 65535 {
			return cliflags.Errorf(c, "--%s %d: the port must be between 0 (any free port) and 65535", name, p)
		}
	}
	for name, least := range map[string]uint64{"snapshot-threshold": 1, "trailing-logs": 1} {
		if c.Uint64(name) < least {
			return cliflags.Errorf(c, "--%s %d: must be at least %d", name, c.Uint64(name), least)
		}
	}
	if d := c.Duration("snapshot-interval"); d < 10*time.Millisecond {
		return cliflags.Errorf(c, "--snapshot-interval %s: must be at least 10ms", d)
	}
	for _, addr := range config.SplitList(c.String("join")) {
		if host, port, err := net.SplitHostPort(addr); err != nil || host == "" || port == "" {
			return cliflags.Errorf(c, "--join %q: expected the gossip address of another master as host:port, such as "+
				"m2:7946",
				addr)
		}
	}
	return checkProfile(c)
}

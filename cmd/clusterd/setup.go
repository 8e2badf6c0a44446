package main

import (
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterd/internal/setup"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/urfave/cli/v2"
)

func setupCommand() *cli.Command {
	return &cli.Command{
		Name:      "setup",
		Usage:     "install, configure and start a master or worker on a host with the package",
		ArgsUsage: "[HOST...]",
		Description: "" +
			"On the first host, list the hosts of all masters (one, three or five). That prints the command for\n" +
			"the other hosts, which has --join. A worker gets Java, Spark, PySpark's Python packages and uv.\n\n" +
			"Run it as root. It checks the host before any change, retains edited settings, and asks no questions.\n" +
			"On a member, it installs what the cluster has gained, follows a new address, or continues after an\n" +
			"interruption. It deletes no data, and exits with 0 only if the host is a working member.",
		HideHelpCommand: true,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "join", EnvVars: []string{"FIRESTEEL_JOIN"},
				Usage: "join a cluster with `TOKEN@HOST`; the token decides between a master and a worker"},
			&cli.BoolFlag{Name: "worker", Usage: "run a worker on this host, also if it has a master"},
			&cli.StringFlag{Name: "host",
				Usage: "`HOST` to advertise (default: its name among the masters, or the address that reaches them)"},
			&cli.StringFlag{Name: "dns-name",
				Usage: "DNS `NAME` with the addresses of all masters, for browsers and other clients with one URL"},
			&cli.StringSliceFlag{Name: "masters",
				Usage: "current `HOSTS` of the masters, after their addresses have changed"},
			&cli.StringFlag{Name: "restore", Usage: "create the cluster of the listed hosts from the backup `FILE`"},
			&cli.StringFlag{Name: "keys-dir", Usage: "copy of a master's security `DIR`, for a backup without keys"},
			&cli.StringFlag{Name: "storage",
				Usage: "save tables in `DIR`, which all workers mount, or in an NFS export, given as HOST:/PATH"},
			&cli.StringSliceFlag{Name: "spark-version",
				Usage: "add Spark `VERSIONS` to the cluster, such as 4.1 (default: the newest with the library sets)"},
			&cli.StringSliceFlag{Name: "libraries", Usage: "add library `SETS`, such as s3,delta"},
			&cli.StringSliceFlag{Name: "spark-home", Usage: "use the Spark in `DIRS` instead of downloading it"},
			&cli.StringFlag{Name: "index-url", Usage: "download from the mirror of PyPI at `URL`"},
			&cli.StringFlag{Name: "from", Usage: "install from `DIR`, which --download has filled"},
			&cli.StringFlag{Name: "download", Usage: "only save the software in `DIR`, for hosts without a network"},
			&cli.BoolFlag{Name: "no-canary", Usage: "skip the test job of the final checks"},
			&cli.BoolFlag{Name: "dry-run", Usage: "run the checks and show the plan, without a change"},
		},
		Action: runSetup,
	}
}

func runSetup(c *cli.Context) error {
	workDir, err := os.Getwd()
	if err != nil {
		return err
	}
	absolute := func(path string) string {
		if path != "" && !filepath.IsAbs(path) {
			return filepath.Join(workDir, path)
		}
		return path
	}
	cfg := setup.Config{Masters: config.SplitList(strings.Join(c.Args().Slice(), ",")),
		Join: strings.TrimSpace(c.String("join")), Worker: c.Bool("worker"), Host: c.String("host"),
		Libraries: libraries.Normalize(c.StringSlice("libraries")), IndexURL: c.String("index-url"),
		From: absolute(c.String("from")), DryRun: c.Bool("dry-run"), NoCanary: c.Bool("no-canary"),
		Out: c.App.Writer, Create: createForSetup,
		CurrentMasters: c.StringSlice("masters"), Restore: c.String("restore"), KeysDir: c.String("keys-dir"),
		SparkVersions: c.StringSlice("spark-version"),
		AfterRestore:  func(s *fsm.State) string { return afterRestore(s, true) },
		DNSName:       strings.ToLower(strings.TrimSuffix(strings.TrimSpace(c.String("dns-name")), "."))}
	if cfg.Storage, err = cleanStorage(c); err != nil {
		return err
	}
	for _, home := range c.StringSlice("spark-home") {
		cfg.SparkHomes = append(cfg.SparkHomes, filepath.Clean(absolute(home)))
	}
	if err := checkSetupFlags(c, cfg); err != nil {
		return err
	}
	if dir := c.String("download"); dir != "" {
		return setup.Download(c.Context, cfg, absolute(dir))
	}
	return setup.Run(c.Context, cfg)
}

// cleanStorage returns --storage without redundant slashes, so that it equals the stored value.
func cleanStorage(c *cli.Context) (string, error) {
	server, path, found := strings.Cut(strings.TrimSpace(c.String("storage")), "/")
	switch {
	case !c.IsSet("storage"):
		return "", nil
	case !found, server != "" && strings.HasPrefix(path, "/"):
		return "", cliflags.Errorf(c, "invalid --storage %q: use an absolute path, or an NFS export as HOST:/PATH; "+
			"for an object store, see clusterctl catalog create", c.String("storage"))
	}
	return server + filepath.Clean("/"+path), nil
}

func checkSetupFlags(c *cli.Context, cfg setup.Config) error {
	index, err := url.Parse(cfg.IndexURL)
	changesHost := c.NArg() > 0 ||
		slices.ContainsFunc([]string{"join", "worker", "host", "dns-name", "spark-home", "from", "dry-run",
			"masters", "restore", "storage"}, c.IsSet)
	switch {
	case c.IsSet("download") && changesHost:
		return cliflags.Errorf(c, "--download can be combined only with --spark-version, --libraries and --index-url")
	case cfg.Join != "" && c.NArg() > 0:
		return cliflags.Errorf(c, "--join cannot be combined with the hosts of a new cluster")
	case c.IsSet("masters") && c.NArg() > 0:
		return cliflags.Errorf(c, "--masters is for a member, and cannot be combined with the hosts of a new cluster")
	case c.IsSet("restore") && c.NArg() == 0:
		return cliflags.Errorf(c, "--restore requires the hosts of the restored masters, beginning with this one")
	case c.IsSet("restore") && slices.Contains([]string{"", "-"}, cfg.Restore):
		return cliflags.Errorf(c, "--restore requires a file or s3://BUCKET/KEY, because setup reads the backup twice")
	case c.IsSet("keys-dir") && !c.IsSet("restore"):
		return cliflags.Errorf(c, "--keys-dir requires --restore")
	case err != nil, cfg.IndexURL != "" && !index.IsAbs():
		return cliflags.Errorf(c, "invalid --index-url: use a URL such as https://pypi.example/simple")
	case c.IsSet("dns-name") && !hostNamePattern.MatchString(cfg.DNSName):
		return cliflags.Errorf(c,
			"invalid --dns-name %q: use one name without a scheme or a port, such as spark.example",
			c.String("dns-name"))
	case index.User != nil:
		return cliflags.Errorf(c, "--index-url has credentials, which all applications could read: put the index into "+
			"/root/.config/pip/pip.conf instead")
	case slices.ContainsFunc(cfg.Masters, token.Pattern.MatchString):
		return cliflags.Errorf(c, "a token must follow --join")
	}
	for _, name := range cfg.Libraries {
		if err := libraries.CheckName(name); err != nil {
			return cliflags.Errorf(c, "--libraries: %v", err)
		}
	}
	for _, host := range cfg.CurrentMasters {
		if err := checkMasterHosts(c, []string{host}); err != nil {
			return err
		}
	}
	if c.NArg() == 0 {
		return nil
	}
	return checkMasterHosts(c, cfg.Masters)
}

// createForSetup implements setup.Config.Create.
func createForSetup(dir, id string, masters []string, site string) (setup.Tokens, error) {
	defer returnToOwner(dir)
	n := newCluster{dataDir: dir, id: id, user: "admin", hosts: masters, site: site}
	err := n.make()
	return setup.Tokens{Admin: n.admin, Master: n.master, Worker: n.worker}, err
}

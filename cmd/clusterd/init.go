package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterd/internal/ownhost"
	"github.com/firesteel/firesteel/cmd/clusterd/internal/setup"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/raftnode/storage"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/urfave/cli/v2"
)

// Paths of the Debian package.
const (
	masterUnit     = "/usr/lib/systemd/system/firesteel-master.service"
	packageDataDir = "/var/lib/firesteel/master"
)

var hostPattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)

func initCommand() *cli.Command {
	return &cli.Command{
		Name:      "init",
		Usage:     "create a cluster with authentication and encryption",
		ArgsUsage: "HOST...",
		Description: "" +
			"Run this once, on the host of the first master. List the hosts of all masters (one, three or five),\n" +
			"starting with this one. The command creates the cluster's certificate authority (CA) and keys, and\n" +
			"prints the command to run on each host. It starts no process and contacts no other master.",
		HideHelpCommand: true,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "data-dir", Usage: "store the first master's data in `DIR`",
				EnvVars: []string{"FIRESTEEL_DATA_DIR"}},
			&cli.StringFlag{Name: "id", Value: "m1", Usage: "`ID` of the first master",
				EnvVars: []string{"FIRESTEEL_MASTER_ID"}},
			&cli.StringFlag{Name: "user", Value: "admin", Usage: "`NAME` of the first administrator"},
		},
		Action: runInit,
	}
}

func runInit(c *cli.Context) error {
	hosts := c.Args().Slice()
	if err := checkMasterHosts(c, hosts); err != nil {
		return err
	}
	if c.String("data-dir") == "" {
		return cliflags.Errorf(c, "--data-dir is required")
	}
	if !setup.IDPattern.MatchString(c.String("id")) {
		return cliflags.Errorf(c, "--id %q: use up to 63 letters, digits, dots, dashes and underscores", c.String("id"))
	}
	n := newCluster{dataDir: c.String("data-dir"), id: c.String("id"), user: c.String("user"), hosts: hosts}
	defer returnToOwner(n.dataDir)
	if err := n.make(); err != nil {
		return fmt.Errorf("create the cluster: %w", explainAccess(err, n.dataDir))
	}
	_, err := os.Stat(masterUnit)
	n.packaged = err == nil && filepath.Clean(n.dataDir) == packageDataDir
	n.print(c.App.Writer)
	if ownhost.IsMisleadingLoopback(c.Context, hosts[0]) {
		fmt.Fprintf(c.App.ErrWriter, "\nWarning: %s resolves to a loopback address on this host, so other hosts "+
			"cannot reach the master.\nBefore you start it, map the name to this host's network address in "+
			"/etc/hosts.\n", hosts[0])
	}
	return nil
}

func checkMasterHosts(c *cli.Context, hosts []string) error {
	if len(hosts)%2 == 0 {
		return cliflags.Errorf(c,
			"expected the hostnames of one, three or five masters, starting with this host; got %d",
			len(hosts))
	}
	for _, host := range hosts {
		if net.ParseIP(host) == nil && !hostPattern.MatchString(host) {
			return cliflags.Errorf(c, "%q is not a valid hostname or IP address: omit the port (clusterd master has "+
				"flags for ports)", host)
		}
		if err := config.CheckSparkHost(host); err != nil {
			return cliflags.Errorf(c, "%v", err)
		}
	}
	return nil
}

// newCluster is what init makes.
type newCluster struct {
	dataDir, id, user string
	hosts             []string // of the masters
	site              string   // see authority.Bundle.Setup
	packaged          bool     // the first master is the service of the Debian package

	admin, master, worker string // texts of tokens; master is empty if there is one master only
}

func (n *newCluster) make() error {
	dir := credentialsDir(n.dataDir)
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrPermission) {
		return err
	} else if !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s exists: this host already belongs to a cluster; to create a new one, stop the master "+
			"and delete its data directory", dir)
	}
	issuer, err := authority.New()
	if err != nil {
		return err
	}
	bundle, err := issuer.Bundle()
	if err != nil {
		return err
	}
	bundle.GossipKeys = []string{membership.GenerateKey()}
	bundle.SparkSecret = authority.NewSparkSecret()
	bundle.Masters, bundle.Setup = len(n.hosts), n.site
	// The work in a used directory may still need the upgrade of a cluster without certificates.
	_, err = os.Stat(filepath.Join(n.dataDir, storage.LogFile))
	bundle.NewCluster = errors.Is(err, fs.ErrNotExist)
	credentials, err := issuer.CredentialsWith(bundle, authority.Master, n.id)
	if err != nil {
		return err
	}
	if err := credentials.Store(dir); err != nil {
		return err
	}
	if err := n.makeTokens(issuer.Fingerprint()); err != nil {
		return err
	}
	defaults := []byte(n.sparkDefaults(bundle.SparkSecret))
	return atomicfile.Write(filepath.Join(dir, "spark-defaults.conf"), defaults, 0o600)
}

func (n *newCluster) makeTokens(fingerprint string) error {
	now := time.Now()
	specs := []token.Spec{
		{Role: fsm.RoleAdministrator, User: n.user, Note: "made by clusterd init", Fingerprint: fingerprint,
			At: now},
		{Role: fsm.RoleWorker, Note: "made by clusterd init", Fingerprint: fingerprint, At: now,
			TTL: setup.FirstTokenTTL},
	}
	texts := []*string{&n.admin, &n.worker}
	if others := len(n.hosts) - 1; others > 0 {
		specs = append(specs, token.Spec{Role: fsm.RoleMaster, Note: "made by clusterd init", Fingerprint: fingerprint,
			At: now, TTL: setup.FirstTokenTTL, Uses: others})
		texts = append(texts, &n.master)
	}
	var records []fsm.Token
	for i, spec := range specs {
		text, record, err := token.New(spec)
		if err != nil {
			return err
		}
		*texts[i] = text
		records = append(records, record)
	}
	// Not with the credentials: a backup of those would bring back tokens that were revoked or used up.
	return token.WriteFirst(n.dataDir, records...)
}

// masterURL returns the URL by which Spark's programs and workers find the masters.
func (n *newCluster) masterURL() string {
	var all []string
	for _, host := range n.hosts {
		all = append(all, config.HostPort(host, defaultSparkPort))
	}
	return "spark://" + strings.Join(all, ",")
}

func (n *newCluster) sparkDefaults(secret string) string {
	return fmt.Sprintf("# Client settings for this cluster. Anyone who has this secret can run applications on it.\n"+
		"spark.master                   %s\n"+
		"spark.authenticate             true\n"+
		"spark.authenticate.secret      %s\n"+
		"spark.network.crypto.enabled   true\n", n.masterURL(), secret)
}

// print says what to do next.
func (n *newCluster) print(w io.Writer) {
	dir := credentialsDir(n.dataDir)
	fmt.Fprintf(w, "Created a new cluster. Its certificate authority (CA) and keys are in %s.\n"+
		"Anyone who can read them is an administrator. When the cluster is running, back them up for disaster\n"+
		"recovery with: clusterctl snapshot save --keys FILE\n\n"+
		"Start the first master on this host:\n\n", dir)
	n.printMaster(w, n.id, n.hosts[0], "")
	if n.master != "" {
		fmt.Fprint(w, "\nStart the other masters within 24 hours:\n")
	}
	number := 1
	for _, host := range n.hosts[1:] {
		number++
		if fmt.Sprint("m", number) == n.id {
			number++
		}
		fmt.Fprintf(w, "\n    # on %s\n", host)
		n.printMaster(w, fmt.Sprint("m", number), host, n.master+"@"+n.hosts[0])
	}
	fmt.Fprint(w, "\nStart workers within 24 hours (new token: clusterctl tokens create --role worker):\n\n")
	n.printWorker(w, n.worker+"@"+n.hosts[0])
	fmt.Fprintf(w, "\nLog in as administrator %s, from any host:\n\n    clusterctl login --address %s %s\n",
		n.user, strings.Join(n.hosts, ","), n.admin)
	fmt.Fprintf(w, "\nTo share the cluster with a team, add users and enable fair sharing:\n\n"+
		"    clusterctl users add NAME    # prints the login command for that user\n"+
		"    clusterctl queues enable\n\n"+
		"After logging in, each user sets up spark-submit and pyspark with: eval \"$(clusterctl env)\"\n"+
		"To run them with the shared secret instead, use a copy of %s.\n",
		filepath.Join(dir, "spark-defaults.conf"))
	fmt.Fprint(w, "\nNotebooks can use Spark Connect, without Java: eval \"$(clusterctl env --connect)\"\n"+
		"It requires masters with --connect-port 15002, which the package sets.\n"+
		"With several worker hosts, saving tables requires shared storage: mount one file system on all workers,\n"+
		"and set spark.firesteel.storage.dir to a directory in it (docs/user-guide/storage.md).\n")
}

// printMaster prints how to start a master. The first master has no invitation.
func (n *newCluster) printMaster(w io.Writer, id, host, invitation string) {
	if n.packaged {
		settings := []string{"FIRESTEEL_MASTER_ID=" + id, "SPARK_MASTER_HOST=" + host}
		if invitation != "" {
			settings = append(settings, token.Variable+"="+invitation)
		}
		printService(w, "master", settings)
		return
	}
	if invitation != "" {
		fmt.Fprintf(w, "    export %s=%s\n", token.Variable, invitation)
	}
	fmt.Fprintf(w, "    clusterd master --id %s --host %s --data-dir %s\n", id, host, n.dataDir)
}

// printWorker prints how to start a worker.
func (n *newCluster) printWorker(w io.Writer, invitation string) {
	if n.packaged {
		printService(w, "worker", []string{"MASTERS=" + n.masterURL(), "SPARK_HOMES=DIR",
			token.Variable + "=" + invitation})
		return
	}
	fmt.Fprintf(w, "    export %s=%s\n"+
		"    # Only if the worker runs as root: the account for applications that belong to no managed user.\n"+
		"    [ $(id -u) != 0 ] || export SPARK_WORKER_OPTS=\"$SPARK_WORKER_OPTS "+
		"-Dspark.firesteel.worker.runAs=nobody\"\n"+
		"    clusterd worker --data-dir DIR --spark-home DIR %s\n", token.Variable, invitation, n.masterURL())
}

// printService prints how to configure and start a service of the Debian package.
func printService(w io.Writer, role string, settings []string) {
	fmt.Fprintf(w, "    # Set in /etc/firesteel/%s.conf:\n", role)
	for _, setting := range settings {
		fmt.Fprintf(w, "    #   %s\n", setting)
	}
	fmt.Fprintf(w, "    sudo systemctl enable --now firesteel-%s\n", role)
}

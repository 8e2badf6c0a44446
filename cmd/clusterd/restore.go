package main

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/cmd/internal/location"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/datadir"
	"github.com/firesteel/firesteel/master"
	"github.com/urfave/cli/v2"
)

const (
	defaultSparkPort  = 7077
	defaultGossipPort = 7946
)

// A backup cannot know of later changes. repeatCommands lists those of every cluster, and
// repeatAccessCommands those of a cluster with authentication.
const (
	repeatCommands = `Repeat each of these commands that was run after the backup:
  clusterctl schedule create|apply|pause|resume|remove
  clusterctl webhook set|remove NAME
  clusterctl queues apply|enable|disable
  clusterctl pools apply FILE
  clusterctl settings set|unset|import
`
	repeatAccessCommands = `  clusterctl secrets set|remove NAME    (until then, jobs get the old value)
  clusterctl catalog create|update|remove|use NAME
  clusterctl tokens revoke ID
  clusterctl certs revoke --force worker|master NAME    (also for a removed master)
  clusterctl users remove|rotate|unlink|link|update NAME
  clusterctl certs rotate
  clusterctl keyring rotate [--spark]
  clusterctl keyring revoke
  clusterd token reset
Tokens and certificates that were revoked after the backup are valid: revoke them again.
Before you add users, wait for the workers to reconnect, and take a new backup.
`
)

// afterRestore returns what the administrator must know and do after the restore of a state.
func afterRestore(s *fsm.State, secured bool) string {
	text := backup.ScheduleNotice(s, func(fsm.ScheduleKey) bool { return false }) + repeatCommands
	if secured {
		text += repeatAccessCommands
	}
	return text
}

func restoreCommand() *cli.Command {
	return &cli.Command{
		Name:      "restore",
		Usage:     "prepare a master's data directory from a backup, for disaster recovery",
		ArgsUsage: "FILE HOST[:PORT]...",
		Description: "" +
			"Stop all masters, run the same command on each of them, and start them again. FILE is a backup\n" +
			"from clusterctl snapshot save. List the hosts of all masters of the restored cluster (one, three or\n" +
			"five), with the gossip port if it is not 7946. Existing data is moved to a subdirectory, not deleted." +
			"\n\n" + location.Help,
		HideHelpCommand: true,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "data-dir", Usage: "restore into the master data directory `DIR`",
				EnvVars: []string{"FIRESTEEL_DATA_DIR"}},
			&cli.StringFlag{Name: "keys-dir",
				Usage: "read the cluster's keys from `DIR`, a copy of any master's security directory\n" +
					"(default: from the backup, else from the data directory)"},
		},
		Action: runRestore,
	}
}

func runRestore(c *cli.Context) error {
	if c.String("data-dir") == "" {
		return cliflags.Errorf(c, "--data-dir is required")
	}
	masters, err := gossipAddresses(c.Args().Tail())
	if err != nil {
		return cliflags.Errorf(c, "%v", err)
	}
	in, err := location.Open(c.Context, c.Args().First(), c.App.Reader)
	if err != nil {
		return fmt.Errorf("read the backup: %w", err)
	}
	defer in.Close()
	done, err := backup.Prepare(in, backup.Options{
		DataDir: c.String("data-dir"), Masters: masters, KeysDir: c.String("keys-dir"),
	})
	if errors.Is(err, datadir.ErrInUse) {
		return fmt.Errorf("a master is running in %s: stop all masters before a restore", c.String("data-dir"))
	}
	returnToOwner(c.String("data-dir"))
	if err != nil {
		return fmt.Errorf("restore %s: %w", c.Args().First(), explainAccess(err, c.String("data-dir")))
	}
	w := c.App.Writer
	fmt.Fprintf(w, "Prepared %s from the backup of %s (cluster %s, index %d).\n", c.String("data-dir"),
		time.UnixMilli(done.SavedMS).UTC().Format(time.RFC3339), done.ClusterID, done.Index)
	if warning := done.Warning(); warning != "" {
		fmt.Fprintf(w, "Warning: %s. Upload the files again after the restore.\n", warning)
	}
	if done.Previous != "" {
		fmt.Fprintf(w, "The previous data is in %s.\n", done.Previous)
	}
	fmt.Fprintf(w, "Start this master. The cluster is restored when these masters are running: %s.\n",
		strings.Join(masters, ", "))
	fmt.Fprint(w, restoredChanges(c.String("data-dir"), done.State))
	fmt.Fprint(w, afterRestore(done.State, backup.NeedsKeys(done.File.File)))
	return nil
}

// gossipAddresses returns HOST[:PORT] arguments as addresses with ports.
func gossipAddresses(hosts []string) (all []string, err error) {
	for _, arg := range hosts {
		host, port := config.Unbracket(arg), uint64(defaultGossipPort)
		if h, p, notSplit := net.SplitHostPort(arg); notSplit == nil {
			host = h
			port, err = strconv.ParseUint(p, 10, 16)
		}
		if err != nil || port == 0 || net.ParseIP(host) == nil && !hostPattern.MatchString(host) {
			return nil, fmt.Errorf("%q is not a valid HOST or HOST:PORT; flags go before FILE", arg)
		}
		if port == defaultSparkPort || port == defaultRPCPort {
			return nil, fmt.Errorf("%q: give the gossip port, or no port for %d", arg, defaultGossipPort)
		}
		address := config.HostPort(host, int(port))
		if slices.Contains(all, address) {
			return nil, fmt.Errorf("master %s is listed twice", address)
		}
		all = append(all, address)
	}
	if len(all)%2 == 0 {
		return nil, fmt.Errorf("expected the backup FILE and the hosts of one, three or five masters; got %d hosts",
			len(all))
	}
	return all, nil
}

// pendingRestore returns what clusterd restore has left for this master, or nil, and makes sure that the
// master has a certificate for it.
func pendingRestore(c *cli.Context) (*backup.Pending, error) {
	pending, err := backup.ReadPending(c.String("data-dir"))
	if pending == nil {
		return nil, err
	}
	return pending, pending.IssueCredentials(c.String("id"))
}

// joinForRestore makes the masters that were named to clusterd restore form the new cluster. Flags that
// describe the old cluster do not apply.
func joinForRestore(cfg *master.Config, pending *backup.Pending) {
	cfg.BootstrapExpect, cfg.Voters = len(pending.Masters), len(pending.Masters)
	cfg.Join = pending.Seeds()
}

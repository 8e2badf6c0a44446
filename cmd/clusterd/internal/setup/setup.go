// Package setup makes a host with the Firesteel package match its cluster, as a master, a worker or both.
//
// A run first examines the host and asks the cluster about it, without a change. It then stores the names of the steps
// that are needed, and removes each name when its step has completed. Every step can be repeated, so the next run
// continues an interrupted one. A run succeeds only if the cluster then reports the host as a working member.
//
// No step deletes data, and an identity is given up only on the cluster's evidence. A master that does not respond is
// no evidence.
//
// Setup asks the cluster because a removed or cloned host still has a certificate that looks valid.
// It takes the storage directory, Spark versions and library sets from the stored settings, so that
// a host that joins later gets the software that the cluster uses by then.
package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Paths of the package.
const (
	confDir   = "/etc/firesteel"
	dataDir   = "/var/lib/firesteel"
	masterDir = dataDir + "/master"
	workerDir = dataDir + "/worker"
	manualDir = "/usr/share/doc/firesteel/docs"
	unitDir   = "/etc/systemd/system"

	propertiesFile = confDir + "/spark-defaults.conf"
)

// Config is what the administrator has requested.
type Config struct {
	// Masters are the hosts of a new cluster's masters, and Join is the TOKEN@HOST of an existing cluster. A host that
	// has been set up needs neither.
	Masters []string
	Join    string
	Worker  bool
	Host    string // the name or address of this host; "" derives it
	DNSName string // the name by which clients reach all masters; "" keeps the current one
	// CurrentMasters are the hosts at which a member finds the masters after their addresses have changed.
	CurrentMasters []string
	// Restore is a backup from which the cluster of Masters is created. KeysDir is for a backup without keys.
	Restore, KeysDir string

	// Storage is a mounted directory or an NFS export, for all workers.
	Storage                              string
	SparkVersions, SparkHomes, Libraries []string
	// IndexURL is a mirror of PyPI, and From is a directory that Download has filled.
	IndexURL, From string

	DryRun, NoCanary bool
	Out              io.Writer
	// Create writes the credentials and the first tokens of a new cluster into dir, for the owner of dir. site is for
	// authority.Bundle.Setup.
	Create func(dir, id string, masters []string, site string) (Tokens, error)
	// AfterRestore returns what the administrator must do after the restore of a state.
	AfterRestore func(*fsm.State) string
}

// Tokens are the first tokens of a cluster. Master is empty if it has one master.
type Tokens struct {
	Admin  string `json:"admin"`
	Master string `json:"master"`
	Worker string `json:"worker"`
}

// host is the state of one run.
type host struct {
	Config
	system
	ctx  context.Context
	root string // the directory that stands for /
	// patience bounds each wait for the cluster.
	patience time.Duration
	record   record

	masterConf, workerConf *envFile
	master, worker         service
	// previousAddress is that of the services at the start of this run.
	previousAddress string
	// copyOf is the host of which this one is a clone.
	copyOf string

	// These are the parts of Join.
	invitation       join.Invitation
	tokenRole        authority.Role
	tokenFingerprint string

	// cluster is nil if no leader has responded.
	cluster *clusterpb.CheckJoinReply
	// settings are the cluster's, with the changes of this run.
	settings map[string]string
	// restored is the backup that this run restores, and replacesMaster is set if this host had a master before.
	restored       *snapfile.File
	replacesMaster bool
	afterRestore   string

	// redirectsWorker is set if the worker needs a new address, or new addresses of the masters.
	redirectsWorker bool
	mountsNFS       bool
	// loopbackName is the host's name if it advertises an address instead.
	loopbackName string
	// clusterDNSName is the DNS name of the cluster that this run joins.
	clusterDNSName string
	// notes are shown with the plan.
	notes []string
}

func (h *host) isMember() bool   { return h.master.joined || h.worker.joined }
func (h *host) addsMaster() bool { return h.record.Master && !h.master.joined }
func (h *host) addsWorker() bool { return h.record.Worker && !h.worker.joined }

func (h *host) note(format string, args ...any) {
	h.notes = append(h.notes, fmt.Sprintf(format, args...))
}

func (h *host) printf(format string, args ...any) { fmt.Fprintf(h.Out, format, args...) }

// step is one change of the host. Its name is stored in record.Pending.
type step struct {
	name, title string
	needed      bool
	run         func() error
}

// Run sets up this host.
func Run(ctx context.Context, cfg Config) error {
	lock, err := lockHost()
	if err != nil {
		return err
	}
	defer lock.Close()
	syscall.Umask(0o022) // the accounts of all users must be able to read Spark and Python
	return host{Config: cfg, system: thisSystem, ctx: ctx, root: "/", patience: memberTimeout}.run()
}

// run sets up a host that has not been examined yet.
func (h host) run() error {
	fresh := h
	plan, err := h.plan()
	if err != nil {
		return errors.Join(err, errors.New("nothing was changed"))
	}
	h.printPlan(plan)
	if h.DryRun {
		return nil
	}
	err = h.apply(plan)
	if plannedWithoutCluster := h.isMember() && h.cluster == nil; err == nil && plannedWithoutCluster {
		err = h.catchUp(&fresh)
	}
	if err == nil {
		err = h.verify()
	}
	if err != nil {
		return errors.Join(err, errors.New("setup is incomplete: the same command continues it"))
	}
	h.report(plan)
	return nil
}

// catchUp compares the host with a cluster that has begun to respond, for example because this run has started the
// master that its quorum lacked.
func (h *host) catchUp(fresh *host) error {
	if err := h.verifyMaster(); err != nil {
		return err
	}
	if !h.record.Master {
		if err := h.await(h.checkLeaderResponds); err != nil {
			return fmt.Errorf("worker is not a working member: %w", err)
		}
	}
	plan, err := fresh.plan()
	if err != nil || fresh.cluster == nil { // no master has responded
		return err
	}
	if len(plan) > 0 {
		fresh.printPlan(plan)
	}
	err = fresh.apply(plan)
	h.record, h.settings = fresh.record, fresh.settings
	return err
}

// lockHost checks that setup can run on this host, and excludes other runs until the result is closed.
func lockHost() (io.Closer, error) {
	switch {
	case os.Geteuid() != 0:
		return nil, errors.New("permission denied: run clusterd setup as root, for example with sudo")
	case !exists(confDir + "/master.conf"):
		return nil, errors.New("package not installed: install the Firesteel package first. For a trial without " +
			"it, use clusterd dev")
	case !exists("/run/systemd/system"):
		return nil, errors.New("systemd is not running: see " + manualDir + "/reference/installation.md")
	}
	dir, err := os.Open(confDir)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.Join(errors.New("another clusterd setup is running on this host"), dir.Close())
	}
	return dir, nil
}

// plan returns the steps that this host needs. It changes nothing, and uses no token.
func (h *host) plan() ([]step, error) {
	for _, decide := range []func() error{h.load, h.parseJoin, h.loadBackup, h.examine, h.identify,
		h.updateSparkAddresses, h.chooseSettings} {
		if err := decide(); err != nil {
			return nil, err
		}
	}
	storageSteps, err := h.storageSteps()
	if err != nil {
		return nil, err
	}
	software, err := h.chooseSoftware()
	if err != nil {
		return nil, err
	}
	if err := errors.Join(h.checkFlags(), h.checkEditedMasters(), h.checkPorts(),
		h.checkDisks(software), h.chooseDNSName()); err != nil {
		return nil, err
	}
	// The downloads and the mount are first, because they fail most often, and the token is still unused then.
	all := slices.Concat(h.softwareSteps(software), storageSteps, h.setAsideSteps(), h.dnsNameSteps(), h.masterSteps(),
		h.storeSettingsSteps(), h.workerSteps(software))
	return slices.DeleteFunc(all, func(s step) bool { return !s.needed && !h.record.isPending(s.name) }), nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func (h *host) apply(plan []step) error {
	if len(plan)+len(h.record.Pending) == 0 {
		return nil
	}
	h.record.Pending = nil
	for _, s := range plan {
		h.record.Pending = append(h.record.Pending, s.name)
	}
	for i, s := range plan {
		if err := h.saveRecord(); err != nil {
			return err
		}
		h.printf("[%d/%d] %s\n", i+1, len(plan), s.title)
		if err := s.run(); err != nil {
			return err
		}
		h.record.Pending = h.record.Pending[1:]
	}
	return h.saveRecord()
}

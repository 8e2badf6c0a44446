package setup

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// FirstTokenTTL is how long hosts can join with the first tokens of a cluster.
const FirstTokenTTL = 24 * time.Hour

const sharedHostRisk = "A master and a worker share this host. Users' code then runs beside the cluster's CA key, " +
	"under other accounts,\nand can capture web UI sessions. " +
	"Unless you trust all users, give the masters their own hosts."

// remainingStorage returns an item of the list of what remains to be done, or "".
func (h *host) remainingStorage() string {
	own, _ := h.ownProperty(storage.Setting) // the services have read the file
	if own != "" || h.settings[storage.Setting] != "" {
		return ""
	}
	return "  - Storage for tables: with several workers, run clusterd setup --storage DIR on a master, or create a " +
		"team catalog.\n"
}

func (h *host) printPlan(plan []step) {
	var roles []string
	if h.record.Master {
		roles = append(roles, "master "+h.record.ID)
	}
	if h.record.Worker {
		roles = append(roles, "a worker")
	}
	subject := strings.Join(roles, " and ") + " at " + h.record.Address
	if h.isMember() && h.cluster == nil && h.restored == nil {
		h.printf("No leader has responded, so this host has not been compared with the cluster yet.\n")
	}
	if len(plan) == 0 {
		h.printf("Nothing to change: this host has %s.\n", subject)
	} else {
		h.printf("The checks have passed. Plan for %s:\n", subject)
	}
	for i, s := range plan {
		h.printf("%4d. %s\n", i+1, s.title)
	}
	for _, note := range h.notes {
		h.printf("Note: %s\n", note)
	}
	if h.record.Master && h.record.Worker {
		h.printf("Warning: %s\n", sharedHostRisk)
	}
	if !h.record.Master && h.master.unusable != "" {
		h.printf("Warning: the cluster's keys remain in %s and %s. See %s/reference/installation.md before users' "+
			"code runs on this host.\n", masterDir, recordFile, manualDir)
	}
	h.printf("\n")
}

// report runs the checks of clusterctl doctor, and prints what remains to be done. Their findings do not fail setup,
// because they include the hosts that have yet to join.
func (h *host) report(done []step) {
	changed := len(done) > 0
	if !h.record.Master {
		h.printf("\nThis host is set up. A worker's certificate cannot examine the cluster, so run the checks on " +
			"any master:\n\n    sudo clusterctl doctor\n")
		if item := h.remainingStorage(); item != "" {
			h.printf("\nWhat remains (%s/operations/production.md):\n%s", manualDir, item)
		}
		return
	}
	if changed {
		_ = h.await(h.checkSettled) // doctor reports a problem that lasts
	}
	doctor := h.asMaster("doctor")
	if h.NoCanary || !changed || !h.record.Worker {
		doctor.Args = append(doctor.Args, "--no-canary")
	}
	h.printf("\nChecking the cluster with clusterctl doctor:\n")
	if err := h.show(doctor); err != nil {
		h.printf("\nThis host is set up, but the cluster still has the problems above.\n")
	} else {
		h.printf("\nThis host is set up.\n")
	}
	status, _ := h.status() // doctor has reported an error
	h.printf("\nWhat remains (%s/operations/production.md):\n%s"+
		"  - A backup of the cluster's keys: clusterctl snapshot save --keys FILE\n", manualDir, h.remainingStorage())
	if own := members(status)[h.record.ID]; own != nil {
		h.printf("  - A certificate that browsers trust, unless you have configured one, for the web UI at %s\n",
			own.GetWeb())
	}
	hasSeveralMasters := max(len(members(status)), len(h.record.Site.Masters)) > 1
	if hasSeveralMasters && status != nil && status.GetDnsName() == "" {
		h.printf(remainingDNSName)
	}
	if h.Join != "" && has(done, startMaster) {
		h.printf("  - If this host replaces a master with another ID, revoke that one: clusterctl masters remove ID\n")
	}
	if has(done, inviteStep) {
		h.printf("\nLost workers are marked DEAD after spark.worker.timeout.\n")
		h.printf("If no master has kept its address, run sudo clusterd setup --masters %s on each remaining worker,\n"+
			"and clusterctl login --switch --address %[1]s on each client.\n", shell.Quote(h.record.Address))
		h.printf("\n%s", h.afterRestore)
	}
	h.printNextCommands(status)
	if has(done, storeStep) && status.GetWorkers().GetAlive() > 0 && !has(done, loginStep) {
		h.printf("\nThe cluster's storage or software has changed. Run this on each other worker's host:\n\n"+
			"    sudo clusterd setup%s\n", h.downloadFlags())
	}
	// This token does not expire, so a repetition keeps it out of the logs of automation.
	if has(done, loginStep) {
		h.printf("\nTo manage the cluster from another host, store this command, which is shown only once:\n\n"+
			"    clusterctl login --address %s %s\n", shell.Quote(strings.Join(h.record.Site.Masters, ",")),
			h.record.Tokens.Admin)
	}
}

func has(steps []step, name string) bool {
	return slices.ContainsFunc(steps, func(s step) bool { return s.name == name })
}

// checkSettled returns an error while three masters are running, but the quorum tolerates no failure yet.
func (h *host) checkSettled() error {
	s, err := h.status()
	running := 0
	for _, m := range members(s) {
		if m.GetAlive() {
			running++
		}
	}
	if running >= 3 && quorumTolerance(s) == 0 {
		return errors.New("the new masters do not vote yet")
	}
	return err
}

func (h *host) printNextCommands(status *clusterpb.ClusterStatusReply) {
	r := h.record
	isFresh := r.isFirst() && time.Since(r.Created) < FirstTokenTTL
	expiry := r.Created.Add(FirstTokenTTL).UTC().Format("2006-01-02 15:04 MST")
	if isFresh && len(members(status)) < len(r.Site.Masters) {
		h.printf("\nOn %s, run this before %s:\n\n    %s\n", strings.Join(r.Site.Masters[1:], " and "), expiry,
			h.joinCommand(r.Tokens.Master, r.Worker))
	} else {
		h.printf("\nTo add a master or a worker, get a TOKEN from clusterctl tokens create --role master or --role "+
			"worker.\nThen run on the new host:\n\n    %s\n", h.joinCommand("TOKEN", r.Worker))
	}
	if !isFresh {
		return
	}
	h.printf("\nOn each host that is only a worker, run this before %s:\n\n    %s\n", expiry,
		h.joinCommand(r.Tokens.Worker, true))
	if r.Restored != "" {
		return
	}
	h.printf("\nOn any master, add each user, including yourself. That prints the user's login command:\n\n" +
		"    sudo clusterctl users add NAME\n")
}

func (h *host) joinCommand(token string, withWorker bool) string {
	command := "sudo clusterd setup --join " + shell.Quote(token+"@"+h.record.Address)
	if !withWorker {
		return command
	}
	command += " --worker"
	// Only the cluster's first command reaches the other hosts by itself.
	if len(h.SparkHomes) > 0 && !slices.Equal(h.SparkHomes, h.record.Site.SparkHomes) {
		command += " --spark-home " + shell.Quote(strings.Join(h.SparkHomes, ","))
	}
	if h.hasOwnLibraries() {
		command += " --libraries " + shell.Quote(strings.Join(h.Libraries, ","))
	}
	return command + h.downloadFlags()
}

// downloadFlags returns this command's flags that select the source of software.
func (h *host) downloadFlags() (flags string) {
	if h.IndexURL != "" {
		flags += " --index-url " + shell.Quote(h.IndexURL)
	}
	if h.From != "" {
		flags += " --from " + shell.Quote(h.From)
	}
	return flags
}

package setup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
)

const (
	masterAccount = "firesteel"
	masterUnit    = "firesteel-master"
	createStep    = "create"
	startMaster   = "start master"
	inviteStep    = "invite"
	loginStep     = "login"
)

func (h *host) masterSteps() []step {
	if !h.record.Master {
		return nil
	}
	isNew := h.addsMaster()
	// A master that knows no leader may be looking for the others at their earlier addresses.
	hasNewSeeds := len(h.CurrentMasters) > 0 && h.seeds() != h.masterConf.get(SeedsVariable)
	needsSeeds := hasNewSeeds && h.checkMasterWorks() != nil
	isDown := h.isEnabled(masterUnit) && h.reachable(h.ctx, h.at(join.DefaultPort)) != nil
	configure := step{name: "configure master", needed: isNew || h.hasMoved() || needsSeeds, run: h.configureMaster,
		title: "Configure the master in " + h.masterConf.path}
	start := step{name: startMaster, needed: configure.needed || isDown, title: "Start firesteel-master",
		run: h.startMaster}
	saveCA := h.saveCAStep()
	switch {
	case !h.record.isFirst():
		return []step{configure, start, saveCA,
			{name: "quorum", needed: isNew, title: "Join the quorum", run: h.joinQuorum}}
	case h.record.Restored != "":
		return []step{configure,
			{name: restoreStep, needed: isNew, title: "Restore " + h.Restore + " into " + masterDir, run: h.restore},
			start, saveCA,
			{name: inviteStep, needed: isNew, title: "Create join tokens for the other hosts", run: h.inviteHosts}}
	}
	return []step{
		configure,
		{name: createStep, needed: isNew, title: "Create the cluster's CA, keys and tokens", run: h.createCluster},
		start,
		saveCA,
		{name: "queues", needed: isNew, title: "Enable queues, which share the cluster equally between users",
			run: func() error { return quietly(h.asMaster("queues", "enable")) }},
		{name: loginStep, needed: isNew, title: "Log in root as the administrator", run: h.logIn},
	}
}

func (h *host) configureMaster() error {
	if h.loopbackName != "" {
		const comment = "The web UI's certificate has this name too."
		if err := h.addDefault(comment, appconf.UIHostsKey, h.loopbackName); err != nil {
			return err
		}
	}
	values := map[string]string{"FIRESTEEL_MASTER_ID": h.record.ID, "SPARK_MASTER_HOST": h.record.Address}
	invitation := h.Join
	if h.master.joined {
		if err := h.awaitSpareMaster(h.previousAddress); err != nil {
			return err
		}
		values[SeedsVariable], invitation = h.seeds(), h.masterConf.get(token.Variable)
	} else if h.masterConf.get(SeedsVariable) != "" { // a new master gets them with its certificate
		values[SeedsVariable] = ""
	}
	return h.configure(masterUnit, h.masterConf.path, values, invitation)
}

// seeds returns the gossip addresses through which a master finds the others after a change of addresses.
func (h *host) seeds() string { return strings.Join(atPort(h.otherMasters(), gossipPort), ",") }

// startMaster also restarts a master that is still bound to an earlier address of its name. A failure of DNS stops
// no master.
func (h *host) startMaster() error {
	isRefused := errors.Is(h.reachable(h.ctx, h.at(join.DefaultPort)), syscall.ECONNREFUSED)
	mayListenElsewhere := masterOverride.MatchString(h.masterConf.get("MASTER_FLAGS"))
	if h.master.joined && isRefused && !mayListenElsewhere {
		if err := quietly(h.command("systemctl", "stop", masterUnit)); err != nil {
			return err
		}
	}
	return h.start(masterUnit)
}

func (h *host) restartMaster() error {
	if err := h.awaitSpareMaster(h.record.Address); err != nil {
		return err
	}
	return quietly(h.command("systemctl", "try-restart", masterUnit))
}

// awaitSpareMaster returns an error if a working quorum of several masters cannot spare this host's.
func (h *host) awaitSpareMaster(address string) error {
	if h.isForeign(address) {
		return nil
	}
	return h.await(func() error {
		s, _ := h.statusAt(address) // a master that does not respond is of no use to the quorum
		if s.GetLeaderId() != "" && s.GetVoters() >= 3 && quorumTolerance(s) == 0 {
			return errors.New("master not restarted, because the cluster has no failure tolerance: see " +
				"clusterctl masters list")
		}
		return nil
	})
}

// makeMasterDirs returns the command that creates private directories of the master's account.
func (h *host) makeMasterDirs(dirs ...string) *exec.Cmd {
	flags := []string{"-d", "-m", "700", "-o", masterAccount, "-g", masterAccount}
	return h.command("install", append(flags, dirs...)...)
}

// createCluster moves the credentials into place last, so that no cluster exists whose tokens are unknown.
func (h *host) createCluster() error {
	staged := h.path(masterDir, ".setup")
	if err := os.RemoveAll(staged); err != nil || h.master.joined {
		return err
	}
	site, err := json.Marshal(h.record.Site)
	if err == nil {
		err = quietly(h.makeMasterDirs(h.path(masterDir), staged))
	}
	if err != nil {
		return err
	}
	r := &h.record
	if r.Tokens, err = h.Create(staged, r.ID, r.Site.Masters, string(site)); err != nil {
		return err
	}
	admin, err := token.Parse(r.Tokens.Admin)
	r.Fingerprint, r.Created = admin.Fingerprint, time.Now()
	entries, errList := os.ReadDir(staged)
	if err := errors.Join(err, errList, h.saveRecord()); err != nil {
		return err
	}
	move := func(name string) error {
		to := h.path(masterDir, name)
		return cmp.Or(os.Rename(filepath.Join(staged, name), to), atomicfile.SyncName(to))
	}
	for _, e := range entries {
		if e.Name() != backup.CredentialsDir {
			err = errors.Join(err, move(e.Name()))
		}
	}
	if err != nil {
		return err
	}
	return errors.Join(move(backup.CredentialsDir), os.Remove(staged))
}

func (h *host) logIn() error {
	return h.await(func() error { // the leader stores the first tokens after its election
		cmd := h.command(clusterctl(), "login", "--address", h.at(join.DefaultPort))
		cmd.Stdin = strings.NewReader(h.record.Tokens.Admin + "\n")
		return quietly(cmd)
	})
}

// await repeats a function until it succeeds, for up to h.patience.
func (h *host) await(try func() error) error {
	for deadline := time.Now().Add(h.patience); ; {
		if err := try(); err == nil || time.Now().After(deadline) || !delay.For(h.ctx, 250*time.Millisecond) {
			return err
		}
	}
}

// status returns the cluster's status, on a host with a master.
func (h *host) status() (*clusterpb.ClusterStatusReply, error) { return h.statusAt(h.record.Address) }

func (h *host) statusAt(address string) (*clusterpb.ClusterStatusReply, error) {
	credentials, err := authority.Load(h.credentialsIn(masterDir))
	if err != nil {
		return nil, err
	}
	return h.askStatus(h.ctx, credentials, net.JoinHostPort(config.Unbracket(address), join.DefaultPort))
}

func askStatus(ctx context.Context, own *authority.Credentials, address string) (*clusterpb.ClusterStatusReply, error) {
	conn, err := rpc.NewConnTo(own.Dial, address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	return clusterpb.NewAdminClient(conn).Status(ctx, &clusterpb.ClusterStatusRequest{})
}

// members returns the masters that belong to the quorum, by ID.
func members(s *clusterpb.ClusterStatusReply) map[string]*clusterpb.MasterView {
	all := map[string]*clusterpb.MasterView{}
	for _, m := range s.GetMasters() {
		if m.GetMember() {
			all[m.GetId()] = m
		}
	}
	return all
}

// joinQuorum waits until the leader has added this master. The third master of a cluster that began with one makes all
// three voters.
func (h *host) joinQuorum() error {
	return h.await(func() error {
		s, err := h.status()
		switch {
		case err != nil:
			return err
		case members(s)[h.record.ID] == nil, s.GetStale():
			return fmt.Errorf("master %s has not joined the quorum: let the other masters reach %s on the ports %s "+
				"(TCP) and %s (TCP and UDP)", h.record.ID, h.record.Address, join.DefaultPort, gossipPort)
		case s.GetVoters() == 1 && len(members(s)) >= 3:
			return quietly(h.asMaster("masters", "voters", "3"))
		}
		return nil
	})
}

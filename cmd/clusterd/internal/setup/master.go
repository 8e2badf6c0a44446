package setup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/daemon/backup"
	"github.com/firesteel/firesteel/internal/util/delay"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/security/authority"
	"github.com/firesteel/firesteel/security/join"
	"github.com/firesteel/firesteel/security/token"
)

const (
	masterAccount = "firesteel"
	masterUnit    = "firesteel-master"
	createStep    = "create"
	loginStep     = "login"
)

func (h *host) masterSteps() []step {
	if !h.record.Master {
		return nil
	}
	isNew := h.addsMaster()
	configure := step{name: "configure master", needed: isNew, run: h.configureMaster,
		title: "Configure the master in " + h.masterConf.path}
	start := step{name: "start master", needed: isNew, title: "Start firesteel-master",
		run: func() error { return h.start(masterUnit) }}
	saveCA := h.saveCAStep()
	if !h.record.isFirst() {
		return []step{configure, start, saveCA,
			{name: "quorum", needed: isNew, title: "Join the quorum", run: h.joinQuorum}}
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
		if err := addDefault(comment, "spark.firesteel.ui.hosts", h.loopbackName); err != nil {
			return err
		}
	}
	return h.configure(masterUnit, h.masterConf.path,
		map[string]string{"FIRESTEEL_MASTER_ID": h.record.ID, "SPARK_MASTER_HOST": h.record.Address}, h.Join)
}

// createCluster moves the credentials into place last, so that no cluster exists whose tokens are unknown.
func (h *host) createCluster() error {
	staged := filepath.Join(masterDir, ".setup")
	if err := os.RemoveAll(staged); err != nil || h.hasMaster {
		return err
	}
	site, err := json.Marshal(h.record.Site)
	if err == nil {
		err = quietly(h.command("install", "-d", "-m", "700", "-o", masterAccount, "-g", masterAccount, masterDir,
			staged))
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
	if err := errors.Join(err, errList, r.save()); err != nil {
		return err
	}
	move := func(name string) error { return os.Rename(filepath.Join(staged, name), filepath.Join(masterDir, name)) }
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

// await repeats a function until it succeeds, for up to clusterTimeout.
func (h *host) await(try func() error) error {
	for deadline := time.Now().Add(clusterTimeout); ; {
		if err := try(); err == nil || time.Now().After(deadline) || !delay.For(h.ctx, 250*time.Millisecond) {
			return err
		}
	}
}

// status returns the cluster's status, on a host with a master.
func (h *host) status() (*clusterpb.ClusterStatusReply, error) {
	credentials, err := authority.Load(credentialsIn(masterDir))
	if err != nil {
		return nil, err
	}
	conn, err := rpc.NewConnTo(credentials.Dial, h.at(join.DefaultPort))
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(h.ctx, clusterTimeout)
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

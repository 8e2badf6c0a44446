package master

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/pools"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
)

// joinTokenTTL limits how long an instance may wait in its provider's queue.
const joinTokenTTL = 7 * 24 * time.Hour

// poolParts returns the part of a term that starts and stops the workers of pools.
func (d *leader) poolParts() components {
	m := d.m
	c := pools.New(pools.Deps{
		Log: d.log, Scheduling: m.scheduling, Replica: m.quorum.AsLeader(),
		ConfirmLead: func(ctx context.Context) error { return m.node.VerifyLeader(ctx, d.term) },
		Provider:    m.providers(), NewToken: m.newJoinToken, Activity: d.activity, Revoke: m.revokeWorker,
		RetainedDrivers: m.cfg.Spark.RetainedDrivers,
	})
	return components{{handle: c.Handle, run: c.Run}}
}

func (m *Master) poolsServer() pools.Server {
	return pools.Server{Cluster: m.admin.Cluster(), CheckProvider: m.providers().Check, Revoke: m.revokeWorker}
}

func (m *Master) providers() pools.Programs {
	return pools.Programs{Dir: cmp.Or(m.cfg.ProviderDir, pools.DefaultProviderDir),
		MasterURL: func() string { return "spark://" + m.addressList((*clusterpb.MasterAddress).GetSpark) }}
}

// addressList returns one address of each master for which it is known, separated by commas.
func (m *Master) addressList(of func(*clusterpb.MasterAddress) string) string {
	var known []string
	for _, master := range m.quorum.MasterAddresses().GetMasters() {
		if address := of(master); address != "" {
			known = append(known, address)
		}
	}
	return strings.Join(known, ",")
}

// newJoinToken implements pools.Deps.NewToken.
func (m *Master) newJoinToken(instance string) (string, *fsm.Token, error) {
	if m.cfg.Credentials == nil {
		return "", nil, nil
	}
	fingerprint, err1 := m.accessServer().Fingerprint()
	text, record, err2 := token.New(token.Spec{Role: fsm.RoleWorker, Note: "pool worker " + instance,
		Fingerprint: fingerprint, At: time.Now(), TTL: joinTokenTTL, Uses: 1})
	return text + "@" + m.addressList((*clusterpb.MasterAddress).GetRpc), &record, errors.Join(err1, err2)
}

// revokeWorker implements pools.Deps.Revoke.
func (m *Master) revokeWorker(ctx context.Context, instance string) error {
	if m.cfg.Credentials == nil {
		return nil
	}
	return m.certificates.Server().Revoke(ctx, authority.Identity{Role: authority.Worker, ID: instance}.String(),
		time.Now())
}

// checkPoolWorker implements access.Deps.CheckWorker.
func (m *Master) checkPoolWorker(name string) error {
	if pools.GivenUp(m.fsm.State(), name) {
		return pools.RejectionOf(name)
	}
	return nil
}

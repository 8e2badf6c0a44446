package master

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/security/join"
	"github.com/firesteel/firesteel/security/token"
)

var errClusterForming = errors.New("the cluster is being formed: try again in a moment")

// certificates returns the service by which machines get their certificates.
func (m *Master) certificates() *join.Server {
	return &join.Server{
		Log: m.log, Credentials: m.cfg.Credentials, Status: m.quorum.Status,
		UseToken: func(ctx context.Context, request string, c *fsm.UseToken) (used fsm.TokenUsed, err error) {
			if err := m.checkJoin(ctx, c); err != nil {
				return used, err
			}
			_, err = m.quorum.ProposeOnce(ctx, request, c, &used)
			return used, err
		},
		State: m.fsm.State, Leading: m.Leading, Record: m.record, Distribute: m.distributeKeys,
		CheckSparkSecret: m.checkSparkSecret, Refused: func() { m.metrics.Refused("grpc") },
		Propose:   func(ctx context.Context, c fsm.Command) error { return m.quorum.Propose(ctx, c, nil) },
		NotLeader: func() error { return m.quorum.NotLeader().GRPCStatus().Err() },
		Ready: func() error {
			if m.cfg.Credentials == nil {
				return nil
			}
			first, err := token.ReadFirst(m.cfg.Credentials.Dir())
			if err == nil && len(first) > 0 {
				err = errClusterForming
			}
			return err
		},
		Gossip: func() (all []string) {
			for _, a := range m.quorum.MasterAddresses().GetMasters() {
				if a.GetGossip() != "" {
					all = append(all, a.GetGossip())
				}
			}
			return all
		},
	}
}

// record adds an action that has taken place to the audit trail.
func (m *Master) record(ctx context.Context, request, action, subject string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), keysTimeout)
	defer cancel()
	if _, err := m.proposeOnce(ctx, request, &fsm.RecordAction{Action: action, Subject: subject}, nil); err != nil {
		m.log.Warn("action not recorded in the audit trail", "action", action, "error", err)
	}
}

// keysTimeout bounds the wait for other masters when keys are handed out or changed.
const keysTimeout = 2 * time.Second

// distributeKeys implements join.Server.Distribute.
func (m *Master) distributeKeys(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, keysTimeout)
	defer cancel()
	servers := m.node.Servers()
	errs := make([]error, len(servers))
	var wg sync.WaitGroup
	for i, s := range servers {
		if s.ID != m.cfg.ID {
			wg.Go(func() { errs[i] = m.renewer(m.renewAt(s.ID)).Exchange(ctx, 0) })
		}
	}
	wg.Wait()
	voters, reached := 0, 0
	for i, s := range servers {
		if s.Voter {
			voters++
			if errs[i] == nil {
				reached++
			}
		}
	}
	if 2*reached <= voters {
		return fmt.Errorf("only %d of %d masters have the cluster's keys: %w", reached, voters, errors.Join(errs...))
	}
	return nil
}

func (m *Master) renewer(renew join.Renew) *join.Renewer {
	return &join.Renewer{Log: m.log, Credentials: m.cfg.Credentials, Renew: renew}
}

// renewAt returns a function that asks another master for keys and certificates.
func (m *Master) renewAt(id string) join.Renew {
	return func(ctx context.Context, r *clusterpb.RenewRequest) (*clusterpb.CertificateReply, error) {
		conn, err := m.pool.Conn(id)
		if err != nil {
			return nil, err
		}
		return clusterpb.NewCertificatesClient(conn).Renew(ctx, r)
	}
}

// checkSparkSecret implements join.Server.CheckSparkSecret.
func (m *Master) checkSparkSecret() error {
	if m.cfg.Spark.Auth.Keyring == nil {
		return errors.New("the masters' settings have their own spark.authenticate.secret, or switch authentication " +
			"off: change it there")
	}
	for w := range m.fsm.State().Workers() {
		if w.Kind != fsm.WorkerGo && w.State != fsm.WorkerDead {
			return fmt.Errorf("%s is Spark's own Worker, which gives one secret to all executors: stop such workers "+
				"first, and start them with the new secret when the old one is revoked", w.ID)
		}
	}
	return nil
}

// checkJoin refuses a token that is invalid or was revoked before anything of it is written through
// Raft: an unauthenticated client could fill the log. A token that was used up passes, since its
// last use may be repeated.
func (m *Master) checkJoin(ctx context.Context, c *fsm.UseToken) error {
	record, known := m.fsm.State().Token(c.ID)
	if !known { // it may be newer than what this master has
		if err := m.readBarrier(ctx); err != nil {
			return err
		}
		record, known = m.fsm.State().Token(c.ID)
	}
	if !known || subtle.ConstantTimeCompare(record.Hash, c.Hash) == 0 {
		return &fsm.Refusal{Code: fsm.CodeNotAllowed, Message: token.ErrUnknown.Error()}
	}
	if err := record.Check(c.At); err != nil && !errors.Is(err, fsm.ErrTokenUsed) {
		return &fsm.Refusal{Code: fsm.CodeNotAllowed, Message: err.Error()}
	}
	return nil
}

// keepCredentials keeps this master's certificate and the cluster's keys up to date, and refuses
// revoked certificates.
func (m *Master) keepCredentials(server *join.Server) {
	renewer := m.renewer(func(ctx context.Context, r *clusterpb.RenewRequest) (*clusterpb.CertificateReply, error) {
		if leader := m.node.LeaderID(); leader != m.cfg.ID {
			return m.renewAt(leader)(ctx, r)
		}
		return server.Own(ctx, r)
	})
	server.ApplyRevocations() // before the first connection
	m.tasks.Go(func() { renewer.Run(m.ctx) })
	m.tasks.Go(func() { m.followKeys(server) })
	if keys := m.cfg.Credentials.Bundle().GossipKeys; m.cfg.GossipKeyShared && len(keys) > 0 {
		m.tasks.Go(func() { join.FollowGossipKeys(m.ctx, m.log, m.cfg.Credentials, m.gossip) })
	}
}

// keysInterval is how often a master looks for revoked certificates and for steps of the replacement
// of a key that are due.
const keysInterval = time.Second

func (m *Master) followKeys(server *join.Server) {
	for delay.For(m.ctx, keysInterval) {
		server.ApplyRevocations()
		if !m.Leading() {
			continue
		}
		if err := server.Advance(m.ctx); err != nil {
			m.log.Error("key of the cluster not replaced", "error", err)
		}
	}
}

// addFirstTokens puts the tokens that clusterd init has made on this machine into the state of the new
// cluster.
func (m *Master) addFirstTokens(ctx context.Context) error {
	if m.cfg.Credentials == nil || m.cfg.Credentials.Dir() == "" {
		return nil
	}
	dir := m.cfg.Credentials.Dir()
	records, err := token.ReadFirst(dir)
	if err != nil || len(records) == 0 {
		return err
	}
	for i, record := range records {
		if _, known := m.fsm.State().Token(record.ID); known {
			continue // an earlier leader was interrupted here
		}
		err := m.quorum.ProposeLocal(ctx, &fsm.CreateToken{Token: record, First: i == 0}, nil)
		if fsm.RefusalCode(err) != fsm.CodeOK {
			m.log.Error("tokens of clusterd init not valid, the cluster has others", "error", err)
			break
		}
		if err != nil {
			return fmt.Errorf("add the tokens of clusterd init: %w", err)
		}
	}
	if err := token.RemoveFirst(dir); err != nil {
		m.log.Warn("file of the first tokens not removed", "error", err)
	}
	return nil
}

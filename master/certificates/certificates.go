package certificates

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc"
)

var errClusterForming = errors.New("the cluster is still forming: try again in a moment")

// Quorum is this master's member of the quorum.
type Quorum interface {
	ReadBarrier(ctx context.Context) error
	Propose(ctx context.Context, c fsm.Command, result any) error
	ProposeLocal(ctx context.Context, c fsm.Command, result any) error
	ProposeOnce(ctx context.Context, request string, c fsm.Command, result any) (index uint64, err error)
	NotLeader() *rpc.NotLeaderError
	Status(err error) error
	MasterAddresses() *clusterpb.MasterList
}

// Deps is what a Manager needs.
type Deps struct {
	Log         *slog.Logger
	MasterID    string
	DataDir     string                 // has the tokens of clusterd init until the cluster is formed
	Credentials *authority.Credentials // nil on a cluster without authentication
	// SparkKeyring is set if the secret of Spark's programs is one of the cluster's keys.
	SparkKeyring bool
	// DNSName is the name by which clients reach all masters, or "".
	DNSName string

	Quorum   Quorum
	State    func() *fsm.State
	Leading  func() bool
	LeaderID func() string
	Masters  func() []raftnode.Server
	Conn     func(masterID string) (*grpc.ClientConn, error)
	Refused  func() // counts a machine that was refused
	// Sessions returns the workers' sessions, or nil while this master does not lead.
	Sessions func() Sessions
	// CheckClock returns an error while this master's clock disagrees with the majority's; may be nil.
	CheckClock func(ctx context.Context) error
}

// Manager manages the certificates and keys of one master.
type Manager struct {
	deps   Deps
	server *join.Server

	revoking sync.Mutex // held by revokeRemoved
}

// New returns a Manager. Certificates that are revoked in the state are refused when it returns.
func New(deps Deps) *Manager {
	m := &Manager{deps: deps}
	m.server = &join.Server{
		Log: deps.Log, Credentials: deps.Credentials, State: deps.State, Leading: deps.Leading, Refused: deps.Refused,
		Barrier: deps.Quorum.ReadBarrier, Status: deps.Quorum.Status, DNSName: deps.DNSName,
		Propose: func(ctx context.Context, c fsm.Command) error {
			if revoke, ok := c.(*fsm.RevokeCertificate); ok { // a retry may resolve a name to other certificates
				ctx = replay.ForItem(ctx, revoke.Certificate.Subject)
			}
			return deps.Quorum.Propose(ctx, c, nil)
		},
		NotLeader: func() error { return deps.Quorum.NotLeader().GRPCStatus().Err() },

		UseToken: m.useToken, Ready: m.ready, Gossip: m.gossipAddresses, Record: m.record,
		Distribute: m.distributeKeys, CheckSparkSecret: m.checkSparkSecret, Masters: deps.Quorum.MasterAddresses,
		Resolve: m.resolve, Revoked: m.revoked, CheckClock: deps.CheckClock, RequestID: replay.RequestID,
	}
	if deps.Credentials != nil {
		m.server.ApplyRevocations()
	}
	return m
}

// Server returns the service by which machines get their certificates.
func (m *Manager) Server() *join.Server { return m.server }

// useToken implements join.Server.UseToken.
func (m *Manager) useToken(ctx context.Context, request string, c *fsm.UseToken) (used fsm.TokenUsed, err error) {
	if err := m.checkJoin(c); err != nil {
		return used, err
	}
	_, err = m.deps.Quorum.ProposeOnce(ctx, request, c, &used)
	return used, err
}

// ready implements join.Server.Ready.
func (m *Manager) ready() error {
	if m.deps.Credentials == nil {
		return nil
	}
	first, err := token.ReadFirst(m.deps.DataDir)
	if err == nil && len(first) > 0 {
		err = errClusterForming
	}
	return err
}

// gossipAddresses implements join.Server.Gossip.
func (m *Manager) gossipAddresses() (all []string) {
	for _, a := range m.deps.Quorum.MasterAddresses().GetMasters() {
		if a.GetGossip() != "" {
			all = append(all, a.GetGossip())
		}
	}
	return all
}

// record adds an action that has taken place to the audit trail.
func (m *Manager) record(ctx context.Context, request, action, subject string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), keysTimeout)
	defer cancel()
	_, err := m.deps.Quorum.ProposeOnce(ctx, request, &fsm.RecordAction{Action: action, Subject: subject}, nil)
	if err != nil {
		m.deps.Log.Warn("action not recorded in the audit trail", "action", action, "error", err)
	}
}

// keysTimeout bounds the wait for other masters when keys are handed out or changed.
const keysTimeout = 2 * time.Second

// distributeKeys implements join.Server.Distribute.
func (m *Manager) distributeKeys(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, keysTimeout)
	defer cancel()
	servers := m.deps.Masters()
	errs := make([]error, len(servers))
	var wg sync.WaitGroup
	for i, s := range servers {
		if s.ID != m.deps.MasterID {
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

func (m *Manager) renewer(renew join.Renew) *join.Renewer {
	return &join.Renewer{Log: m.deps.Log, Credentials: m.deps.Credentials, Renew: renew}
}

// renewAt returns a function that asks another master for keys and certificates.
func (m *Manager) renewAt(id string) join.Renew {
	return func(ctx context.Context, r *clusterpb.RenewRequest) (*clusterpb.CertificateReply, error) {
		conn, err := m.deps.Conn(id)
		if err != nil {
			return nil, err
		}
		return clusterpb.NewCertificatesClient(conn).Renew(ctx, r)
	}
}

// checkSparkSecret implements join.Server.CheckSparkSecret.
func (m *Manager) checkSparkSecret() error {
	if !m.deps.SparkKeyring {
		return errors.New("the masters' configuration sets spark.authenticate.secret or disables authentication: " +
			"change the secret there")
	}
	for w := range m.deps.State().Workers() {
		if w.Kind != fsm.WorkerFiresteel && w.State != fsm.WorkerDead {
			return fmt.Errorf("%s is a stock Spark Worker, which supports only one secret: stop such workers first, "+
				"and restart them with the new secret after revoking the old one", w.ID)
		}
	}
	return nil
}

// checkJoin refuses a token that is invalid or was revoked before anything of it is written through
// Raft: an unauthenticated client could fill the log. A token that was used up passes, since its
// last use may be repeated.
func (m *Manager) checkJoin(c *fsm.UseToken) error {
	record, known := m.deps.State().Token(c.ID)
	if !known || subtle.ConstantTimeCompare(record.Hash, c.Hash) == 0 {
		return &fsm.Refusal{Code: fsm.CodeNotAllowed, Message: token.ErrUnknown.Error()}
	}
	if err := record.Check(c.At); err != nil && !errors.Is(err, fsm.ErrTokenUsed) {
		return &fsm.Refusal{Code: fsm.CodeNotAllowed, Message: err.Error()}
	}
	return nil
}

// Run keeps this master's certificate, the cluster's keys and the revocations up to date until ctx
// ends. It needs Deps.Credentials.
func (m *Manager) Run(ctx context.Context) {
	renewer := m.renewer(func(ctx context.Context, r *clusterpb.RenewRequest) (*clusterpb.CertificateReply, error) {
		if leader := m.deps.LeaderID(); leader != m.deps.MasterID {
			return m.renewAt(leader)(ctx, r)
		}
		return m.server.Own(ctx, r)
	})
	var wg sync.WaitGroup
	wg.Go(func() { renewer.Run(ctx) })
	m.followKeys(ctx)
	wg.Wait()
}

// keysInterval is how often a master looks for revoked certificates and for steps of the replacement
// of a key that are due.
const keysInterval = time.Second

func (m *Manager) followKeys(ctx context.Context) {
	for delay.For(ctx, keysInterval) {
		m.server.ApplyRevocations()
		if m.deps.CheckClock == nil || m.deps.CheckClock(ctx) == nil {
			join.RenewLocally(m.deps.Log, m.deps.Credentials) // after a suspension, or a correction of the clock
		}
		if !m.deps.Leading() {
			continue
		}
		m.recordUptime(ctx)
		if err := m.revokeRemoved(ctx); err != nil {
			m.deps.Log.Warn("certificate of a removed master not revoked, retrying", "error", err)
		}
		if err := m.server.Advance(ctx); err != nil {
			m.deps.Log.Error("key of the cluster not replaced", "error", err)
		}
	}
}

// BeginTerm is called by a new leader before it accepts workers.
func (m *Manager) BeginTerm(ctx context.Context) error {
	if m.deps.Credentials == nil {
		return nil
	}
	m.server.ApplyRevocations()
	m.recordUptime(ctx)
	return m.addFirstTokens(ctx)
}

// recordUptime records once a day that the cluster is running, see [fsm.State.OutageStart].
func (m *Manager) recordUptime(ctx context.Context) {
	if at := time.Now().UnixMilli(); m.deps.State().UptimeDue(at) {
		if err := m.deps.Quorum.ProposeLocal(ctx, &fsm.RecordUptime{At: at}, nil); err != nil {
			m.deps.Log.Debug("uptime not recorded, retrying", "error", err)
		}
	}
}

// addFirstTokens puts the tokens that clusterd init has made on this machine into the state of the new
// cluster.
func (m *Manager) addFirstTokens(ctx context.Context) error {
	dir := m.deps.DataDir
	records, err := token.ReadFirst(dir)
	if err != nil || len(records) == 0 {
		return err
	}
	for i, record := range records {
		if _, known := m.deps.State().Token(record.ID); known {
			continue // an earlier leader was interrupted here
		}
		err := m.deps.Quorum.ProposeLocal(ctx, &fsm.CreateToken{Token: record, First: i == 0}, nil)
		if fsm.IsRefusal(err) {
			m.deps.Log.Error("tokens of clusterd init not valid, the cluster has others", "error", err)
			break
		}
		if err != nil {
			return fmt.Errorf("add the tokens of clusterd init: %w", err)
		}
	}
	if err := token.RemoveFirst(dir); err != nil {
		m.deps.Log.Warn("file of the first tokens not removed", "error", err)
	}
	return nil
}

package master

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"fmt"
	"net/http"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/master/admin"
	"github.com/firesteel/firesteel/master/certificates"
	"github.com/firesteel/firesteel/master/submission/rest"
	"github.com/firesteel/firesteel/master/web/login"
	"github.com/firesteel/firesteel/rpc/access"
)

// openGuard makes what decides who may use this master's ports.
func (m *Master) openGuard() component {
	deps := access.Deps{Log: m.log, Refused: m.metrics.Refused}
	if m.cfg.Credentials != nil {
		barrier := lateReplica{m}.ReadBarrier
		m.people = access.NewPeople(access.People{State: m.stateOfTokens, Barrier: barrier,
			SessionKey: m.sessionKey, ACLs: m.acls(), CheckClock: func() error { return m.quorum.Clock().Err() }})
		deps.Identify = m.people.Identify
		deps.Barrier = barrier
		deps.CheckWorker = m.checkPoolWorker
		deps.IdentifyPass = m.people.IdentifyPass
		deps.State = m.stateOfTokens
	}
	m.guard = access.New(deps)
	return component{}
}

// checkAccessSettings reports settings that restrict users on a cluster that identifies none.
func (m *Master) checkAccessSettings() error {
	if m.cfg.Credentials != nil {
		return nil
	}
	if m.cfg.Spark.OIDC.Issuer != "" {
		return fmt.Errorf("spark.firesteel.ui.oidc.issuer is set, but the web UI would be open to everybody: single "+
			"sign-on needs a cluster with certificates (clusterd init): %w", config.ErrInvalid)
	}
	if m.cfg.Spark.ACLs.Enabled { // programs may share the file, so it is no error
		m.log.Warn("ACLs not enforced, the cluster has no authentication", "setting", appconf.ACLsEnableKey,
			"hint", "create the cluster with clusterd init")
	}
	return nil
}

// stateOfTokens returns the state that tokens are checked against. A master that starts without a quorum
// applies nothing of its log, and operators need their tokens most then.
func (m *Master) stateOfTokens() *fsm.State {
	if s, err := m.quorum.NewestState(m.ctx); err == nil {
		return s
	}
	return m.fsm.State()
}

func (m *Master) secrets() access.Secrets {
	return access.Secrets{Credentials: m.cfg.Credentials, Leading: m.Leading}
}

func (m *Master) acls() access.ACLs {
	a := m.cfg.Spark.ACLs
	return access.ACLs{Enabled: a.Enabled,
		Admin:  access.Users{Names: a.Admin, Groups: a.AdminGroups},
		Modify: access.Users{Names: a.Modify, Groups: a.ModifyGroups},
		View:   access.Users{Names: a.View, Groups: a.ViewGroups},
	}
}

// sessionKey returns the key by which masters sign sessions. It follows from the key of the cluster's
// authority, which lies on masters only, and never is in the log or a snapshot.
func (m *Master) sessionKey() []byte {
	keys := m.cfg.Credentials.Bundle().Keys
	if len(keys) == 0 {
		return nil
	}
	key, err := hkdf.Key(sha256.New, []byte(keys[0]), nil, "firesteel sessions", sha256.Size)
	if err != nil {
		return nil
	}
	return key
}

// workerSession returns what makes sessions for the pages of workers; nil on a cluster without
// authentication.
func (m *Master) workerSession() func() string {
	if m.people == nil {
		return nil
	}
	return func() string {
		session, err := m.people.ForWorkers(m.cfg.ID)
		if err != nil {
			m.log.Warn("pages of workers cannot be read", "error", err)
		}
		return session
	}
}

func (m *Master) accessServer() admin.Access {
	return admin.Access{Server: m.admin, People: m.people, Fingerprint: func() (string, error) {
		authority, err := m.cfg.Credentials.Bundle().Authority()
		if err != nil {
			return "", err
		}
		return authority.Fingerprint(), nil
	}}
}

// protectPages puts the guard in front of the port of people, who are sent to the login.
func (m *Master) protectPages(h http.Handler) http.Handler {
	return m.guard.HTTP(access.Port{Name: "web", Routes: access.MasterPages(), Refuse: login.Refuse}, h)
}

// submissions puts the guard in front of a port that takes submissions.
func (m *Master) submissions(port string, h http.Handler) http.Handler {
	return m.guard.HTTP(access.Port{Name: port, Routes: access.Submissions(len(m.cfg.Spark.REST.Filters) > 0),
		Unavailable: rest.TryAnother}, h)
}

// openCertificates begins to keep this master's certificate and the cluster's keys up to date.
func (m *Master) openCertificates() component {
	credentials := m.cfg.Credentials
	m.certificates = certificates.New(certificates.Deps{
		Log: m.log, MasterID: m.cfg.ID, Credentials: credentials, SparkKeyring: m.cfg.Spark.Auth.Keyring != nil,
		Quorum: m.quorum, State: m.fsm.State, Leading: m.Leading, LeaderID: m.node.LeaderID, Masters: m.node.Servers,
		DataDir: m.cfg.DataDir, Conn: m.pool.Conn, Refused: func() { m.metrics.Refused("grpc") },
		CheckClock: m.quorum.Clock().Check, DNSName: m.dnsName(),
		Sessions: func() certificates.Sessions {
			if sessions := m.workers(); sessions != nil {
				return sessions
			}
			return nil
		},
	})
	if credentials == nil {
		return component{}
	}
	return component{run: func(ctx context.Context) {
		if m.cfg.GossipKeyShared && len(credentials.Bundle().GossipKeys) > 0 {
			m.tasks.Go(func() { join.FollowGossipKeys(ctx, m.log, credentials, m.gossip) })
		}
		m.certificates.Run(ctx)
	}}
}

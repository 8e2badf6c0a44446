package master

import (
	"context"

	"github.com/firesteel/firesteel/master/users"
)

// acceptUserSecrets makes Spark RPC accept the secrets of managed users. It is called before the
// settings are handed to the parts.
func (m *Master) acceptUserSecrets() {
	if m.cfg.Credentials != nil && m.cfg.Spark.Auth.Enabled() {
		m.cfg.Spark.Auth.Managed = (&users.Keyring{State: lateReplica{m}.State, Secrets: m.secrets()}).All
		m.cfg.Spark.Auth.AwaitManaged = m.awaitCaughtUp
	}
}

// openUsers opens the service that manages users.
func (m *Master) openUsers() component {
	m.users = users.New(users.Deps{
		Log: m.log, Settings: m.cfg.Spark, Secrets: m.secrets(), Replica: m.quorum, Status: m.quorum.Status,
		Masters:    m.quorum.MasterAddresses,
		MastersURL: m.quorum.MastersURL, Admin: m.admin, Connect: m.connectSettings,
		Gateways: m.connectGateways, DNSName: m.dnsName(),
		ForeignDirs:    m.machines().ForeignDirs,
		NoteConnectUse: func(ctx context.Context, user string) { m.servers.NoteUse(ctx, user) },
	})
	return component{}
}

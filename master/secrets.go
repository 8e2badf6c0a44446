package master

import "github.com/firesteel/firesteel/master/secrets"

// secretsServer returns the service that stores the secrets of users and groups.
func (m *Master) secretsServer() *secrets.Server {
	return &secrets.Server{Keys: m.cfg.Credentials, Replica: m.quorum, Status: m.quorum.Status}
}

package fsm

import "slices"

// ClientSession is a session of a Connect client on its server. While a server has one, it is neither idle nor
// replaced. The leader releases the session when its run has ended.
type ClientSession struct {
	Run string `cbor:"1,keyasint"` // the ID of the client's run
	// User and ID are Spark's key of the session.
	User string `cbor:"2,keyasint,omitempty"`
	ID   string `cbor:"3,keyasint"`
	// Start is that of its ClientProcess.
	Start int `cbor:"90,keyasint,omitempty"`
}

// Process returns the script that has opened the session.
func (c ClientSession) Process() ClientProcess { return ClientProcess{Run: c.Run, Start: c.Start} }

// maxClientSessions bounds Driver.Sessions.
const maxClientSessions = 1024

// WithdrawnReplaced means that a session needed an unused server's name, or its place, for other settings.
const WithdrawnReplaced Withdrawal = "replaced"

// replacesServers allows WithdrawnReplaced.
const replacesServers behaviour = "unused servers are replaced"

// AttachSession records a session of a running Connect client, and wakes the server.
type AttachSession struct {
	ServerID string        `cbor:"1,keyasint"`
	Session  ClientSession `cbor:"2,keyasint"`
	At       int64         `cbor:"3,keyasint"`
	// WorkerPort is the new ConnectClient.WorkerPort.
	WorkerPort int `cbor:"90,keyasint,omitempty"`
}

func (c *AttachSession) apply(t *txn) (any, *Refusal) {
	server, live := t.driver(c.ServerID)
	client, running := t.run(c.Session.Run, "")
	switch {
	case !live || server.Workload() != WorkloadServer || server.Ending():
		return nil, &Refusal{CodeUnknownDriver, RefusalUnknownServer}
	case slices.Contains(server.Sessions, c.Session):
		return nil, nil
	case !running || client.Client == nil || client.State != DriverRunning ||
		len(server.Sessions) >= maxClientSessions || max(len(c.Session.User), len(c.Session.ID)) > MaxServerText:
		return nil, &Refusal{CodeInvalid, RefusalInvalidServer}
	}
	record := *client.Client
	record.ServerID, record.WorkerPort, record.Wait = server.ID, c.WorkerPort, 0
	t.putClient(client, record)
	t.putSessions(server, append(slices.Clip(server.Sessions), c.Session))
	if server.Idle() {
		return (&SetServerIdle{ID: server.ID, At: c.At}).apply(t)
	}
	return nil, nil
}

// DetachSession removes the record of a session that has been released.
type DetachSession struct {
	ServerID string        `cbor:"1,keyasint"`
	Session  ClientSession `cbor:"2,keyasint"`
}

func (c *DetachSession) apply(t *txn) (any, *Refusal) {
	server, live := t.driver(c.ServerID)
	if !live {
		return nil, nil
	}
	if i := slices.Index(server.Sessions, c.Session); i >= 0 {
		t.putSessions(server, slices.Concat(server.Sessions[:i], server.Sessions[i+1:]))
	}
	return nil, nil
}

func (t *txn) putSessions(server *Driver, sessions []ClientSession) {
	server = copyDriver(server)
	server.Sessions = sessions
	t.putServer(server, *server.Server)
}

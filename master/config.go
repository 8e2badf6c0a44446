package master

import (
	"log/slog"
	"net"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/ownlog"
	"github.com/firesteel/firesteel/master/quorum"
	"github.com/firesteel/firesteel/master/quorum/progress"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/authority"
)

// Config of a master process.
type Config struct {
	ID      string // its permanent name in the quorum
	DataDir string // of the Raft log and snapshots
	Bind    string // address to listen on; "" = the advertised host
	Spark   config.Master

	RPCPort    int // gRPC and Raft; 0 = any (for tests and dev: a master must keep its address)
	GossipPort int // TCP and UDP; 0 = any
	// Connect is nil if this master has no Spark Connect gateway.
	Connect *ConnectGateway
	// Insecure says that this master can be reached from other machines and has no authentication, which
	// its operator has allowed: the pages and clusterctl status repeat it.
	Insecure bool
	// AnyPort takes any free port instead of one that is in use.
	AnyPort bool

	// BootstrapExpect is how many masters make the first configuration; 0 = wait to be added to a
	// quorum.
	BootstrapExpect int
	// Voters is how many masters shall vote once there are as many; 0 = BootstrapExpect.
	Voters          int
	Join            []string // gossip addresses of other masters, host:port
	Profile         string   // normal, fast or wan
	GossipKey       []byte   // without one gossip stays on loopback
	GossipKeyShared bool     // GossipKey came with Credentials, and is replaced with them
	// DiskReserve is what of the data directory's disk is kept for Raft itself, in bytes; see
	// raftnode.Config.Reserve.
	DiskReserve int64
	// Credentials encrypt and authenticate the port of gRPC and Raft; nil: everybody may use it.
	Credentials *authority.Credentials
	// KeptLogs bounds the ends of workers' logs that this master keeps, in bytes; 0 = 1 GiB, or a
	// sixteenth of a smaller disk; negative = it keeps none.
	KeptLogs int64
	// ProviderDir has the programs of pool providers; "" = /etc/firesteel/providers.
	ProviderDir string
	// Snapshots says when the log is cut; zero fields are raftnode's defaults.
	Snapshots Snapshots
	Logger    *slog.Logger
	OwnLog    *ownlog.Log // what Logger writes, for the log page; nil: the page is empty

	forwardDelay      time.Duration // for tests: another one than forwardDelay
	drainTimeout      time.Duration // for tests: instead of the constant
	submissionTimeout time.Duration // for tests: see submission.Deps.Timeout
	stallLimit        time.Duration // for tests: see raftnode.Config.StallLimit
	filesMinFree      int64         // for tests: more bytes that stored files must leave free

	progressDeps func(*progress.Deps) // for tests: injects faults
	beforeStep   func(progress.Cause) // for tests: called in each step of a leader's loops

	wrapListener func(net.Listener) net.Listener // for tests: a firewall on the RPC port

	wallClock func() time.Time // for tests: the time that masters compare

	// Restart is called when the master has to be closed and opened again with the same
	// configuration, which discards its state: it differs from that of the other masters. Nil: the
	// process ends, and a supervisor starts it again.
	Restart func()

	// Exit is called when the master was removed from the cluster; it stays open, and does nothing any
	// more. Nil: the process ends with that code.
	Exit func(code int)

	wrapMachine func(raftnode.Machine) raftnode.Machine // for tests: a master that applies a command wrongly
	stateChecks time.Duration                           // for tests: instead of stateCheckEvery
}

// Snapshots is how often the state is written and how much of the log is kept.
type Snapshots = quorum.Snapshots

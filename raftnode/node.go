package raftnode

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/raftnode/storage"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

const (
	// transferTimeout bounds the handover of leadership in Close.
	transferTimeout = 2 * time.Second
	// drainTimeout bounds the wait for raft's answers in Close.
	drainTimeout = 2 * time.Second
	// logCacheEntries times MaxBatchBytes bounds the memory of the log cache.
	logCacheEntries = 64
)

// Node is one member of the group. Its methods may be called from any goroutine.
type Node struct {
	cfg            Config
	log            *slog.Logger
	raft           *raft.Raft
	trans          *transport
	stream         *streamLayer // nil in tests without sockets
	store          io.Closer
	disk           storage.Store // as it was opened, for Replay
	logs           raft.LogStore // with its cache
	stall          *storage.StallDetector
	space          *storage.DiskSpace // nil: not watched
	joining        atomic.Bool        // see Joining
	askingProgress atomic.Bool        // the others have not reported this node's progress yet: see askProgress
	progress       *memberProgress
	recovery       recovery
	applied        *appliedIndex
	batch          *batcher
	reads          readRounds
	futures        futures
	view           *leaderView

	notify chan bool // raft's leadership changes
	ready  atomic.Pointer[readyTerm]

	watching        atomic.Value // string: address of the process that watchLeader is connected to
	calledElections atomic.Uint64
	leaderChanges   atomic.Uint64
	silence         silence

	losesLargePackets atomic.Bool // see watchLargePackets

	identityMu sync.Mutex
	identity   identity

	spaceDone chan struct{} // closes when watchSpace has returned; nil if it was not started

	ctx    context.Context // ends when Close begins to stop things
	cancel context.CancelCauseFunc
	close  sync.Once
	closed error
	tasks  sync.WaitGroup
}

// Open starts the node. It neither bootstraps nor joins: a node with an empty log waits for a
// leader to send it one, or for Bootstrap. ctx bounds the start only.
func Open(ctx context.Context, cfg Config) (*Node, error) {
	cfg.setDefaults()
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	logger := raftLogger(cfg.Logger)
	dir, err := openDataDir(&cfg, logger)
	if err != nil {
		return nil, err
	}
	stream, err := openStream(&cfg)
	if err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	stream.secure, stream.log = cfg.Security, cfg.Logger
	network := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: stream, MaxPool: maxPooled, MaxRPCsInFlight: 1, Timeout: cfg.Profile.RPC, Logger: logger,
	})
	n, err := start(cfg, parts{
		storage: *dir.Store, closer: dir, transport: network, stream: stream, identity: dir.identity, logger: logger,
	})
	if err != nil {
		return nil, errors.Join(err, network.Close(), dir.Close())
	}
	return n, nil
}

func openStream(cfg *Config) (*streamLayer, error) {
	if cfg.Listener != nil {
		return newStream(cfg.Listener, cfg.Advertise)
	}
	return listenStream(cfg.Bind, cfg.Advertise)
}

// parts are what a node is made of. Tests replace some of them.
type parts struct {
	storage   storage.Store
	closer    io.Closer // nil: the caller closes the storage
	transport Transport
	stream    *streamLayer
	identity  identity
	logger    hclog.Logger
}

func start(cfg Config, p parts) (*Node, error) {
	n := &Node{
		cfg: cfg, log: cfg.Logger, stream: p.stream, store: p.closer, disk: p.storage, identity: p.identity,
		applied: &appliedIndex{}, view: newLeaderView(), notify: make(chan bool),
	}
	n.ctx, n.cancel = context.WithCancelCause(context.Background())
	n.space = p.storage.Space
	n.stall = storage.NewStallDetector(cfg.StallLimit, cfg.FatalStall, n.space.WriteWaits, func(stalled time.Duration) {
		cfg.Fatal(fmt.Errorf("%w: a write to %s has been in flight for %s; check the disk, then restart",
			ErrStalled, cfg.DataDir, stalled.Round(time.Millisecond)))
	})
	n.joining.Store(p.identity.Joining)
	n.progress = openMemberProgress(cfg.DataDir, cfg.Logger)
	if cfg.AskProgress != nil && !p.identity.Joining {
		started, err := raft.HasExistingState(p.storage.Logs, p.storage.Stable, p.storage.Snapshots)
		if err != nil {
			n.cancel(ErrClosed)
			return nil, fmt.Errorf("read the log of %s: %w", cfg.ID, err)
		}
		n.askingProgress.Store(started)
	}
	n.trans = newTransport(p.transport, n.stall.Stalled, n.space, n)
	if err := n.dropUnformedCluster(p); err != nil { // before handshakes read the identity
		n.cancel(ErrClosed)
		return nil, errors.Join(err, n.trans.Close())
	}
	if n.stream != nil {
		n.trans.addressesOf, n.trans.redialWithin = n.addressesOf, cfg.Profile.Heartbeat
		// Called before the first vote or log entry arrives, so that none of another cluster is
		// accepted.
		n.stream.join = n.SetClusterID
		n.stream.bind(func() (id, cluster string) { return cfg.ID, n.ClusterID() })
	}
	p.storage.Start(n.ctx, cfg.Fatal)
	if cfg.wrapLogs != nil {
		p.storage.Logs = cfg.wrapLogs(p.storage.Logs)
	}
	logs, err := raft.NewLogCache(logCacheEntries, n.stall.TimeLogs(truncationLog{p.storage.Logs, n}))
	if err != nil {
		return nil, err
	}
	n.logs = logs
	machine := &fsm{machine: cfg.Machine, applied: n.applied, fatal: cfg.Fatal, growth: newLogGrowth(&cfg)}
	n.raft, err = raft.NewRaft(n.raftConfig(p.logger), machine, logs, n.stall.TimeStable(p.storage.Stable),
		p.storage.Snapshots, n.trans)
	if err != nil {
		n.cancel(ErrClosed)
		return nil, errors.Join(fmt.Errorf("start raft node %s: %w", cfg.ID, err), n.trans.Close())
	}
	n.trans.node.Store(n)
	n.batch = newBatcher(cfg.MaxBatchCommands, cfg.MaxBatchBytes, &n.futures, n.ctx.Done(),
		func(entry []byte) raft.ApplyFuture { return n.raft.Apply(entry, 0) })
	n.batch.committed = cfg.Committed
	n.tasks.Go(func() { n.batch.run(n.ctx) })
	n.tasks.Go(n.followLeader)
	n.tasks.Go(n.superviseLead)
	if machine.growth != nil {
		n.tasks.Go(func() { n.compactBySize(machine.growth) })
	}
	if n.askingProgress.Load() {
		n.tasks.Go(n.askProgress)
	}
	if cfg.ElectionState != nil {
		n.tasks.Go(n.watchElections)
	}
	if n.space != nil {
		n.spaceDone = make(chan struct{})
		go n.watchSpace()
	}
	if n.stream != nil {
		n.stream.disk.Store(newDiskProbe(&cfg))
		n.tasks.Go(n.watchSlowWrites)
	}
	if n.stream != nil && !cfg.NoLeaderWatch {
		n.stream.silent.Store(&n.silence)
		n.tasks.Go(n.watchLeader)
		n.tasks.Go(n.watchSilence)
		n.tasks.Go(n.resolveSplitVotes)
		n.tasks.Go(n.watchLargePackets)
	}
	return n, nil
}

// dropUnformedCluster removes the id of a cluster that this node was about to form when it was
// stopped.
func (n *Node) dropUnformedCluster(p parts) error {
	if !n.identity.Forming {
		return nil
	}
	formed, err := raft.HasExistingState(p.storage.Logs, p.storage.Stable, p.storage.Snapshots)
	if err != nil || formed {
		return err
	}
	return n.identity.cancelForming(n.cfg.DataDir)
}

func (n *Node) raftConfig(logger hclog.Logger) *raft.Config {
	conf := raft.DefaultConfig()
	conf.LocalID = raft.ServerID(n.cfg.ID)
	conf.HeartbeatTimeout = n.cfg.Profile.Heartbeat
	conf.ElectionTimeout = n.cfg.Profile.Election
	conf.LeaderLeaseTimeout = n.cfg.Profile.Lease
	conf.CommitTimeout = n.cfg.Profile.Commit
	conf.SnapshotThreshold = n.cfg.SnapshotThreshold
	conf.SnapshotInterval = n.cfg.SnapshotInterval
	conf.TrailingLogs = n.cfg.TrailingLogs
	conf.ShutdownOnRemove = false // a removed member keeps running, so that it can report that
	conf.NotifyCh = n.notify
	conf.NoLegacyTelemetry = true
	conf.Logger = logger
	return conf
}

// Close hands leadership over if this node leads (within 2 s), waits for Lead to return, and stops.
// It is idempotent.
func (n *Node) Close() error {
	n.close.Do(func() {
		n.handOver()
		n.closed = n.shutdown()
	})
	return n.closed
}

// Stop is Close without handing leadership over, for when the other members stop as well.
func (n *Node) Stop() error {
	n.close.Do(func() { n.closed = n.shutdown() })
	return n.closed
}

func (n *Node) handOver() {
	if n.raft.State() != raft.Leader || len(n.voters()) < 2 || n.stall.Stalled() {
		return
	}
	ctx, cancel := context.WithTimeout(n.ctx, transferTimeout)
	defer cancel()
	if err := n.TransferLeadership(ctx); err != nil {
		n.log.Warn("closing without handing leadership over", "error", err)
		return
	}
	// The successor may need this node's vote, if another member has just restarted.
	ctx, cancel = context.WithTimeout(ctx, n.cfg.Profile.Election)
	defer cancel()
	for id, _, changed := n.view.get(); id == "" || id == n.cfg.ID; id, _, changed = n.view.get() {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// shutdown stops everything, from Lead down to the disk.
func (n *Node) shutdown() error {
	n.cancel(ErrClosed)
	n.futures.drain(drainTimeout)
	down := n.raft.Shutdown()
	_ = n.trans.Close() // first, since raft waits for calls to peers that may not answer
	n.tasks.Wait()      // among them the goroutine that waits for Lead
	ctx, cancel := context.WithTimeout(context.Background(), storage.CloseTimeout)
	defer cancel()
	if err := new(futures).await(ctx, existing(down)); err != nil {
		// Closing the store would wait for the same write that hangs.
		return fmt.Errorf("raft node %s did not stop within %s: %w", n.cfg.ID, storage.CloseTimeout, err)
	}
	n.progress.flush()
	if n.spaceDone != nil {
		select {
		case <-n.spaceDone:
		case <-ctx.Done():
			return fmt.Errorf("%w: %s: a check of its free space has not returned within %s",
				ErrStalled, n.cfg.DataDir, storage.CloseTimeout)
		}
	}
	if n.store == nil {
		return nil
	}
	return n.store.Close()
}

// ID returns the node's name.
func (n *Node) ID() string { return n.cfg.ID }

// Addr returns the address that the others dial.
func (n *Node) Addr() string { return string(n.trans.LocalAddr()) }

// ClusterID returns the cluster that the data directory belongs to; empty while unknown.
func (n *Node) ClusterID() string {
	n.identityMu.Lock()
	defer n.identityMu.Unlock()
	return n.identity.ClusterID
}

// SetFormat records the format of the machine's state in the data directory. From then on a release
// that cannot read it refuses to start.
func (n *Node) SetFormat(format int) error {
	n.identityMu.Lock()
	defer n.identityMu.Unlock()
	return n.identity.setFormat(n.cfg.DataDir, format)
}

// Format returns the format that the data directory has recorded, or 0.
func (n *Node) Format() int {
	n.identityMu.Lock()
	defer n.identityMu.Unlock()
	return n.identity.Format
}

// SetClusterID records the cluster in the data directory, once it is known. ErrForeignDataDir says
// that another one is recorded already: this node must stop.
func (n *Node) SetClusterID(id string) error {
	n.identityMu.Lock()
	defer n.identityMu.Unlock()
	return n.identity.setCluster(n.cfg.DataDir, id)
}

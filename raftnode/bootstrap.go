package raftnode

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	mathrand "math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// promiseTTL is how long a promise binds a node. A failed proposal blocks the nodes that
	// promised for that long.
	promiseTTL = 3 * time.Second
	// proposalTTL is how long a proposer may use the promises it got, counted from before it asked:
	// less than promiseTTL, so that no promise ends before the bootstrap that it allows.
	proposalTTL = 2 * time.Second
	// bootstrapInterval is the time between two rounds, jittered by half.
	bootstrapInterval = 200 * time.Millisecond
)

// Refusals of a promise.
var (
	// ErrPromised means that this node has promised itself to another configuration.
	ErrPromised = errors.New("promised to another bootstrap")
	// ErrBadProposal means that a proposal does not fit this node: another expect count, or it is
	// not among the servers.
	ErrBadProposal = errors.New("bootstrap proposal does not fit this node")
)

// Candidate is a master that might take part in a bootstrap, as gossip shows it.
type Candidate struct {
	ID     string
	Addr   string // Raft address
	Expect int    // how many masters its operator expects; 0 means it never bootstraps
	// Bootstrapped is set if the master belongs to a cluster already.
	Bootstrapped bool
}

// Proposal is a configuration that a node wants to bootstrap.
type Proposal struct {
	Proposer  string
	ClusterID string // of the new cluster
	Expect    int
	Servers   []Server // sorted by id, all voters
}

// key identifies a proposal.
func (p Proposal) key() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s %d", p.Proposer, p.ClusterID, p.Expect)
	for _, s := range p.Servers {
		fmt.Fprintf(&b, " %q=%q", s.ID, s.Addr)
	}
	return b.String()
}

// Promiser asks another master for a promise, which [Bootstrapper.HandlePromise] answers there.
type Promiser interface {
	Promise(ctx context.Context, to Candidate, proposal Proposal) error
}

// BootstrapConfig describes a Bootstrapper. Node, Promiser and List are required.
type BootstrapConfig struct {
	Node   *Node
	Expect int // form a cluster when this many masters are seen; 0: never
	// JoinsOthers reports whether the operator has named other masters to join. With Expect 1 this
	// node then never forms a cluster: a single expected master is there from the start, so it
	// would form a second cluster before it has found the one that it should join. Nil: no others
	// are named.
	JoinsOthers func() bool
	Promiser    Promiser
	// List returns the masters that seem alive; this node may be among them.
	List   func() []Candidate
	Logger *slog.Logger
}

// Bootstrapper forms one cluster of masters that are started together, in any order, with the same
// expect count.
//
// The lowest id among the first Expect masters proposes them as the configuration. It collects a
// promise from each, and a node promises to take part in one configuration at a time. Then it
// bootstraps only itself, and the others get the configuration by replication. So two
// configurations that share a node cannot both become clusters. Two that share none could, but that
// takes at least twice Expect masters.
type Bootstrapper struct {
	cfg       BootstrapConfig
	clusterID string // of the cluster that this node may form

	mu      sync.Mutex
	formed  bool   // this node has bootstrapped a cluster
	promise string // key of the promised configuration
	expires time.Time
	waiting string // why no cluster has been formed yet
}

// NewBootstrapper checks the configuration.
func NewBootstrapper(cfg BootstrapConfig) (*Bootstrapper, error) {
	if cfg.Node == nil || cfg.Promiser == nil || cfg.List == nil {
		return nil, errors.New("bootstrapper: node, promiser and list are required")
	}
	if cfg.Expect < 0 {
		return nil, fmt.Errorf("bootstrap expect count %d is negative", cfg.Expect)
	}
	setDefault(&cfg.Logger, slog.Default())
	return &Bootstrapper{cfg: cfg, clusterID: rand.Text()}, nil
}

// Run returns nil once this node belongs to a cluster, formed by any of its nodes, or when Expect
// is 0; or the cause of ctx.
func (b *Bootstrapper) Run(ctx context.Context) error {
	if b.cfg.Expect == 0 {
		if b.setWaiting(errNoExpect); !b.cfg.Node.HasState() {
			b.cfg.Logger.Info("not a member of a cluster yet", "reason", errNoExpect.Error())
		}
		return nil
	}
	for !b.cfg.Node.HasState() {
		if err := b.round(ctx); err != nil && b.setWaiting(err) {
			b.cfg.Logger.Info("not bootstrapping yet", "reason", err.Error())
		}
		timer := time.NewTimer(bootstrapInterval/2 + mathrand.N(bootstrapInterval))
		select {
		case <-b.cfg.Node.Watch(): // a leader may have added this node
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return context.Cause(ctx)
		}
		timer.Stop()
	}
	return nil
}

var errNoExpect = errors.New("waiting to be added to a cluster: its leader finds this master through gossip, so " +
	"--join must name one of its masters; if that cluster has authentication, this master needs --token; if all of " +
	"its masters have lost their data, --bootstrap-expect 1 forms a new cluster")

// setWaiting records why there is no cluster yet, and reports whether the reason is new.
func (b *Bootstrapper) setWaiting(why error) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	before := b.waiting
	b.waiting = why.Error()
	return b.waiting != before
}

// Waiting returns why this node belongs to no cluster yet; empty if it does.
func (b *Bootstrapper) Waiting() string {
	if b.cfg.Node.HasState() {
		return ""
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.waiting
}

// round tries to form a cluster once. The error says what is missing.
func (b *Bootstrapper) round(ctx context.Context) error {
	chosen, err := b.choose()
	if err != nil {
		return err
	}
	if chosen[0].ID != b.cfg.Node.ID() {
		return fmt.Errorf("waiting for %s, the lowest id, to propose", chosen[0].ID)
	}
	proposal := Proposal{Proposer: b.cfg.Node.ID(), ClusterID: b.clusterID, Expect: b.cfg.Expect}
	for _, c := range chosen {
		proposal.Servers = append(proposal.Servers, Server{ID: c.ID, Addr: c.Addr, Voter: true})
	}
	ctx, cancel := context.WithTimeout(ctx, proposalTTL)
	defer cancel()
	if err := b.collect(ctx, chosen, proposal); err != nil {
		b.withdraw(proposal)
		return err
	}
	return b.bootstrap(ctx, proposal)
}

// withdraw cancels this node's promise to its own proposal, which has failed.
func (b *Bootstrapper) withdraw(proposal Proposal) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.promise == proposal.key() {
		b.promise = ""
	}
}

// errJoins is why a master that could form a cluster of its own does not.
var errJoins = errors.New("--join names other masters: waiting to be added to their cluster; " +
	"the first master of a new cluster is started without --join")

// choose returns the Expect masters with the lowest ids, or why a cluster cannot be formed now.
func (b *Bootstrapper) choose() ([]Candidate, error) {
	if id := b.cfg.Node.ClusterID(); id != "" {
		return nil, fmt.Errorf("bound to cluster %s: waiting to be added to it; "+
			"to use this master elsewhere, empty its --data-dir", id)
	}
	own := Candidate{ID: b.cfg.Node.ID(), Addr: b.cfg.Node.Addr(), Expect: b.cfg.Expect}
	seen := []Candidate{own}
	for _, c := range b.cfg.List() {
		switch {
		case c.ID == own.ID:
		case c.Bootstrapped:
			return nil, fmt.Errorf("%s belongs to a cluster: waiting to be added to it", c.ID)
		case c.Expect == 0:
			// It waits to be added, so it takes no part.
		case c.Expect != own.Expect:
			return nil, fmt.Errorf("%s expects %d masters, this node %d: start them with the same --bootstrap-expect",
				c.ID, c.Expect, own.Expect)
		default:
			seen = append(seen, c)
		}
	}
	if own.Expect == 1 && b.cfg.JoinsOthers != nil && b.cfg.JoinsOthers() {
		return nil, errJoins
	}
	if len(seen) < own.Expect {
		return nil, fmt.Errorf("%d of %d masters seen", len(seen), own.Expect)
	}
	slices.SortFunc(seen, func(x, y Candidate) int { return strings.Compare(x.ID, y.ID) })
	for i := 1; i < len(seen); i++ {
		if seen[i].ID == seen[i-1].ID {
			return nil, fmt.Errorf("two masters have the id %s (at %s and %s)",
				seen[i].ID, seen[i-1].Addr, seen[i].Addr)
		}
	}
	return seen[:own.Expect], nil
}

// collect asks every chosen node, this one first, for its promise.
func (b *Bootstrapper) collect(ctx context.Context, chosen []Candidate, proposal Proposal) error {
	if err := b.HandlePromise(proposal); err != nil {
		return err
	}
	answers := make(chan error, len(chosen))
	for _, c := range chosen[1:] {
		go func() {
			err := b.cfg.Promiser.Promise(ctx, c, proposal)
			if err != nil {
				err = fmt.Errorf("no promise from %s: %w", c.ID, err)
			}
			answers <- err
		}()
	}
	var errs []error
	for range chosen[1:] {
		errs = append(errs, <-answers)
	}
	return errors.Join(errs...)
}

// bootstrap uses the promises, if they are still fresh.
func (b *Bootstrapper) bootstrap(ctx context.Context, proposal Proposal) error {
	if ctx.Err() != nil {
		return fmt.Errorf("the promises took longer than %s", proposalTTL)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.promise != proposal.key() {
		return fmt.Errorf("%w meanwhile", ErrPromised)
	}
	if err := b.cfg.Node.Bootstrap(proposal.ClusterID, proposal.Servers); err != nil {
		return err
	}
	b.formed = true
	b.cfg.Logger.Info("cluster formed", "cluster", proposal.ClusterID, "servers", len(proposal.Servers))
	return nil
}

// HandlePromise answers another master's proposal. Nil is a promise to take part in no other
// proposal for 3 s. A refusal is an ErrPromised, ErrAlreadyBootstrapped or ErrBadProposal.
func (b *Bootstrapper) HandlePromise(proposal Proposal) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if id := b.cfg.Node.ClusterID(); b.cfg.Node.HasState() || id != "" && id != proposal.ClusterID {
		return ErrAlreadyBootstrapped
	}
	if proposal.Expect != b.cfg.Expect || len(proposal.Servers) != b.cfg.Expect {
		return fmt.Errorf("%w: it has %d servers and expects %d, this node expects %d",
			ErrBadProposal, len(proposal.Servers), proposal.Expect, b.cfg.Expect)
	}
	own := Server{ID: b.cfg.Node.ID(), Addr: b.cfg.Node.Addr(), Voter: true}
	if !slices.Contains(proposal.Servers, own) {
		return fmt.Errorf("%w: %s at %s is not among its servers", ErrBadProposal, own.ID, own.Addr)
	}
	key := proposal.key()
	if b.promise != key && b.promise != "" && time.Now().Before(b.expires) {
		return fmt.Errorf("%w: %s", ErrPromised, b.promise)
	}
	// A cluster that does not exist yet has committed nothing that this node could lack.
	if err := b.cfg.Node.endJoining(); err != nil {
		return err
	}
	b.promise, b.expires = key, time.Now().Add(promiseTTL)
	return nil
}

// HandleInvitation answers the leader of a cluster that is about to add this node: see
// [Node.BindCluster]. ErrPromised means that this node may be part of another cluster in a moment.
func (b *Bootstrapper) HandleInvitation(clusterID string) (LogEnd, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.promise != "" && time.Now().Before(b.expires) && !b.cfg.Node.HasState() {
		return LogEnd{}, fmt.Errorf("%w: %s", ErrPromised, b.promise)
	}
	return b.cfg.Node.BindCluster(clusterID)
}

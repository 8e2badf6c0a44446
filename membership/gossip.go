package membership

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/lib/transient"
	"github.com/hashicorp/memberlist"
)

const (
	// Joining is tried again after firstRetry, doubling up to maxRetry, until another member is
	// known.
	firstRetry = 200 * time.Millisecond
	maxRetry   = 5 * time.Second
	// rejoinInterval is the time between two attempts to reach seeds and failed members, by which
	// the halves of a partitioned cluster find each other again: the library drops failed members
	// after half a minute.
	rejoinInterval = 10 * time.Second
	// updatePause is the time between two updates: a new one stops the sending of the last.
	updatePause = 500 * time.Millisecond
)

// ErrClosed means that the member has left or was closed.
var ErrClosed = errors.New("gossip is closed")

// Gossip is this member. Its methods may be called from any goroutine.
type Gossip struct {
	cfg   Config
	log   *slog.Logger
	list  *memberlist.Memberlist
	keys  *memberlist.Keyring
	addr  string // that the others dial
	table *table

	metaMu  sync.Mutex
	meta    Meta
	encoded atomic.Pointer[[]byte]
	updated chan struct{} // capacity 1
	started chan struct{} // closed when list is set

	announceMu sync.Mutex

	seedsMu  sync.Mutex
	seeds    []string
	joinNow  chan struct{} // capacity 1
	joined   chan struct{} // closes when the first other member is known
	joinOnce sync.Once

	leaveMu sync.Mutex
	left    bool
	leaving atomic.Bool
	ctx     context.Context
	cancel  context.CancelFunc
	close   sync.Once
	closed  error
	tasks   sync.WaitGroup
}

// Start makes this process a member. It knows no other member before Join.
func Start(cfg Config) (*Gossip, error) {
	cfg.setDefaults()
	if err := cfg.resolve(); err != nil {
		return nil, err
	}
	encoded, err := cfg.Meta.encode()
	if err != nil {
		return nil, err
	}
	conf := cfg.library()
	g := &Gossip{
		cfg: cfg, log: cfg.Logger, table: newTable(conf.Name), meta: cfg.Meta,
		updated: make(chan struct{}, 1), started: make(chan struct{}), joinNow: make(chan struct{}, 1),
		joined: make(chan struct{}),
	}
	g.encoded.Store(&encoded)
	peers, err := readPeers(cfg.PeersFile)
	if err != nil {
		g.log.Warn("stored member addresses not read", "error", err)
	}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	conf.Delegate, conf.Events, conf.Alive = delegate{g}, g.table, g.table
	conf.DisableTcpPingsForNode = g.probeFailed
	transport, err := listen(conf, g.log)
	if err != nil {
		g.cancel()
		return nil, startError(cfg, err)
	}
	conf.Transport = transport
	if g.list, err = memberlist.Create(conf); err != nil {
		g.cancel()
		return nil, errors.Join(startError(cfg, err), transport.Shutdown())
	}
	g.keys = conf.Keyring
	// It is read only here: the library writes to this node later, when it sends metadata.
	g.addr = g.list.LocalNode().Address()
	close(g.started)
	g.tasks.Go(g.deliver)
	g.tasks.Go(g.joinLoop)
	g.tasks.Go(g.updateLoop)
	if cfg.PeersFile != "" {
		g.tasks.Go(func() {
			g.contact(peers)
			g.table.addFailed(peers) // those that did not answer are tried again from time to time
		})
		g.tasks.Go(func() { g.storePeers(slices.Clone(peers)) })
	}
	return g, nil
}

// inUse is the text by which a used port is recognised: the library does not wrap errors.
const inUse = "address already in use"

func startError(cfg Config, err error) error {
	addr := net.JoinHostPort(cfg.BindAddr, strconv.Itoa(cfg.BindPort))
	if strings.Contains(err.Error(), inUse) {
		return transient.Mark(fmt.Errorf("gossip address %s is in use; "+
			"stop the process that holds it, or choose another --gossip-port", addr))
	}
	err = fmt.Errorf("cannot start gossip on %s: %w", addr, err)
	if strings.Contains(err.Error(), syscall.EADDRNOTAVAIL.Error()) {
		return transient.Mark(err)
	}
	return err
}

// delegate provides this member's metadata to the library.
type delegate struct{ g *Gossip }

func (d delegate) NodeMeta(int) []byte           { return *d.g.encoded.Load() }
func (delegate) GetBroadcasts(int, int) [][]byte { return nil }
func (delegate) LocalState(bool) []byte          { return nil }
func (delegate) MergeRemoteState([]byte, bool)   {}

// SetKeys replaces the keys of gossip. The first one encrypts what this member sends, and all decrypt
// what it receives.
func (g *Gossip) SetKeys(keys [][]byte) error {
	if len(keys) == 0 {
		return nil
	}
	for _, key := range keys {
		if err := g.keys.AddKey(key); err != nil {
			return fmt.Errorf("add a gossip key: %w", err)
		}
	}
	if err := g.keys.UseKey(keys[0]); err != nil {
		return fmt.Errorf("use a gossip key: %w", err)
	}
	for _, old := range g.keys.GetKeys() {
		if !slices.ContainsFunc(keys, func(key []byte) bool { return bytes.Equal(key, old) }) {
			if err := g.keys.RemoveKey(old); err != nil {
				return fmt.Errorf("remove a gossip key: %w", err)
			}
		}
	}
	return nil
}

// Addr returns the gossip address that the others dial, as host:port.
func (g *Gossip) Addr() string { return g.addr }

// Meta returns what this member says about itself.
func (g *Gossip) Meta() Meta {
	g.metaMu.Lock()
	defer g.metaMu.Unlock()
	return g.meta
}

// Members returns all members that seem alive, including this one, in the order of ids.
func (g *Gossip) Members() []Member { return g.table.members() }

// Masters returns the masters among Members.
func (g *Gossip) Masters() []Member {
	return slices.DeleteFunc(g.Members(), func(m Member) bool { return m.Role != RoleMaster })
}

// Watch returns a channel that closes when Members next changes. Take it before asking.
func (g *Gossip) Watch() <-chan struct{} { return g.table.watch() }

// HealthScore returns how many of this member's own probes have failed lately: 0 is healthy, above
// 2 needs attention.
func (g *Gossip) HealthScore() int { return g.list.GetHealthScore() }

// UpdateMeta changes what this member says about itself, except for its id, role, incarnation and
// protocol. The others learn it within about a second. An error means that it would be too long, and
// nothing has changed.
func (g *Gossip) UpdateMeta(change func(*Meta)) error {
	changed, err := g.setMeta(change)
	if changed {
		mailbox.Signal(g.updated)
	}
	return err
}

// setMeta changes the metadata without sending it yet.
func (g *Gossip) setMeta(change func(*Meta)) (changed bool, err error) {
	g.metaMu.Lock()
	defer g.metaMu.Unlock()
	next := g.meta
	change(&next)
	next.ID, next.Role, next.Incarnation, next.Protocol = g.meta.ID, g.meta.Role, g.meta.Incarnation, g.meta.Protocol
	if next == g.meta {
		return false, nil
	}
	encoded, err := next.encode()
	if err != nil {
		return false, err
	}
	g.meta = next
	g.encoded.Store(&encoded)
	return true, nil
}

// updateLoop sends changed metadata.
func (g *Gossip) updateLoop() {
	for {
		select {
		case <-g.updated:
		case <-g.ctx.Done():
			return
		}
		if g.leaving.Load() {
			return // the library ignores updates from now on
		}
		g.announce(time.Nanosecond) // waiting for the others would delay Close
		select {
		case <-time.After(updatePause):
		case <-g.ctx.Done():
			return
		}
	}
}

// announce sends the metadata, and waits up to timeout until it has been sent to enough members.
// Calls are serialised: a second one at the same time would replace the first one's message before
// it has been sent to enough members.
func (g *Gossip) announce(timeout time.Duration) {
	g.announceMu.Lock()
	defer g.announceMu.Unlock()
	if err := g.list.UpdateNode(timeout); err != nil {
		g.log.Debug("metadata not sent to all yet", "error", err)
	}
}

// deliver hands events to the callback.
func (g *Gossip) deliver() {
	for {
		select {
		case <-g.table.wake:
		case <-g.ctx.Done():
			return
		}
		for _, e := range g.table.take() {
			g.log.Debug("gossip event", "event", e.Kind.String(), "member", e.Member.ID, "role",
				e.Member.Role.String(), "address", e.Member.Addr)
			if g.cfg.OnEvent != nil {
				g.cfg.OnEvent(e)
			}
		}
	}
}

// Join sets the seeds, members to contact first, as host:port. It returns at once: they are tried
// in the background until one is reached, and from time to time afterwards. Names are resolved at
// each attempt. A further call replaces the list.
func (g *Gossip) Join(addrs []string) {
	g.seedsMu.Lock()
	g.seeds = append([]string(nil), addrs...)
	g.seedsMu.Unlock()
	mailbox.Signal(g.joinNow)
}

func (g *Gossip) joinLoop() {
	backoff := delay.Backoff{First: firstRetry, Max: maxRetry}
	for {
		others, alive, lost := g.table.peers()
		pause := rejoinInterval
		if others == 0 {
			var err error
			if others, err = g.contact(g.candidates(alive, lost)); others == 0 {
				if pause = backoff.Next(); err != nil && pause == maxRetry {
					g.log.Warn("no other member reached by gossip yet", "error", err)
				}
			}
		} else if candidates := g.candidates(alive, lost); len(candidates) > 0 {
			_, _ = g.contact(candidates[rand.N(len(candidates)):][:1]) // tried again later
		}
		if others > 0 {
			backoff.Reset()
			g.joinOnce.Do(func() { close(g.joined) })
		}
		if !g.pause(pause/2 + rand.N(pause)) {
			return
		}
	}
}

// pause waits for d, for Join, or for the first other member to contact this one. It returns false
// after Close.
func (g *Gossip) pause(d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	var contacted <-chan struct{}
	select {
	case <-g.joined:
	default:
		contacted = g.table.watch()
	}
	select {
	case <-timer.C:
	case <-g.joinNow:
	case <-contacted:
	case <-g.ctx.Done():
		return false
	}
	return g.ctx.Err() == nil
}

// candidates returns the addresses of seeds that do not seem alive, and those of failed members.
func (g *Gossip) candidates(alive map[string]bool, lost []string) []string {
	g.seedsMu.Lock()
	defer g.seedsMu.Unlock()
	var list []string
	for _, seed := range g.seeds {
		if !alive[seed] {
			list = append(list, seed)
		}
	}
	return append(list, lost...)
}

// Contact joins the members at the addresses once, without adding them to the seeds. It returns when
// all have answered or failed.
func (g *Gossip) Contact(addrs []string) { _, _ = g.contact(addrs) } // failures are logged

// contact joins the members at the addresses. It returns how many other members are known then, and
// why some were not reached. An address of this member itself has no effect.
func (g *Gossip) contact(addrs []string) (others int, err error) {
	errs := make([]error, len(addrs))
	var calls sync.WaitGroup
	for i, addr := range addrs {
		calls.Go(func() { // in parallel: a host that is down takes streamTimeout
			if err := g.joinAt(addr); err != nil {
				errs[i] = fmt.Errorf("%s: %w", addr, err)
				g.log.Debug("member not reached", "address", addr, "error", err)
			}
		})
	}
	calls.Wait()
	others, _, _ = g.table.peers()
	return others, errors.Join(errs...)
}

// joinAt joins the members at the IP addresses of one host:port. It resolves the name itself, because the
// library's look-up has no time limit and would delay Close.
func (g *Gossip) joinAt(addr string) error {
	targets := []string{addr}
	if host, port, err := net.SplitHostPort(addr); err == nil {
		ips, err := resolve.Peer(g.ctx, host, resolve.Patient)
		if err != nil {
			return err
		}
		targets = nil
		for _, ip := range ips {
			targets = append(targets, net.JoinHostPort(ip.String(), port))
		}
	}
	_, err := g.list.Join(targets)
	return err
}

// Leave announces that this member leaves, so that the others see Left and not Failed. It takes at
// most timeout; only Close may follow.
func (g *Gossip) Leave(timeout time.Duration) error {
	g.leaveMu.Lock()
	defer g.leaveMu.Unlock()
	if g.left || g.ctx.Err() != nil {
		return ErrClosed
	}
	g.left = true
	g.leaving.Store(true)
	// The library tells the others that a member has left or failed, but not which: the metadata
	// does.
	if _, err := g.setMeta(func(m *Meta) { m.Leaving = true }); err != nil {
		g.log.Debug("leave not announced", "error", err)
	}
	g.announce(timeout / 2)
	if err := g.list.Leave(timeout / 2); err != nil {
		return fmt.Errorf("leave gossip: %w; the others will detect it by their probes", err)
	}
	return nil
}

// Close stops at once: the others will see Failed unless Leave came first. It is idempotent.
func (g *Gossip) Close() error {
	g.close.Do(func() {
		g.cancel()
		g.leaveMu.Lock()
		defer g.leaveMu.Unlock()
		g.closed = g.list.Shutdown()
		g.tasks.Wait()
	})
	return g.closed
}

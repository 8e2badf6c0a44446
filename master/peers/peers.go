package peers

import (
	"sync"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

// Registry holds the open connections of Spark's processes to this master, by the address that each
// process announces. A driver or worker is spoken to over the connection that it opened, so it need
// not be reachable (one-way firewalls).
type Registry struct {
	mu      sync.Mutex
	byAddr  map[wire.Address]*rpcenv.Peer
	relayed map[*rpcenv.Peer]bool // the leader speaks to these through this master
}

// NewRegistry returns an empty Registry.
func NewRegistry() *Registry {
	return &Registry{byAddr: map[wire.Address]*rpcenv.Peer{}, relayed: map[*rpcenv.Peer]bool{}}
}

// Add records the connection on which a process has last sent something.
func (r *Registry) Add(p *rpcenv.Peer) {
	addr := p.Address()
	if addr.IsZero() {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if open(p) { // its last messages may be served after the process has connected again
		r.byAddr[addr] = p
	}
}

// Remove drops a connection that has ended. It reports whether the leader has used it, by
// FindForRelay.
func (r *Registry) Remove(p *rpcenv.Peer) (relayed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	relayed = r.relayed[p]
	delete(r.relayed, p)
	if addr := p.Address(); r.byAddr[addr] == p {
		delete(r.byAddr, addr)
	}
	return relayed
}

// Find returns the open connection of the process at an address.
func (r *Registry) Find(addr wire.Address) (*rpcenv.Peer, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p, ok := r.byAddr[addr]
	return p, ok && open(p)
}

// FindForRelay is Find for a leader on another master, which has to be told when the connection
// ends.
func (r *Registry) FindForRelay(addr wire.Address) (*rpcenv.Peer, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p, ok := r.byAddr[addr]
	if !ok || !open(p) {
		return nil, false
	}
	r.relayed[p] = true
	return p, true
}

func open(p *rpcenv.Peer) bool { return !delay.Closed(p.Done()) }

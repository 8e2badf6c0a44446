package membership

import (
	"fmt"
	"net"

	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/fxamacker/cbor/v2"
	"github.com/hashicorp/memberlist"
)

// The library does not export which members it suspects: there is no callback and no state. But it
// calls DisableTcpPingsForNode with the name of a member in exactly one place: when that member has
// not answered a probe, before others are asked to probe it. So this member learns at once which
// one did not answer, and tells the masters, in one packet to each. It may have been a single lost
// packet, so a master that gets the message asks the member itself.

// missed is the message that a member has not answered the sender's probe. A key is never reused.
type missed struct {
	Kind uint8  `cbor:"1,keyasint"` // missedKind; others may be added in later releases
	Name string `cbor:"2,keyasint"` // the library's name of the member's incarnation
}

const (
	missedKind = 1
	// maxMissed bounds a message, in bytes, and maxSuspected the events that wait to be delivered.
	maxMissed    = 512
	maxSuspected = 1024
)

func decodeMissed(data []byte) (name string, err error) {
	if len(data) > maxMissed {
		return "", fmt.Errorf("%w: a message of %d bytes", ErrMeta, len(data))
	}
	var m missed
	if err := metaDecoding.Unmarshal(data, &m); err != nil {
		return "", fmt.Errorf("%w: %w", ErrMeta, err)
	}
	if m.Kind != missedKind {
		return "", fmt.Errorf("%w: a message of kind %d", ErrMeta, m.Kind)
	}
	return m.Name, nil
}

// probeFailed implements memberlist's DisableTcpPingsForNode: the library should always try TCP,
// too.
func (g *Gossip) probeFailed(name string) (disable bool) {
	select {
	case <-g.started:
	default:
		return false
	}
	g.table.suspect(name)
	data, err := cbor.Marshal(missed{Kind: missedKind, Name: name})
	if err != nil {
		return false // cannot happen: a name is a string
	}
	for master, addr := range g.table.masterAddrs() {
		if master != name {
			// The packet may be lost: the next probe comes soon.
			_ = g.list.SendToAddress(memberlist.Address{Addr: addr, Name: master}, data)
		}
	}
	return false
}

// NotifyMsg implements memberlist.Delegate: a member has not answered another one's probe.
func (d delegate) NotifyMsg(data []byte) {
	if name, err := decodeMissed(data); err == nil {
		d.g.table.suspect(name)
	}
}

// suspect queues a Suspected event for a member.
func (t *table) suspect(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	m, known := t.alive[name]
	if newest, ok := t.newest(m.ID); !known || name == t.self || !ok || newest != m || len(t.queue) >= maxSuspected {
		return
	}
	t.queue = append(t.queue, Event{Suspected, m})
	mailbox.Signal(t.wake)
}

// masterAddrs returns the addresses of the other masters, by the library's names.
func (t *table) masterAddrs() map[string]string {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := map[string]string{}
	for name, m := range t.alive {
		if _, _, err := net.SplitHostPort(m.Addr); m.Role == RoleMaster && name != t.self && err == nil {
			out[name] = m.Addr
		}
	}
	return out
}

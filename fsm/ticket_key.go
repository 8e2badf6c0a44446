package fsm

// SetTicketKey sets the secret by which masters sign the tickets of their proxy (package
// master/web/proxy), so that each accepts the tickets of all. It is set once. Secrets of programs follow
// from it, see access.Secrets.
type SetTicketKey struct {
	Key []byte `cbor:"1,keyasint"`
}

// TicketKeySet is the result of SetTicketKey: the key in force, which may have been set before.
type TicketKeySet struct {
	Key []byte `cbor:"1,keyasint"`
}

// Lengths of a ticket key, in bytes.
const (
	minTicketKey = 16
	maxTicketKey = 64
)

func (c *SetTicketKey) apply(t *txn) (any, *Refusal) {
	if n := len(c.Key); n < minTicketKey || n > maxTicketKey {
		return nil, refuse(CodeInvalid, "a ticket key has %d to %d bytes, not %d", minTicketKey, maxTicketKey, n)
	}
	if t.counters.TicketKey == nil {
		t.counters.TicketKey = c.Key
	}
	return TicketKeySet{t.counters.TicketKey}, nil
}

// TicketKey returns the secret set by SetTicketKey; nil until it is set. It must not be shown.
func (s *State) TicketKey() []byte { return s.counters.TicketKey }

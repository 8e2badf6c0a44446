package fsm

import (
	"errors"
	"slices"
)

// A client that gets no response sends its request again, perhaps to another master, and with the
// same idempotency key. Each copy is an attempt. The state records what the attempts at a request
// have done, in the log entry that does it, so no failure can separate the two.

// Attempt identifies one attempt at a request that has an idempotency key.
type Attempt struct {
	Key string `cbor:"1,keyasint"` // the same for all attempts at a request
	ID  string `cbor:"2,keyasint"` // of this attempt
	// At is the time of the attempt, and Expires when the request is forgotten, in ms since the epoch.
	At      int64 `cbor:"3,keyasint"`
	Expires int64 `cbor:"4,keyasint"`
	// Request identifies the content of the request. Reply is the response for later attempts; it is
	// empty while that is unknown. Both are opaque.
	Request []byte `cbor:"5,keyasint,omitempty"`
	Reply   []byte `cbor:"6,keyasint,omitempty"`
}

// KeyedRequest is what the attempts at one request have done.
type KeyedRequest struct {
	// Attempt is the one that has stored the reply, or else the first that had an effect.
	Attempt Attempt       `cbor:"1,keyasint"`
	Steps   []requestStep `cbor:"2,keyasint,omitempty"`
}

// requestStep is a command that a request has applied. A request has at most one of each type.
type requestStep struct {
	Command uint16 `cbor:"1,keyasint"`
	Result  []byte `cbor:"2,keyasint,omitempty"`
}

const (
	// maxKeyedBytes limits the memory for keyed requests. Beyond it, the one that expires first is
	// dropped.
	maxKeyedBytes = 16 << 20
	// keyedOverhead is counted for each of them, besides its content.
	keyedOverhead = 512
)

// refusalRepeated means that another attempt has stored the reply to the request.
const refusalRepeated = "request-repeated"

func (r *KeyedRequest) size() int {
	a := &r.Attempt
	n := keyedOverhead + len(a.Key) + len(a.ID) + len(a.Request) + len(a.Reply)
	for _, step := range r.Steps {
		n += len(step.Result)
	}
	return n
}

func (r *KeyedRequest) expiryKey() []byte {
	return append(seqKey(uint64(max(r.Attempt.Expires, 0))), r.Attempt.Key...)
}

type keyedRequests struct {
	byKey, byExpiry tree[*KeyedRequest]
	bytes           int
}

type keyedRequestsEdit struct {
	byKey, byExpiry edit[*KeyedRequest]
	bytes           int
}

func newKeyedRequests() keyedRequests {
	return keyedRequests{byKey: newTree[*KeyedRequest](), byExpiry: newTree[*KeyedRequest]()}
}

func (k keyedRequests) begin() keyedRequestsEdit {
	return keyedRequestsEdit{byKey: editOf(k.byKey), byExpiry: editOf(k.byExpiry), bytes: k.bytes}
}

func (e *keyedRequestsEdit) commit() keyedRequests {
	return keyedRequests{byKey: e.byKey.commit(), byExpiry: e.byExpiry.commit(), bytes: e.bytes}
}

func (e *keyedRequestsEdit) put(r *KeyedRequest) {
	if old, ok := e.byKey.Get([]byte(r.Attempt.Key)); ok {
		e.drop(old)
	}
	e.byKey.Insert([]byte(r.Attempt.Key), r)
	e.byExpiry.Insert(r.expiryKey(), r)
	e.bytes += r.size()
}

func (e *keyedRequestsEdit) drop(r *KeyedRequest) {
	e.byKey.Delete([]byte(r.Attempt.Key))
	e.byExpiry.Delete(r.expiryKey())
	e.bytes -= r.size()
}

// trim drops the requests that have expired, or that exceed maxKeyedBytes.
func (e *keyedRequestsEdit) trim(now int64) {
	for {
		_, r, ok := e.byExpiry.sorted().first()
		if !ok || r.Attempt.Expires > now && e.bytes <= maxKeyedBytes {
			return
		}
		e.drop(r)
	}
}

var errKeyedRequest = errors.New("duplicate keyed request")

func (e *keyedRequestsEdit) restore(r *KeyedRequest) error {
	if _, twice := e.byKey.Get([]byte(r.Attempt.Key)); twice {
		return errKeyedRequest
	}
	e.put(r)
	return nil
}

// KeyedRequest returns the request with an Attempt.Key, unless it has expired at a time.
func (s *State) KeyedRequest(key string, now int64) (*KeyedRequest, bool) {
	r, ok := s.keyed.byKey.Get([]byte(key))
	if !ok || r.Attempt.Expires <= now {
		return nil, false
	}
	return r, true
}

// applyAttempt applies a command of an attempt, unless another attempt has. It then returns the
// earlier result, or a refusal if there is a reply to return instead.
func (t *txn) applyAttempt(c Command, a *Attempt) []byte {
	if a == nil {
		result, _ := t.apply(c)
		return result
	}
	r, refusal := t.keyedRequest(a)
	if refusal != nil {
		return encodeResult(nil, refusal)
	}
	number := numberOf(c)
	if i := slices.IndexFunc(r.Steps, func(s requestStep) bool { return s.Command == number }); i >= 0 {
		return r.Steps[i].Result
	}
	result, accepted := t.apply(c)
	if accepted { // a refused command has no effect, and may succeed later
		r.Steps = append(slices.Clip(r.Steps), requestStep{Command: number, Result: result})
		t.putKeyedRequest(r, a)
	}
	return result
}

// keyedRequest returns a copy of the record of an attempt's request, or a new one.
func (t *txn) keyedRequest(a *Attempt) (KeyedRequest, *Refusal) {
	r, ok := t.keyed.byKey.Get([]byte(a.Key))
	switch {
	case !ok || r.Attempt.Expires <= a.At:
		return KeyedRequest{Attempt: *a}, nil
	case len(r.Attempt.Reply) > 0 && r.Attempt.ID != a.ID:
		return KeyedRequest{}, &Refusal{CodeRequestExpired, refusalRepeated}
	}
	return *r, nil
}

func (t *txn) putKeyedRequest(r KeyedRequest, a *Attempt) {
	if len(a.Reply) > 0 {
		r.Attempt = *a
	}
	t.keyed.put(&r)
	t.keyed.trim(a.At)
}

// RecordReply stores the reply of an attempt. It is refused with CodeRequestExpired if another
// attempt has stored one.
type RecordReply struct {
	Attempt Attempt `cbor:"1,keyasint"`
}

func (c *RecordReply) apply(t *txn) (any, *Refusal) {
	r, refusal := t.keyedRequest(&c.Attempt)
	if refusal == nil {
		t.putKeyedRequest(r, &c.Attempt)
	}
	return nil, refusal
}

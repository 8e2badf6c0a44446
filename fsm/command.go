package fsm

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/firesteel/firesteel/fsm/history"
)

const (
	// flagIgnorable marks a command that a release that does not know its number skips.
	flagIgnorable = 0x80
	// flagSince marks a command with a request count behind the request id, see Request.Since.
	flagSince = 0x01
	// flagOrigin marks a command with an origin behind that: its length (2 bytes, big-endian) and
	// CBOR.
	flagOrigin = 0x02
	// 0x04 and 0x08 are in legacy.go.

	// flagAttempt marks a command with an Attempt behind the origin: its length (4 bytes, big-endian)
	// and CBOR. It needs the format of RecordReply.
	flagAttempt = 0x10
)

// Command is one change of the state. The table in format.go has all of them.
type Command interface {
	// apply carries the command out. After a refusal the state is as it was.
	apply(t *txn) (result any, refusal *Refusal)
}

// IDPattern is how ids are made: Prefix, a number padded to Width, Suffix. Times in the pattern are
// filled in already.
type IDPattern struct {
	Prefix string `cbor:"1,keyasint"`
	Width  int    `cbor:"2,keyasint,omitempty"`
	Suffix string `cbor:"3,keyasint,omitempty"`
	Modulo uint64 `cbor:"4,keyasint,omitempty"` // spark.deploy.appNumberModulo; 0 = none
	Exact  string `cbor:"5,keyasint,omitempty"` // spark.master.useAppNameAsAppId.enabled: the whole id
}

var (
	// ErrMalformed is returned for a command, result or snapshot that cannot be decoded.
	ErrMalformed = errors.New("fsm: malformed bytes")
	// ErrUnknownCommand is returned for a command of a newer release.
	ErrUnknownCommand = errors.New(
		"fsm: unknown command; this master is older than the leader that wrote the log: upgrade it")
)

const (
	headerSize = 4 // number of the command (2 bytes, big-endian), flags, length of the request id
	sinceSize  = 8 // big-endian
)

// MaxCommand is the maximum size of a command in bytes. A longer one is refused with CodeInvalid,
// so that every record fits into a snapshot.
const MaxCommand = 32 << 20

// MaxRequestID is the longest request id, in bytes.
const MaxRequestID = 255

// Encode returns the command's form in the log. A second command with the same requestID (at most
// MaxRequestID bytes) changes nothing and returns the result of the first; with an empty one
// nothing is remembered.
func Encode(c Command, requestID string) []byte { return Request{ID: requestID}.Encode(c) }

// Request is what the log has about the request that led to a command.
type Request struct {
	ID string // see Encode
	// Since is the State.RequestCount of the receiving master when the request arrived, if Dated is
	// set: the request may be held and retried for some time. If the results of so many later
	// requests have been dropped that this one may be among them, it is refused with
	// CodeRequestExpired, so that it never runs twice.
	Since uint64
	Dated bool
	// Origin says who asked for the command; nil if no client did.
	Origin *history.Origin
	// Attempt is set if the client's request has an idempotency key. It needs the format of RecordReply.
	Attempt *Attempt
}

// Encode is the function Encode for a request.
func (r Request) Encode(c Command) []byte {
	if len(r.ID) > MaxRequestID {
		r.ID = r.ID[:MaxRequestID]
	}
	var flags byte
	if r.Dated {
		flags |= flagSince
	}
	var origin []byte
	if r.Origin != nil {
		flags |= flagOrigin
		origin = marshal(r.Origin.Bounded())
	}
	var attempt []byte
	if r.Attempt != nil {
		flags |= flagAttempt
		attempt = marshal(r.Attempt)
	}
	body := marshal(c)
	out := make([]byte, 0, headerSize+len(r.ID)+sinceSize+2+len(origin)+4+len(attempt)+len(body))
	out = binary.BigEndian.AppendUint16(out, numberOf(c))
	out = append(out, flags, byte(len(r.ID)))
	out = append(out, r.ID...)
	if r.Dated {
		out = binary.BigEndian.AppendUint64(out, r.Since)
	}
	if r.Origin != nil {
		out = binary.BigEndian.AppendUint16(out, uint16(len(origin)))
		out = append(out, origin...)
	}
	if r.Attempt != nil {
		out = binary.BigEndian.AppendUint32(out, uint32(len(attempt)))
		out = append(out, attempt...)
	}
	return append(out, body...)
}

// decoded is a command as read from the log. cmd is nil for an unknown one that may be skipped.
type decoded struct {
	Request
	cmd   Command
	marks byte // flagLegacy and flagNoHistory
}

// decode reads a command in the given format.
func decode(b []byte, format int) (decoded, error) {
	if len(b) < headerSize || len(b) < headerSize+int(b[3]) {
		return decoded{}, fmt.Errorf("%w: a command of %d bytes", ErrMalformed, len(b))
	}
	number, flags := binary.BigEndian.Uint16(b), b[2]
	d := decoded{Request: Request{ID: string(b[headerSize : headerSize+int(b[3])])}}
	d.marks = flags & (flagLegacy | flagNoHistory)
	body := b[headerSize+int(b[3]):]
	if d.Dated = flags&flagSince != 0; d.Dated {
		if len(body) < sinceSize {
			return decoded{}, fmt.Errorf("%w: a command of %d bytes", ErrMalformed, len(b))
		}
		d.Since, body = binary.BigEndian.Uint64(body), body[sinceSize:]
	}
	if flags&flagOrigin != 0 {
		if len(body) < 2 || len(body) < 2+int(binary.BigEndian.Uint16(body)) {
			return decoded{}, fmt.Errorf("%w: a command of %d bytes", ErrMalformed, len(b))
		}
		var o history.Origin
		end := 2 + int(binary.BigEndian.Uint16(body))
		if err := unmarshal(body[2:end], &o); err != nil {
			return decoded{}, fmt.Errorf("%w: %w", ErrMalformed, err)
		}
		d.Origin, body = withoutLaterKeys(o.Bounded(), format), body[end:]
	}
	if flags&flagAttempt != 0 {
		var err error
		if d.Attempt, body, err = decodeAttempt(body, format); err != nil {
			return decoded{}, err
		}
	}
	c, ok := known.commands[number]
	switch {
	case (!ok || c.since > format) && flags&flagIgnorable != 0:
		return d, nil
	case !ok:
		return decoded{}, fmt.Errorf("%w (number %d)", ErrUnknownCommand, number)
	case c.since > format:
		return decoded{}, fmt.Errorf("%w (number %d)", ErrNotInForce, number)
	}
	d.cmd = c.empty()
	if err := unmarshal(body, d.cmd); err != nil {
		return decoded{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	d.cmd = withoutLaterKeys(d.cmd, format)
	return d, nil
}

// decodeAttempt reads the attempt at the start of b.
func decodeAttempt(b []byte, format int) (a *Attempt, rest []byte, err error) {
	if format < known.commands[numberOf(&RecordReply{})].since {
		return nil, nil, fmt.Errorf("%w (it has an idempotency key)", ErrNotInForce)
	}
	if len(b) < 4 || uint64(len(b)-4) < uint64(binary.BigEndian.Uint32(b)) {
		return nil, nil, fmt.Errorf("%w: an idempotency key is cut short", ErrMalformed)
	}
	a, end := new(Attempt), 4+int(binary.BigEndian.Uint32(b))
	if err := unmarshal(b[4:end], a); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return a, b[end:], nil
}

// Check returns why Apply could not carry out a command. Since such a command stops every master,
// commands from other masters are checked before they are written to the log. ErrNotInForce means
// that it may be accepted later.
func (s *State) Check(b []byte) error {
	if len(b) > MaxCommand {
		return fmt.Errorf("%w: a command of %d bytes, of which at most %d are taken", ErrMalformed, len(b), MaxCommand)
	}
	d, err := decode(b, s.counters.Format)
	if d.marks != 0 {
		return fmt.Errorf("%w: a new command is marked as written by an early version", ErrMalformed)
	}
	switch c := d.cmd.(type) {
	case nil:
		return cmp.Or(err, ErrUnknownCommand)
	case *RaiseFormat:
		return checkNewest(c.To)
	case *FinishUpgrade:
		return checkNewest(c.To)
	case *SetCluster:
		return checkNewest(c.Format)
	}
	return nil
}

package history

import "fmt"

// Failover is a change of the leader. What ran went on; nothing new could start for a while.
type Failover struct {
	Term uint64 `cbor:"1,keyasint" json:"term"`                     // of the new leader
	From string `cbor:"2,keyasint,omitempty" json:"from,omitempty"` // the old leader; empty if there was none
	To   string `cbor:"3,keyasint" json:"to"`
	// LastContact is when the new leader last heard from the old one, by the new leader's clock; 0
	// if it never did. Ready is when the new leader began to accept commands.
	LastContact int64 `cbor:"4,keyasint,omitempty" json:"lastContact,omitempty"`
	Ready       int64 `cbor:"5,keyasint" json:"ready"`
	// DurationUS is the time between the two in microseconds, by a monotonic clock; 0 if it is not
	// known.
	DurationUS int64 `cbor:"6,keyasint,omitempty" json:"durationMicros,omitempty"`
	Cause      Cause `cbor:"7,keyasint,omitempty" json:"cause"`
	// Reason is the evidence for the cause, for people.
	Reason string `cbor:"8,keyasint,omitempty" json:"reason,omitempty"`
}

func (f Failover) textSize() int { return len(f.From) + len(f.To) + len(f.Reason) }

// Text says why the leader changed, and how long that took, for people.
func (f *Failover) Text() string {
	text := f.Cause.describe(f.From)
	if f.Reason != "" {
		text += ": " + f.Reason
	}
	if f.DurationUS > 0 {
		text += fmt.Sprintf("; nothing new could start for %.0f ms", float64(f.DurationUS)/1000)
	}
	return text
}

// Cause is why a leader lost the leadership.
type Cause uint8

// The numbers are in the log and in snapshots.
const (
	// CauseUnknown: the new leader does not know.
	CauseUnknown Cause = 0
	// ProcessEnded: its process ended without a handover: it was killed, it crashed, or its machine
	// was restarted.
	ProcessEnded Cause = 1
	// Frozen: its host accepts connections, and its process does not answer.
	Frozen Cause = 2
	// Unreachable: its host does not answer: it is off, or cut off.
	Unreachable Cause = 3
	// Silent: its process runs, and the others did not hear it for too long: it was cut off for a
	// while, its disk hung, or it got no processor time.
	Silent Cause = 4
	// HandedOver: it gave the leadership away, because it was stopped in good order, an operator
	// asked for it, or its disk was full.
	HandedOver Cause = 5
	// FirstLeader: the masters have started, and none led before.
	FirstLeader Cause = 6
)

var causeNames = [...]string{"UNKNOWN", "PROCESS_ENDED", "FROZEN", "UNREACHABLE", "SILENT", "HANDED_OVER",
	"FIRST_LEADER"}

// String returns the cause's name in the HTTP and gRPC interfaces.
func (c Cause) String() string {
	if int(c) < len(causeNames) {
		return causeNames[c]
	}
	return fmt.Sprintf("CAUSE_%d", uint8(c))
}

// describe says what happened to the old leader.
func (c Cause) describe(from string) string {
	switch c {
	case ProcessEnded:
		return "the process of " + from + " ended"
	case Frozen:
		return from + " was frozen"
	case Unreachable:
		return from + " cannot be reached"
	case Silent:
		return from + " was silent"
	case HandedOver:
		return from + " handed the leadership over"
	case FirstLeader:
		return "the masters started"
	case CauseUnknown:
	}
	return "it is not known why " + from + " leads no more"
}

// MarshalText implements encoding.TextMarshaler, for JSON.
func (c Cause) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (c *Cause) UnmarshalText(b []byte) error {
	for i, name := range causeNames {
		if name == string(b) {
			*c = Cause(i)
			return nil
		}
	}
	return fmt.Errorf("no cause of a change of the leader is called %q", b)
}

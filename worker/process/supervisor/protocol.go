package supervisor

import (
	"errors"
	"io/fs"
	"syscall"

	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/process/reaper"
	"github.com/fxamacker/cbor/v2"
)

const (
	// version is the protocol version of this binary. Raise it with every addition that agents rely on.
	version = 3
	// minVersion is the version of the oldest supervisor under which this binary can be an agent.
	minVersion = 3
)

// AgentName is the agent's argv[0] and process name.
const AgentName = "firesteel-agent"

// agentSocket is the agent's file descriptor of the socket pair.
const agentSocket = 3

// kind is the type of a message. Numbers are permanent.
type kind int

// Messages from the agent. One with an ID is a request, and gets a kindReply with that ID.
const (
	kindTakeOver   kind = 1  // replied to after a kindEntry or kindChild for everything that is held
	kindOpenReaper kind = 2  // Key is the incarnation, Value the directory of records; the reply's Key is a tag
	kindReady      kind = 3  // Value is the greeting for the listener with this Key, Number the drain signal
	kindPut        kind = 4  // replaces Value and files of Key
	kindDelete     kind = 5  // removes Key and the keys below it; their processes are killed
	kindStart      kind = 6  // the files are stdout, stderr, the control group if any, and those to hold
	kindTerminate  kind = 7  // Number is the grace period in nanoseconds
	kindRenew      kind = 8  // Number is the end of the lease, a reaper.Instant
	kindPing       kind = 9  // does nothing
	kindReload     kind = 10 // has the effect of the reload signal, unless a reload is in progress
	kindExiting    kind = 11 // the worker exits with this agent
	kindFailed     kind = 12 // Failure is why this agent is about to exit
	kindDrained    kind = 13 // the Drain event has been carried out
	kindReaper     kind = 14 // starts the reaper, which otherwise starts with the first kindStart
	kindPort       kind = 15 // the file is a listening socket, which is shut down when this agent has exited
)

// Messages from the supervisor.
const (
	kindHello  kind = 101 // the first message
	kindReply  kind = 102
	kindEntry  kind = 103 // Value and files of Key
	kindChild  kind = 104 // Value and files of the process with this Key; Number is its pid
	kindExited kind = 105 // Number is the exit code of the process with this Key
	kindEvent  kind = 106 // Number is an EventType
)

// message is what supervisor and agent exchange, as CBOR. Unknown fields are ignored.
type message struct {
	Kind     kind      `cbor:"1,keyasint"`
	ID       uint64    `cbor:"2,keyasint,omitempty"`
	Key      string    `cbor:"3,keyasint,omitempty"`
	Value    []byte    `cbor:"4,keyasint,omitempty"`
	Number   int64     `cbor:"5,keyasint,omitempty"`
	Failure  *failure  `cbor:"6,keyasint,omitempty"`
	Hello    *Hello    `cbor:"7,keyasint,omitempty"`
	Command  *command  `cbor:"8,keyasint,omitempty"`
	Settings []byte    `cbor:"9,keyasint,omitempty"`  // of kindReady, see Hello
	Farewell *Farewell `cbor:"10,keyasint,omitempty"` // of kindReady

	files []int // descriptors that travel with it; the receiver owns its copies
}

// Farewell is how the reaper announces the worker's death; see reaper.Reaper.SetFarewell.
type Farewell struct {
	Address string `cbor:"1,keyasint"`
	Text    []byte `cbor:"2,keyasint"`
}

// Reason is why an agent was started.
type Reason int

// Reasons for starting an agent.
const (
	First      Reason = 1
	Reloaded   Reason = 2
	Crashed    Reason = 3
	RolledBack Reason = 4 // the installed binary failed after it had taken over
)

// String returns the reason for logs.
func (r Reason) String() string {
	return map[Reason]string{First: "first", Reloaded: "reloaded", Crashed: "crashed", RolledBack: "rolled-back"}[r]
}

// Hello is what a supervisor tells each agent first.
type Hello struct {
	Version    int      `cbor:"1,keyasint"`
	PID        int      `cbor:"2,keyasint"` // of the supervisor
	Args       []string `cbor:"3,keyasint"` // the worker's command line, which may contain a token
	Data       []byte   `cbor:"4,keyasint"` // see Config
	Generation uint32   `cbor:"5,keyasint"` // 1 for the first agent, and higher for each later one
	Reason     Reason   `cbor:"6,keyasint"`
	Detail     string   `cbor:"7,keyasint"` // how the previous agent failed, if it did
	// Settings are those with which an agent of the same binary has last become ready; nil for the first
	// agent and for that of a reload.
	Settings []byte `cbor:"8,keyasint,omitempty"`
}

// command is a process to start.
type command struct {
	Path       string              `cbor:"1,keyasint"`
	Args       []string            `cbor:"2,keyasint"`
	Env        []string            `cbor:"3,keyasint"`
	Dir        string              `cbor:"4,keyasint"`
	Credential *syscall.Credential `cbor:"5,keyasint"`
	Cgroup     bool                `cbor:"6,keyasint"`
	Supervised bool                `cbor:"7,keyasint"`           // it is killed when the lease expires
	Namespace  bool                `cbor:"8,keyasint,omitempty"` // the last file is its mount namespace
	// EnterCgroups and LeaveCgroups are those of process.Cgroups.
	EnterCgroups []string `cbor:"20,keyasint,omitempty"`
	LeaveCgroups []string `cbor:"21,keyasint,omitempty"`

	Extension reaper.Extension `cbor:"22,keyasint,omitzero"`
}

// failure is an error, with the parts by which an agent decides whose fault it is.
type failure struct {
	Text         string `cbor:"1,keyasint"`
	Op           string `cbor:"2,keyasint,omitempty"`
	Errno        uint32 `cbor:"3,keyasint,omitempty"`
	LeaseExpired bool   `cbor:"4,keyasint,omitempty"`
}

func failureOf(err error) *failure {
	if err == nil {
		return nil
	}
	f := &failure{Text: err.Error(), LeaseExpired: errors.Is(err, process.ErrLeaseExpired)}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		f.Errno = uint32(errno)
	}
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		f.Op = path.Op
	}
	return f
}

func (f *failure) Error() string { return f.Text }

func (f *failure) Unwrap() error {
	switch {
	case f.LeaseExpired:
		return process.ErrLeaseExpired
	case f.Errno != 0:
		return &fs.PathError{Op: f.Op, Err: syscall.Errno(f.Errno)}
	}
	return nil
}

// Command lines and environments need not be UTF-8. The options are valid, so there are no errors.
var (
	encoding, _ = cbor.EncOptions{Time: cbor.TimeRFC3339Nano}.EncMode()
	decoding, _ = cbor.DecOptions{UTF8: cbor.UTF8DecodeInvalid, MaxArrayElements: 1 << 20}.DecMode()
)

// Encode returns v in the format of stored values. It panics for a type that cannot be encoded, such as a
// channel.
func Encode(v any) []byte {
	raw, err := encoding.Marshal(v)
	if err != nil {
		panic(err)
	}
	return raw
}

// Decode reads the result of Encode into v. Fields that v does not have are ignored.
func Decode(raw []byte, v any) error { return decoding.Unmarshal(raw, v) }

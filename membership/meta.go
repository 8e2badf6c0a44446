package membership

import (
	"errors"
	"fmt"

	"github.com/fxamacker/cbor/v2"
	"github.com/hashicorp/memberlist"
)

// ProtocolVersion is the version of gossip and of the services that members announce there.
const ProtocolVersion = 1

// MaxMeta bounds an encoded Meta, in bytes.
const MaxMeta = memberlist.MetaMaxSize

// ErrMeta means that a member's metadata is too long or cannot be read.
var ErrMeta = errors.New("bad member metadata")

// Role is what a member does.
type Role uint8

// The roles. A number is never reused.
const (
	RoleMaster Role = 1
	RoleWorker Role = 2
)

// String returns master or worker.
func (r Role) String() string {
	switch r {
	case RoleMaster:
		return "master"
	case RoleWorker:
		return "worker"
	}
	return fmt.Sprintf("role %d", uint8(r))
}

// Meta is what a member announces about itself. A key is never reused, and a release skips keys
// that it does not know. A port is 0 if the member has no such service.
type Meta struct {
	Role      Role   `cbor:"1,keyasint"`
	ID        string `cbor:"2,keyasint"`           // the same in every incarnation
	ClusterID string `cbor:"3,keyasint,omitempty"` // empty until it belongs to a cluster
	Host      string `cbor:"4,keyasint,omitempty"` // name or address under which its services are dialled
	SparkPort uint16 `cbor:"5,keyasint,omitempty"`
	RESTPort  uint16 `cbor:"6,keyasint,omitempty"`
	WebUIPort uint16 `cbor:"7,keyasint,omitempty"`
	RPCPort   uint16 `cbor:"8,keyasint,omitempty"`
	RaftAddr  string `cbor:"9,keyasint,omitempty"`  // host:port, masters only
	Expect    uint16 `cbor:"10,keyasint,omitempty"` // how many masters its operator expects, masters only
	// Bootstrapped is set if a master has a Raft log already.
	Bootstrapped bool `cbor:"11,keyasint,omitempty"`
	// Incarnation grows with each start of the member. If it is 0, Start sets it to the present
	// time (Unix nanoseconds).
	Incarnation uint64 `cbor:"12,keyasint"`
	Protocol    uint8  `cbor:"13,keyasint"` // Start sets it to ProtocolVersion
	Leaving     bool   `cbor:"14,keyasint,omitempty"`
	// Version is the member's release, and Format the newest format of the state that it reads
	// (masters only).
	Version string `cbor:"15,keyasint,omitempty"`
	Format  uint16 `cbor:"16,keyasint,omitempty"`
	// Hostname is a name of the member's machine that outlasts a change of its IP address (masters
	// only). It is omitted if the metadata would be too long.
	Hostname string `cbor:"17,keyasint,omitempty"`
	// ConnectPort is the port of a master's Spark Connect gateway. Versions before 0.8.0 do not announce it.
	ConnectPort uint16 `cbor:"18,keyasint,omitempty"`
	// Settings is a digest of a master's effective settings at a revision of the stored ones.
	Settings         string `cbor:"19,keyasint,omitempty"`
	SettingsRevision uint64 `cbor:"20,keyasint,omitempty"`
}

var metaDecoding = func() cbor.DecMode {
	mode, err := cbor.DecOptions{
		DupMapKey: cbor.DupMapKeyEnforcedAPF, MaxNestedLevels: 4, MaxArrayElements: 16, MaxMapPairs: 64,
		IndefLength: cbor.IndefLengthForbidden,
	}.DecMode()
	if err != nil {
		panic(err) // the options are constant
	}
	return mode
}()

// encode returns the bytes that are sent by gossip.
func (m Meta) encode() ([]byte, error) {
	if m.ID == "" || (m.Role != RoleMaster && m.Role != RoleWorker) {
		return nil, fmt.Errorf("%w: a member needs an id and a role", ErrMeta)
	}
	data, err := cbor.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMeta, err)
	}
	if len(data) > MaxMeta && m.Hostname != "" {
		m.Hostname = ""
		return m.encode()
	}
	if len(data) > MaxMeta {
		return nil, fmt.Errorf("%w: %d bytes, at most %d fit: shorten the id, host or addresses",
			ErrMeta, len(data), MaxMeta)
	}
	return data, nil
}

// decodeMeta decodes the metadata of another member.
func decodeMeta(data []byte) (Meta, error) {
	var m Meta
	if len(data) > MaxMeta {
		return m, fmt.Errorf("%w: %d bytes", ErrMeta, len(data))
	}
	if err := metaDecoding.Unmarshal(data, &m); err != nil {
		return Meta{}, fmt.Errorf("%w: %w", ErrMeta, err)
	}
	if m.ID == "" || m.Role == 0 {
		return Meta{}, fmt.Errorf("%w: no id or no role", ErrMeta)
	}
	return m, nil
}

package history

import "context"

// Origin says who asked for a change, and how the request came.
type Origin struct {
	// User is the account of the caller if Checked is set, else what the client says it runs as;
	// empty if it does not say.
	User string `cbor:"1,keyasint,omitempty" json:"user,omitempty"`
	// Via is the interface: one of the constants below, or the name of a gRPC client.
	Via string `cbor:"2,keyasint,omitempty" json:"via,omitempty"`
	// Address is the host from which the request came, without the port.
	Address string `cbor:"3,keyasint,omitempty" json:"address,omitempty"`
	// Master took the request, at the time At. Both are set when the command is proposed.
	Master string `cbor:"4,keyasint,omitempty" json:"master,omitempty"`
	At     int64  `cbor:"5,keyasint,omitempty" json:"at,omitempty"`
	// Checked is set if the user has proved to be User, by a token or a certificate.
	Checked bool `cbor:"6,keyasint,omitempty" json:"checked,omitempty"`
}

// Values of Origin.Via.
const (
	ViaClusterctl = "clusterctl"
	ViaGRPC       = "grpc"     // another gRPC client
	ViaWeb        = "web"      // the web pages
	ViaHTTP       = "http"     // the HTTP API
	ViaREST       = "rest"     // Spark's REST protocol for submissions
	ViaSpark      = "spark"    // Spark's RPC: spark-submit
	ViaSchedule   = "schedule" // the leader, for the owner of a schedule
)

// Who returns the user, or the interface if the user is not known.
func (o *Origin) Who() string {
	if o.User != "" {
		return o.User
	}
	return o.Via
}

// maxOriginText is the maximum size of each text of an Origin that is kept, in bytes.
const maxOriginText = 128

// Bounded returns the origin with texts of a limited size.
func (o Origin) Bounded() *Origin {
	for _, s := range []*string{&o.User, &o.Via, &o.Address, &o.Master} {
		*s = shorten(*s, maxOriginText)
	}
	return &o
}

func (o *Origin) textSize() int { return len(o.User) + len(o.Via) + len(o.Address) + len(o.Master) }

type originKey struct{}

// WithOrigin returns the context of a request that came from o. Commands that are proposed with it
// carry the origin.
func WithOrigin(ctx context.Context, o *Origin) context.Context {
	return context.WithValue(ctx, originKey{}, o)
}

// OriginOf returns the origin of a context; nil if there is none.
func OriginOf(ctx context.Context) *Origin {
	o, _ := ctx.Value(originKey{}).(*Origin)
	return o
}

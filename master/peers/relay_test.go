package peers

import (
	"testing"

	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/wire"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A leader tries the next master if the process has no connection to this one, whatever the request
// contains.
func TestRelayWithoutAConnection(t *testing.T) {
	t.Parallel()
	var gone []wire.Address
	s := &Server{Registry: NewRegistry(), Gone: func(a wire.Address) { gone = append(gone, a) }}
	driver := wire.Address{Host: "driver", Port: 7}
	peer := convert.ToProtoAddress(driver)
	for _, r := range []*clusterpb.RelayRequest{nil, {}, {Peer: peer, Payloads: [][]byte{{1}}}} {
		if _, err := s.Relay(t.Context(), r); status.Code(err) != codes.NotFound {
			t.Errorf("%v: %v", r, err)
		}
	}
	_, err := s.PeerGone(t.Context(), &clusterpb.PeerGoneRequest{Peer: peer})
	if err != nil || len(gone) != 1 || gone[0] != driver {
		t.Errorf("%v is gone, %v", gone, err)
	}
}

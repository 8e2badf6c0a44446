package master

import (
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A command that cannot be decoded is refused permanently: the master that forwards it must not
// repeat it.
func TestForwardedCommandThatCannotBeDecoded(t *testing.T) {
	t.Parallel()
	m := openOne(t)
	conn, err := patientConn(nil, m.node.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	c := clusterpb.NewQuorumClient(conn)
	if _, err = c.Propose(t.Context(), &clusterpb.ProposeRequest{Command: []byte("no command")}); status.Code(err) !=
		codes.InvalidArgument {
		t.Errorf("%v (%s)", err, status.Code(err))
	}
}

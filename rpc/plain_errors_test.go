package rpc

import (
	"context"
	"errors"
	"io"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Errors of calls have a text without gRPC's prefix, and the status of gRPC's own error.
func TestErrorsOfCalls(t *testing.T) {
	t.Parallel()
	c, err := NewConn("127.0.0.1:1") // no process listens there
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	const refused = "dial tcp 127.0.0.1:1: connect: connection refused"
	_, err = clusterpb.NewQuorumClient(c).ListMasters(t.Context(), &clusterpb.ListMastersRequest{})
	if err.Error() != refused || status.Code(err) != codes.Unavailable {
		t.Errorf("a call: %v, %s", err, status.Code(err))
	}
	if _, err = clusterpb.NewWorkersClient(c).Session(t.Context()); err == nil || err.Error() != refused {
		t.Errorf("a stream: %v", err)
	}
	leader := &NotLeaderError{LeaderID: "m2", LeaderRPC: "h:1", Term: 3}
	for _, tc := range []struct {
		err  error
		want string
	}{
		{status.FromContextError(context.DeadlineExceeded).Err(), "request timed out"},
		{leader.GRPCStatus().Err(), "this master is not the leader; the leader is m2 at h:1"},
		{status.Error(codes.Unavailable, ""), "unavailable"},
		{io.EOF, "EOF"},
	} {
		if got := plain(tc.err); got.Error() != tc.want || !errors.Is(got, tc.err) {
			t.Errorf("%v: %q, want %q", tc.err, got, tc.want)
		}
	}
	if found, ok := NotLeader(plain(leader.GRPCStatus().Err())); !ok || *found != *leader {
		t.Errorf("the leader is lost: %+v", found)
	}
	if plain(nil) != nil {
		t.Error("an error out of nothing")
	}
}

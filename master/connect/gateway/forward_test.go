package gateway

import (
	"bytes"
	"errors"
	"strconv"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// The transport ends the stream with the message itself only if it knows the length.
func TestShortRequestsHaveAKnownLength(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, nil)
	c.handle = func(_ *testServer, _ []byte, stream grpc.ServerStream) error {
		var reply []byte
		for _, length := range metadata.ValueFromIncomingContext(stream.Context(), "content-length") {
			reply = append(reply, length...)
		}
		return stream.SendMsg(&reply)
	}
	if got, want := string(c.client().ok(executePlan, query)), strconv.Itoa(frameHeader+len(query)); got != want {
		t.Errorf("the server got the length %q, want %s", got, want)
	}
}

func TestStreamedRequestsAreForwardedWhole(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, nil)
	c.handle = func(_ *testServer, _ []byte, stream grpc.ServerStream) error {
		var second []byte
		return errors.Join(stream.RecvMsg(&second), stream.SendMsg(&second))
	}
	client := c.client()
	for _, method := range []string{"AddArtifacts", "OfALaterVersion"} {
		s, err := client.conn.NewStream(client.context(), &grpc.StreamDesc{ClientStreams: true}, servicePath+method)
		if err != nil {
			t.Fatal(err)
		}
		second, reply := []byte("second"), []byte(nil)
		err = errors.Join(s.SendMsg(&query), s.SendMsg(&second), s.CloseSend(), s.RecvMsg(&reply))
		if err != nil || !bytes.Equal(reply, second) {
			t.Errorf("%s: %q, %v", method, reply, err)
		}
	}
}

package machine

import (
	"context"
	"errors"
	"net"
	"os"
	"time"

	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// probe reports whether the process at an address reacts to a connection within a time.
func probe(ctx context.Context, address string, timeout time.Duration) *clusterpb.Dialed {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	out := &clusterpb.Dialed{Address: address}
	conn, err := resolve.Dial(ctx, address)
	if err == nil {
		defer conn.Close()
		deadline, _ := ctx.Deadline()
		err = awaitReaction(conn, deadline)
	}
	out.TookUs = time.Since(began).Microseconds()
	if err != nil {
		// A probe that ends much too late shows that this process was not running.
		out.Problem, out.Silent = err.Error(), !resolve.NotAttempted(err) && time.Since(began) < 2*timeout
	}
	return out
}

// awaitReaction closes the sending side of a connection, and waits until the other side sends something or
// closes too. That takes a running process, but neither its protocol nor its secret.
func awaitReaction(conn net.Conn, deadline time.Time) error {
	if half, ok := conn.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite() // fails if the other side has reacted already
	}
	_ = conn.SetReadDeadline(deadline) // fails only for a closed connection
	if _, err := conn.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) {
		return errors.New("connected, but the process does not respond")
	}
	return nil
}

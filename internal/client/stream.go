package client

import (
	"context"
	"errors"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"google.golang.org/grpc"
)

const (
	// MaxOutage is how long a wait continues while no master responds. A failover takes a second or two.
	MaxOutage = 2 * time.Minute
	// maxSilence is how long a watched master may be silent. It sends a message every second.
	maxSilence = 3 * time.Second
)

// Reconnect runs a long-lived stream on one master after the other, until serve returns nil or a permanent
// error. serve also reports whether the master had accepted the stream. After each round in which no master
// did, giveUp receives the failures; an error from it ends the attempts.
func (c *Client) Reconnect(ctx context.Context, serve Request[bool], giveUp func(Failures) error) error {
	backoff := delay.Backoff{First: firstPause, Max: lastPause}
	for pause := firstPause; ; pause = backoff.After(pause) {
		var failed Failures
		for _, address := range c.Addresses() {
			o := attempt(ctx, c, address, serve)
			if o.Err != nil && ctx.Err() != nil {
				return ctx.Err()
			}
			if !c.transient(o.Err) {
				return o.Err
			}
			c.move(address, false)
			if o.value {
				pause, failed = firstPause/2, nil
				break // start over: the list may have changed
			}
			failed = append(failed, &o.Failure)
		}
		if failed != nil {
			if err := giveUp(failed); err != nil {
				return err
			}
		}
		if !delay.For(ctx, pause) {
			return ctx.Err()
		}
	}
}

// Watch passes the messages of a server stream to receive until that returns false. If the master fails or
// is silent, the stream is opened again on another one. Watch gives up after the client's timeout if it has
// never received a message, and otherwise after [MaxOutage].
func Watch[T any](
	ctx context.Context, c *Client, open Request[grpc.ServerStreamingClient[T]], receive func(*T) bool,
) error {
	heard, patience := time.Now(), min(c.timeout, MaxOutage)
	return c.Reconnect(ctx, func(ctx context.Context, conn *grpc.ClientConn) (accepted bool, _ error) {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		silence := time.AfterFunc(maxSilence, func() { cancel(errTimeout) })
		defer silence.Stop()
		stream, err := open(ctx, conn)
		for err == nil {
			var message *T
			if message, err = stream.Recv(); err != nil {
				break
			}
			silence.Reset(maxSilence)
			if !receive(message) {
				return true, nil
			}
			accepted, heard, patience = true, time.Now(), MaxOutage
		}
		if errors.Is(context.Cause(ctx), errTimeout) {
			err = errTimeout
		}
		return accepted, err
	}, func(failed Failures) error {
		if time.Since(heard) > patience {
			return c.Unavailable(failed, patience)
		}
		return nil
	})
}

package launch

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/spark/messages"
)

// An executor that cannot connect to its driver exits within seconds, or after minutes if the
// network drops packets. Its exit code does not show the reason, and the masters can reach the
// driver over other routes. So the worker connects to the driver's address at each launch.

const (
	// driverDialTimeout bounds the connection attempt.
	driverDialTimeout = 5 * time.Second
	// driverDialWait is how long the final report of an executor waits for the result.
	driverDialWait = time.Second
)

// driverProbe is an attempt to connect to a driver.
type driverProbe struct {
	tried   chan struct{} // closed after the attempt; problem is valid then
	problem error         // nil if the driver was reached, or its address is unknown
}

// probeDriver connects to the driver that an executor's command names. It calls timedOut if there
// is no answer at all: the executor will then wait for minutes.
func probeDriver(ctx context.Context, c messages.Command, timedOut func(problem error)) *driverProbe {
	d := &driverProbe{tried: make(chan struct{})}
	addr, ok := driverAddress(c.Arguments)
	if !ok {
		close(d.tried)
		return d
	}
	go func() {
		defer close(d.tried)
		dialer := resolve.Dialer{Timeout: driverDialTimeout}
		conn, err := dialer.DialContext(ctx, "tcp", addr)
		if err == nil {
			conn.Close()
			return
		}
		if ctx.Err() != nil {
			return
		}
		d.problem = fmt.Errorf("its driver at %s cannot be reached from this worker: %w; set spark.driver.host to "+
			"an address that workers reach", addr, err)
		var timeout net.Error
		if errors.As(err, &timeout) && timeout.Timeout() {
			timedOut(d.problem)
		}
	}()
	return d
}

// result returns why the driver cannot be reached, after a short wait. It is nil if the driver was
// reached or the attempt has not ended.
func (d *driverProbe) result() error {
	select {
	case <-d.tried:
		return d.problem
	case <-time.After(driverDialWait):
		return nil
	}
}

// driverAddress finds host:port in the arguments of Spark's executor backend: --driver-url
// spark://CoarseGrainedScheduler@host:port.
func driverAddress(args []string) (string, bool) {
	for i, arg := range args {
		if arg != "--driver-url" || i+1 == len(args) {
			continue
		}
		_, addr, ok := strings.Cut(args[i+1], "@")
		_, port, err := net.SplitHostPort(addr)
		return addr, ok && err == nil && port != ""
	}
	return "", false
}

package resolve

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"
)

// knownDelay is how long a look-up may take before the last known addresses are dialed.
const knownDelay = 50 * time.Millisecond

// DialFunc opens a connection to host:port.
type DialFunc = func(ctx context.Context, address string) (net.Conn, error)

// Dialer is a [net.Dialer] that uses the last known addresses of a name while DNS is slow or failing.
// Its Timeout starts after the look-up.
type Dialer net.Dialer

// DialContext is [net.Dialer.DialContext]. If there is no address to dial, the error wraps a
// [*net.DNSError].
func (d *Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return system.dial(ctx, network, address, func(ctx context.Context, address string) (net.Conn, error) {
		return (*net.Dialer)(d).DialContext(ctx, network, address)
	})
}

// Dial opens a TCP connection with a zero [Dialer].
func Dial(ctx context.Context, address string) (net.Conn, error) {
	return new(Dialer).DialContext(ctx, "tcp", address)
}

func (r *resolver) dial(ctx context.Context, network, address string, connect DialFunc) (conn net.Conn, err error) {
	steps := stepsOf(ctx)
	defer func() {
		if err == nil {
			steps.restart(0)
		}
	}()
	host, port, err := net.SplitHostPort(address)
	if err != nil || !isName(host) {
		return connect(ctx, address)
	}
	known, limit := r.lastKnown(host), Patient
	if len(known.addrs) > 0 {
		limit = knownDelay
	}
	l := r.begin(host)
	steps.restart(+1)
	addrs, err := l.wait(ctx, host, limit)
	steps.restart(-1)
	switch {
	case err == nil:
		return dialAny(ctx, connect, addrs, port)
	case known.replaces(err):
		if conn, err = dialKnown(ctx, connect, known.addrs, port, l); err != nil && known.inherited {
			// The host may have moved long ago, and a short-lived process would never find out.
			if addrs, _ = l.wait(ctx, host, timely); len(addrs) > 0 && !sameAddresses(addrs, known.addrs) {
				return dialAny(ctx, connect, addrs, port)
			}
		}
		return conn, err
	case err == ctx.Err():
		err = &net.DNSError{Name: host, Err: "no response", UnwrapErr: err, IsTimeout: err != context.Canceled}
	}
	return nil, &net.OpError{Op: "dial", Net: network, Err: err}
}

var errMoved = errors.New("the name has other addresses")

// dialKnown dials the last known addresses, and changes over if a late look-up returns none of them.
func dialKnown(ctx context.Context, connect DialFunc, known []netip.Addr, port string, l *lookup) (net.Conn, error) {
	attempt, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		select {
		case <-l.done:
			isKnown := func(a netip.Addr) bool { return slices.Contains(known, a) }
			if l.err == nil && !slices.ContainsFunc(l.addrs, isKnown) {
				cancel(errMoved)
			}
		case <-attempt.Done():
		}
	}()
	conn, err := dialAny(attempt, connect, known, port)
	if err != nil && context.Cause(attempt) == errMoved {
		return dialAny(ctx, connect, l.addrs, port)
	}
	return conn, err
}

// dialAny connects to one of a host's addresses. Like [net.Dialer], it returns the error of the first:
// callers take a refusal as proof that a process has exited, which may not listen on the others.
func dialAny(ctx context.Context, connect DialFunc, addrs []netip.Addr, port string) (net.Conn, error) {
	targets := make([]string, len(addrs))
	for i, a := range addrs {
		targets[i] = net.JoinHostPort(a.String(), port)
	}
	conn, _, errs := DialFirst(ctx, connect, targets)
	if conn == nil {
		return nil, errs[0]
	}
	return conn, nil
}

// fallbackDelay is how long a connection attempt may take before the next address is tried too, as
// RFC 8305 recommends.
const fallbackDelay = 250 * time.Millisecond

// DialFirst connects to the first address that accepts, and returns that address, or else the error of
// each. The next address is tried when an attempt fails or is slow.
func DialFirst(ctx context.Context, dial DialFunc, addrs []string) (net.Conn, string, []error) {
	type attempt struct {
		conn  net.Conn
		index int
		err   error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	attempts, returned := make(chan attempt), make(chan struct{})
	defer close(returned)
	errs := make([]error, len(addrs))
	for started, ended := 0, 0; ended < len(addrs); {
		var slow <-chan time.Time
		if index := started; index < len(addrs) {
			started, slow = started+1, time.After(fallbackDelay)
			go func() {
				conn, err := dial(ctx, addrs[index])
				select {
				case attempts <- attempt{conn, index, err}:
				case <-returned:
					if err == nil {
						conn.Close()
					}
				}
			}()
		}
		select {
		case a := <-attempts:
			if a.err == nil {
				return a.conn, addrs[a.index], nil
			}
			errs[a.index] = a.err
			ended++
		case <-slow:
		}
	}
	return nil, "", errs
}

// OutOfResources reports whether a dial failed because this host has no descriptors or memory left.
func OutOfResources(err error) bool {
	errno, _ := errors.AsType[syscall.Errno](err)
	return errno == syscall.EMFILE || errno == syscall.ENFILE || errno == syscall.ENOBUFS || errno == syscall.ENOMEM
}

// NotAttempted reports whether a dial failed before it sent a packet to the peer: for lack of resources,
// of a local address or port, or of the peer's address.
func NotAttempted(err error) bool {
	return OutOfResources(err) || errors.Is(err, syscall.EADDRNOTAVAIL) || errors.As(err, new(*net.DNSError))
}

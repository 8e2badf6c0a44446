package machine

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const (
	// MaxDials bounds the addresses of one request.
	MaxDials = 100
	// dialTimeout bounds one connection, with the resolution of its name.
	dialTimeout = 3 * time.Second
	dialsAtOnce = 32
)

// CheckDials returns an error for a request with more than MaxDials addresses or with one that is no
// host:port.
func CheckDials(addresses []string) error {
	if len(addresses) > MaxDials {
		return fmt.Errorf("%w: %d addresses, at most %d", ErrRequest, len(addresses), MaxDials)
	}
	for _, a := range addresses {
		if host, port, err := net.SplitHostPort(a); err != nil || host == "" || port == "" {
			return fmt.Errorf("%w: %q is not a valid host:port", ErrRequest, a)
		}
	}
	return nil
}

// ErrRequest is returned for addresses that cannot be dialled.
var ErrRequest = errors.New("invalid addresses to dial")

// dialAll connects to every address and closes the connection at once.
func dialAll(ctx context.Context, r *clusterpb.ExamineMachine) []*clusterpb.Dialed {
	addresses, response := r.GetDial(), time.Duration(r.GetResponseTimeoutMs())*time.Millisecond
	out := make([]*clusterpb.Dialed, len(addresses))
	slots := make(chan struct{}, dialsAtOnce)
	var all sync.WaitGroup
	for i, a := range addresses {
		all.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			if response > 0 {
				out[i] = probe(ctx, a, response)
			} else {
				out[i] = dial(ctx, a)
			}
		})
	}
	all.Wait()
	return out
}

func dial(ctx context.Context, address string) *clusterpb.Dialed {
	out := &clusterpb.Dialed{Address: address}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	began := time.Now()
	defer func() { out.TookUs = time.Since(began).Microseconds() }()
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		out.Problem = err.Error()
		return out
	}
	if _, notAName := netip.ParseAddr(host); notAName != nil {
		if out.Ips, err = net.DefaultResolver.LookupHost(ctx, host); err != nil {
			out.Problem = "hostname cannot be resolved: " + err.Error()
			return out
		}
	}
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		out.Problem = err.Error()
		return out
	}
	conn.Close()
	return out
}

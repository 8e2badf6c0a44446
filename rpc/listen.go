package rpc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"syscall"

	"github.com/firesteel/firesteel/lib/hostport"
	"github.com/firesteel/firesteel/lib/resolve"
)

// ErrPortInUse means that a port and all that were tried after it are in use.
var ErrPortInUse = errors.New("port in use")

// Listen opens a TCP listener on host ("" for all addresses). As Spark does, a busy port makes it
// try the next ones, retries of them (spark.port.maxRetries); port 0 is any free one. what names
// the listener in the error.
func Listen(what, host string, port, retries int) (net.Listener, error) {
	if port < 0 || port > maxPort {
		return nil, fmt.Errorf("%s: invalid port %d: use one between 0 (any free port) and %d", what, port, maxPort)
	}
	ip, err := listenAddress(host)
	if err != nil {
		return nil, fmt.Errorf("%s: listen tcp: %w%s", what, err, advice(err))
	}
	last := min(port+max(retries, 0), maxPort)
	if port == 0 {
		last = 0
	}
	for p := port; p <= last; p++ {
		ln, err := net.Listen("tcp", hostport.Join(ip, p))
		if err == nil {
			return ln, nil
		}
		if !errors.Is(err, syscall.EADDRINUSE) {
			return nil, fmt.Errorf("%s: %w%s", what, err, advice(err))
		}
	}
	taken := strconv.Itoa(port)
	if last > port {
		taken = fmt.Sprintf("%d to %d are all", port, last)
	} else {
		taken += " is"
	}
	return nil, fmt.Errorf("%s: %w: %s taken on %q; choose another port, or stop the process that holds it",
		what, ErrPortInUse, taken, host)
}

const maxPort = 65535

// listenAddress returns the IP address that net.Listen would choose for a host; "" for no host.
func listenAddress(host string) (string, error) {
	if host == "" {
		return "", nil
	}
	addrs, err := resolve.Own(context.Background(), hostport.Unbracket(host), resolve.Patient)
	if err != nil {
		return "", err
	}
	return addrs[0].String(), nil
}

// advice returns what to do about a listener that cannot be opened.
func advice(err error) string {
	var dns *net.DNSError
	switch {
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return "; the address does not belong to this host: set --bind or --host to one that does"
	case errors.Is(err, syscall.EACCES):
		return "; ports below 1024 require privileges: choose a higher one"
	case errors.As(err, &dns):
		return "; set --bind or --host to an address or name of this host"
	}
	return ""
}

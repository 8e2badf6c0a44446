package rpc

import (
	"errors"
	"net"
	"strconv"
	"sync"

	"github.com/firesteel/firesteel/lib/hostport"
)

// ListenHere is Listen for a port that must also be reachable as localhost: unless host is a
// loopback address or means all addresses, it also accepts connections on the same port of
// 127.0.0.1 and ::1, unless these are in use.
func ListenHere(what, host string, port, retries int) (net.Listener, error) {
	first, err := Listen(what, host, port, retries)
	if err != nil {
		return nil, err
	}
	bound, ok := first.Addr().(*net.TCPAddr)
	named := net.ParseIP(hostport.Unbracket(host)) == nil
	if !ok || bound.IP.IsUnspecified() || bound.IP.IsLoopback() && !named {
		return first, nil
	}
	all := []net.Listener{first}
	for _, loopback := range []string{"127.0.0.1", "::1"} {
		if loopback == bound.IP.String() {
			continue
		}
		if ln, err := net.Listen("tcp", net.JoinHostPort(loopback, strconv.Itoa(bound.Port))); err == nil {
			all = append(all, ln)
		}
	}
	if len(all) == 1 {
		return first, nil
	}
	return joinListeners(all), nil
}

// joined accepts from several listeners. Its address is that of the first.
type joined struct {
	all      []net.Listener
	accepted chan acceptResult
	done     chan struct{}
	wg       sync.WaitGroup
	close    func() error
}

type acceptResult struct {
	conn net.Conn
	err  error
}

func joinListeners(all []net.Listener) *joined {
	j := &joined{all: all, accepted: make(chan acceptResult), done: make(chan struct{})}
	j.close = sync.OnceValue(j.closeAll)
	for _, ln := range all {
		j.wg.Go(func() { j.acceptFrom(ln) })
	}
	return j
}

func (j *joined) acceptFrom(ln net.Listener) {
	for {
		conn, err := ln.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		select {
		case j.accepted <- acceptResult{conn, err}:
		case <-j.done:
			if conn != nil {
				conn.Close()
			}
			return
		}
	}
}

// Accept implements net.Listener.
func (j *joined) Accept() (net.Conn, error) {
	select {
	case a := <-j.accepted:
		return a.conn, a.err
	case <-j.done:
		return nil, net.ErrClosed
	}
}

// Addr implements net.Listener.
func (j *joined) Addr() net.Addr { return j.all[0].Addr() }

// Listeners returns the listeners that it accepts from.
func (j *joined) Listeners() []net.Listener { return j.all }

// Close implements net.Listener.
func (j *joined) Close() error { return j.close() }

func (j *joined) closeAll() error {
	close(j.done)
	var errs []error
	for _, ln := range j.all {
		errs = append(errs, ln.Close())
	}
	j.wg.Wait()
	return errors.Join(errs...)
}

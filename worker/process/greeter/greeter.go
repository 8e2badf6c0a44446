// Package greeter responds on a worker's Spark port while no agent does, so that the leader learns why.
//
// The reaper of a dead worker responds for 5 s, with a hash of the worker's incarnation. It
// therefore needs no credentials.
package greeter

import (
	"errors"
	"io"
	"net"
	"os"
	"time"
)

const (
	// greetingTimeout bounds how long a connection stays open after its greeting.
	greetingTimeout = time.Second
	// maxGreetings bounds the connections that stay open after their greeting.
	maxGreetings = 64
	acceptPause  = 10 * time.Millisecond
)

// Greet writes a greeting to every connection of a listening socket until stop is called. It closes f.
func Greet(f *os.File, greeting []byte) (stop func(), err error) {
	defer f.Close()
	ln, err := net.FileListener(f)
	if err != nil {
		return nil, err
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		serve(ln, greeting, linger)
	}()
	return func() { ln.Close(); <-done }, nil
}

// serve greets until the listener is closed. finish must close the connection.
func serve(ln net.Listener, greeting []byte, finish func(net.Conn)) {
	open := make(chan struct{}, maxGreetings)
	for {
		c, err := ln.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // such as too many open files
			time.Sleep(acceptPause)
			continue
		}
		_ = c.SetDeadline(time.Now().Add(greetingTimeout))
		_, _ = c.Write(greeting) // it fits into the socket's buffer
		select {
		case open <- struct{}{}:
			go func() { finish(c); <-open }()
		default:
			c.Close()
		}
	}
}

// linger closes a connection after its peer has. Closing it with unread data would reset it, which can
// discard the greeting.
func linger(c net.Conn) {
	defer c.Close()
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.CloseWrite()
	}
	_, _ = io.Copy(io.Discard, io.LimitReader(c, 64<<10))
}

package greeter

import (
	"errors"
	"io"
	"net"
	"syscall"
	"time"
)

const (
	// announceFor covers a failover, and the first probes of the next leader.
	announceFor = 5 * time.Second
	// bindTime is how long the port may remain open in a process of the worker that is exiting.
	bindTime = time.Second
	// dismissal asks for the end of a farewell. It needs no authentication, since it can only make the leader wait.
	dismissal = "FIRESTEEL DISMISS\n"
)

// Farewell listens at the address of a worker that has died, and writes a text to every connection. It returns after
// a few seconds, or when the next worker calls Dismiss.
func Farewell(address string, text []byte) error {
	ln, err := net.Listen("tcp", address)
	for began := time.Now(); errors.Is(err, syscall.EADDRINUSE) && time.Since(began) < bindTime; {
		time.Sleep(acceptPause)
		ln, err = net.Listen("tcp", address)
	}
	if err != nil {
		return err
	}
	defer time.AfterFunc(announceFor, func() { ln.Close() }).Stop()
	serve(ln, text, func(c net.Conn) {
		if request, _ := io.ReadAll(io.LimitReader(c, int64(len(dismissal)))); string(request) == dismissal {
			ln.Close()
		}
		linger(c)
	})
	return nil
}

// Dismiss ends the farewell at an address, if there is one, and returns when that port is free. It sends nothing to
// a listener that does not begin with prefix.
func Dismiss(address, prefix string) {
	c, err := net.DialTimeout("tcp", address, greetingTimeout)
	if err != nil {
		return
	}
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(greetingTimeout))
	if greeting, _ := io.ReadAll(io.LimitReader(c, int64(len(prefix)))); string(greeting) != prefix {
		return
	}
	if _, err := io.WriteString(c, dismissal); err == nil {
		_, _ = io.Copy(io.Discard, c) // the connection ends after the listener has been closed
	}
}

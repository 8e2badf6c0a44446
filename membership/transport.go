package membership

import (
	"fmt"
	"log/slog"
	"net"
	"strings"

	"github.com/firesteel/firesteel/lib/limits"
	"github.com/hashicorp/memberlist"
)

// streamMemory bounds the bytes that are held of all incoming streams. A member's data about 5,000
// others has 1.5 MB. The library itself reads up to 20 MiB of each stream before it knows whether
// the sender has the key.
const streamMemory = 32 << 20

// transport is the library's own, with a bound on the memory of incoming streams.
type transport struct {
	*memberlist.NetTransport
	memory  *limits.Memory
	streams chan net.Conn
	done    chan struct{}
}

// listen opens the ports. For port 0, the port that is free for TCP may be in use for UDP, so it
// tries several.
func listen(conf *memberlist.Config, log *slog.Logger) (*transport, error) {
	tries := 1
	if conf.BindPort == 0 {
		tries = 10
	}
	var inner *memberlist.NetTransport
	var err error
	for range tries {
		inner, err = memberlist.NewNetTransport(&memberlist.NetTransportConfig{BindAddrs: []string{conf.BindAddr},
			BindPort: conf.BindPort, Logger: conf.Logger})
		if err == nil || !strings.Contains(err.Error(), inUse) {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("open the gossip port: %w", err)
	}
	if conf.BindPort == 0 {
		conf.BindPort = inner.GetAutoBindPort()
		conf.AdvertisePort = conf.BindPort
	}
	t := &transport{NetTransport: inner, memory: limits.NewMemory(streamMemory, log), streams: make(chan net.Conn),
		done: make(chan struct{})}
	go t.accept()
	return t, nil
}

func (t *transport) accept() {
	for {
		select {
		case conn := <-t.NetTransport.StreamCh():
			s := &stream{Conn: conn, share: t.memory.Share(conn.RemoteAddr(), func() { conn.Close() })}
			select {
			case t.streams <- s:
			case <-t.done:
				conn.Close()
			}
		case <-t.done:
			return
		}
	}
}

// StreamCh implements memberlist.Transport.
func (t *transport) StreamCh() <-chan net.Conn { return t.streams }

// Shutdown implements memberlist.Transport. The listeners block until their streams are accepted,
// so accept ends after them.
func (t *transport) Shutdown() error {
	defer close(t.done)
	return t.NetTransport.Shutdown()
}

// stream counts what was read from a connection until it is closed.
type stream struct {
	net.Conn
	share *limits.Share
	held  int64
}

func (s *stream) Read(b []byte) (int, error) {
	n, err := s.Conn.Read(b)
	s.held += int64(n)
	if full := s.share.Take(int64(n)); full != nil {
		return 0, full
	}
	return n, err
}

func (s *stream) Close() error {
	s.share.Give(s.held)
	s.held = 0
	return s.Conn.Close()
}

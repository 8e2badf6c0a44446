package limits

import (
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"sync"
)

// ErrMemory means that a connection was closed because the memory for messages was used up.
var ErrMemory = errors.New("memory limit for pending messages exceeded")

// Memory bounds how many bytes of messages all connections hold: those that are not complete, and
// those that wait for an answer. A nil *Memory has no bound.
type Memory struct {
	max int64
	log *slog.Logger

	mu     sync.Mutex
	held   int64
	shares map[*Share]struct{} // those that hold something
	hosts  map[netip.Addr]int64
}

// NewMemory returns a Memory of max bytes. It should be several times as large as the largest
// message.
func NewMemory(max int64, log *slog.Logger) *Memory {
	return &Memory{max: max, log: log, shares: map[*Share]struct{}{}, hosts: map[netip.Addr]int64{}}
}

// Share is the part of a Memory that one connection uses. A nil *Share belongs to a nil Memory.
type Share struct {
	memory  *Memory
	host    netip.Addr
	end     func()
	held    int64
	evicted bool
}

// Share returns the share of a new connection. end is called when the memory is needed for others;
// it must close the connection without blocking.
func (m *Memory) Share(peer net.Addr, end func()) *Share {
	if m == nil {
		return nil
	}
	return &Share{memory: m, host: hostOf(peer), end: end}
}

// Take adds n bytes to what the connection uses. If the sum of all shares then exceeds the bound,
// the connection with the largest share of the host that uses most is closed. It returns ErrMemory
// if that is this connection.
func (s *Share) Take(n int64) error {
	if s == nil {
		return nil
	}
	ended := s.memory.take(s, n)
	for _, other := range ended {
		other.memory.log.Warn("message memory used up, connection closed", "host", other.host, "limit", s.memory.max)
		other.end()
	}
	s.memory.mu.Lock()
	defer s.memory.mu.Unlock()
	if s.evicted {
		return ErrMemory
	}
	return nil
}

func (m *Memory) take(s *Share, n int64) (ended []*Share) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if s.evicted {
		return nil
	}
	m.add(s, n)
	for m.held > m.max {
		largest := m.largest()
		m.add(largest, -largest.held)
		largest.evicted = true
		ended = append(ended, largest)
	}
	return ended
}

// add changes a share by n bytes. The caller holds mu.
func (m *Memory) add(s *Share, n int64) {
	s.held += n
	m.held += n
	if m.hosts[s.host] += n; m.hosts[s.host] == 0 {
		delete(m.hosts, s.host)
	}
	if s.held == 0 {
		delete(m.shares, s)
	} else {
		m.shares[s] = struct{}{}
	}
}

// largest returns the largest share of the host that uses most.
func (m *Memory) largest() *Share {
	var found *Share
	for s := range m.shares {
		if found == nil || m.hosts[s.host] > m.hosts[found.host] || s.host == found.host && s.held > found.held {
			found = s
		}
	}
	return found
}

// Give returns n bytes that were taken.
func (s *Share) Give(n int64) {
	if s == nil {
		return
	}
	s.memory.mu.Lock()
	defer s.memory.mu.Unlock()
	if !s.evicted {
		s.memory.add(s, -n)
	}
}

// Evicted reports whether the connection was closed for its memory, so that its messages need no
// answer.
func (s *Share) Evicted() bool {
	if s == nil {
		return false
	}
	s.memory.mu.Lock()
	defer s.memory.mu.Unlock()
	return s.evicted
}

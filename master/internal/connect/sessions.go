package connect

import (
	"sync"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/internal/services"
)

const (
	// sessionsPerGeneration is how many sessions are remembered at least.
	sessionsPerGeneration = 4096
	// maxSessionID is the length of a UUID. Spark rejects other session IDs.
	maxSessionID = 36
)

type sessionKey struct {
	server fsm.ServiceKey
	id     string
}

// sessions remembers the servers of recent sessions, so that a session whose server was replaced learns
// why. It is only a cache: the new server rejects such a session too, but gives no reason.
type sessions struct {
	mu                sync.Mutex
	current, previous map[sessionKey]services.Server
}

func (s *sessions) get(key sessionKey) (services.Server, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if server, ok := s.current[key]; ok {
		return server, true
	}
	server, ok := s.previous[key]
	return server, ok
}

func (s *sessions) put(key sessionKey, server services.Server) {
	if len(key.id) > maxSessionID {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == nil || len(s.current) >= sessionsPerGeneration {
		s.current, s.previous = map[sessionKey]services.Server{}, s.current
	}
	s.current[key] = server
}

package gateway

import (
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/connect/servers"
)

const (
	// sessionsPerGeneration is how many sessions are remembered at least.
	sessionsPerGeneration = 4096
	// maxSessionID is the length of a UUID. Spark rejects other session IDs.
	maxSessionID = 36
)

type sessionKey struct {
	server fsm.ServerKey // see fsm.ServerKey.Base
	id     string
}

// session is what the gateway remembers of a session.
type session struct {
	server servers.Server // has no ID until a call has reached one
	told   []string       // the notices that it has received
	opened opened         // on that server
	// hasQueried is set once it has sent a plan or has changed its gateway, so that its builder has set all properties.
	hasQueried bool
	// These fail its queries, because its server lacks the team catalog or another setting that it has asked for.
	catalogErr, settingsErr error
	// startErr is why its last attempt to start a server failed.
	startErr error
	// hiddenAt is when a probe, whose errors the client ignores, got startErr; zero if the user has seen it.
	hiddenAt time.Time
}

// sessions remembers recent sessions, so that a session whose server was replaced learns why. It is only a
// cache: the new server rejects such a session too, but gives no reason.
type sessions struct {
	mu                sync.Mutex
	current, previous map[sessionKey]session
}

func (s *sessions) get(key sessionKey) session {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.find(key)
}

func (s *sessions) find(key sessionKey) session {
	if found, ok := s.current[key]; ok {
		return found
	}
	return s.previous[key]
}

// update calls change with a session, which is empty if it is unknown.
func (s *sessions) update(key sessionKey, change func(*session)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := s.find(key)
	if change(&found); len(key.id) > maxSessionID {
		return
	}
	if s.current == nil || len(s.current) >= sessionsPerGeneration {
		s.current, s.previous = map[sessionKey]session{}, s.current
	}
	s.current[key] = found
}

// untold returns the notices that a session has not received, and records all of them as received.
func (s *sessions) untold(key sessionKey, notices []string) (untold []string) {
	s.update(key, func(found *session) {
		untold = slices.DeleteFunc(slices.Clone(notices), func(n string) bool { return slices.Contains(found.told, n) })
		found.told = notices
	})
	return untold
}

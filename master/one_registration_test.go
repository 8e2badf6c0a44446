package master

import (
	"bytes"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/wire"
)

// A driver registers with all masters at once, and only the leader's copy goes into the log.
func TestOneRegistrationInTheLog(t *testing.T) {
	t.Parallel()
	var log registrationCounter
	masters := openThree(t, func(c *Config) {
		c.forwardDelay = time.Minute
		if c.ID == "m1" {
			c.wrapMachine = func(m raftnode.Machine) raftnode.Machine { log.Machine = m; return &log }
		}
	})
	for name, table := range dialects(t) {
		driver := newSparkSide(t, table, peers.Driver, wire.Address{})
		l := leaderOf(t, masters)
		term, before := l.node.Term(), log.registrations.Load()
		for _, m := range masters {
			sendOn(t, driver.dial(m), driver.application("job", 0))
		}
		reg, _ := next[*messages.RegisteredApplication](driver)
		for _, m := range masters {
			eventually(t, m, "it has the application", func(s *fsm.State) bool { _, ok := s.App(reg.AppID); return ok })
		}
		driver.vanish() // each master has then served what the driver sent it
		eventually(t, masters[0], "the application has ended", func(s *fsm.State) bool { return s.AppCount() == 0 })
		if n := log.registrations.Load() - before; n != 1 && l.node.Term() == term {
			t.Errorf("%s: %s was registered %d times in the log", name, reg.AppID, n)
		}
	}
}

// registrationCounter counts the registrations of applications in the log of one master.
type registrationCounter struct {
	raftnode.Machine
	registrations atomic.Int64
}

func (c *registrationCounter) Apply(index, term uint64, cmds [][]byte) [][]byte {
	for _, cmd := range cmds {
		if bytes.Contains(cmd, []byte(appUIURL)) {
			c.registrations.Add(1)
		}
	}
	return c.Machine.Apply(index, term, cmds)
}

package sparkrpc

import (
	"bytes"
	"cmp"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/apps"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

// A driver registers with every master at once. The leader's copy is enough; the others would only
// have the same description replicated twice more. So a follower holds its copy until the
// application is in the state, or until forwardDelay has passed: the driver may not reach the
// leader.

// forwardDelay is how long a follower waits for the leader to hear of a driver by itself. The wait
// ends early when the leader changes, so it adds nothing to a failover.
const forwardDelay = 250 * time.Millisecond

// registrationWaiters are registrations that wait for their application to be in the state.
type registrationWaiters struct {
	mu       sync.Mutex
	byDriver map[wire.Address][]chan *fsm.App // each has room for one
}

func newRegistrationWaiters() *registrationWaiters {
	return &registrationWaiters{byDriver: map[wire.Address][]chan *fsm.App{}}
}

// notify hands an application to those who wait for its driver.
func (w *registrationWaiters) notify(a *fsm.App) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, c := range w.byDriver[driverOf(a)] {
		c <- a
	}
	delete(w.byDriver, driverOf(a))
}

// wait returns a channel that receives the next application of a driver. stop ends the wait.
func (w *registrationWaiters) wait(driver wire.Address) (registered <-chan *fsm.App, stop func()) {
	c := make(chan *fsm.App, 1)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.byDriver[driver] = append(w.byDriver[driver], c)
	return c, func() { w.remove(driver, c) }
}

func (w *registrationWaiters) remove(driver wire.Address, gone chan *fsm.App) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var left []chan *fsm.App
	for _, c := range w.byDriver[driver] {
		if c != gone {
			left = append(left, c)
		}
	}
	if w.byDriver[driver] = left; len(left) == 0 {
		delete(w.byDriver, driver)
	}
}

// leaderHas reports whether another master leads and has this very registration, after waiting for
// it a moment. A driver that registers again lacks the answer, and the leader must be told of that.
// It must also be told if the driver registers for an older application.
func (e *Endpoint) leaderHas(p *rpcenv.Peer, registering *fsm.App, last previous) bool {
	otherLeads, changed := e.deps.OtherLeader()
	if !otherLeads || last.repeated {
		return false
	}
	registered, stop := e.waiters.wait(driverOf(registering))
	defer stop()
	same := func(a *fsm.App) bool { // with a fixed spark.driver.port another driver may have been at the address before
		return a.Seq > last.replaces && bytes.Equal(a.Description, registering.Description)
	}
	if a, ok := e.deps.State().AppOfDriver(registering.DriverHost, registering.DriverPort); ok && same(a) {
		if age, known := e.drivers.age(a); known {
			return age < apps.AnnouncedLately
		}
	}
	timeout := time.NewTimer(cmp.Or(e.deps.ForwardDelay, forwardDelay))
	defer timeout.Stop()
	select {
	case a := <-registered:
		return same(a)
	case <-changed:
	case <-timeout.C:
	case <-p.Done():
	}
	return false
}

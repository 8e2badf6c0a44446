package sparkrpc

import (
	"cmp"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/spark/wire"
)

// answeredBy is after how long a driver surely has the answer to its registration: it asks again
// every 20 s, and stops after three times.
const answeredBy = 2 * time.Minute

// registrations distinguishes drivers that register from one address, one after the other: with a
// fixed spark.driver.port a program that is started again sends the same bytes as before.
//
// It records over which connection the driver of each live application registered with this master.
// A driver keeps its connections, and registers again only while it has no answer. So a
// registration on another connection is from another process, or from one that lacks an answer, and
// either may be given a new application.
type registrations struct {
	mu       sync.Mutex
	byDriver map[wire.Address]registration
	latest   map[<-chan struct{}]wire.Address // for which driver each open connection registered last
}

type registration struct {
	conn     <-chan struct{} // closed when the connection ends; nil if the driver has not registered here
	app      uint64          // App.Seq; 0 while no application has come of it
	replaces uint64          // App.Seq of the last application of an earlier process at this address; 0: none
	known    time.Time       // when this master learned of the application; zero: not yet, or before it started
}

// previous is what was known of a driver when its registration came.
type previous struct {
	replaces uint64 // see fsm.RegisterApplication
	repeated bool   // it has registered over this connection before: it lacks an answer
}

func newRegistrations() *registrations {
	return &registrations{byDriver: map[wire.Address]registration{}, latest: map[<-chan struct{}]wire.Address{}}
}

// take records a registration on a connection. Each connection belongs to one driver: of a peer
// that registers for many, only the latest registration is kept while nothing comes of it.
//
// live is the App.Seq of the state's application at that address, or 0. Its driver can have its answer before
// registered is called.
func (r *registrations) take(driver wire.Address, conn <-chan struct{}, live uint64) previous {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.latest[conn] != driver {
		r.forget(conn)
		r.latest[conn] = driver
	}
	last, ok := r.byDriver[driver]
	repeated := last.conn == conn
	switch {
	case !ok || last.conn == nil:
		last.conn = conn
	case !repeated:
		last = registration{conn: conn, replaces: max(last.replaces, cmp.Or(last.app, live))}
	}
	r.byDriver[driver] = last
	return previous{replaces: last.replaces, repeated: repeated}
}

// age returns how long ago this master learned of a live application. It is not known for one older
// than the process.
func (r *registrations) age(a *fsm.App) (age time.Duration, known bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	last := r.byDriver[driverOf(a)]
	return time.Since(last.known), last.app == a.Seq && !last.known.IsZero()
}

// registered records that an application is live. It may be called more than once for it.
func (r *registrations) registered(a *fsm.App) {
	driver := driverOf(a)
	r.mu.Lock()
	defer r.mu.Unlock()
	switch last := r.byDriver[driver]; {
	case a.Seq <= max(last.app, last.replaces):
	case last.app == 0:
		last.app, last.known = a.Seq, time.Now()
		r.byDriver[driver] = last
	default: // of a process that has not registered here yet
		r.byDriver[driver] = registration{app: a.Seq, replaces: last.app, known: time.Now()}
	}
}

// ended forgets an application that has ended.
func (r *registrations) ended(a *fsm.App) {
	driver := driverOf(a)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byDriver[driver].app == a.Seq {
		delete(r.byDriver, driver)
	}
}

// disconnected forgets a registration that nothing came of before its connection ended.
func (r *registrations) disconnected(conn <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.forget(conn)
}

// forget is called with the lock held.
func (r *registrations) forget(conn <-chan struct{}) {
	driver, ok := r.latest[conn]
	delete(r.latest, conn)
	if last := r.byDriver[driver]; ok && last.conn == conn && last.app == 0 {
		delete(r.byDriver, driver)
	}
}

// MayLackAnswer reports whether the driver of an application may still wait for the answer to its
// registration, if it has not asked again. It is false if the connection has ended over which the
// driver registered here: another driver may be at its address by now, which would take the old ID
// for its own. A driver that does lack the answer asks again.
func (e *Endpoint) MayLackAnswer(a *fsm.App) bool { return e.drivers.mayLackAnswer(a) }

func (r *registrations) mayLackAnswer(a *fsm.App) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	last := r.byDriver[driverOf(a)]
	switch {
	case last.replaces >= a.Seq, last.conn != nil && delay.Closed(last.conn):
		return false
	case last.app == a.Seq && !last.known.IsZero():
		return time.Since(last.known) < answeredBy
	}
	// It is older than this process, so another master's clock has to do.
	return now()-a.Submitted < answeredBy.Milliseconds()
}

func driverOf(a *fsm.App) wire.Address { return wire.Address{Host: a.DriverHost, Port: a.DriverPort} }

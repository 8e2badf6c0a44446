package check

import (
	"slices"
)

// appHistory holds the operations of one application.
type appHistory struct {
	name       string
	registered int // index of its register op
	ops        []op
}

// The operations of an application.
type (
	// register is a driver's registration, with all its repetitions. id is "" until it is answered.
	register struct{ id string }
	// answer is a further RegisteredApplication that the driver got.
	answer struct{ id string }
	// unregister is the driver's UnregisterApplication, which has no answer.
	unregister struct{}
	// disconnect is the end of the driver's process or of its connections.
	disconnect struct{}
	// removed is an ApplicationRemoved that the driver got.
	removed struct{ reason string }
	// appRead is a linearizable read.
	appRead struct{ apps []App } // more than one is a violation
)

// App is an application as a linearizable read shows it.
type App struct {
	Name, ID string
	Active   bool
	State    string // if it is not active: FINISHED, FAILED, KILLED
}

func (r *Recorder) app(name string) *appHistory {
	a := r.apps[name]
	if a == nil {
		a = &appHistory{name: name, registered: -1}
		r.apps[name] = a
	}
	return a
}

// Register records that a driver begins to register an application. Every application needs another
// name.
func (r *Recorder) Register(name string) { r.RegisterAt(name, r.Now()) }

// RegisterAt is Register for an earlier time.
func (r *Recorder) RegisterAt(name string, at Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.app(name)
	a.registered = len(a.ops)
	a.ops = append(a.ops, op{at, never, register{}})
}

// Answered records that the driver got a RegisteredApplication.
func (r *Recorder) Answered(name, id string) { r.AnsweredAt(name, id, r.Now()) }

// AnsweredAt is Answered for an earlier time.
func (r *Recorder) AnsweredAt(name, id string, at Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.app(name)
	if _, ok := r.appOf[id]; !ok {
		r.appOf[id] = name
	}
	if reg := &a.ops[a.registered]; reg.ret == never {
		reg.ret, reg.in = at, register{id}
		return
	}
	a.ops = append(a.ops, moment(at, answer{id}))
}

// HasHistory reports whether the registration of the application with an ID was recorded.
func (r *Recorder) HasHistory(id string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.apps[r.appOf[id]] != nil
}

// Unregister records that the driver is about to send UnregisterApplication.
func (r *Recorder) Unregister(name string) { r.add(name, op{r.Now(), never, unregister{}}) }

// Disconnect records that the driver is about to close its connections or to be killed.
func (r *Recorder) Disconnect(name string) { r.add(name, op{r.Now(), never, disconnect{}}) }

// Removed records that the driver got an ApplicationRemoved.
func (r *Recorder) Removed(name, reason string) { r.add(name, moment(r.Now(), removed{reason})) }

func (r *Recorder) add(name string, o op) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.app(name)
	a.ops = append(a.ops, o)
}

func (a *appHistory) answered() bool { return a.registered >= 0 && a.ops[a.registered].ret != never }

func (a *appHistory) count(is func(any) bool) int {
	n := 0
	for _, o := range a.ops {
		if is(o.in) {
			n++
		}
	}
	return n
}

// ending returns the operations by which the driver may have ended its application.
func (a *appHistory) ending() []op {
	var all []op
	for _, o := range a.ops {
		switch o.in.(type) {
		case unregister, disconnect:
			all = append(all, o)
		}
	}
	return all
}

// ReadApps records a linearizable read that began at call and ends now.
func (r *Recorder) ReadApps(call Time, apps []App) {
	read := newRead(call, r.Now(), apps, func(a App) string { return a.Name })
	r.mu.Lock()
	defer r.mu.Unlock()
	r.appReads = append(r.appReads, read)
	for _, a := range apps { // includes those whose driver got no answer
		if _, ok := r.appOf[a.ID]; !ok {
			r.appOf[a.ID] = a.Name
		}
	}
}

// withReads returns the application's operations and the reads that could have shown it.
func (a *appHistory) withReads(reads []read[App]) []op {
	return slices.Concat(a.ops, readsOf(a.name, reads, callOf(a.ops, a.registered),
		func(seen []App) any { return appRead{seen} }))
}

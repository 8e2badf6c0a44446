package view

import (
	"cmp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/scheduler"
)

// Kinds of an Item.
const (
	KindApp    = "application"
	KindDriver = "driver"
	KindServer = "server"
)

// Item is an application, a driver or a server in a list that has several kinds.
type Item struct{ Kind, Name, User string }

// AppItem returns an application as an item. The application of a server is shown as that server.
func (r *Reader) AppItem(a *fsm.App) Item {
	if d, ok := r.ServerOf(a); ok {
		return r.DriverItem(d)
	}
	return Item{KindApp, cmp.Or(strings.TrimSpace(a.Name), a.ID), cmp.Or(r.appOwner(a), a.User)}
}

// DriverItem returns a driver as an item.
func (r *Reader) DriverItem(d *fsm.Driver) Item {
	if d.Workload() == fsm.WorkloadServer {
		return Item{KindServer, ServerName(d.Server.Key), d.Server.Key.User}
	}
	v := DriverOf(r.Driver(d))
	return Item{KindDriver, v.Name(), v.Principal()}
}

// Work is applications, drivers and servers: the active ones, then the retained ones, each oldest first.
// A server is only in Servers, although it is a driver with an application.
type Work struct {
	Apps             []*fsm.App
	Drivers, Servers []*fsm.Driver
}

// Work returns all work that the caller may see.
func (r *Reader) Work() Work {
	w := Work{Apps: slices.DeleteFunc(r.Apps(), func(a *fsm.App) bool {
		_, ok := r.ServerOf(a)
		return ok
	})}
	for _, d := range r.Drivers() {
		if d.Workload() == fsm.WorkloadServer {
			w.Servers = append(w.Servers, d)
		} else {
			w.Drivers = append(w.Drivers, d)
		}
	}
	return w
}

// WorkOf returns the work of one user, without that of removed users who had the same name.
func (r *Reader) WorkOf(user string) Work {
	holder, managed := r.state.User(user)
	former := func(generation int, submitted int64) bool { return managed && !holder.Owns(generation, submitted) }
	other := func(d *fsm.Driver) bool {
		return r.DriverItem(d).User != user || d.State.Ends() && former(d.SecretGeneration, d.Submitted)
	}
	w := r.Work()
	w.Apps = slices.DeleteFunc(w.Apps, func(a *fsm.App) bool {
		return r.AppItem(a).User != user || a.State.Ended() && former(a.SecretGeneration, a.Submitted)
	})
	w.Drivers, w.Servers = slices.DeleteFunc(w.Drivers, other), slices.DeleteFunc(w.Servers, other)
	return w
}

// Turn is a pending driver or application with its position.
type Turn struct {
	Wait
	Queue string
	// Position counts from 1 among the Of pending drivers and applications of the queue; see scheduler.Turns.
	// Both are 0 for work that has no turn, and for a caller who may not see the work of others.
	Position, Of int
}

// Turns returns what is pending of some work, the next to be served first.
func (r *Reader) Turns(w Work) (out []Turn) {
	own := map[string]bool{}
	for _, a := range w.Apps {
		own[a.ID] = true
	}
	for _, d := range slices.Concat(w.Drivers, w.Servers) {
		own[d.ID] = true
		for a := range r.state.AppsOfDriver(d) {
			own[a.ID] = true
		}
	}
	for _, wait := range r.Waits() {
		if id := wait.App + wait.Driver; own[id] {
			delete(own, id) // an application waits once for each resource profile
			out = append(out, Turn{Wait: wait, Queue: r.queueOfWait(wait)})
		}
	}
	if out == nil || !access.MayView(r.ctx) {
		return out
	}
	positions, lengths := map[string]int{}, map[string]int{}
	for _, id := range scheduler.Turns(r.state, r.settings, r.now) {
		queue := r.queueOfWait(Wait{App: id, Driver: id})
		lengths[queue]++
		positions[id] = lengths[queue]
	}
	for i := range out {
		if t := &out[i]; positions[t.App+t.Driver] > 0 {
			t.Position, t.Of = positions[t.App+t.Driver], lengths[t.Queue]
		}
	}
	slices.SortStableFunc(out, func(a, b Turn) int { return cmp.Compare(uint(a.Position-1), uint(b.Position-1)) })
	return out
}

// AppIdleSince returns when a live application became idle; 0 if it is not idle, or the time is not known.
func AppIdleSince(a *fsm.App) Time {
	if a.Activity == fsm.AppActive || a.State.Ended() {
		return 0
	}
	return Time(a.ActivitySince)
}

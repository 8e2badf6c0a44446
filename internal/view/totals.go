package view

import "github.com/firesteel/firesteel/scheduler"

// PendingTotal counts what is pending for one cause.
type PendingTotal struct {
	Apps, Drivers int
	Cores         int // of each driver, and of one executor for each resource profile
}

// PendingTotals sums Waits by the name of the cause. Every cause has an entry.
func (r *Reader) PendingTotals() map[string]*PendingTotal {
	out := map[string]*PendingTotal{}
	for _, c := range scheduler.Causes() {
		out[c.String()] = &PendingTotal{}
	}
	counted := map[[2]string]bool{} // an application can be pending with several profiles
	for _, w := range r.Waits() {
		t := out[w.Cause]
		if d, ok := r.state.Driver(w.Driver); ok {
			t.Drivers++
			t.Cores += d.Cores
		} else if a, ok := r.state.App(w.App); ok {
			if key := [2]string{w.Cause, a.ID}; !counted[key] {
				counted[key] = true
				t.Apps++
			}
			if p, ok := a.Profile(w.Profile); ok && w.Cause != scheduler.DriverUnreachable.String() {
				t.Cores += max(p.Cores, 1)
			}
		}
	}
	return out
}

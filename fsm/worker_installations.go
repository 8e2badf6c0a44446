package fsm

import (
	"slices"

	"github.com/firesteel/firesteel/fsm/history"
)

// BrokenInstallation is set while a worker reports that one of its Spark homes or JDKs is unusable.
type BrokenInstallation struct {
	Since    int64    `cbor:"1,keyasint,omitempty"` // ms since the epoch; 0 if all are usable
	Reason   string   `cbor:"2,keyasint,omitempty"` // as the worker has reported it
	Releases []string `cbor:"3,keyasint,omitempty"` // the affected part of Worker.Releases; sorted
}

// CanStart reports whether the worker has a usable installation of a build. Runs also counts a broken
// installation, so that work waits for its repair.
func (w *Worker) CanStart(build string) bool {
	return w.Runs(build) && !slices.Contains(w.Broken.Releases, build)
}

// SetInstallations records the builds that a worker has now, and which of them are broken. It has no
// effect if the worker is DEAD or has restarted.
type SetInstallations struct {
	ID             string   `cbor:"1,keyasint"`
	Incarnation    string   `cbor:"2,keyasint"`
	Releases       []string `cbor:"3,keyasint,omitempty"`
	BrokenReleases []string `cbor:"4,keyasint,omitempty"`
	Reason         string   `cbor:"5,keyasint,omitempty"` // empty if nothing is broken
	At             int64    `cbor:"6,keyasint"`
}

// Changes reports whether the command would change a worker's record. An oversized command does not.
func (c *SetInstallations) Changes(old *Worker) bool {
	w := c.appliedTo(old)
	same := w.Broken.Reason == old.Broken.Reason && slices.Equal(w.Broken.Releases, old.Broken.Releases) &&
		slices.Equal(w.Releases, old.Releases)
	return !same && len(marshal(w)) <= maxWorkerRecord
}

func (c *SetInstallations) appliedTo(old *Worker) *Worker {
	w := *old
	w.Releases, w.Broken = sortedReleases(c.Releases), c.broken(old)
	return &w
}

func (c *SetInstallations) broken(w *Worker) BrokenInstallation {
	if c.Reason == "" {
		return BrokenInstallation{}
	}
	since := w.Broken.Since
	if since == 0 {
		since = max(c.At, 1)
	}
	return BrokenInstallation{Since: since, Reason: clip(c.Reason), Releases: sortedSet(c.BrokenReleases)}
}

func (c *SetInstallations) apply(t *txn) (any, *Refusal) {
	old, live := t.liveWorker(c.ID, c.Incarnation)
	if !live || !c.Changes(old) {
		return nil, nil
	}
	w := c.appliedTo(old)
	t.putWorker(w)
	if w.Broken.Since != old.Broken.Since {
		kind := history.InstallationBroken
		if w.Broken.Since == 0 {
			kind = history.InstallationRepaired
		}
		t.note(history.Event{Kind: kind, At: c.At, Worker: w.ID, Reason: w.Broken.Reason})
	}
	return nil, nil
}

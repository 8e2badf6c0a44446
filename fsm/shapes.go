package fsm

import (
	"encoding/binary"
	"iter"
)

// Shape is what one executor or driver needs from a worker.
type Shape struct {
	Release   string
	Cores     int // at least 1 for an executor
	MemoryMB  int
	Resources []ResourceAmount
	Labels    []string // that the worker must have; sorted
	Owner     string   // whom the worker must serve
}

// wanted is a shape and the number of profiles of live applications that want another executor of
// it.
type wanted struct {
	Shape
	profiles int
}

// Shape returns what an executor of a profile of the application needs from a worker.
func (a *App) Shape(p *Profile) Shape {
	s := Shape{Release: a.Release, Cores: max(p.Cores, 1), MemoryMB: p.MemoryMB, Resources: p.Resources,
		Labels: a.Admission.Labels, Owner: shapeOwner(a.Owner, a.Name)}
	if len(a.Admission.Secrets) > 0 {
		s.Labels = append([]string{firesteelWorkerLabel}, s.Labels...)
	}
	return s
}

func (s Shape) key() []byte { return s.AppendKey(make([]byte, 0, len(s.Release)+40)) }

// AppendKey appends a unique key of the shape. Texts and lists are preceded by their length, so no key is a prefix of
// another.
func (s *Shape) AppendKey(b []byte) []byte {
	b = appendText(b, s.Release)
	b = binary.BigEndian.AppendUint64(b, uint64(s.Cores))
	b = binary.BigEndian.AppendUint64(b, uint64(s.MemoryMB))
	b = binary.AppendUvarint(b, uint64(len(s.Resources)))
	for _, r := range s.Resources {
		b = appendText(b, r.Name)
		b = binary.BigEndian.AppendUint64(b, uint64(r.Amount))
	}
	b = binary.AppendUvarint(b, uint64(len(s.Labels)))
	for _, l := range s.Labels {
		b = appendText(b, l)
	}
	return appendText(b, s.Owner)
}

func appendText(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

// cutText is the inverse of appendText.
func cutText(b []byte) (text, rest []byte) {
	size, n := binary.Uvarint(b)
	return b[n:][:size], b[n:][size:]
}

// wantsExecutorOf reports whether a profile of an application wants another executor.
func (a *App) wantsExecutorOf(p *Profile) bool {
	return !a.State.Ended() && p.Live < p.Target && a.CoresLeft() >= max(p.Cores, 1) &&
		a.Admission.Hold == NotHeld && !a.Resting()
}

// indexWants updates the indexes of shapes, queues and backlogs for a changed application; old is nil
// for a new application, a for one that has ended.
func (t *txn) indexWants(old, a *App) {
	t.indexQueuedApp(old, a)
	t.countPendingApp(old, -1)
	t.countPendingApp(a, 1)
	if old != nil && a != nil && sameWants(old, a) {
		return
	}
	t.countWants(old, -1)
	t.countWants(a, 1)
}

// sameWants reports whether the index stays the same, which most changes leave unchanged.
func sameWants(old, a *App) bool {
	if len(old.Profiles) != len(a.Profiles) {
		return false
	}
	for i := range a.Profiles {
		if old.wantsExecutorOf(&old.Profiles[i]) != a.wantsExecutorOf(&a.Profiles[i]) ||
			old.Profiles[i].ID != a.Profiles[i].ID || old.Profiles[i].MemoryMB != a.Profiles[i].MemoryMB {
			return false
		}
	}
	return true
}

func (t *txn) countWants(a *App, by int) {
	if a == nil {
		return
	}
	for i := range a.Profiles {
		p := &a.Profiles[i]
		if !a.wantsExecutorOf(p) {
			continue
		}
		w := &wanted{Shape: a.Shape(p)}
		key := w.key()
		if old, ok := t.wantedShapes.Get(key); ok {
			*w = *old
		}
		if w.profiles += by; w.profiles <= 0 {
			t.wantedShapes.Delete(key)
			continue
		}
		t.wantedShapes.Insert(key, w)
	}
}

// WantedShapes returns the shapes of executors that live applications want, each once.
func (s *State) WantedShapes() iter.Seq[*Shape] {
	return func(yield func(*Shape) bool) {
		for w := range all(s.wantedShapes) {
			if !yield(&w.Shape) {
				return
			}
		}
	}
}

// WantedShapeCount returns the number of wanted shapes.
func (s *State) WantedShapeCount() int { return s.wantedShapes.Len() }

package workername

import (
	"errors"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

func TestFind(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	m.Do(&fsm.SetCluster{ID: "c", Format: fsm.NewestFormat()}, nil)
	for _, w := range []fsm.Worker{
		{ID: "a", Host: "w1.onion", Port: 1, WebUIURL: "http://public.onion:8081"}, // no DNS query for .onion
		{ID: "b", Host: "10.0.0.2", Port: 1, WebUIURL: "http://10.0.0.2:8081", Hostname: "w2.onion"},
		{ID: "c", Host: "10.0.0.2", Port: 2, WebUIURL: "http://10.0.0.2:8082"},
		{ID: "d", Host: "[fd00::4]", Port: 1},
		{ID: "e", Host: "127.0.0.1", Port: 1},
		{ID: "old", Host: "w1.onion", Port: 2},
		{ID: "gone", Host: "10.0.0.9", Port: 1},
		{ID: "named-a", Host: "a", Port: 1},
	} {
		w.Cores, w.MemoryMB, w.Kind, w.Incarnation = 1, 1024, fsm.WorkerFiresteel, w.ID
		m.Do(&fsm.RegisterWorker{Worker: w}, nil)
	}
	for _, id := range []string{"old", "gone"} {
		m.Do(&fsm.WorkerLost{ID: id, Reason: "test"}, nil)
	}
	for name, want := range map[string]string{
		"a": "a", "old": "old", "w1": "a", "W1.onion.": "a", "w1.onion:1": "a", "public.onion": "a",
		"http://public.onion:8081/": "a", "10.0.0.2:1": "b", "10.0.0.2:8082": "c", "fd00:0::4": "d",
		"[fd00::4]:1": "d", "localhost": "e", "10.0.0.9": "gone", "w2": "b", "w2.onion": "b",
	} {
		if w, err := Find(t.Context(), m.State(), name); err != nil || w.ID != want {
			t.Errorf("%s: got %+v, %v; want %s", name, w, err, want)
		}
	}
	for _, name := range []string{"", "w1.other.onion", "10.0.0.2:3", "10.0.0.3", ":1"} {
		if w, err := Find(t.Context(), m.State(), name); !errors.Is(err, ErrNotFound) {
			t.Errorf("%q: got %+v, %v; want ErrNotFound", name, w, err)
		}
	}
	_, err := Find(t.Context(), m.State(), "10.0.0.2")
	if !errors.Is(err, ErrAmbiguous) || !strings.Contains(err.Error(), "b (10.0.0.2:1), c (10.0.0.2:2)") {
		t.Errorf("two workers on one host: %v", err)
	}
}

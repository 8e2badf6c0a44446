package queues

import (
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

func TestMovedWorkMustFitTheLimitsOfItsNewQueue(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	m.Worker("w1")
	app := m.App(1)
	m.Place(app, "w1", "w1")
	w, _ := findWork(m.State(), app.ID)
	app, _ = m.State().App(app.ID)
	for want, change := range map[string]func(*fsm.QueueSpec){
		"<nil>":             func(q *fsm.QueueSpec) { q.Max.Cores = &app.Cores },
		"within max of":     func(q *fsm.QueueSpec) { q.Max.Cores = new(app.Cores - 1) },
		"within maxPerUser": func(q *fsm.QueueSpec) { q.MaxPerUser.MemoryMB = new(1) },
	} {
		to := fsm.NewQueue("small")
		change(&to)
		if err := checkLimits(m.State(), w, &to); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

package scheduler_test

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

// Ben's large driver keeps his share above Ana's once he has his first executor. If she could take that executor,
// he would claim it again, and both would lose work in turns.
func TestOnlyExecutorOfAUserIsNotTakenBack(t *testing.T) {
	c := newShared(t, 1, 8)
	c.driver(fsm.Driver{Cores: 1, MemoryMB: 16384, Admission: fsm.Admission{Principal: "ben"}})
	c.place()
	ana := c.submit("ana", executorsOf(1, 1024))
	c.place()
	ben := c.submit("ben", executorsOf(4, 1024))
	c.round()
	c.wantCores([]string{ana, ben}, 3, 4)
	if victims := c.round(); len(victims) > 0 {
		t.Errorf("the next round preempts %+v", victims)
	}
}

// Ben's share is the larger one, but every user who can have an executor keeps one.
func TestOnlyExecutorOfAUserStays(t *testing.T) {
	c := newShared(t, 1, 8)
	c.driver(fsm.Driver{Cores: 3, MemoryMB: 1024, Admission: fsm.Admission{Principal: "ben"}})
	ben := c.submit("ben", executorsOf(4, 1024))
	c.place()
	ana := c.submit("ana", executorsOf(1, 1024))
	c.place()
	c.wantCores([]string{ana, ben}, 1, 4)
	c.round()
	c.wantCores([]string{ana, ben}, 1, 4)
}

package servers

import (
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/access"
)

// sharedRun returns the first session of a run that is shared with the user bob and the group team.
func (c *cluster) sharedRun() Spec {
	var done fsm.DriverSubmittedResult
	run := fsm.Driver{MemoryMB: 1, Release: fsmtest.Release,
		Client:    &fsm.ConnectClient{User: "ana", Server: DefaultName},
		Admission: fsm.Admission{ViewUsers: []string{"bob"}, ViewGroups: []string{"team"}}}
	c.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "job-"}, Driver: run}, &done)
	c.Do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: done.DriverID, WorkerID: "w"}}}, nil)
	spec := specWith("")
	d, _ := c.State().Driver(done.DriverID)
	spec.Job = &ConnectJob{Run: d, User: "ana", Session: d.ID}
	return spec
}

// expectShared checks whether the readers of sharedRun can read a server and its application.
func (c *cluster) expectShared(what, id string, want bool) {
	c.t.Helper()
	s := c.State()
	d, _ := s.Driver(id)
	all := []access.Users{access.ReadersOfDriver(d)}
	for a := range s.AppsOfDriver(d) {
		all = append(all, access.ReadersOfApp(s, a))
	}
	if len(all) != 2 {
		c.t.Fatalf("%s has %d applications, want 1", what, len(all)-1)
	}
	for _, readers := range all {
		if slices.Contains(readers.Names, "bob") != want || slices.Contains(readers.Groups, "team") != want {
			c.t.Errorf("%s has the readers %q and %q, want shared = %v", what, readers.Names, readers.Groups, want)
		}
	}
}

func TestOnlyTheOwnServerOfARunHasItsReaders(t *testing.T) {
	t.Parallel()
	c := newCleanCluster(t, 0)
	c.worker("w", 16, "4.3")
	launched := func(spec Spec) string {
		id := c.serverFor(spec).ID
		c.launch(id, 1024, 0)
		return id
	}
	earlierNotebook := launched(specWith(""))
	c.expectShared("the run's server", launched(c.sharedRun()), true)
	c.expectShared("the server of an earlier notebook", earlierNotebook, false)
	c.expectShared("the server of a later notebook", launched(specWith("executor.memory=2g")), false)
	c.expectShared("the server of another run", launched(c.runWith("")), false)
}

func TestSpareGetsTheReadersOfItsRun(t *testing.T) {
	t.Parallel()
	l := newLeader(t, 1, 8)
	spare := l.warm()
	l.expectShared("the spare", spare, false)
	if got := l.serverFor(l.sharedRun()).ID; got != spare {
		t.Fatalf("the run's server is %s, want the spare %s", got, spare)
	}
	l.expectShared("the assigned spare", spare, true)
}

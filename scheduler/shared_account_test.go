package scheduler_test

import (
	"crypto/sha256"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

func newSubmitter(name string) *fsm.AddUser {
	hash := sha256.Sum256([]byte(name))
	return &fsm.AddUser{Name: name, Role: fsm.RoleSubmitter, At: 1, Token: fsm.Token{ID: name, Hash: hash[:]},
		Secret: fsm.UserSecret{Salt: []byte(strings.Repeat("s", 32)), KeyID: "key"}}
}

func TestWorkerWithOneAccountServesOneUser(t *testing.T) {
	c := newShared(t, 0, 0)
	c.apply(newSubmitter("ana"), nil)
	c.apply(newSubmitter("bob"), nil)
	c.worker("one", 4, 8192, func(w *fsm.Worker) { w.SharedAccount = "1000" })
	of := func(user string) func(*fsm.App) {
		return func(a *fsm.App) {
			a.Owner = user
			a.SecretGeneration = 1
		}
	}
	ana := c.running("ana", 4, 1, of("ana"))
	bob := c.wanting("bob", 1, 1, of("bob"))
	driver := c.driverOf("bob", 1, func(d *fsm.Driver) { d.Owner = "bob" })
	if victims := c.round(); len(victims) > 0 {
		t.Errorf("victims = %v, want none for work that cannot use the worker", victims)
	}
	c.wantCores([]string{ana, bob}, 4, 0)
	for _, id := range []string{bob, driver} {
		c.wantExplained(id, scheduler.OtherUsersAccount, "worker one cannot switch Unix accounts",
			"serves only user ana", "isolateUsers=false")
	}

	c.worker("separating", 4, 8192)
	c.place()
	c.wantCores([]string{ana, bob}, 4, 1)
}

// A pool remembers the account of its workers, or it would start and stop them for ever for a second user.
func TestPoolWithOneAccountDoesNotGrowForASecondUser(t *testing.T) {
	c := newPooled(t, pool("slurm", 3))
	appOf := func(user string) *fsm.App {
		c.Do(newSubmitter(user), nil)
		c.n++
		r := c.AppRequest(c.n)
		r.App.MaxCores = 1
		r.App.Owner = user
		r.App.SecretGeneration = 1
		var done fsm.AppRegistered
		c.Do(r, &done)
		a, _ := c.State().App(done.AppID)
		return a
	}
	ana := appOf("ana")
	c.plan()
	first := c.State().Instances()[0]
	w := c.State().Pool(first.PoolID).Spec.WorkerFor(first.Name)
	w.SharedAccount = "1000"
	c.Do(&fsm.RegisterWorker{Worker: w}, nil)
	c.after(0)
	bob := appOf("bob")
	c.after(0)
	c.want("slurm RUNNING 1")
	c.wantReason(bob, scheduler.OtherUsersAccount, "serves only user ana")

	c.Finish(ana, fsm.AppFinished)
	c.after(0)
	c.after(idleAfter)
	c.want()
	c.wantReason(bob, scheduler.OtherUsersAccount, "pool slurm cannot switch Unix accounts")
}

//go:build realspark

package compat

import (
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/released"
)

// A worker of the latest release stores the exits of two drivers while the master is down, and is killed. After
// the upgrade, both have their real outcomes, and the supervised driver is not relaunched.
func TestStoredExitsSurviveAnUpgrade(t *testing.T) {
	t.Parallel()
	old, current := versions(t, released.Latest())
	f := newFixture(t, old, cluster.Config{Masters: 1, Workers: 1})
	f.startMasters(0)
	f.startWorker(f.Workers[0])
	drivers := []struct{ name, id, command, state string }{
		{name: "a", id: f.submit(f.driver("a").Supervised(), "RUNNING"), command: "exit 0", state: "FINISHED"},
		{name: "b", id: f.submit(f.driver("b"), "RUNNING"), command: "exit 3", state: "FAILED"},
	}
	for _, d := range drivers {
		_, err := f.drivers.WaitProcess(f.ctx, d.name, 1)
		f.must(err)
	}
	f.must(f.Masters[0].Kill())
	for _, d := range drivers {
		f.must(f.drivers.Processes(d.name)[0].Send(d.command))
		f.until(old, "find "+f.Cluster.Run.Dir+" -path '*exits/"+d.id+".json' | grep .")
	}
	f.must(f.Workers[0].Kill())

	f.install(current)
	f.must(f.Workers[0].Start())
	f.startMasters(1)
	for _, d := range drivers {
		f.waitDriver(d.id, d.state)
		if runs := len(f.drivers.Processes(d.name)); runs != 1 {
			t.Errorf("runs of driver %s = %d, want 1", d.name, runs)
		}
	}
	f.noComplaints()
}

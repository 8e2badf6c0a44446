//go:build realspark

package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// cureCommand matches the command in a master's last log message.
var cureCommand = regexp.MustCompile(`log entry (\d+) .*clusterctl (snapshot save --data-dir \S+) FILE`)

// TestMastersThatEndAtEveryStart: Apply panics on a driver, so all masters end, and again at every
// start. An operator follows the last log messages and the runbook. Afterwards only that driver
// is missing, and a job that ran meanwhile still has its executors.
func TestMastersThatEndAtEveryStart(t *testing.T) {
	t.Parallel()
	server, control, err := cluster.BuildPanicking(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	f := newMasters(t, cluster.Config{Binary: server, Workers: workers, Cores: coresPerWorker,
		Homes: suite.releases}).fixture
	o := &operator{fixture: f, path: control}
	for _, m := range f.Masters {
		o.masters += "," + m.RPC()
	}
	o.masters = o.masters[1:]
	f.must(f.Start())
	_, err = f.WaitWhole(f.ctx)
	f.must(err)
	jobs := []*spark.Job{f.launch(suite.releases[len(suite.releases)-1], rounds())}
	f.atRound(jobs, nil)
	waits := strings.TrimSpace(o.do(0, "driver", "submit", "--class", "org.example.Waits", "--driver-memory", "99g",
		"/a.jar"))

	o.do(3, "driver", "submit", "--timeout", "3s", "--class", "org.example.Panic", "/a.jar")
	f.endsByPanic()
	f.must(f.Start())
	said := f.endsByPanic()

	// As in the disaster recovery runbook: stop all masters, save the state of each, take the newest, and start
	// with empty directories.
	var newest struct {
		Term, Index uint64
		File        string
		LeftOut     []string
	}
	for _, m := range f.Masters {
		if m.Running() {
			f.must(m.Kill())
		}
	}
	for id, command := range said {
		out := o.do(0, append(strings.Fields(command), filepath.Join(f.Cluster.Run.Dir, id+".snap"), "-o", "json")...)
		saved := newest
		f.must(json.Unmarshal([]byte(out), &saved))
		if saved.Term > newest.Term || saved.Term == newest.Term && saved.Index > newest.Index {
			newest = saved
		}
	}
	if len(newest.LeftOut) == 0 || !strings.Contains(newest.LeftOut[0], "panic: an unknown defect") {
		t.Errorf("left out: %q", newest.LeftOut)
	}
	for _, m := range f.Masters {
		f.must(os.Rename(f.DataDir(m), f.DataDir(m)+".old"))
	}
	mark := marks(jobs)
	f.must(f.Start())
	f.leader()
	o.do(0, "snapshot", "restore", "--foreign", "--yes", newest.File)

	_, err = f.WaitWhole(f.ctx)
	f.must(err)
	f.atRound(jobs, mark)
	if out := o.do(0, "driver", "list", "--all"); !strings.Contains(out, waits) ||
		strings.Contains(out, "org.example.Panic") {
		t.Errorf("the drivers are\n%s", out)
	}
	o.do(0, "driver", "kill", waits)
	f.stop(jobs...)
	f.undisturbed(jobs[0], workers)
	f.quiet()
}

// endsByPanic waits until so few masters run that none can lead, and returns the command in each
// one's last message, by id. The last master may not know that the command was committed.
func (f *fixture) endsByPanic() map[string]string {
	f.Helper()
	for _, m := range f.Masters {
		m.Process().ExpectExit()
	}
	said := map[string]string{}
	for len(said) < 2 {
		for _, m := range f.Masters {
			if m.Running() {
				continue
			}
			lines := m.Process().Find(cureCommand)
			if len(lines) == 0 {
				f.Fatalf("%s has ended with\n%s", m.ID, m.Process().Tail(5))
			}
			said[m.ID] = lines[0].Match[2]
		}
		if !delay.For(f.ctx, 50*time.Millisecond) { // any of them may be the next to end
			f.Fatalf("only %d masters have ended", len(said))
		}
	}
	return said
}

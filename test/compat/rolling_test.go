//go:build realspark

package compat

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/released"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// The masters are upgraded from the latest release one by one, rolled back, and upgraded for good.
// A Spark job, a Go program and a detached job of that release run throughout, on its worker, which is
// reloaded at the end.
func TestRollingUpgradeAndRollback(t *testing.T) {
	t.Parallel()
	old, current := versions(t, released.Latest())
	program := released.UserProgram(t, released.Latest(), "testdata/squares/main.go")
	f := newFixture(t, old, cluster.Config{Workers: 2, Secure: true, MasterArgs: frequentSnapshots,
		Properties: oneAccount()})
	f.startMasters(0)
	f.startWorker(f.Workers[0])
	load := f.startLoad(old, program)
	spare := f.Workers[1]
	f.startWorker(spare)

	f.roll(current, old, load)
	f.restartWorker(spare)
	s := f.store(current)
	f.list(old, s)

	f.roll(old, current, load)
	f.restartWorker(spare)
	f.check(old, s)
	f.noComplaints()

	f.roll(current, old, load)
	const reloads = "(?s)Run: clusterctl worker reload .*Run: clusterctl worker reload "
	f.expect(current, "! clusterctl masters finish-upgrade --dry-run", reloads)
	f.expect(old, "! clusterctl masters finish-upgrade 2>&1", reloads)
	f.expect(current, "clusterctl status", "cannot be finished yet")
	f.reload(f.Workers[0], old, current)
	f.reload(spare, old, current)
	load.progress()
	f.expect(current, "clusterctl status", "can be finished")
	f.sh(old, "clusterctl masters finish-upgrade")
	f.expectFormat(current, current.format)
	load.progress()
	f.check(current, s)
	load.finish(old)
	f.must(f.WaitSameState(f.ctx))
	f.noComplaints()
}

// One follower with the new version is enough for a dry run. The previous release does not take it for the upgrade.
func TestDryRunUnderAnOlderLeader(t *testing.T) {
	t.Parallel()
	old, current := versions(t, released.Latest())
	f := newFixture(t, old, cluster.Config{Workers: 1})
	f.startMasters(0)
	f.startWorker(f.Workers[0])
	f.expect(current, "! clusterctl masters finish-upgrade --dry-run 2>&1", "older version")
	masters := f.leaderLast()
	f.replace(current, masters[0])
	f.startMasters(1)
	plan := f.sh(current, "! clusterctl masters finish-upgrade --dry-run")
	for _, name := range []string{"Master " + masters[1].ID, "Master " + masters[2].ID, "Worker " + f.Workers[0].ID} {
		if !strings.Contains(plan, name) {
			t.Errorf("the dry run lacks %s:\n%s", name, plan)
		}
	}
	f.expectFormat(current, old.format)
}

// roll restarts the masters with a version one by one, and hands the leadership to each, so that
// either version leads the other. It uses the clusterctl of another version.
func (f *fixture) roll(to, control version, load *load) {
	f.Helper()
	f.install(to)
	for _, m := range f.Masters {
		f.must(m.Term(f.ctx))
		f.must(m.Start())
		f.must(client.Poll(f.ctx, m.ID+" to be healthy", func(ctx context.Context) error {
			leader, err := f.WaitWhole(ctx)
			if err == nil && !leader.Healthy {
				err = errors.New(leader.String())
			}
			return err
		}))
		f.until(control, "clusterctl masters transfer-leadership "+m.ID)
		app, _ := f.register("after-" + m.ID)
		f.must(app.Unregister())
		load.progress()
		f.must(f.WaitSameState(f.ctx))
	}
}

func (f *fixture) restartWorker(w *cluster.Worker) {
	f.Helper()
	f.stopWorker(w)
	f.startWorker(w)
}

// load is the applications that run during an upgrade.
type load struct {
	*fixture
	job      *spark.Job
	program  *proc.Process
	detached string
}

var programRound = regexp.MustCompile(`^sum 30$`)

func (f *fixture) startLoad(v version, program string) *load {
	f.Helper()
	l := &load{fixture: f}
	conf := map[string]string{"spark.cores.max": "1"}
	defaults, err := os.ReadFile(filepath.Join(f.DataDir(f.Masters[0]), "security", "spark-defaults.conf"))
	f.must(err)
	for line := range strings.Lines(string(defaults)) {
		if words := strings.Fields(line); len(words) == 2 && words[0] != "spark.master" {
			conf[words[0]] = words[1]
		}
	}
	l.job, err = spark.Start(f.Cluster.Run, spark.JobConfig{Release: f.spark, Master: f.URL(), Name: lasting,
		Program: "rounds", Args: []string{"until"}, Conf: conf})
	f.must(err)
	f.Cleanup(func() { f.must(l.job.Close()) })
	named := filepath.Join(f.home, lasting+"-program")
	f.must(os.Symlink(program, named))
	l.program, err = f.Cluster.Run.Start(proc.Config{Name: "program", Path: named, Dir: f.home, Env: f.userEnv()})
	f.must(err)
	l.detached = f.sh(v, `clusterctl run --detach --name `+lasting+` --each 1..4 -j 1 --shell -- \
		"echo {}; until test {} -lt 3 -o -e $PWD/stop; do sleep 0.2; done"`)
	f.until(v, "clusterctl run logs "+l.detached+" | grep 2")
	l.progress()
	return l
}

// progress waits until the Spark job and the Go program complete another round.
func (l *load) progress() {
	l.Helper()
	jobMark, programMark := l.job.Mark(), l.program.Mark()
	_, err := l.job.WaitNext(l.ctx, jobMark, spark.Round)
	l.must(err)
	_, err = l.program.WaitNext(l.ctx, programMark, programRound)
	l.must(err)
}

// finish stops the applications and checks their results.
func (l *load) finish(v version) {
	l.Helper()
	if lost := l.job.Find(regexp.MustCompile(`is now (LOST|FAILED|EXITED|KILLED)`)); len(lost) > 0 {
		l.Errorf("the Spark job lost an executor: %s", lost[0].Text)
	}
	l.job.Tell("stop")
	l.sh(v, "touch stop")
	_, err := l.job.WaitResult(l.ctx)
	l.must(err)
	if code, err := l.program.Wait(l.ctx); code != 0 || err != nil {
		l.Errorf("the Go program exited with %d, %v:\n%s", code, err, l.program.Tail(10))
	}
	l.expect(v, "clusterctl run attach -k "+l.detached, "^1\n2\n3\n4$")
}

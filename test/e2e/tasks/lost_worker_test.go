package tasks

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// newUserWithStubJava returns the user of a cluster whose drivers run stubJava.
func newUserWithStubJava(t *testing.T, properties map[string]string) *user {
	homes, java := []spark.Release{newestSpark(t)}, t.TempDir()
	if err := os.Mkdir(filepath.Join(java, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	writeProgram(t, filepath.Join(java, "bin", "java"), stubJava)
	return newUser(t, cluster.Config{Homes: homes, Cores: 4, Env: []string{"JAVA_HOME=" + java},
		Properties: properties})
}

// runSupervised returns the worker of a new supervised driver. The other worker is empty.
func (u *user) runSupervised() *cluster.Worker {
	w := u.loneWorker()
	u.sh(`touch app.jar; clusterctl driver submit --supervise --class Main --env OUT=$PWD local:$PWD/app.jar
		await 'test -e ran'`)
	u.must(u.Workers[1].Start())
	return w
}

// With this timeout, only word from the reaper or an operator relaunches a driver within a test.
var patientMasters = map[string]string{"spark.worker.timeout": "3600s"}

func TestSupervisedDriverOfAKilledWorkerIsRelaunched(t *testing.T) {
	u := newUserWithStubJava(t, patientMasters)
	u.must(u.runSupervised().Kill())
	u.sh(`await 'test $(wc -l <ran) = 2'; touch go
		clusterctl worker list -o wide | grep 'DEAD.*its reaper has killed'`)
}

func TestOperatorConfirmsThatAWorkerIsDown(t *testing.T) {
	u := newUserWithStubJava(t, patientMasters)
	w := u.runSupervised()
	u.must(w.Stop())
	u.sh(`await 'clusterctl worker confirm-down ` + w.ID + `'; await 'test $(wc -l <ran) = 2'; touch go`)
	u.must(w.Cont())
}

// A supervised driver shows when the lease has expired. The reaper, and the agent after a reload, must spare the run.
func TestScheduledRunOutlastsTheLease(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	u := newUserWithStubJava(t, map[string]string{
		"spark.firesteel.worker.driverLease": "10s", "spark.worker.driverTerminateTimeout": "1s"})
	w := u.loneWorker()
	u.sh(`touch app.jar; app="--class Main --env OUT=$PWD"
		clusterctl driver submit --env NAME=supervised --supervise $app local:$PWD/app.jar
		clusterctl schedule create --cron '0 0 29 2 *' --env NAME=scheduled $app job local:$PWD/app.jar
		clusterctl schedule run job; await 'test $(wc -l <ran) = 2'`)
	u.killMasters()
	exits := filepath.Join(u.Cluster.Run.Dir, "data", w.ID, "exits")
	u.sh(`await 'ls ` + exits + `/*.json'`)
	u.must(w.Reload())
	u.sh(`await 'test $(($(date +%s) - $(stat -c %Y ` + exits + `))) -gt 3'`) // beyond the reaper's grace period
	u.startMasters()
	u.expect(`await 'test $(wc -l <ran) = 3'; touch go; await 'clusterctl schedule show job | grep SUCCEEDED'
		sort ran`, "scheduled|supervised|supervised")
}

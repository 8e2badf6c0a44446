package tasks

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/cluster"
)

func TestDetached(t *testing.T) {
	u := newUser(t, cluster.Config{Properties: map[string]string{"spark.deploy.retainedDrivers": "3"}})
	u.expect(`head -c 3000000 /dev/urandom >big; echo x >small
		run --detach --each big --each small --upload {} --collect '*.2' -- cp -v {} {}.2 >first
		run attach -k $(cat first) 2>/dev/null; echo $?; cmp big $(cat first)/big.2`,
		"'big' -> 'big.2'|'small' -> 'small.2'|0")
	u.expect(`id=$(run --detach -- sh -c 'exit 4'); run attach $id 2>/dev/null; echo $?
		run --after $id -- echo no; run --detach --after $id -- echo no`,
		"4|clusterctl: --after …FAILED…|clusterctl: --after …FAILED…")
	// Jobs that wait take nothing from those before them.
	u.expect(`id=$(run --detach --shell -- "until test -e $PWD/go; do sleep 0.05; done")
		for i in 1 2 3 4 5; do
		id=$(run --detach --after $id --memory 3900m --shell -- "echo $i >>$PWD/order"); done
		clusterctl explain $id | grep -q "it runs when" && clusterctl run remove $id
		touch go; run --after $id -- cat $PWD/order 2>/dev/null`,
		"clusterctl: job … is still active…|1|2|3|4|5")
	u.expect(`id=$(run --detach -- sh -c 'echo step; sleep 1000'); await "clusterctl logs $id | grep step"
		clusterctl driver kill $id >/dev/null; run attach $id 2>&1 | tail -1; echo ${PIPESTATUS[0]}`,
		"clusterctl: job … is KILLED…|255")
	// The state has dropped the first job.
	u.expect(`id=$(cat first); run results $id --into again; cmp big again/big.2
		clusterctl run remove $id; run logs $id`,
		"clusterctl: job … was removed")
	u.must(u.WaitQuiet(u.ctx))
}

// The worker of the driver and the leader are killed, and a master loses the job's files.
func TestDetachedGoesOnFromItsJournal(t *testing.T) {
	u := newUser(t, cluster.Config{})
	id := u.sh(`run --detach --each 1..40 --collect {} --shell -- \
		"echo {} | tee -a {} $PWD/ran; until test {} -le 20 -o -e $PWD/go; do sleep 0.05; done"`)
	u.sh(`await 'test $(run logs ` + id + ` | wc -l) = 20'`)
	u.must(KillLeader(u.ctx, u.Cluster))
	_, err := u.WaitWhole(u.ctx)
	u.must(err)
	u.must(u.workerOf(id).Kill())
	u.must(EachOnce(u.sh(`touch go; run attach --into got `+id+` 2>/dev/null`), 40))
	u.must(EachOnce(u.sh(`cat got/*`), 40))
	u.must(EachOnce(u.sh(`awk '$1 <= 20' ran`), 20))

	first, second := u.DataDir(u.Masters[0])+"/jobs", u.DataDir(u.Masters[1])+"/jobs"
	u.must(u.Masters[0].Kill())
	u.must(os.RemoveAll(first))
	u.must(u.Masters[0].Start())
	u.expect("await 'cmp "+first+"/*/0-0-0 "+second+"/*/0-0-0'; echo repaired", "repaired")
	u.must(u.Masters[0].Kill())
	u.expect("for i in 1 2; do clusterctl -a "+u.Masters[1].RPC()+" run remove "+id+"; done",
		"…not removed from master m1…|…not removed from master m1…")
}

// The driver on a frozen worker is not launched again before its lease has expired, and attach says so.
func TestDetachedOnAFrozenWorker(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	u := newUser(t, cluster.Config{Properties: map[string]string{"spark.worker.timeout": "8s"}})
	id := u.sh(`run --detach --each 1..20 --shell -- "echo {}; until test -e $PWD/go; do sleep 0.2; done"`)
	worker := u.workerOf(id)
	u.must(worker.Stop())
	u.sh(`clusterctl run attach ` + id + ` 2>said >/dev/null & await 'grep "may be alive" said'; kill $!; touch go`)
	u.must(worker.Cont())
	u.must(EachOnce(u.sh(`run attach `+id+` 2>/dev/null`), 20))
}

// A command may not be safe to run twice, so a worker that returns within the timeout keeps its tasks.
func TestTasksOfAFrozenWorkerRunOnce(t *testing.T) {
	u := newUser(t, cluster.Config{})
	id := u.sh(`run --detach --each 1..4 --shell -- "echo {} >>$PWD/ran; until test -e $PWD/go; do sleep 0.2; done"`)
	u.sh(`await 'test $(wc -l <ran) = 4'`)
	worker := u.workerOf(id)
	u.must(worker.Stop())
	u.sh(`await 'clusterctl driver list | grep "RUNNING (unreachable)"'`)
	u.sh(`clusterctl driver show ` + id + ` | grep "State *RUNNING (unreachable)"`)
	time.Sleep(8 * time.Second) // longer than a new leader takes to replace the executors of Spark
	u.must(worker.Cont())
	u.sh(`touch go; run attach ` + id + ` 2>/dev/null`)
	u.must(EachOnce(u.sh(`cat ran`), 4))
}

// workerOf waits until a job has executors, and returns the worker of its driver.
func (u *user) workerOf(id string) *cluster.Worker {
	name := u.sh(`await 'clusterctl app list | grep RUNNING'
		clusterctl driver show ` + id + ` | awk '$1 == "Worker" {print $2}'`)
	at := slices.IndexFunc(u.Workers, func(w *cluster.Worker) bool { return w.ID == name })
	if at < 0 {
		u.Fatalf("job %s runs on %q", id, name)
	}
	return u.Workers[at]
}

// All calls go through a follower, which passes on whose they are.
func TestUsersOfASecureCluster(t *testing.T) {
	u := newUser(t, cluster.Config{Secure: true})
	u.env = append(u.env, "FIRESTEEL_TOKEN="+u.Secrets.Admin)
	u.sh(`clusterctl users add ana; clusterctl users add bob`)
	u.sh(`for who in ana:submitter bob:submitter vic:viewer; do
		clusterctl tokens create --user ${who%:*} --role ${who#*:} 2>/dev/null >${who%:*}; done`)
	u.expect(`run --token-file vic -- true; run --token-file vic --detach -- true; FIRESTEEL_TOKEN= run -- true`,
		"…needs the role submitter…|…needs the role submitter…|…clusterctl login…")
	u.expect(`echo a >text; FIRESTEEL_TOKEN=$(cat ana) `+unreachable+` wordcount text
		clusterctl app list --all | grep wordcount`, "…through a master…|1 a|…wordcount… ana …")
	u.expect(`id=$(run --token-file ana --detach -- env)
		run attach --token-file ana $id | grep -o '^FIRESTEEL_[TEJ]\w*'
		run logs --token-file bob $id; clusterctl run remove --token-file bob $id`,
		"FIRESTEEL_TASK|…belongs to another user|…belongs to another user")
	u.expect(`clusterctl snapshot save s >/dev/null; clusterctl snapshot restore --yes --foreign s 2>&1 | grep revoked`,
		"…may be valid again…")
}

// A snapshot has the files of a live job, so the job continues after a restore into new masters.
func TestDetachedAfterTheLossOfAllMasters(t *testing.T) {
	u := newUser(t, cluster.Config{})
	id := u.sh(`run --detach --each 1..3 -j 1 --shell -- "until [ -e $PWD/restored ]; do sleep 0.05; done; echo {}"`)
	u.workerOf(id)
	u.sh(`clusterctl snapshot save all.snap`)
	for _, m := range u.Masters {
		u.must(m.Kill())
		u.must(u.Wipe(m))
	}
	u.must(u.Start())
	_, err := u.WaitLeader(u.ctx, 0)
	u.must(err)
	u.sh(`clusterctl snapshot restore --yes --foreign all.snap; touch restored`)
	u.expect(`run attach `+id+` 2>/dev/null; echo exit $?`, "1|2|3|exit 0")
}

func TestDetachedJobWhoseFilesAreLostFails(t *testing.T) {
	u := newUser(t, cluster.Config{})
	id := u.sh(`run --detach --each 1..1000 -j 1 --shell -- "sleep 0.5; echo {}"`)
	w := u.workerOf(id)
	for _, m := range u.Masters {
		u.must(m.Kill())
		u.must(os.RemoveAll(filepath.Join(u.DataDir(m), "jobs")))
	}
	u.must(w.Kill())
	u.must(u.Start())
	u.expect(`timeout 90 clusterctl driver wait `+id+` 2>&1 | grep -o -m1 FAILED
		clusterctl logs --stderr `+id+` | tail -1`, "FAILED|…job files not found on any master: submit the job again")
}

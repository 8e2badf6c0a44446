package tasks

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
)

// stubJava is a driver that notes its start in the directory $OUT, and succeeds when the file go is there.
const stubJava = `#!/bin/sh
if [ "$1" = -version ]; then echo 'openjdk version "17.0.9"' >&2; exit; fi
test -n "$OUT" || exit 1
echo $NAME >>$OUT/ran
until test -e $OUT/go; do sleep 0.1; done
`

// loneWorker stops the second worker, which could replace a run before the first one has reported.
func (u *user) loneWorker() *cluster.Worker {
	u.must(u.Workers[1].Term(u.ctx))
	return u.Workers[0]
}

func (u *user) killMasters() {
	for _, m := range u.Masters {
		u.must(m.Kill())
	}
}

func (u *user) startMasters() {
	for _, m := range u.Masters {
		u.must(m.Start())
	}
	_, err := u.WaitLeader(u.ctx, 0)
	u.must(err)
}

// A plain, a supervised and a scheduled driver succeed while all masters are down.
func TestSuccessDuringAnOutage(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	for name, resume := range map[string]func(u *user, w *cluster.Worker){
		"time limit": func(u *user, w *cluster.Worker) {
			u.sh(`await 'test $(($(date +%s) - $(stat -c %Y ran))) -gt 21'`)
			u.must(w.Reload())
			u.startMasters()
		},
		"worker restarts first": func(u *user, w *cluster.Worker) {
			u.must(w.Term(u.ctx))
			u.must(w.Start())
			u.startMasters()
		},
		"killed worker is awaited": func(u *user, w *cluster.Worker) {
			u.must(w.Kill())
			u.startMasters()
			u.sh(`await 'test $(clusterctl driver list | grep -c "RUNNING (unreachable)") = 3'
				clusterctl worker list -o wide | grep 'ALIVE (suspect).*its process is gone'`)
			u.must(w.Start())
		},
		"killed worker returns after the retry is submitted": func(u *user, w *cluster.Worker) {
			u.must(w.Kill())
			u.startMasters()
			u.sh(`await 'clusterctl worker confirm-down ` + w.ID + `'; await 'clusterctl driver list | grep SUBMITTED'`)
			u.must(w.Start())
		},
	} {
		t.Run(name, func(t *testing.T) {
			u := newUserWithStubJava(t, nil)
			w := u.loneWorker()
			u.sh(`touch app.jar; app="--class Main --env OUT=$PWD local:$PWD/app.jar"
				clusterctl driver submit --env NAME=plain $app
				clusterctl driver submit --env NAME=supervised --supervise $app
				clusterctl schedule create --cron '0 0 29 2 *' --time-limit 20s --retries 5 --retry-delay 1s \
					--env NAME=scheduled --class Main --env OUT=$PWD job local:$PWD/app.jar
				clusterctl schedule run job; await 'test $(wc -l <ran) = 3'`)
			u.killMasters()
			exits := filepath.Join(u.Cluster.Run.Dir, "data", w.ID, "exits")
			u.sh(`touch go; await 'test $(ls ` + exits + ` | wc -l) = 3'`)
			resume(u, w)
			u.expect(`await 'test -z "$(ls `+exits+`)"'; sort ran
				clusterctl driver list --state finished | grep -c FINISHED
				clusterctl schedule show job | grep -c SUCCEEDED`, "plain|scheduled|supervised|3|1")
			u.must(u.WaitQuiet(u.ctx))
		})
	}
}

// writeProgram writes an executable from a child process, because forks of parallel tests would keep it busy.
func writeProgram(t *testing.T, path, text string) {
	t.Helper()
	if err := exec.Command("sh", "-c", `printf %s "$1" >"$0" && chmod 755 "$0"`, path, text).Run(); err != nil {
		t.Fatal(err)
	}
}

// One task completes while all masters are down, and the other is interrupted.
func TestDetachedTaskCompletesDuringAnOutage(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	awaitLease := func(u *user, w *cluster.Worker) {
		u.sh(`await 'ls ` + u.Cluster.Run.Dir + `/data/` + w.ID + `/exits/*.json'`)
	}
	for name, interrupt := range map[string]func(u *user, w *cluster.Worker){
		"lease": awaitLease,
		"lease and reload": func(u *user, w *cluster.Worker) {
			awaitLease(u, w)
			old, err := w.AgentPID(u.ctx)
			u.must(err)
			u.must(w.Reload())
			u.sh(fmt.Sprintf(`await '! kill -0 %d'`, old))
		},
		"killed worker": func(u *user, w *cluster.Worker) {
			u.must(w.Kill())
			u.must(w.Start())
		},
	} {
		t.Run(name, func(t *testing.T) {
			u := newUser(t, cluster.Config{Secure: name == "lease", Properties: map[string]string{
				"spark.firesteel.worker.driverLease": "15s", "spark.worker.driverTerminateTimeout": "1s"}})
			u.env = append(u.env, "FIRESTEEL_TOKEN="+u.Secrets.Admin)
			w := u.loneWorker()
			id := u.sh(`run --detach --each 1..2 --collect {} --shell -- \
				"echo {} | tee {} >>$PWD/ran; until test -e $PWD/go{}; do sleep 0.1; done; echo done {}"`)
			u.sh(`await 'test $(wc -l <ran) = 2'`)
			u.killMasters()
			u.sh(`touch go1; saved='"results":{[^}]*("tail"|"chunks":1)'
				await 'grep -E "$saved" ` + filepath.Join(u.WorkDir(w), id, "journal", "manifest.json") + `'`)
			interrupt(u, w)
			u.startMasters()
			u.expect(`await 'test $(grep -c 2 ran) = 2'; touch go2
				run attach -k --into got `+id+` 2>/dev/null; cat got/*; sort ran`, "done 1|done 2|1|2|1|2|2")
		})
	}
}

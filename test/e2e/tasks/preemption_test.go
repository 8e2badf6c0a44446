package tasks

import (
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
)

// The arrays cannot finish before the command behind them has run. Only one with retries is killed for it.
func TestArraysYield(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	u := newUser(t, cluster.Config{})
	u.expect(`echo '{preemption: {grace: 1h}, queues: [{name: default}]}' >q.yaml
		clusterctl queues apply q.yaml >/dev/null
		mkdir short; (run --retries 0 --each 1..200 --shell -- \
			"echo >>$PWD/short/{}; test -e $PWD/first || sleep 0.5" >log 2>&1; echo $? >code) &
		await 'test -e short/8'; run -- touch $PWD/first; wait
		cat code; cat short/* | wc -l; grep -c -m1 'preempted for' log`, "0|200|1")

	u.sh(`echo '{preemption: {grace: 2s}, queues: [{name: default}]}' >q.yaml; clusterctl queues apply q.yaml
		mkdir long; (run --retries 1 --each 1..4 --shell -- \
			"echo >>$PWD/long/{}; until test -e $PWD/second; do sleep 0.1; done"; echo $? >code2) >log 2>&1 &
		await 'test $(ls long | wc -l) = 4'
		run -- touch $PWD/second >/dev/null 2>&1 &
		await 'grep "preempted for" log'`)
	u.must(KillLeader(u.ctx, u.Cluster))
	u.expect(`await 'test -s code2'; cat code2; cat long/* | wc -l`, "0|5")
}

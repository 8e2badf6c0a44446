package tasks

import (
	"errors"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/worker/sandbox/cgroups"
)

func TestProcessLimitOfATask(t *testing.T) {
	limits := cgroups.OpenAvailable(cgroups.Config{Weights: true, Processes: cgroups.DefaultProcesses})
	err := errors.Join(limits.Problem(cgroups.CPU), limits.Problem(cgroups.Processes), limits.Close())
	if err != nil {
		t.Skip(err)
	}
	u := newUser(t, cluster.Config{Masters: 1,
		Properties: map[string]string{"spark.firesteel.worker.maxProcesses": "64"}})
	u.expect(`run -- perl -e 'while (@all < 100) { push @all, fork // last; $all[-1] or sleep 100, exit }
			kill 9, @all; 1 while wait > 0; exit 3'; echo $?`,
		"clusterctl: …exit code 3: process limit reached: …up to 64 processes and threads…|3")
	// The executor copies output while its task holds all processes, and needs no further thread for that.
	u.expect(`run --each 1..8 -- perl -e 'while (defined($pid = fork)) { $pid or sleep 100, exit; push @all, $pid }
			print "x" x 9999, "\n" for 1..200; kill 9, @all; 1 while wait > 0' 2>&1 | cut -c1-20 | uniq -c`,
		"…1600 xxxxxxxxxxxxxxxxxxxx")
	u.expect(`run -- sh -c 'for i in $(seq 100); do sleep 100 & done' 2>&1 | grep -c -m 1 'process limit reached'`, "1")
	u.expect(`run -- sh -c 'exit 3'; echo $?`, "3")
	u.expect(`clusterctl doctor --no-canary 2>&1 | grep -v 'not in effect' | grep 'in effect'`,
		"isolation…all workers…in effect: …CPU weights, process limit (64 with one core, … in total)…")
}

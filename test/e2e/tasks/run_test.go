package tasks

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/worker/sandbox/cgroups"
)

func TestCommands(t *testing.T) {
	u := newUser(t, cluster.Config{})
	u.expect(`run -- sh -c 'echo out {}; echo err >&2; exit 7' 2>err; echo $?; cat err`, "out {}|7|err")
	u.expect(`echo in | B=2 run --stdin --env A=x,y --env B --workdir /usr --shell -- 'cat; echo $A $B; pwd'`,
		"in|x,y 2|/usr")
	u.expect(`run --each d/a.b -- echo {} {.} {/} {//} {/.} {#}`, "d/a.b d/a a.b d a 1")
	u.expect(`printf 'a b\n$(id)\n' | run --each - -k --tag --shell -- 'echo {} | cat'`, "a b\ta b|$(id)\t$(id)")
	u.expect(`printf 'caf\351\n' >list; touch "$(cat list)"; run --each @list -- echo | cmp - list`, "")
	u.expect(`run --each 3..1 -k --shell -- 'sleep 0.{}; seq {}00000' |
		cmp - <(seq 300000; seq 200000; seq 100000)`, "")
	u.expect(`run --each 1..9 -j1 --shell -- "mkdir $PWD/lock; sleep 0.0{}; rmdir $PWD/lock"`, "")
	u.expect(`run --each 1..2 --dry-run -- touch 'a {}'`, "touch 'a 1'|touch 'a 2'")
	u.expect(`clusterctl run --each 1..2 -- true 2>&1 | tail -1`, "clusterctl: 2 of 2 done, 0 failed, in …")
	u.expect(`seq 1000000 >list; run --each @list -k -- echo | head -2`, "1|2")
	u.expect(`clusterctl doctor 2>&1 | grep canary`, "…a command ran…")
	// Files
	u.expect(`mkdir in; for f in a 'b c'; do echo $f >"in/$f.txt"; done; echo 'tr a-z A-Z <"$1" >"$2"' >up; chmod +x up
		run --each 'in/*' --upload {} --upload up --collect 'out/*' --into got -- ./up {/} out/{/.}; grep . got/out/*`,
		"got/out/a:A|got/out/b c:B C")
	u.expect(`run --each 1..2 -j 1 --collect same --shell -- 'echo {} >same'; cat same same.2`,
		"clusterctl: another task also created same…|1|2")
	u.expect(`for n in 1 2; do run --each 1..$n --joblog l --resume --collect o --shell -- 'echo {} >o'; done
		cat o o.*`,
		"clusterctl: o of the earlier run was renamed to o.~1~|2|1")
	u.expect(`run --each in/a.txt --upload {} --workdir sub -- cat`, "a")
	u.expect(`run --collect 'd*' --shell -- 'mkdir d; echo 1 >d/f; ln -s no d/link; ln -s no d2'; cat d/*`, "1")
	u.expect(`run -u --tag --each 1..2 --shell -- 'printf a; sleep 0.3; printf {}' | sort`, "1\ta1|2\ta2")
	u.expect(`run --joblog - -- true | cut -f 1,9`, "Seq\tCommand|1\ttrue")
	u.expect(`touch c; run --collect c --shell -- 'mkdir c; echo 1 >c/f' 2>/dev/null; cat task-1/c/f`, "1")
	// Readers that leave or pause
	u.expect(`run --each 1..30 -u -- yes | head -0; echo ${PIPESTATUS[0]}`, "141")
	u.expect(`run -u --timeout 5 -- head -c 999999 /dev/zero | { head -c 1 >/dev/null; sleep 6; wc -c; }`, "999998")
	// Failures
	u.expect(`run --each 1..200 -- false 2>/dev/null; echo $?`, "101")
	u.expect(`run --retries 2 --collect '*' --into tries --shell -- 'n=${FIRESTEEL_TASK##*/}; echo $n | tee $n; false'
		ls tries`, "2|2")
	u.expect(`run --each 1..2 --fail-fast --shell -- 'test {} = 1 && sleep 1000; exit 9'; echo $?`,
		"clusterctl: task 2 (2) failed: exit code 9|9")
	u.expect(`run --timeout 0.1 -- sleep 1000; echo $?`, "clusterctl: timed out after 100ms (--timeout)|124")
	u.expect(`run --each 1..3 --joblog log -- test 2 !=; echo $?; run --each 1..4 --joblog log --resume -- echo
		run --each 1..4 --joblog log --resume-failed -- echo`, "clusterctl: task 2 (2) failed: exit code 1|1|4|2")
	u.must(u.WaitQuiet(u.ctx))
}

func TestBadInput(t *testing.T) {
	u := newUser(t, cluster.Config{})
	u.expect(`run -- logs; echo $?`, `clusterctl: program "logs" not found in PATH …|127`)
	u.expect(`run --each a b -- true; echo $?`, "clusterctl: missing program: put it after --…|255")
	u.expect(`run --memory 1t -- true; echo $?`, "clusterctl: …no worker has that…|255")
	u.expect(`run -a 127.0.0.1:1 -- true; echo $?`, "clusterctl: …no master available…refused…|255")
	u.expect(`run --each none --upload {} -- true`, "clusterctl: task 1 (none) failed: …no such file or directory")
	u.expect(`run --max-processes 40 --shell -- 'for i in $(seq 400); do setsid sleep 1000 & done; wait'`,
		"clusterctl: process limit exceeded: killed with more than 40 processes…")
	u.expect(`printf '\377' | dd status=none conv=notrunc bs=1 seek=18 of=$(cp /bin/true other; echo other)
		run --upload other -- ./other`, "clusterctl: ./other is built for …")
	u.must(u.WaitQuiet(u.ctx))
}

func TestTaskFillsTheDisk(t *testing.T) {
	disk := t.TempDir()
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=32m"); err != nil {
		t.Skip("no small disk can be mounted:", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(disk, syscall.MNT_DETACH) })
	u := newUser(t, cluster.Config{Env: []string{"SPARK_LOCAL_DIRS=" + disk},
		Properties: map[string]string{"spark.firesteel.worker.disk.minFree": "0"}}) // or the worker stops the whole job
	u.expect(`run --shell -- 'cat /dev/zero >big 2>/dev/null; sleep 1000'; run --shell -- 'seq 999999 >f; echo $?'`,
		"clusterctl: disk almost full: the task was killed…|0")
	u.expect("TMPDIR="+disk+" run -- yes", "clusterctl: send the output: disk full…")
}

// Idle executors are given back, and nothing is left after Ctrl-C or when clusterctl is killed.
func TestInterrupt(t *testing.T) {
	u := newUser(t, cluster.Config{})
	for signal, want := range map[string]string{"INT": "130", "KILL": "137"} {
		u.expect(`rm -f pid; exec 2>/dev/null
			clusterctl run --each 1..4 --shell -- \
				"test {} != 1 || { trap '' TERM; env -i setsid sleep 1000 & echo \$! >$PWD/pid; wait; }" &
			await 'test -s pid && clusterctl status | grep "1 of 4 used"'
			kill -`+signal+` $!; wait $!; echo $?; await '! kill -0 $(cat pid)'`, want)
		u.must(u.WaitQuiet(u.ctx))
	}
}

// The worker's SIGTERM may reach an executor that is already stopping because its driver has exited.
// Its task keeps the grace period. The pauses let the executor begin to stop, and die if it would.
func TestSignalToStoppingExecutor(t *testing.T) {
	u := newUser(t, cluster.Config{})
	u.expect(`clusterctl run -q --shell -- "trap 'sleep 0.5; kill \$PPID; sleep 0.5; echo saved >$PWD/c; exit' TERM
			echo \$\$ >$PWD/pid; while :; do sleep 0.1; done" 2>/dev/null &
		await 'test -s pid'; kill $!; await '! kill -0 $(cat pid)'; cat c`, "saved")
}

// A job goes on after SIGHUP under nohup, and after it was stopped for so long that its application ended.
func TestUserIsAway(t *testing.T) {
	if testing.Short() { // a master takes 20 s and the timeout to give up on a stopped client
		t.Skip("long test")
	}
	u := newUser(t, cluster.Config{Properties: map[string]string{"spark.worker.timeout": "10s"}})
	u.expect(`nohup clusterctl run --shell -- "touch $PWD/began; test -e $PWD/go || sleep 1000; echo done" 2>err &
		await 'test -e began'; kill -HUP $!; kill -STOP $!
		until clusterctl app list --all | grep -q FAILED; do sleep 1; done
		touch go; kill -CONT $!; wait $!; echo $?`, "done|0")
	// The pipe holds less than is printed, so the driver has got the beginning.
	u.expect(`clusterctl run --shell -- "seq 99999; touch $PWD/printed; sleep 1000" >out &
		await 'test -e printed'; kill $!; wait; head -1 out`, "clusterctl: interrupted|1")
}

func TestResources(t *testing.T) {
	script := filepath.Join(t.TempDir(), "gpus")
	if err := os.WriteFile(script, []byte("#!/bin/sh\necho '"+`{"name":"gpu","addresses":["5"]}'`), 0o755); err != nil {
		t.Fatal(err)
	}
	u := newUser(t, cluster.Config{Properties: map[string]string{
		"spark.worker.resource.gpu.amount": "1", "spark.worker.resource.gpu.discoveryScript": script}})
	u.expect(`run --resource gpu=1 -- printenv CUDA_VISIBLE_DEVICES`, "5")
}

// unreachable is an address of the driver at which it does not listen.
const unreachable = "FIRESTEEL_DRIVER_HOST=127.0.0.9"

func TestGoProgram(t *testing.T) {
	u := newUser(t, cluster.Config{})
	u.expect(`echo a b a >1; echo A >2; `+unreachable+` wordcount 1 2; wordcount 2
		CLUSTERCTL_ADDRESS=local wordcount 2`,
		"…connecting through a master…|3 a|1 b|1 a|1 a")
	u.expect(`sed 's/GOOS=linux/GOOS=plan9/g' $(which wordcount) >other; FIRESTEEL_EXECUTOR_PROGRAM=other wordcount 1`,
		"…built for plan9/… GOOS=linux GOARCH=… go build -o executor …/wordcount && export …")
}

func TestExecutorsKilled(t *testing.T) {
	u := newUser(t, cluster.Config{})
	_, said, err := Disturbed{Control: bin + "/clusterctl", Tasks: 1500, Fault: KillExecutor, Faults: 4}.
		Run(u.ctx, u.Cluster)
	if err != nil || !strings.Contains(said, "executor lost") {
		t.Errorf("%v; it said %q", err, said)
	}
}

// No executor is lost although their connections go through the leaders.
func TestLeadersKilledUnderTunnels(t *testing.T) {
	u := newUser(t, cluster.Config{})
	_, said, err := Disturbed{Control: bin + "/clusterctl", Env: []string{unreachable}, Tasks: 1500, Fault: KillLeader,
		Faults: 3}.Run(u.ctx, u.Cluster)
	if err != nil || !strings.Contains(said, "through a master") || strings.Contains(said, "lost") {
		t.Errorf("%v; it said %q", err, said)
	}
}

func TestMemoryLimitOfATask(t *testing.T) {
	limits, err := cgroups.Open(1 << 30)
	if err = errors.Join(err, limits.Close()); err != nil {
		t.Skip(err)
	}
	u := newUser(t, cluster.Config{Properties: map[string]string{"spark.firesteel.worker.memoryOverhead": "200m"}})
	u.expect(`script='$n = shift; kill 9, $$ if $n == 3; if ($n == 2 && fork) { wait; exit 1 } $x = "x" x ($n << 29)'
		run --memory 64m -j 1 --each 1..3 -- perl -e "$script" {} 2>&1 | grep 'task . .* failed:'`,
		"…signal 9: out of memory…|…exit code 1: out of memory…|…by signal 9")
}

package tasks

import (
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
)

func TestColumnsAndJobLogs(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	u := newUser(t, cluster.Config{})
	u.expect(`run --each '$(echo RAN)' --shell -- 'echo "file: {}"'`, "file: $(echo RAN)")
	u.expect(`run -k --tag --grid 1..2 --grid '{a,b}' -- echo {2}{1}`, "1 a\ta1|1 b\tb1|2 a\ta2|2 b\tb2")
	u.expect(`printf 'a\nb\0c\0' | run -k -0 --each - -- printf '<%s>'`, "<a|b><c>")
	u.expect(`run --each 1-3 -- echo`, "clusterctl: warning: --each 1-3 is a single input; a range is --each 1..3|1-3")
	u.expect(`printf '\xef\xbb\xbfin;Out\r\n"a;1";x\r\nb;y\r\n' >t.csv; echo A >'a;1'; echo B >b
		id=$(run --detach --header : --each @t.csv --upload {in} --collect '{out}.{txt,csv}' --shell -- \
			'cat "{in}" >{out}.txt'); run attach $id --into got; cat got/x.txt got/y.txt`, "A|B")
	u.expect(`clusterctl run -q --each 1..4 -- sleep 100{} 2>/dev/null & first=$!
		await 'clusterctl status | grep "4 of 4 used"'
		clusterctl run -q -- true 2>/dev/null &
		waiting() { clusterctl app list | grep -w true | grep -o 'app-[0-9-]*'; }
		await 'clusterctl explain $(waiting) | grep -e --max-parallel'
		kill $first; wait; echo advised`, "advised")
	// Job logs
	u.expect(`job() { run --grid --each 1..2 --each 1..2 --joblog j "$@" --shell -- "test {1}{2} != 21 -o -e $PWD/ok"; }
		job; touch ok; id=$(job --detach --resume-failed); run attach $id --joblog j; run attach $id --joblog j
		job --resume-failed --dry-run; wc -l <j; job --cores 64 2>/dev/null; wc -l <j`,
		"clusterctl: task 3 (2 1) failed: exit code 1|6|6")
	u.expect(`mkdir z; touch z/b z/c; job() { run --each 'z/*' --joblog k --resume -- true; }
		job; touch z/a; job; echo $?`, `clusterctl: cannot resume: task 1 was "true z/b" …|255`)
	u.must(u.WaitQuiet(u.ctx))
}

func TestFilesBehaveAsLocalOnes(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	u := newUser(t, cluster.Config{})
	u.expect(`echo good >res; run --collect res --shell -- 'echo bad >res; false'; cat res res.failed`,
		"clusterctl: task 1 failed, so res is not replaced; its file was saved as res.failed|good|bad")
	u.expect(`run --each 1..3 --collect 'r{}' --shell -- 'test {} = 2 || touch r{}'`,
		"clusterctl: 1 of 3 successful tasks created no file that matches --collect r{}, such as task 2 (2)")
	u.expect(`mkdir -p w/here w/there; cd w/here; ln -s ../there results; touch ../private; chmod 600 ../private
		ln -s ../private p; run --collect 'results/*' --collect p --shell -- 'echo 1 >results/a; echo 2 >p'
		cat ../there/a ../private; stat -c %a ../private`, "1|2|600")
	u.expect(`mkdir u; cd u; echo ref >ref.txt; run --each 1..3 --upload ref.txt --collect '*.txt' -- cp ref.txt {}.txt
		run --each 1..2 --upload ref.txt --collect ref.txt --into named -- true; ls -m . named`,
		".:|1.txt, 2.txt, 3.txt, named, ref.txt||named:|ref.txt")
	u.expect(`echo 0 >s; touch -d @1000000000 s
		run -j 1 --each 1..4 --upload s --shell -- 'stat -c "%Y %h" s; test {} = 1 || echo {} >>s; wc -l <s' | xargs`,
		"1000000000 1 1 1000000000 1 2 1000000000 1 2 1000000000 1 2")
	u.expect(`run -j 1 --each 1..2 --upload s --collect s --shell -- 'echo {} >>s' 2>/dev/null; cat s s.2`, "0|1|0|2")
	u.expect(`mkdir -p p lib; echo x >lib/f; ln -s ../lib p/lib; ln -s lib/f p/f; ln -s .. p/up
		run --upload p --shell -- 'cat p/lib/f p/f; readlink p/f'`, "x|x|lib/f")
	u.expect(`run --collect d --shell -- 'mkdir d e; echo 1 >e/f; ln -s ../e d/e; ln -s /usr d/usr'; cat d/e/f`,
		"clusterctl: d/usr is not collected: …|1")
	u.expect(`for line in /bin/sh '/usr/bin/env bash'; do printf "#!$line\r\n" >w.sh; chmod +x w.sh
		run --upload w.sh -- ./w.sh; done`, "clusterctl: ./w.sh has Windows line endings…|…Windows line endings…")
	u.expect(`run --cores 2 --timeout 1d -- printenv OMP_NUM_THREADS FIRESTEEL_CORES
		run --env OMP_NUM_THREADS=5 -- printenv OMP_NUM_THREADS`, "2|2|5")
	// The outer shell exits at SIGTERM, and the inner one takes a second for its checkpoint.
	u.expect(`echo 'trap "sleep 1; echo saved >$1; exit" TERM; touch $1.ready; sleep 1000 & wait' >train
		run --timeout 2 --upload train --collect c --shell -- 'sh train c; true'; cat c
		clusterctl run -q --upload train --shell -- "sh train $PWD/c2; true" 2>/dev/null &
		await 'test -e c2.ready'; kill $!; await 'test -s c2'
		run --timeout 0.5 --kill-after 0.1 --shell -- 'trap "" TERM; sleep 1000'`,
		"clusterctl: timed out after 2s (--timeout)|saved|clusterctl: timed out after 500ms (--timeout)")
	u.must(u.WaitQuiet(u.ctx))
}

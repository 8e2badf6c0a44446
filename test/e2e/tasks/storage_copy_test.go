package tasks

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

// The commands reach a follower. As root, each user has an account; otherwise they share one.
func TestStorageCopy(t *testing.T) {
	dir := t.TempDir()
	if err := errors.Join(os.Chmod(dir, 0o755), os.Chmod(filepath.Dir(dir), 0o755)); err != nil {
		t.Fatal(err)
	}
	u := newUser(t, cluster.Config{Secure: true, Properties: map[string]string{storage.Setting: dir}})
	u.env = append(u.env, "FIRESTEEL_TOKEN="+u.Secrets.Admin, "S="+dir, "A="+dir+"/users/ana")
	u.sh(`add() { clusterctl users add $1 --group $2 -o json | sed -n 's/.*"token": "\([^"]*\)".*/\1/p' >$1; }
		add ana team; add bob team; add eve other
		mkdir -p in/empty 'in/a b'; printf '\xef\xbb\xbfa\r\n' >'in/a b/ü$(x).csv'; touch in/.zero
		head -c 1M /dev/urandom >in/part-1; chmod +x in/part-1; head -c 64M /dev/urandom >big; echo old >small`)
	expect := func(script, want string) {
		t.Helper()
		u.expect(`export FIRESTEEL_TOKEN=$(cat ana); s() { clusterctl storage "$@"; }
			as() { FIRESTEEL_TOKEN=$(cat $1) s "${@:2}"; }
			partial() { until compgen -G "$1/.firesteel-partial-*" >/dev/null; do sleep 0.005; done; }
			`+script+"; true", want)
	}
	expect(`s ls | cut -d' ' -f1; s ls storage:~`, "STORAGE|users/ana/|groups/team/|No files found.")
	expect(`s cp -r in storage:~ && s cp -r storage:~/in out && diff -r in out && test -x out/part-1 && s ls $A/in`,
		"Copied 3 files…|Copied 3 files…|STORAGE…|…/.zero…|…/a b/…|…/empty/…|users/ana/in/part-1 …1…MiB…")
	expect(`mv in/part-1 in/part-2; s cp -r in/. storage:~/in; ls $A/in | grep part`,
		"…another version of the table: the source lacks storage:~/in/part-1,…|part-1")
	expect(`s cp -r storage:~/in .; ls in | grep part`,
		"…another version of the table: the source lacks in/part-2,…|part-2")
	expect(`s cp in storage:~; s cp small out; s cp storage:~/none .; s cp small big storage:~/x`,
		"…add --recursive|…must begin with storage:…|…no such file…|…is not a directory…")
	expect(`as bob ls users/ana; as bob cp storage:users/ana/in/.zero .; as eve cp small storage:groups/team/
		s cp small storage:~/../bob/`,
		"…not in your directory…|…not in your directory…|…not in your directory…|…not below the storage…")
	expect(`mkdir -m 777 $A/links; ln -s $PWD/out $A/links/l; s cp -r storage:~/links .
		s cp small storage:~/links/l/x`,
		"…links/l is not copied…|Copied 0 files…|…incomplete copy…|…not a directory")
	if os.Getuid() == 0 {
		expect(`s cp small storage:groups/team/t/; as bob cp small storage:groups/team/t/b
			stat -c %u $A $S/groups/team/t/{small,b} | uniq | wc -l`, "Copied 1 file…|Copied 1 file…|2")
	}

	expect(`s cp small storage:~/t/big; clusterctl storage cp big storage:~/t/ 2>/dev/null & partial $A/t
		kill $!; wait; ls -A $A/t; cat $A/t/big`, "Copied 1 file…|big|old")
	expect(`s cp big storage:~/t/ & partial $A/t; echo >>big; wait; ls -A $A/t; cat $A/t/big`,
		"…file changed during the copy…|big|old")
	leader, err := u.WaitWhole(u.ctx)
	u.must(err)
	expect(`s cp big storage:~/t/ >result 2>&1 & partial $A/t`, "")
	u.must(leader.Master.Kill())
	expect(`await 'grep -qv % result'; grep -v % result; cmp big $A/t/big; ls -A $A/t`, "Copied 1 file…|big")
	expect(`mkdir down; clusterctl storage cp storage:~/t/big down 2>/dev/null & partial down; kill $!; wait
		ls -A down`, "")
}

func TestFirstUploadWithoutAuthentication(t *testing.T) {
	u := newUser(t, cluster.Config{Properties: map[string]string{storage.Setting: t.TempDir()}})
	u.expect(`clusterctl storage ls; echo rows >a; clusterctl storage cp a storage:~
		clusterctl storage cp storage:~/a b; cat b; clusterctl storage rm storage:~/a`,
		"No files found.|Copied 1 file…|Copied 1 file…|rows|…removed 1 file…")

	const s = `s() { clusterctl storage "$@" || echo exit $?; }; `
	u.expect(s+`mkdir raw; cp a raw; s cp -r raw storage:~/raw; s cp -r raw/ storage:~/raw
		s cp -r raw/. storage:~/raw`,
		"Copied 1 file with 5 B to storage:~/raw|…nested directory: storage:~/raw already exists; …source raw/.,…|"+
			"exit 1|Copied 1 file with 5 B to storage:~/raw")
	u.expect(s+`cd raw; s cp -r storage:~/raw .`, "Copied 1 file… to raw")
	u.expect(s+`mkdir links; cp a links; ln -s a links/b; s cp -r links storage:~`,
		"…links/b is not copied…|Copied 1 file… to storage:~/links|…incomplete copy: skipped 1 file…|exit 1")
	u.expect(s+`{ s cp storage:~/raw/a -; s cp - storage:~; } 2>&1 | grep 'invalid\|^exit'; test ! -e ./-`,
		"…invalid path -…|exit 2|…invalid path -…|exit 2")
	u.expect(s+`for dot in . ./ raw/..; do s rm -r storage:~/links storage:~/raw/$dot 2>&1 | tail -n 1; done
		s cp storage:~/raw/a storage:~/links/a . 2>&1 | tail -n 2`,
		"exit 2|exit 2|exit 2|…several sources would be copied to a|exit 1")
}

func TestNotebookWithoutUserVariableHasTheDirectoryOfTheLogin(t *testing.T) {
	dir := t.TempDir()
	u := newUser(t, cluster.Config{MasterArgs: cluster.ConnectArgs,
		Properties: map[string]string{storage.Setting: dir}})
	const script = `unset USER SPARK_USER; export HOME=$PWD; eval "$(clusterctl env --connect 2>notes)"
		grep anonymous notes; `
	u.expect(script+`touch a; clusterctl storage cp a storage:~; cd `+dir+`/users/$USER; ls`, "Copied 1 file…|a")
	u.expect(`mkdir -p `+dir+`/users/anonymous/default; `+script+`true`,
		"…saved in users/anonymous, set SPARK_USER=anonymous")
	u.expect(`unset USER; export HOME=$PWD; SPARK_USER=ana clusterctl env --connect | grep -w USER; true`, "")
}

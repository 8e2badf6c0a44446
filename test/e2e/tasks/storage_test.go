package tasks

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

// The commands reach a follower. scripts/vm/nfs does the same on an NFS mount.
func TestPreparedStorage(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can run programs as others")
	}
	dir := t.TempDir()
	if err := errors.Join(os.Chmod(dir, 0o755), os.Chmod(filepath.Dir(dir), 0o755)); err != nil {
		t.Fatal(err)
	}
	u := newUser(t, cluster.Config{Secure: true, Properties: map[string]string{storage.Setting: dir}})
	u.env = append(u.env, "FIRESTEEL_TOKEN="+u.Secrets.Admin, "S="+dir)
	expect := func(script, want string) {
		t.Helper()
		u.expect(`as() { FIRESTEEL_TOKEN=$(cat $1) "${@:2}"; }
			doctor() { clusterctl doctor --no-canary 2>&1 | tr -s ' ' | grep -E "$1"; }
			`+script, want)
	}
	expect(`clusterd prepare-storage --print $S | sh 2>/dev/null; clusterd prepare-storage $S 2>/dev/null
		cd $S; stat -c '%u %a' users groups groups/.gids`,
		"Prepared …|Prepared …|2100050001 1733|2100050001 755|2100050001 700")
	expect(`mkdir -m 777 open; mkdir -p other/users/x; clusterd prepare-storage $PWD/open
		clusterd prepare-storage $PWD/other; clusterd prepare-storage --uid-base 300000 $S
		ls open; stat -c %u other/users`,
		"…applications could replace…|…not prepared…|…users is not Firesteel's…|…not prepared…|"+
			"…give the workers' --uid-base…|…not prepared…|0")
	expect(`add() { clusterctl users add $1 --group $2 -o json | sed -n 's/.*"token": "\([^"]*\)".*/\1/p' >$1; }
		add ana team; add bob team; add eve other
		as ana run --shell -- "mkdir $S/groups/team/t $S/users/ana && head -c 3M /dev/zero >$S/groups/team/t/part"
		doctor '^(storage ok|groups/team)'; ls -A $S/groups/team`,
		"storage ok - all workers share …; members can write in the directories of 2 groups|groups/team/ 3…MiB 1|t")

	expect(`as ana clusterctl storage usage | cut -d' ' -f1`, "STORAGE|groups/team/|users/ana/|"+dir+":")
	expect(`clusterctl storage usage | grep -E '^(groups/team|users/ana)/' | tr -s ' '`,
		"groups/team/ 3…MiB 1|users/ana/ …")
	expect(`as eve clusterctl storage usage groups/team; as eve clusterctl storage remove -r groups/team/t`,
		"…permission denied|…it is not in your directory, or in that of one of your groups")
	expect(`as bob clusterctl storage remove -r $S/groups/team/t; ls $S/groups/team`,
		"…/t: removed 1 file with 3…MiB")

	// As a file server does that ignores the groups. The warning is printed once for all executors.
	expect(`chmod 2700 $S/groups/team; as ana run --each 1 --each 2 --each 3 --each 4 -- true
		doctor '^storage PROBLEM'`,
		"…warning: Group directory not available: permission denied for members in …(team)…|"+
			"storage PROBLEM … user ana cannot write: permission denied for members…")
}

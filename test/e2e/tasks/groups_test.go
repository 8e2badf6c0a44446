package tasks

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

// Tasks stand in for Spark: "java" is a shell, which calls chmod as Hadoop's local file system does.
func TestGroupSharesFiles(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can run programs as others")
	}
	dir := t.TempDir()
	if err := errors.Join(os.Chmod(dir, 0o755), os.Chmod(filepath.Dir(dir), 0o755),
		os.Symlink("/bin/sh", dir+"/java")); err != nil {
		t.Fatal(err)
	}
	u := newUser(t, cluster.Config{Secure: true, Properties: map[string]string{storage.Setting: dir}})
	u.env = append(u.env, "FIRESTEEL_TOKEN="+u.Secrets.Admin)
	u.expect(`add() { clusterctl users add $1 --group $2 -o json | sed -n 's/.*"token": "\([^"]*\)".*/\1/p' >$1; }
		add ana eng/data; add bob eng/data; add eve other`, "")
	as := func(user, shell, script, want string) {
		t.Helper()
		u.expect(fmt.Sprintf(`run --token-file %s --env LC_ALL=C --env G=%s/groups/eng~2Fdata -- %s -c '%s; true' 2>&1`,
			user, dir, shell, script), want)
	}
	java := dir + "/java"

	as("ana", java, `mkdir $G/t own; chmod 0755 $G/t; echo a >$G/t/part; chmod 0644 $G/t/part; chmod 0755 $PWD/own
		stat -c %a $G/t $G/t/part own`, "2770|660|755")
	as("ana", "sh", `mkdir $G/plain; echo a | tee $G/plain/file >$G/mine; chmod 0600 $G/mine
		stat -c %a $G/mine`, "600")
	as("bob", java, `echo b >>$G/t/part && chmod 0644 $G/t/part && cat $G/t/part && echo b >>$G/plain/file &&
		rm -r $G/plain && echo $FIRESTEEL_STORAGE_DIR`, "a|b|"+dir)
	as("eve", "sh", `cat $G/t/part; mkdir $G/u`, "…Permission denied|…Permission denied")

	u.sh(`clusterctl users update ana --remove-group eng/data; clusterctl users update eve --add-group eng/data`)
	as("ana", "sh", `cat $G/t/part; rm $G/mine`, "…Permission denied|…Permission denied")
	as("eve", "sh", `cat $G/t/part; rm -r $G/t`, "a|b")
}

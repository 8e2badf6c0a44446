package storagedir

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/worker/sandbox/account"
)

// The test's own account stands for the worker's.
func TestHandOverKeepsRunningWorkAndFilesOfOthers(t *testing.T) {
	if !account.Privileged() {
		t.Skip("only root can give files to others")
	}
	top := t.TempDir()
	own, key := filepath.Join(top, "ana"), filepath.Join(top, "key")
	at := func(name string) string { return filepath.Join(own, name) }
	must(t, os.Mkdir(own, 0o700), os.Mkdir(at("table"), 0o700), os.WriteFile(at("table/part"), nil, 0o600),
		os.WriteFile(key, nil, 0o600), os.Link(key, at("hard")), os.Symlink(key, at("soft")),
		os.WriteFile(at("foreign"), nil, 0o600), os.Chown(at("foreign"), 70002, 70002))
	ana := &account.Account{UID: 70001, GID: 70001, User: "ana"}
	want := func(path string, uid, gid int, mode os.FileMode) {
		t.Helper()
		var st syscall.Stat_t
		must(t, syscall.Stat(path, &st))
		got := fmt.Sprintf("%d:%d %o", st.Uid, st.Gid, st.Mode&0o777)
		if wanted := fmt.Sprintf("%d:%d %o", uid, gid, mode); got != wanted {
			t.Errorf("%s = %s, want %s", path, got, wanted)
		}
	}

	must(t, handOver{to: ana, inUse: true}.tree(own))
	want(own, 70001, os.Getegid(), 0o770)
	want(at("table/part"), 70001, os.Getegid(), 0o660)

	must(t, os.WriteFile(at("table/later"), nil, 0o600), handOver{to: ana}.tree(own))
	want(own, 70001, 70001, 0o700)
	want(at("table/part"), 70001, 70001, 0o600)
	want(at("table/later"), 70001, 70001, 0o600)
	want(at("foreign"), 70002, 70002, 0o600)
	want(key, os.Geteuid(), os.Getegid(), 0o600)
}

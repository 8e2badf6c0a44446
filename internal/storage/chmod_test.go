package storage

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestChmodOfJavaKeepsOnlyAGroupsFilesWritable(t *testing.T) {
	root := t.TempDir()
	wrapper := filepath.Join(root, "chmod")
	java := filepath.Join(root, "java") // the wrapper looks only at the name of its caller
	if err := errors.Join(os.WriteFile(wrapper, ChmodWrapper(), 0o700), os.Symlink("/bin/sh", java),
		os.MkdirAll(filepath.Join(root, "teams/.gids"), 0o700)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		caller, dir string
		want        fs.FileMode
	}{
		{caller: java, dir: "teams/sales/table", want: 0o770},
		{caller: java, dir: "users/ana/groups/table", want: 0o755},
		{caller: "/bin/sh", dir: "teams/sales/own", want: 0o755},
	} {
		dir := filepath.Join(root, c.dir)
		err := errors.Join(os.MkdirAll(dir, 0o700),
			exec.Command(c.caller, "-c", `"$0" 0755 "$1"; exit`, wrapper, dir).Run())
		info, missing := os.Stat(dir)
		if err := errors.Join(err, missing); err != nil {
			t.Fatal(err)
		}
		if got := info.Mode().Perm(); got != c.want {
			t.Errorf("mode of %s = %o, want %o", c.dir, got, c.want)
		}
	}
}

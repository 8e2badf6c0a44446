package main

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"
)

func TestRootLeavesNoFilesInAnotherAccountsDirectory(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("only root can give files to other users")
	}
	const account = 54321
	dir, outside := t.TempDir(), filepath.Join(t.TempDir(), "outside")
	if err := errors.Join(os.Chown(dir, account, account), os.WriteFile(outside, nil, 0o600),
		os.Symlink(outside, filepath.Join(dir, "link")),
		os.Link(outside, filepath.Join(dir, "hard-link"))); err != nil {
		t.Fatal(err)
	}
	older, yesterday := filepath.Join(dir, "older"), time.Now().AddDate(0, 0, -1)
	if err := errors.Join(os.WriteFile(older, nil, 0o600), os.Chtimes(older, yesterday, yesterday)); err != nil {
		t.Fatal(err)
	}
	check := func(command string) {
		t.Helper()
		err := filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
			if err != nil {
				return err
			}
			staysWithRoot := slices.Contains([]string{"link", "hard-link", "older"}, info.Name())
			if (owner(info).Uid == 0) != staysWithRoot {
				t.Errorf("after %s, %s belongs to %d", command, path, owner(info).Uid)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.CommandContext(t.Context(), "clusterd", "init", "--data-dir", dir, "127.0.0.1").
		CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	check("init")
	p := start(t, masterArgs("m1", dir)...)
	p.find(`msg=(leading)`)
	p.stop(syscall.SIGTERM)
	check("master")
}

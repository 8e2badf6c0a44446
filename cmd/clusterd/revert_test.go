package main

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// The worker is restarted too, and the reverted master reaches the same term as before.
func TestWorkerRevealsARevertedMaster(t *testing.T) {
	t.Parallel()
	dir, ports := t.TempDir(), newPorts(t, 2)
	data, snapshot := filepath.Join(dir, "m1"), filepath.Join(dir, "snapshot")
	connect := func() *process {
		m := start(t, append(masterArgs("m1", data), "--rpc-port", ports[0], "--port", ports[1], "--disk-reserve",
			"1m")...)
		w := start(t, "worker", "--id", "w1", "--host", "127.0.0.1", "--webui-port", "0", "--data-dir",
			filepath.Join(dir, "w1"), "--work-dir", t.TempDir(), "spark://127.0.0.1:"+ports[1])
		w.find(`(session open)`)
		w.stop(syscall.SIGTERM)
		return m
	}
	connect().stop(syscall.SIGTERM)
	if err := os.CopyFS(snapshot, os.DirFS(data)); err != nil {
		t.Fatal(err)
	}
	connect().stop(syscall.SIGTERM)
	if err := errors.Join(os.RemoveAll(data), os.Chmod(snapshot, 0o700), os.Rename(snapshot, data)); err != nil {
		t.Fatal(err)
	}
	connect().find(`masters were reverted.*evidence="(a lost log entry)"`)
}

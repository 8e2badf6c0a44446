package main

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"golang.org/x/sys/unix"
)

// brokenPipe returns the write end of a pipe that is full, or whose reader has exited.
func brokenPipe(t *testing.T, closed bool) *os.File {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close(); w.Close() })
	size, err := unix.FcntlInt(w.Fd(), unix.F_GETPIPE_SZ, 0)
	if err == nil {
		_, err = w.Write(make([]byte, size))
	}
	if err != nil {
		t.Fatal(err)
	}
	if closed {
		r.Close()
	}
	return w
}

func TestDaemonsOutliveTheReaderOfTheirLog(t *testing.T) {
	t.Parallel()
	for name, closed := range map[string]bool{"blocked": false, "closed": true} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			log, ports := brokenPipe(t, closed), newPorts(t, 3)
			for _, args := range [][]string{
				append(masterArgs("m1", "data"), "--port", ports[0], "--webui-port", ports[1]),
				{"worker", "--host", "127.0.0.1", "--webui-port", ports[2], "--work-dir", "work",
					"spark://127.0.0.1:" + ports[0]},
			} {
				cmd := exec.CommandContext(ctx, "clusterd", args...)
				cmd.Dir, cmd.Stdout, cmd.Stderr = t.TempDir(), log, log
				if err := cmd.Start(); err != nil {
					t.Fatal(err)
				}
				defer func() {
					_ = cmd.Process.Signal(syscall.SIGTERM) // Wait reports an earlier exit
					if err := cmd.Wait(); err != nil {
						t.Errorf("%s: %v", args[0], err)
					}
				}()
			}
			for _, port := range ports[1:] {
				awaitReady(ctx, t, "http://127.0.0.1:"+port)
				metrics := get(t, "http://127.0.0.1:"+port+"/metrics")
				if regexp.MustCompile(`\nfiresteel_log_dropped_lines_total [1-9]`).Match(metrics) != closed {
					t.Errorf("wrong number of dropped lines:\n%s", metrics)
				}
			}
		})
	}
}

func awaitReady(ctx context.Context, t *testing.T, url string) {
	t.Helper()
	for delay.For(ctx, 20*time.Millisecond) { // there is no log to wait for
		if r, err := http.Get(url + "/readyz"); err == nil {
			if r.Body.Close(); r.StatusCode == http.StatusOK {
				return
			}
		}
	}
	t.Fatalf("%s is not ready", url)
}

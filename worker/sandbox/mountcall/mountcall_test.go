package mountcall

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestHungCallsAreBoundedInTimeAndNumber(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int32
		recovered := make(chan struct{})
		call := func() (int, error) { calls.Add(1); <-recovered; return 7, nil }
		for range 3 * maxCalls {
			_, err := Get(t.Context(), "/proc/storage", time.Second, call)
			if !errors.Is(err, ErrHung) || !strings.HasSuffix(err.Error(), "the proc mount /proc") {
				t.Errorf("got %v", err)
			}
		}
		if n := calls.Load(); n != maxCalls {
			t.Errorf("%d calls are blocked, want %d", n, maxCalls)
		}
		if err := Do(t.Context(), "/other", time.Second, func() error { return nil }); err != nil {
			t.Errorf("another path: %v", err)
		}
		close(recovered)
		if n, err := Get(t.Context(), "/proc/storage", time.Second, call); n != 7 || err != nil {
			t.Errorf("after the recovery: %d, %v", n, err)
		}
		if synctest.Wait(); len(byPath) > 0 {
			t.Errorf("semaphores are left: %v", byPath)
		}
	})
}

func TestDescribeMount(t *testing.T) {
	const table = "sda / ext4 rw\nfiler:/x /mnt/a\\040b nfs4 rw\nsdb /mnt xfs rw\n\n"
	for path, want := range map[string]string{
		"/mnt/a b/c": "the nfs4 mount /mnt/a b", "/mnt/a bc": "the xfs mount /mnt", "/link": "its mount",
	} {
		if got := describeMount(table, path); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}

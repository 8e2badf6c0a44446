package account

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

func needRoot(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("only root can run programs as other users")
	}
}

func TestAccountOfAUser(t *testing.T) {
	t.Parallel()
	needRoot(t)
	byUser := config.RunAs{Accounts: map[string]string{"alice": "70001", "etl": "70003:70004"}, Others: "70002"}
	sameName := config.RunAs{Others: config.SameName}
	for _, c := range []struct {
		settings config.RunAs
		user     string
		uid, gid uint32
		err      error
	}{
		{byUser, "alice", 70001, 70001, nil},
		{byUser, "etl", 70003, 70004, nil},
		{byUser, "bob", 70002, 70002, nil},
		{byUser, "", 70002, 70002, nil},
		{config.RunAs{Accounts: byUser.Accounts}, "bob", 0, 0, ErrNoAccount},
		{config.RunAs{Accounts: byUser.Accounts}, "", 0, 0, ErrNoAccount},
		{sameName, "", 0, 0, ErrNoAccount},
		{sameName, "no-such-account", 0, 0, ErrNoAccount},
		{sameName, "root", 0, 0, ErrNoAccount},
		{sameName, "0", 0, 0, ErrNoAccount},
		{sameName, "daemon", 0, 0, ErrNoAccount}, // an account of the system
	} {
		a, err := New(c.settings)
		if err != nil {
			t.Fatal(err)
		}
		got, err := a.For(c.user)
		if !errors.Is(err, c.err) || err == nil && (got.UID != c.uid || got.GID != c.gid) {
			t.Errorf("%s for %q: got %+v, %v, want %d:%d, %v", a, c.user, got, err, c.uid, c.gid, c.err)
		}
	}
}

func TestNothingRunsAsRootUnlessAllowed(t *testing.T) {
	t.Parallel()
	needRoot(t)
	for _, name := range []string{"root", "0", "0:70001"} {
		if _, err := New(config.RunAs{Others: name}); !errors.Is(err, ErrRoot) {
			t.Errorf("%s: got %v", name, err)
		}
		if a, err := New(config.RunAs{Others: name, AllowRoot: true}); err != nil || a.CheckRoot() != nil {
			t.Errorf("%s, allowed: got %v", name, err)
		}
	}
	var none *Accounts
	if a, err := none.For("alice"); a != nil || err != nil {
		t.Errorf("got %v, %v", a, err)
	}
	a, err := New(config.RunAs{})
	if err != nil || !errors.Is(a.CheckRoot(), ErrRoot) {
		t.Errorf("a worker of root that chooses no account: %v, %v", a.CheckRoot(), err)
	}
}

func TestAccountThatCannotWork(t *testing.T) {
	t.Parallel()
	needRoot(t)
	if _, err := New(config.RunAs{Others: "no-such-account"}); !errors.Is(err, ErrUnknown) {
		t.Errorf("got %v", err)
	}
	closed := filepath.Join(t.TempDir(), "closed")
	if err := os.Mkdir(closed, 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := New(config.RunAs{Others: "70001"}, closed); err == nil || !strings.Contains(err.Error(), closed) {
		t.Errorf("got %v", err)
	}
}

// A worker that may not run programs as others refuses to start with a setting that asks for it, and
// names what it lacks.
func TestWithoutPrivileges(t *testing.T) {
	t.Parallel()
	needRoot(t)
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // the thread ends with the goroutine
		if err := dropCapabilities(); err != nil {
			t.Error(err)
			return
		}
		for _, s := range []config.RunAs{{Others: "70001"}, {Others: config.SameName}} {
			if _, err := New(s); !errors.Is(err, ErrPrivileges) || !strings.Contains(err.Error(), "CAP_SETUID") {
				t.Errorf("%+v: got %v", s, err)
			}
		}
		a, err := New(config.RunAs{Others: "root", AllowRoot: true}) // its own account
		if err != nil {
			t.Error(err)
			return
		}
		if got, err := a.For("alice"); got != nil || err != nil {
			t.Errorf("its own account: %v, %v", got, err)
		}
	}()
	<-done
}

// Do gives no more rights than the account has, and leaves those of other goroutines alone.
func TestDo(t *testing.T) {
	t.Parallel()
	needRoot(t)
	dir := t.TempDir()
	secret := filepath.Join(dir, "secret")
	if err := os.WriteFile(secret, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	a, err := Lookup("70001")
	if err != nil {
		t.Fatal(err)
	}
	err = a.Do(func() error {
		if _, err := os.ReadFile(secret); !errors.Is(err, os.ErrPermission) {
			t.Errorf("it reads the worker's file: %v", err)
		}
		if err := AsWorker(func() error { _, err := os.ReadFile(secret); return err }); err != nil {
			t.Errorf("the worker itself cannot read it: %v", err)
		}
		return syscall.EBUSY
	})
	if !errors.Is(err, syscall.EBUSY) {
		t.Errorf("got %v", err)
	}
	if _, err := os.ReadFile(secret); err != nil {
		t.Errorf("the worker cannot read its file any more: %v", err)
	}
}

// The main thread stands for the process, for those who look at it. It keeps its rights.
func TestDoLeavesTheMainThreadAlone(t *testing.T) {
	t.Parallel()
	needRoot(t)
	a, err := Lookup("70001")
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	for range 300 {
		all.Go(func() {
			if err := a.Do(func() error { return nil }); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	status, err := os.ReadFile("/proc/self/status")
	if err != nil || !strings.Contains(string(status), "\nUid:\t0\t0\t0\t0\n") {
		t.Errorf("the main thread has other rights: %v\n%s", err, status)
	}
}

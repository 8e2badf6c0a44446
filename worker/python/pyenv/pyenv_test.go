package pyenv

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/process/helper"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/workertest"
)

type fixture struct {
	*Cache
	t       *testing.T
	wheels  string
	path    string
	running sync.Map
	started atomic.Int32
}

func newFixture(t *testing.T, installer string) *fixture {
	t.Parallel()
	f := &fixture{t: t, wheels: workertest.Wheels(t, "one", "two"), path: os.Getenv("PATH")}
	f.Cache = New(Config{
		PythonEnvironments: config.PythonEnvironments{Installer: installer, Timeout: time.Hour, MaxBytes: 1 << 30},
		Dir:                filepath.Join(workertest.PublicDir(t), "python"), Log: workertest.Silent(),
		Running: func() func(string) bool {
			return func(name string) bool { _, ok := f.running.Load(name); return ok }
		},
	})
	return f
}

func (f *fixture) request(use, requirement string) *Request {
	launcher := process.NewLauncher(nil)
	f.t.Cleanup(launcher.Close)
	r := &Request{Requirements: f.wheels + requirement, Python: testtool.Path(f.t, "python3"), Use: use,
		Output: io.Discard,
		Env:    config.Env{"PATH": f.path, "HOME": os.Getenv("HOME"), "PIP_CONFIG_FILE": os.DevNull}}
	r.Start = func(cmd *exec.Cmd) (helper.Process, error) {
		f.started.Add(1)
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: r.Account.Credential()}
		return process.Start(launcher, cmd)
	}
	return r
}

func (f *fixture) ensure(r *Request) string {
	f.t.Helper()
	dir, err := f.Ensure(f.t.Context(), r)
	if err != nil {
		f.t.Error(err)
	}
	return dir
}

func (f *fixture) imports(dir, module string) bool {
	return exec.Command(filepath.Join(dir, "bin", "python3"), "-c", "import "+module).Run() == nil
}

func TestBuiltOnceAndEvicted(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	f := newFixture(t, "pip")
	f.running.Store("app-1", true)
	var dirs [3]string
	var all sync.WaitGroup
	for i := range dirs {
		r := f.request("app-1", "one")
		all.Go(func() { dirs[i] = f.ensure(r) })
	}
	all.Wait()
	if dirs[0] != dirs[1] || dirs[0] != dirs[2] || f.started.Load() != 2 {
		t.Fatalf("concurrent requests got %v from %d processes", dirs, f.started.Load())
	}
	if !f.imports(dirs[0], "one") || f.imports(dirs[0], "two") {
		t.Fatal("the environment must have exactly the requested wheel")
	}
	f.cfg.MaxBytes = 1
	if f.prune(); !f.imports(dirs[0], "one") {
		t.Fatal("deleted while in use")
	}
	f.running.Clear()
	f.prune()
	if left, _ := os.ReadDir(f.cfg.Dir); len(left) > 0 {
		t.Errorf("left above the size limit: %v", left)
	}
}

func TestUseByWorkerWithAnotherWorkDirectory(t *testing.T) {
	f := newFixture(t, "pip")
	f.cfg.Scope = "first"
	f.running.Store("app-1", true)
	dir := f.ensure(f.request("app-1", "one"))
	f.cfg.MaxBytes = 1
	other := New(f.cfg)
	other.cfg.Scope = "second"
	other.cfg.Running = func() func(string) bool { return func(string) bool { return false } }
	expire := func() {
		use := filepath.Join(filepath.Dir(dir), "uses", "app-1@first")
		if err := os.Chtimes(use, time.Time{}, time.Now().Add(-useLease)); err != nil {
			t.Fatal(err)
		}
	}
	expire()
	f.prune()
	if other.prune(); !f.imports(dir, "one") {
		t.Fatal("deleted although its worker has renewed the use")
	}
	expire()
	if other.prune(); f.imports(dir, "one") {
		t.Error("retained for a worker that is gone")
	}
}

func TestKeys(t *testing.T) {
	f := newFixture(t, "pip")
	seen := map[string]bool{}
	for i, change := range []func(*Request){
		func(*Request) {}, func(r *Request) { r.Owner = "bob" }, func(r *Request) { r.Requirements += "==1.0" },
		func(r *Request) { r.Account = &account.Account{UID: 7} }, func(r *Request) { r.Python = "/bin/sh" },
		func(r *Request) { r.Values = map[string]string{"VERSION": "1"} },
	} {
		r := f.request("app-1", "one")
		change(r)
		key, err := r.key(nil)
		if err != nil || seen[key] {
			t.Errorf("request %d shares an environment with another (%v)", i, err)
		}
		seen[key] = true
	}
}

func TestFailedInstall(t *testing.T) {
	f := newFixture(t, "pip")
	_, err := f.Ensure(t.Context(), f.request("app-1", "missing"))
	if !errors.Is(err, ErrInstall) ||
		!strings.HasSuffix(strings.Split(err.Error(), "\n")[0], "No matching distribution found for missing") {
		t.Errorf("got %v", err)
	}
	f.cfg.Timeout = time.Nanosecond
	if _, err := f.Ensure(t.Context(), f.request("app-1", "one")); !errors.Is(err, ErrInstall) ||
		!strings.Contains(err.Error(), "installTimeout") {
		t.Errorf("got %v, want a timeout", err)
	}
	if left, _ := os.ReadDir(f.cfg.Dir); len(left) > 0 {
		t.Errorf("left after failures: %v", left)
	}
}

func TestInstallerChoice(t *testing.T) {
	t.Parallel()
	withUV := t.TempDir()
	workertest.WriteFile(t, filepath.Join(withUV, "uv"), "#!/bin/sh\n", 0o755)
	for _, c := range [][3]string{{"auto", withUV, "uv"}, {"pip", withUV, "pip"}, {"uv", withUV, "uv"}} {
		cache := New(Config{PythonEnvironments: config.PythonEnvironments{Installer: c[0]}})
		if got, _, err := cache.installCommand("e", config.Env{"PATH": c[1]}); got != c[2] || err != nil {
			t.Errorf("%s: got %s, %v", c[0], got, err)
		}
	}
}

func TestRunsAsTheAccount(t *testing.T) {
	workertest.OtherUsers(t)
	f := newFixture(t, "pip")
	r := f.request("app-1", "one")
	r.Python, r.Account = testtool.File(t, "/usr/bin/python3"), &account.Account{UID: 65534, GID: 65534}
	r.Env["HOME"] = "/"
	dir := f.ensure(r)
	modules, _ := filepath.Glob(filepath.Join(dir, "lib", "*", "site-packages", "one.py"))
	if len(modules) != 1 {
		t.Fatalf("installed: %v", modules)
	}
	if info, err := os.Stat(modules[0]); err != nil || info.Sys().(*syscall.Stat_t).Uid != r.Account.UID {
		t.Errorf("not installed by the account: %v, %v", info, err)
	}
	other := &account.Account{UID: 65533, GID: 65533}
	if err := other.Do(func() error { _, err := os.Stat(modules[0]); return err }); !errors.Is(err, os.ErrPermission) {
		t.Errorf("another account reads the environment: %v", err)
	}
}

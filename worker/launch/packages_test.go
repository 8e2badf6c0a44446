package launch

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/cachedir"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/worker/fetch/ivycache"
	"github.com/firesteel/firesteel/worker/workertest"
)

// resolveScript is a java that downloads a jar unless its Ivy home has it. Real Ivy runs in test/e2e.
const resolveScript = `cd .firesteel-ivy 2>/dev/null || { mkdir .firesteel-ivy; cd .firesteel-ivy; }
if [ -f cache/org/lib.jar ]; then cat cache/org/lib.jar; else mkdir -p cache/org; echo cached >cache/org/lib.jar; fi
mkdir jars; [ -z "$STAY" ] || exec sleep 600`

func TestPackagesAreCachedForTheirOwner(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	cache := &ivycache.Cache{Dir: filepath.Join(t.TempDir(), "packages"), MaxBytes: 1 << 20, Log: workertest.Silent()}
	f := newDrivers(t, resolveScript, func(c *DriversConfig) { c.Accounts, c.Packages = accountsOf(t), cache })
	first := driverSpec(t)
	first.Owner, first.OwnerSecret, first.Command.JavaOpts = "alice", "1",
		[]string{"-D" + appconf.JarsPackagesKey + "=a:b:1,c:d:1"}
	running := first
	running.Command.Environment = map[string]string{"STAY": "1"}
	f.Start(running)
	f.expect(fsm.DriverRunning)
	for deadline := time.Now().Add(workertest.Patience); cachedir.Size(cache.Dir) == 0; {
		if !delay.For(t.Context(), 20*time.Millisecond) || time.Now().After(deadline) {
			t.Fatal("the packages of a running driver are not cached")
		}
	}
	entry := cachedir.List(cache.Dir)[0].Dir + "/cache/org/lib.jar"
	for _, uid := range []int{alice, bob} {
		if err := as(t, uid, func() error { _, err := os.Stat(entry); return err }); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("account %d reaches the cache: %v", uid, err)
		}
	}
	for i, c := range []struct{ owner, secret, packages, want string }{
		{"alice", "1", "c:d:1,a:b:1", "cached\n"},
		{"bob", "2", "a:b:1,c:d:1", ""},
		{"bob", "2", "a:b:1,c:d:1", "cached\n"},
		{"alice", "of a new user with that name", "a:b:1,c:d:1", ""},
	} {
		s := first
		s.ID, s.RunID = fmt.Sprint("driver-", i+2), fmt.Sprint("driver-", i+2)
		s.Owner, s.OwnerSecret, s.Command.JavaOpts = c.owner, c.secret,
			[]string{"-D" + appconf.JarsPackagesKey + "=" + c.packages}
		f.Start(s)
		f.expect(fsm.DriverRunning)
		f.expect(fsm.DriverFinished)
		if got := workertest.ReadFile(t, filepath.Join(f.work, s.RunID, "stdout")); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
		if _, err := os.Stat(filepath.Join(f.work, s.RunID, ivyHomeDir)); err == nil {
			t.Errorf("%+v: the Ivy home is left", c)
		}
	}
}

func TestChosenIvyHomeIsKept(t *testing.T) {
	t.Parallel()
	used := t.TempDir()
	if err := os.Mkdir(filepath.Join(used, ".ivy2"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		home, option, variable string
		replaced               bool
	}{
		{home: "/nonexistent", replaced: true},
		{home: t.TempDir(), replaced: true},
		{home: used},
		{option: "-Divy.home=/ivy"},
		{option: "-Duser.home=/home/etl"},
		{variable: "-Divy.home=/ivy"},
	} {
		var cfg DriversConfig
		cfg.Env = config.Env{"HOME": c.home, "JAVA_TOOL_OPTIONS": c.variable}
		cfg.Packages = &ivycache.Cache{Dir: t.TempDir()}
		s := driverSpec(t)
		s.Command.JavaOpts = strings.Fields(c.option)
		p := preparationOf(t, s, cfg, t.TempDir())
		err := restorePackages(p)
		if err != nil || strings.HasPrefix(p.command.Get(ivyHomeProperty), p.dir) != c.replaced {
			t.Errorf("%+v: options %q, %v", c, p.command.JavaOpts, err)
		}
	}
}

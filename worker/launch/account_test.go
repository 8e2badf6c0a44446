package launch

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/firesteel/firesteel/worker/disk/logs"
	"github.com/firesteel/firesteel/worker/fetch"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/workertest"
)

// Numbers of users that no machine has. They need no accounts.
const (
	alice = 70001
	bob   = 70002
)

// accountsOf returns the accounts of alice and bob. Everybody else is refused.
func accountsOf(t *testing.T) *account.Accounts {
	t.Helper()
	a, err := account.New(config.RunAs{Accounts: map[string]string{
		"alice": fmt.Sprint(alice), "bob": fmt.Sprint(bob)}})
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// as calls f with the rights of a user.
func as(t *testing.T, uid int, f func() error) error {
	t.Helper()
	a, err := account.Lookup(fmt.Sprint(uid))
	if err != nil {
		t.Fatal(err)
	}
	return a.Do(f)
}

func owner(t *testing.T, path string) (uid int, mode fs.FileMode) {
	t.Helper()
	st, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	return int(st.Sys().(*syscall.Stat_t).Uid), st.Mode().Perm()
}

// An executor runs as its user's account. Its files belong to that account, which alone can read them,
// and the worker still serves the logs. Another user's executor cannot read them either.
func TestExecutorRunsAsItsUser(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	for _, rolling := range []config.LogRolling{{}, {Strategy: config.RollBySize, MaxSize: 10}} {
		f := newFixture(
			t,
			`echo "$(id -u):$(id -g) $(id -G) $HOME"; echo secret >$SPARK_EXECUTOR_DIRS/block; echo x >&2; `+
				`[ -z "$SPY" ] || cat $SPY; exit 0`,
			func(c *ExecutorsConfig) { c.Accounts, c.Logs = accountsOf(t), rolling },
		)
		s := spec(t, 0)
		s.Owner, s.Resources = "alice", map[string][]string{"gpu": {"1"}}
		f.Start(s)
		f.expect(t, fsm.ExecutorRunning)
		f.expect(t, fsm.ExecutorExited)
		dir, scratch := filepath.Join(f.work, "app-1", "0"), f.appDirs(t)[0]
		for _, private := range []string{dir, scratch} {
			if uid, mode := owner(t, private); uid != alice || mode != 0o700 {
				t.Errorf("%s belongs to %d with mode %o", private, uid, mode)
			}
			err := filepath.WalkDir(private, func(path string, _ fs.DirEntry, err error) error {
				if uid, _ := owner(t, path); uid != alice {
					t.Errorf("%s belongs to %d", path, uid)
				}
				return err
			})
			if err != nil {
				t.Error(err)
			}
		}
		root, err := os.OpenRoot(f.work)
		if err != nil {
			t.Fatal(err)
		}
		defer root.Close()
		read := func(dir, name string) string { // as the worker serves it
			got, err := logs.Dir{Root: root}.Read(dir, name, nil, 1<<20)
			if err != nil {
				t.Error(err)
			}
			return string(got.Text)
		}
		if got, want := read("app-1/0", "stdout"), fmt.Sprintf("%d:%d %d /\n", alice, alice, alice); got != want {
			t.Errorf("the worker serves %q, want %q", got, want)
		}

		spy := spec(t, 0)
		spy.AppID, spy.Owner = "app-2", "bob"
		spy.Command.Environment = map[string]string{"SPY": filepath.Join(dir, "stdout") + " " + scratch + "/block"}
		f.Start(spy)
		f.expect(t, fsm.ExecutorRunning)
		f.expect(t, fsm.ExecutorExited)
		seen, denied := read("app-2/0", "stdout"), read("app-2/0", "stderr")
		if strings.Contains(seen, fmt.Sprint(alice)) || strings.Contains(seen, "secret") ||
			strings.Count(denied, "Permission denied") != 2 {
			t.Errorf("bob reads %q of alice's files, and is told %q", seen, denied)
		}
		f.ApplicationFinished("app-1")
		f.wait()
		if err := f.Close(); err != nil {
			t.Error(err)
		}
		if _, err := os.Stat(scratch); err == nil {
			t.Error("alice's scratch directory stays")
		}
	}
}

// The worker has the system's supplementary groups for the account, and none of its own.
func TestGroupsOfAnAccount(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	a, err := account.New(config.RunAs{Others: "nobody"})
	if err != nil {
		t.Skip("this system has no account nobody:", err)
	}
	f := newFixture(t, `[ "$(id -G)" = "$(id -G nobody)" ] && [ "$USER" = nobody ]`,
		func(c *ExecutorsConfig) { c.Accounts = a })
	f.Start(spec(t, 0))
	f.expect(t, fsm.ExecutorRunning)
	if r := f.expect(t, fsm.ExecutorExited); *r.ExitCode != 0 {
		t.Errorf("it has other groups: %s", workertest.ReadFile(t, filepath.Join(f.work, "app-1", "0", "stderr")))
	}
}

// A driver has scratch directories and a home of its own, whatever its submitter had. They are removed at
// its end.
func TestDriverOfAUserHasItsOwnDirectories(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	local := t.TempDir()
	f := newDrivers(t, `echo x >$SPARK_LOCAL_DIRS/block && ls -ld $SPARK_LOCAL_DIRS && echo "home $HOME"`,
		func(c *DriversConfig) { c.Accounts, c.LocalDirs = accountsOf(t), []string{local} })
	s := driverSpec(t)
	s.Owner, s.Command.Environment = "alice", map[string]string{"HOME": "/root", "SPARK_LOCAL_DIRS": "/root"}
	f.Start(s)
	f.expect(fsm.DriverRunning)
	f.expect(fsm.DriverFinished)
	out := workertest.ReadFile(t, filepath.Join(f.work, s.RunID, "stdout"))
	if !strings.HasPrefix(out, "drwx------") || !strings.Contains(out, fmt.Sprint(alice)) ||
		!strings.HasSuffix(out, "home /\n") {
		t.Errorf("it saw %s", out)
	}
	if left, err := os.ReadDir(local); err != nil || len(left) > 0 {
		t.Errorf("left: %v, %v", left, err)
	}
}

// A shuffle service that runs as the worker's own account can read what executors write for it, by its
// group. Other users still cannot.
func TestScratchIsSharedWithTheShuffleService(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	f := newFixture(t, `mkdir $SPARK_EXECUTOR_DIRS/blockmgr-1; echo x >$SPARK_EXECUTOR_DIRS/blockmgr-1/shuffle.data`,
		func(c *ExecutorsConfig) { c.Accounts, c.Blocks.Shared = accountsOf(t), true })
	s := spec(t, 0)
	s.Owner = "alice"
	f.Start(s)
	f.expect(t, fsm.ExecutorRunning)
	f.expect(t, fsm.ExecutorExited)
	scratch := f.appDirs(t)[0]
	file := filepath.Join(scratch, "blockmgr-1", "shuffle.data")
	for path, mode := range map[string]fs.FileMode{scratch: 0o750, file: 0o644} {
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		st := info.Sys().(*syscall.Stat_t)
		if int(st.Uid) != alice || int(st.Gid) != os.Getegid() || info.Mode().Perm() != mode {
			t.Errorf("%s belongs to %d:%d with mode %s", path, st.Uid, st.Gid, info.Mode())
		}
	}
	if as(t, bob, func() error { _, err := os.ReadFile(file); return err }) == nil {
		t.Error("bob can read alice's shuffle files")
	}
}

// A user without an account gets nothing, whatever the driver calls itself.
func TestUserWithoutAnAccount(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	f := newFixture(t, "exit 0", func(c *ExecutorsConfig) { c.Accounts = accountsOf(t) })
	for id, user := range []string{"mallory", ""} {
		s := spec(t, id)
		s.Owner, s.App.User = user, "alice"
		f.Start(s)
		if r := f.expect(t, fsm.ExecutorFailed); !strings.Contains(r.Message, "no account") || r.WorkerFault {
			t.Errorf("got %+v", r)
		}
	}
}

// A program may have put a link in the place of its log. The worker neither writes through it, nor does
// it show another user's log.
func TestLogThatIsALink(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	precious := filepath.Join(t.TempDir(), "precious")
	workertest.WriteFile(t, precious, "of root\n", 0o600)
	f := newDrivers(t, `ln -sf $PRECIOUS stderr; ln -sf ../driver-2/stdout stdout; exit 1`,
		func(c *DriversConfig) { c.Accounts = accountsOf(t) })
	workertest.WriteFile(t, filepath.Join(f.work, "driver-2", "stdout"), "of bob\n", 0o600)
	s := driverSpec(t)
	s.Owner, s.Supervise = "alice", true
	s.Command.Environment = map[string]string{"PRECIOUS": precious}
	f.Start(s)
	f.expect(fsm.DriverRunning)
	f.expect(fsm.DriverRunning) // the restart
	// Its second run would write the header.
	if r := f.expect(fsm.DriverError); !strings.Contains(r.Message, "permission denied") {
		t.Errorf("got %+v", r)
	}
	if text := workertest.ReadFile(t, precious); text != "of root\n" {
		t.Errorf("the worker wrote %q", text)
	}
	root, err := os.OpenRoot(f.work)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	if got, err := (logs.Dir{Root: root}).Read("driver-1", "stdout", nil, 1000); err == nil {
		t.Errorf("the log of alice shows %q", got.Text)
	}
}

// A driver's jar is read with the rights of its user, not with the worker's.
func TestDriverFetchesWhatItsUserMayRead(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	f := newDrivers(t, `cat "$2" | tr -d '\n'; ls -l $PWD`, func(c *DriversConfig) {
		c.Accounts, c.Fetch = accountsOf(t), fetch.New(fetch.Config{}).Fetch
	})
	for _, c := range []struct {
		id   string
		mode fs.FileMode
		want fsm.DriverState
	}{{"driver-1", 0o600, fsm.DriverError}, {"driver-2", 0o644, fsm.DriverFinished}} {
		s := driverSpec(t)
		s.ID, s.RunID, s.Owner = c.id, c.id, "alice"
		if err := os.Chmod(strings.TrimPrefix(s.Resource, "file:"), c.mode); err != nil {
			t.Fatal(err)
		}
		f.Start(s)
		f.expect(fsm.DriverRunning)
		if r := f.expect(c.want); c.want == fsm.DriverError && !strings.Contains(r.Message, "permission denied") {
			t.Errorf("got %+v", r)
		}
	}
	if uid, _ := owner(t, filepath.Join(f.work, "driver-2", "app.jar")); uid != alice {
		t.Errorf("the jar belongs to %d", uid)
	}
	err := as(t, bob, func() error { _, err := os.ReadDir(filepath.Join(f.work, "driver-2")); return err })
	if err == nil {
		t.Error("bob can read alice's driver's directory")
	}
}

// A worker needs no more of root than its capabilities. The programs that it starts have none.
func TestAccountsWithCapabilitiesOnly(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	if os.Geteuid() != 0 {
		t.Skip("only root can give capabilities")
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	// As docs/operations/security.md has them.
	const capabilities = "+chown,+dac_override,+fowner,+kill,+setgid,+setuid,+sys_ptrace"
	cmd := exec.Command(testtool.Path(t, "setpriv"), "--reuid=70009", "--regid=70009", "--clear-groups",
		"--inh-caps="+capabilities, "--ambient-caps="+capabilities, self, "-test.v",
		"-test.run=^Test(ExecutorRunsAsItsUser|LogThatIsALink|DriverFetchesWhatItsUserMayRead|CapabilitiesOfAProgram)$")
	cmd.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
	out, err := cmd.CombinedOutput()
	if err != nil || strings.Contains(string(out), "SKIP") || strings.Count(string(out), "--- PASS") != 4 {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestCapabilitiesOfAProgram(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	f := newFixture(t, `test "$(grep -cE "^Cap(Inh|Prm|Eff|Amb):.0{16}" /proc/self/status)" = 4`,
		func(c *ExecutorsConfig) { c.Accounts = accountsOf(t) })
	s := spec(t, 0)
	s.Owner = "alice"
	f.Start(s)
	f.expect(t, fsm.ExecutorRunning)
	if r := f.expect(t, fsm.ExecutorExited); *r.ExitCode != 0 {
		t.Error("an executor has capabilities")
	}
}

package launch

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestDeniedPathIsReported(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	dir, err := os.MkdirTemp("", "denied paths ")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	if err := errors.Join(os.Chmod(dir, 0o755), os.Mkdir(dir+"/home", 0o700)); err != nil {
		t.Fatal(err)
	}
	missing := "java.io.FileNotFoundException: File file:" + dir + "/missing.csv does not exist\n"
	for _, c := range []struct{ logged, want string }{
		{"java.io.IOException: Mkdirs failed to create file:" + dir + "/0/attempt (exists=false, cwd=file:/)", dir},
		{"java.io.FileNotFoundException: File file:" + dir + "/home/data/in.csv does not exist", dir + "/home"},
	} {
		f := newFixture(t, "echo '"+missing+c.logged+"' >&2; sleep 600",
			func(c *ExecutorsConfig) { c.Accounts = accountsOf(t) })
		s := spec(t, 0)
		s.Owner = "alice"
		f.Start(s)
		f.expect(t, fsm.ExecutorRunning)
		if r := f.expect(t, fsm.ExecutorRunning).Proto(); r.GetPrivateFile() != c.want || r.GetDeniedAccount() == "" {
			t.Errorf("%s: got %v, want %s", c.logged, r, c.want)
		}
	}

	logged := "FileNotFoundException: File " + dir + "/7b72c1de-0000-4000-8000-0123456789ab does not exist"
	if err := os.WriteFile(dir+"/stdout", []byte(missing+logged), 0o644); err != nil {
		t.Fatal(err)
	}
	driver := &preparation{}
	driver.kind, driver.dir, driver.runAs = server, dir, &account.Account{UID: 65534, GID: 65534}
	if got := driver.accessProblem(t.Context()); !strings.HasSuffix(got, `lacks access to "`+dir+`"`) {
		t.Errorf("a driver's checkpoint in another user's directory: %q", got)
	}
}

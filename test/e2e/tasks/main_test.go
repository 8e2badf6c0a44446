package tasks

import (
	"cmp"
	"context"
	"errors"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// bin has clusterd, clusterctl and wordcount.
var bin string

func TestMain(m *testing.M) {
	var err error
	bin, err = os.MkdirTemp("", "firesteel-bin-")
	for _, source := range []string{"./cmd/clusterd", "./cmd/clusterctl", "./task/example/wordcount"} {
		if err == nil {
			_, err = cluster.BuildProgram(context.Background(), bin, source)
		}
	}
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(bin)
	m.Run()
}

// user works with a cluster of three masters and two workers with two cores each.
type user struct {
	*testing.T
	*cluster.Cluster
	ctx context.Context
	dir string
	env []string
}

func newUser(t *testing.T, config cluster.Config) *user {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	u := &user{T: t, ctx: ctx, dir: t.TempDir()}
	run, err := proc.NewRun("")
	u.must(err)
	t.Cleanup(func() {
		if run.Sweep(); t.Failed() {
			t.Log("logs are in", run.Dir)
		} else {
			_ = os.RemoveAll(run.Dir)
		}
	})
	run.FailOnCrash(t)
	u.must(os.Chmod(run.Dir, 0o755)) // for the accounts of managed users
	config.Binary, config.Run, config.Workers = cmp.Or(config.Binary, filepath.Join(bin, "clusterd")), run, 2
	u.Cluster, err = cluster.New(config)
	u.must(err)
	u.must(u.Start())
	leader, err := u.WaitWhole(ctx)
	u.must(err)
	follower := u.Masters[(slices.Index(u.Masters, leader.Master)+1)%len(u.Masters)]
	u.env = append(Env(u.Cluster, follower), "PATH="+bin+":"+os.Getenv("PATH"), "LC_ALL=C")
	return u
}

func (u *user) must(err error) {
	u.Helper()
	if err != nil {
		u.Fatal(err)
	}
}

// prelude comes before each script. await repeats a command until it succeeds: a shell has no events.
const prelude = `run() { clusterctl run -q "$@"; }
await() { until eval "$1" >/dev/null 2>&1; do sleep 0.05; done; }
`

// waitNotice matches what is printed on a busy machine only.
var waitNotice = regexp.MustCompile(`.*(waiting for executors|is SUBMITTED).*\n`)

// sh returns all that a script prints. The test fails if the script is still waiting at the time limit.
func (u *user) sh(script string) string {
	u.Helper()
	cmd := exec.CommandContext(u.ctx, "bash", "-c", prelude+script)
	cmd.Dir, cmd.Env, cmd.WaitDelay = u.dir, u.env, time.Second
	out, _ := cmd.CombinedOutput() // scripts print the exit codes that matter
	if errors.Is(u.ctx.Err(), context.DeadlineExceeded) {
		u.Errorf("time limit exceeded:\n%s\nprinted:\n%.2000s", script, out)
	}
	return strings.TrimSpace(waitNotice.ReplaceAllString(string(out), ""))
}

// expect checks all that a script prints. In want, | ends a line, and … is any text within one.
func (u *user) expect(script, want string) {
	u.Helper()
	pattern := strings.NewReplacer(`\|`, `\n`, "…", ".*").Replace(regexp.QuoteMeta(want))
	if got := u.sh(script); !regexp.MustCompile("^" + pattern + "$").MatchString(got) {
		u.Errorf("%s\nprinted:\n%.2000s\nwant: %s", script, got, want)
	}
}

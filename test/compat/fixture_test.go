//go:build realspark

package compat

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/released"
	"github.com/firesteel/firesteel/test/harness/scripted"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// testTimeout is far more than any test takes on a busy machine.
const testTimeout = 20 * time.Minute

// conditionTimeout is far more than a cluster needs to reach a condition.
const conditionTimeout = 3 * time.Minute

// frequentSnapshots are the flags with which masters keep their state in both snapshots and the log.
var frequentSnapshots = []string{"--snapshot-threshold", "20", "--snapshot-interval", "100ms"}

// binDir holds the programs of the current source.
var binDir string

func TestMain(m *testing.M) {
	scripted.RunIfRequested()
	var err error
	if binDir, err = os.MkdirTemp("", "firesteel-bin-"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(binDir)
	m.Run()
}

// version is the programs of one commit, and the features that they have.
type version struct {
	name, clusterd, clusterctl string
	// secure: clusterd init, tokens, certificates, logins, history and retained logs. jobs: clusterctl run.
	// site: stored settings, job directories, and a Spark Connect server for each job.
	secure, jobs, site bool
	format             int // the newest state format
}

// rolls reports whether a rolling upgrade works from a version.
func (v version) rolls() bool { return v.format >= fsm.LiveFormat }

// releaseWith returns the commit of the release that introduced a state format.
func releaseWith(format int) string { return released.Commits()[format-1] }

var buildCurrent = sync.OnceValues(func() (v version, err error) {
	v = version{name: "current", secure: true, jobs: true, site: true, format: fsm.NewestFormat()}
	if v.clusterd, err = cluster.Build(context.Background(), binDir); err == nil {
		v.clusterctl, err = cluster.BuildControl(context.Background(), binDir)
	}
	return v, err
})

// versions returns the programs of a commit and of the current source.
func versions(t *testing.T, commit string) (old, current version) {
	t.Helper()
	if testing.Short() {
		t.Skip("long test")
	}
	has := func(path string) bool {
		_, err := os.Stat(filepath.Join(released.Source(t, commit), path))
		return err == nil
	}
	old = version{
		name:       released.Short(commit),
		clusterd:   released.Program(t, commit, "./cmd/clusterd"),
		clusterctl: released.Program(t, commit, "./cmd/clusterctl"),
		secure:     has("security/token") || has("rpc/token"), jobs: has("task"), site: has("fsm/site_settings.go"),
		format: max(1, slices.Index(released.Commits(), commit)+1),
	}
	current, err := buildCurrent()
	if err != nil {
		t.Fatal(err)
	}
	return old, current
}

// fixture is a cluster whose clusterd can be replaced, and the machine of a user.
type fixture struct {
	*testing.T
	*cluster.Cluster
	ctx     context.Context
	spark   spark.Release
	drivers *scripted.Controller
	link    string // to the installed clusterd
	home    string // the user's working directory
}

// newFixture prepares a cluster with a version installed. It starts no process.
func newFixture(t *testing.T, v version, cfg cluster.Config) *fixture {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	t.Cleanup(cancel)
	f := &fixture{T: t, ctx: ctx}
	if cfg.Homes == nil {
		releases, err := spark.Chosen()
		f.must(err)
		cfg.Homes = releases[:1]
	}
	f.spark = cfg.Homes[0]
	run, err := proc.NewRun("")
	f.must(err)
	t.Cleanup(func() {
		run.Sweep()
		if t.Failed() {
			t.Logf("logs are in %s", run.Dir)
		} else {
			f.must(os.RemoveAll(run.Dir))
		}
	})
	run.FailOnCrash(t)
	f.link, f.home = filepath.Join(run.Dir, "clusterd"), filepath.Join(run.Dir, "home")
	f.must(os.Mkdir(f.home, 0o755))
	f.install(v)
	cfg.Binary, cfg.Run, cfg.Cores = f.link, run, 8
	cfg.AllDefaults = true
	cfg.Env = append(cfg.Env, "XDG_CONFIG_HOME="+filepath.Join(run.Dir, "daemon-config"))
	f.Cluster, err = cluster.New(cfg)
	f.must(err)
	f.drivers, err = scripted.NewController(run.Dir)
	f.must(err)
	t.Cleanup(func() { f.must(f.drivers.Close()) })
	return f
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// install makes daemons run a version from their next start on.
func (f *fixture) install(v version) {
	f.Helper()
	f.must(os.Symlink(v.clusterd, f.link+".new"))
	f.must(os.Rename(f.link+".new", f.link))
}

// startMasters starts the masters that are not running, and waits until all agree on a leader.
func (f *fixture) startMasters(aliveWorkers int) {
	f.Helper()
	for _, m := range f.Masters {
		f.must(m.Start())
	}
	_, err := f.WaitCluster(f.ctx, len(f.Masters), aliveWorkers)
	f.must(err)
}

// waitWorker waits until a worker has a state.
func (f *fixture) waitWorker(w *cluster.Worker, state string) {
	f.Helper()
	_, err := f.WaitState(f.ctx, w.ID+" to be "+state, func(s client.MasterState) error {
		if found, _ := s.Worker(w.ID); found.State != state {
			return errors.New("it is not")
		}
		return nil
	})
	f.must(err)
}

func (f *fixture) startWorker(w *cluster.Worker) {
	f.Helper()
	f.must(w.Start())
	f.waitWorker(w, "ALIVE")
}

// stopWorker stops a worker with its processes.
func (f *fixture) stopWorker(w *cluster.Worker) {
	f.Helper()
	f.must(w.Term(f.ctx))
	f.waitWorker(w, "DEAD")
}

// expectFormat checks the cluster's state format.
func (f *fixture) expectFormat(v version, format int) {
	f.Helper()
	f.expect(v, "clusterctl status -o json", fmt.Sprintf(`"format": %d\b`, format))
}

// reload gives a worker an agent of the installed version, and checks that its supervisor stays that of the
// old one.
func (f *fixture) reload(w *cluster.Worker, old, installed version) {
	f.Helper()
	supervisor := w.Process().PID()
	f.sh(installed, "clusterctl worker reload "+w.ID)
	agent, err := w.AgentPID(f.ctx)
	f.must(err)
	for pid, want := range map[int]string{supervisor: old.clusterd, agent: installed.clusterd} {
		running, err := os.Stat(fmt.Sprintf("/proc/%d/exe", pid))
		f.must(err)
		if program, err := os.Stat(want); err != nil || !os.SameFile(running, program) {
			f.Errorf("process %d of %s does not run %s (%v)", pid, w.ID, want, err)
		}
	}
}

// upgradeSingleMaster upgrades a cluster of one master and one worker as the manual says, without finish-upgrade.
func (f *fixture) upgradeSingleMaster(old, current version) {
	f.Helper()
	if !old.rolls() {
		f.stopWorker(f.Workers[0])
	}
	f.install(current)
	f.must(f.Masters[0].Kill())
	if old.rolls() {
		f.startMasters(1)
		f.reload(f.Workers[0], old, current)
		return
	}
	f.startMasters(0)
	f.startWorker(f.Workers[0])
}

// userEnv returns the environment of the user, who is the administrator.
func (f *fixture) userEnv() []string {
	var addresses []string
	for _, m := range f.Masters {
		addresses = append(addresses, m.RPC())
	}
	return []string{"CLUSTERCTL_ADDRESS=" + strings.Join(addresses, ","), "FIRESTEEL_TOKEN=" + f.Secrets.Admin,
		"XDG_CONFIG_HOME=" + filepath.Join(f.home, ".config")}
}

// try runs a shell script with a version of clusterctl, and returns its standard output.
func (f *fixture) try(v version, script string) (string, error) {
	cmd := exec.CommandContext(f.ctx, "sh", "-ec", script)
	cmd.Dir, cmd.WaitDelay = f.home, time.Second
	cmd.Env = append(append(cmd.Environ(), f.userEnv()...), "PATH="+filepath.Dir(v.clusterctl)+":"+os.Getenv("PATH"))
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s (%s): %w\n%s%s", script, v.name, err, out, &stderr)
	}
	return strings.TrimSpace(string(out)), err
}

func (f *fixture) sh(v version, script string) string {
	f.Helper()
	out, err := f.try(v, script)
	f.must(err)
	return out
}

// expect checks that the output of a script matches a regular expression.
func (f *fixture) expect(v version, script, want string) {
	f.Helper()
	if out := f.sh(v, script); !regexp.MustCompile(want).MatchString(out) {
		f.Errorf("%s (%s) printed\n%s\nwant %s", script, v.name, out, want)
	}
}

// until repeats a script until it succeeds.
func (f *fixture) until(v version, script string) {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.ctx, conditionTimeout)
	defer cancel()
	f.must(client.Poll(ctx, "success", func(context.Context) error {
		_, err := f.try(v, script)
		return err
	}))
}

// noComplaints checks that no daemon has logged unreadable data or diverged states.
func (f *fixture) noComplaints() {
	f.Helper()
	complaint := regexp.MustCompile(`(?i)damaged|corrupt|differs from|newer release`)
	for _, p := range f.Processes() {
		for _, line := range p.Find(complaint) {
			f.Errorf("%s: %s", p.LogPath, line.Text)
		}
	}
}

// oneAccount returns the setting that disables generated Unix accounts, which cannot read the cache.
func oneAccount() map[string]string {
	return map[string]string{"spark.firesteel.worker.isolateUsers": "false"}
}

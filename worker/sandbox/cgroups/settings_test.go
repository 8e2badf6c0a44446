package cgroups

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/lib/cgroup"
	"golang.org/x/sys/unix"
)

// openWith returns limits below parent, or skips the test if the host does not permit them.
func openWith(t *testing.T, parent group, cfg Config) *Limits {
	t.Helper()
	l := openIn(parent, cfg)
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := errors.Join(l.Problem(CPU), l.Problem(Processes)); err != nil {
		t.Skip(err)
	}
	return l
}

func newTree(t *testing.T, l *Limits, cores int) *Group {
	t.Helper()
	g, err := l.NewTree("app-1/0", cores, 0)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func weightOf(g group) int64 { return cgroup.Number(g.file(CPU, g.weightFile())) }

func quotaOf(g group) float64 { return cgroup.At(g.file(CPU, ""), g.v2).Cores }

func TestWeightsFollowCoresAndAreNoLimit(t *testing.T) {
	t.Parallel()
	l := openWith(t, own(), Config{Weights: true, Cores: 8})
	one, three := newTree(t, l, 1), newTree(t, l, 3)
	if w := weightOf(one.top); w == 0 || weightOf(three.top) != 3*w {
		t.Errorf("one core has the weight %d, three have %d", w, weightOf(three.top))
	}
	for _, g := range []*Group{one, three} { // JVMs read these
		if w := weightOf(l.parent); w != 0 && weightOf(g.group) != w || quotaOf(g.group) != quotaOf(l.parent) {
			t.Errorf("processes see the weight %d and the quota %v", weightOf(g.group), quotaOf(g.group))
		}
	}
	newTree(t, l, 100_000) // above the kernel's highest weight
}

func TestBackgroundProgramsHaveTheLowestWeight(t *testing.T) {
	t.Parallel()
	l := openWith(t, own(), Config{Weights: true})
	g, err := l.Background()
	if err != nil || (g != nil) != l.group.v2 {
		t.Fatalf("got %v, %v", g, err)
	}
	if g == nil {
		return
	}
	if !run(t, g, "exit 0").ProcessState.Success() || weightOf(g.top) != 1 || weightOf(g.group) != defaultWeight {
		t.Errorf("the weights are %d and %d", weightOf(g.top), weightOf(g.group))
	}
	if err := l.Close(); err != nil || len(g.top.existing().dirs) > 0 {
		t.Errorf("the group is left: %v", err)
	}
}

// A JVM in a container reads the container's CPU settings from its own group.
func TestLimitsOfTheWorkersGroupAreRepeated(t *testing.T) {
	t.Parallel()
	outer := openWith(t, own(), Config{Weights: true, CPULimit: 0.5})
	container := newTree(t, outer, 1).group
	if err := container.setWeight(300); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ limit, want float64 }{{0, 0.5}, {0.1, 0.2}} {
		l := &Limits{&workerGroups{cfg: Config{CPULimit: c.limit}, parent: container, group: container.below("worker")}}
		if err := errors.Join(l.group.create(), l.limitCPU(l.group, 2)); err != nil {
			t.Fatal(err)
		}
		if quotaOf(l.group) != c.want || weightOf(l.group) != weightOf(container) {
			t.Errorf("limit %v: quota %v, weight %d", c.limit, quotaOf(l.group), weightOf(l.group))
		}
	}
}

func TestDefaultProcessLimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ available, workerCores, cores, want int }{
		{4 << 20, 64, 1, 4096},
		{4 << 20, 64, 8, 32768},
		{32768, 8, 1, 3072}, // eight of them fit
		{32768, 8, 8, 24576},
		{32768, 64, 1, 2048},
		{2048, 4, 1, 768}, // a container's limit
		{2048, 0, 2, 1536},
	} {
		if got := defaultProcesses(c.cores, c.workerCores, totalProcesses(c.available)); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

// forkAll forks up to 40 children, and exits with their number. They exit with it.
const forkAll = `pipe(R, W); my $n = 0; while ($n < 40) { my $p = fork; last if !defined $p; ` +
	`if (!$p) { close W; <R>; exit } $n++ } close W; 1 while wait > 0; exit $n`

func TestProcessLimitIsReported(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		each, total, forks, reached int
		own                         bool
	}{{100, 100, 40, 0, false}, {10, 100, 9, 10, true}, {100, 20, 19, 20, false}} {
		l := openWith(t, own(), Config{Processes: c.each})
		g := newTree(t, l, 1)
		if err := l.group.limitProcesses(c.total); err != nil {
			t.Fatal(err)
		}
		if forks := run(t, g, forkAll).ProcessState.ExitCode(); forks != c.forks {
			t.Errorf("%+v: %d forks", c, forks)
		}
		_, noPeak := os.Stat(g.group.file(Processes, "pids.peak")) // the limits cannot be told apart then
		if limit, own := g.ProcessLimitReached(); (noPeak == nil || c.own) && (limit != c.reached || own != c.own) {
			t.Errorf("%+v: reached %d, its own: %v", c, limit, own)
		}
	}
}

// The next agent adopts trees, also those of older versions, removes the others and applies its own settings.
func TestLimitsOfTheNextAgent(t *testing.T) {
	t.Parallel()
	first := openWith(t, own(), Config{Supervisor: os.Getpid(), Weights: true, Processes: 100})
	adopted, abandoned, flat := newTree(t, first, 1), newTree(t, first, 1), first.group.below("app-0-0-1")
	if err := flat.create(); err != nil {
		t.Fatal(err)
	}
	next := openWith(t, own(), Config{Supervisor: os.Getpid(), Weights: true})
	if total := cgroup.Number(first.group.file(Processes, "pids.max")); total != 0 {
		t.Errorf("the total process limit is still %d", total)
	}
	started := newTree(t, next, 1)
	if started.Name() == adopted.Name() || started.Name() == abandoned.Name() {
		t.Errorf("%s is used twice", started.Name())
	}
	groups := []*Group{started}
	for _, name := range []string{adopted.Name(), "app-0-0-1"} {
		g, err := next.Reopen(name, 0, 0)
		if err != nil {
			t.Fatal(err)
		}
		groups = append(groups, g)
	}
	next.Prune()
	want := []string{"app-0-0-1", "app-1-0-1", "app-1-0-3"}
	if got := next.everywhere.children(); !slices.Equal(got, want) {
		t.Errorf("groups %q, want %q", got, want)
	}
	for _, g := range groups {
		if err := g.Close(); err != nil {
			t.Error(err)
		}
	}
	if left := next.everywhere.children(); len(left) > 0 {
		t.Errorf("left: %q", left)
	}
}

// A supervisor of an older version starts a process outside of its group.
func TestLateLimitIncludesDescendants(t *testing.T) {
	t.Parallel()
	g := newTree(t, openWith(t, own(), Config{Weights: true, Processes: 100}), 1)
	cmd := exec.Command("perl", "-e",
		`use POSIX; if (!fork) { setsid(); if (!fork) { print "\n" } } close STDOUT; <STDIN>`)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	hold, errIn := cmd.StdinPipe()
	forked, errOut := cmd.StdoutPipe()
	if err := errors.Join(errIn, errOut, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	defer func() { hold.Close(); _ = cmd.Wait() }()
	if _, err := forked.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	if err := g.group.add(cmd.Process.Pid); err != nil {
		t.Fatal(err)
	}
	for _, d := range g.group.dirs {
		if pids, err := members(d.path); len(pids) != 3 {
			t.Errorf("%s has %v: %v", d.path, pids, err)
		}
	}
}

func TestOnlyADelegatedGroupIsRearranged(t *testing.T) {
	t.Parallel()
	if !own().v2 || os.Geteuid() != 0 {
		t.Skip("only for root with cgroup v2; TestVersion2WithoutLimits runs it otherwise")
	}
	all := open(t, 0).group
	service := all.below("service")
	if err := errors.Join(all.create(), service.create()); err != nil {
		t.Fatal(err)
	}
	sleeper, path := exec.Command("sleep", "1000"), service.dirs[0].path
	if err := sleeper.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = sleeper.Process.Kill(); _ = sleeper.Wait() }()
	if err := service.add(sleeper.Process.Pid); err != nil {
		t.Fatal(err)
	}
	cfg := Config{Weights: true, Processes: DefaultProcesses}
	l := openIn(service, cfg)
	g, err := l.NewTree("app-1/0", 1, 0)
	if g != nil || err != nil || l.Problem(CPU) != errNotDelegated || l.Problem(Processes) != errNotDelegated {
		t.Errorf("got %v, %v, %v", g, err, l.problems)
	}
	if below := subgroups(path); len(below) > 0 || len(fields(filepath.Join(path, "cgroup.subtree_control"))) > 0 {
		t.Errorf("the group was changed: %q", below)
	}
	if err := unix.Setxattr(path, "trusted.delegate", []byte("1"), 0); err != nil {
		t.Fatal(err)
	}
	openIn(service, cfg)
	if pids, err := members(filepath.Join(path, leafV2)); !slices.Equal(pids, []int{sleeper.Process.Pid}) {
		t.Errorf("%s has %v: %v", leafV2, pids, err)
	}
}

func TestOperatorsGroupIsNotTakenForTheLeaf(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	operators := filepath.Join(root, leafV2)
	if err := errors.Join(os.Mkdir(operators, 0o755), os.WriteFile(operators+"/cgroup.type", nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{operators, filepath.Join(operators, leafV2)} {
		if got := beforeVacating(path); got != operators {
			t.Errorf("a worker in %s uses %s", path, got)
		}
	}
}

func TestHostWithoutCgroups(t *testing.T) {
	t.Parallel()
	readOnly := group{dirs: []dir{{t.TempDir(), controllers}}} // it has none of the kernel's files
	for want, own := range map[string]group{"not mounted": {}, "not visible": {v2: true}, "not delegated": readOnly} {
		l := openIn(own, Config{Weights: true, Processes: DefaultProcesses})
		for _, c := range []Controller{CPU, Processes} {
			if err := l.Problem(c); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", c, err, want)
			}
		}
		if g, err := l.NewTree("app-1/0", 1, 0); g != nil || err != nil || l.ProcessesOf(1) != 0 || l.Close() != nil {
			t.Errorf("%s: got %v, %v", want, g, err)
		}
	}
}

package process

import (
	"errors"
	"os/exec"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/worker/sandbox/cgroups"
)

func TestChildStartsInItsCgroups(t *testing.T) {
	t.Parallel()
	limits := cgroups.OpenAvailable(cgroups.Config{Weights: true, Processes: cgroups.DefaultProcesses})
	defer limits.Close()
	group, err := limits.New("child", 0)
	if err != nil {
		t.Fatal(err)
	}
	var cgroups Cgroups
	if cgroups.Enter, cgroups.Leave = group.TaskFiles(); cgroups.Enter == nil {
		t.Skip("needs cgroup v1")
	}
	launcher := NewLauncher(nil)
	defer launcher.Close()
	groupsOfChild := func(l *Launcher) string {
		var out strings.Builder
		cmd := exec.Command("cat", "/proc/self/cgroup")
		cmd.Stdout = &out
		if err := errors.Join(l.Start(cmd), cmd.Wait()); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	before := groupsOfChild(launcher)
	if got := groupsOfChild(launcher.Within(cgroups)); strings.Count(got, group.Name()) != len(cgroups.Enter) {
		t.Errorf("the child is in\n%s", got)
	}
	cgroups.Enter = append(cgroups.Enter, "/nonexistent/tasks")
	if err := launcher.Within(cgroups).Start(exec.Command("true")); err == nil {
		t.Error("a child has started outside of its groups")
	}
	if after := groupsOfChild(launcher); after != before {
		t.Errorf("the next child is in\n%s", after)
	}
}

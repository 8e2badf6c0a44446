package machine

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"golang.org/x/sys/unix"
)

// A program that hangs together with a child of its own, which keeps its output open, does not hold
// up the report.
func TestProgramThatHangs(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	java, pid := filepath.Join(dir, "java"), filepath.Join(dir, "pid")
	if err := unix.Mkfifo(pid, 0o600); err != nil {
		t.Fatal(err)
	}
	script := "#!/bin/sh\nsleep 600 &\necho $! >" + pid + "\nwait\n"
	if err := os.WriteFile(java, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan *clusterpb.Program, 1)
	c := &Config{Java: func(string) (string, error) { return java, nil }}
	go func() { done <- c.Examine(ctx, nil).GetJava() }()
	child := childOf(t, pid)
	cancel()
	select {
	case p := <-done:
		if !strings.Contains(p.GetProblem(), "failed to run") {
			t.Errorf("%+v", p)
		}
	case <-time.After(20 * time.Second):
		t.Error("the report waits for a program that hangs")
	}
	_ = child.Kill()
}

func TestJavaOfEachHome(t *testing.T) {
	dir := t.TempDir()
	for name, output := range map[string]string{"default": `openjdk version "17.0.9"`,
		"own": "openjdk version \"21.0.5\"\nEclipse OpenJ9 VM"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\necho '"+output+"'"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	javas := map[string]string{"": "default", "/spark3": "default", "/spark4": "own"}
	c := &Config{Homes: []*clusterpb.InstalledSpark{{Dir: "/spark3"}, {Dir: "/spark4"}},
		Java: func(home string) (string, error) { return filepath.Join(dir, javas[home]), nil }}
	got := c.Examine(t.Context(), nil)
	own := got.GetHomes()[1].GetJava()
	if got.GetJava().GetVersion() != "17.0.9" || got.GetJava().GetOpenj9() || got.GetHomes()[0].GetJava() != nil ||
		own.GetVersion() != "21.0.5" || !own.GetOpenj9() {
		t.Errorf("got %v and %v", got.GetJava(), got.GetHomes())
	}
}

func TestJavaThatRejectsItsOptions(t *testing.T) {
	java := filepath.Join(t.TempDir(), "java")
	script := "#!/bin/sh\necho 'Picked up _JAVA_OPTIONS: -XX:Old'; echo \"Unrecognized VM option 'Old'\"; exit 1"
	if err := os.WriteFile(java, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	c := &Config{Java: func(string) (string, error) { return java, nil }}
	got := c.Examine(t.Context(), nil).GetJava().GetProblem()
	if got != "failed to run: exit status 1 Unrecognized VM option 'Old'" {
		t.Errorf("got %q", got)
	}
}

func TestMissingPythonPackages(t *testing.T) {
	t.Parallel()
	c := &Config{Env: config.Env{"PATH": os.Getenv("PATH")}}
	got := c.missingPackages(t.Context(), testtool.Path(t, "python3"),
		[]string{"json", "not_installed", "os.path", "no.parent"})
	if !slices.Equal(got, []string{"not_installed", "no.parent"}) {
		t.Errorf("missing: %q", got)
	}
}

// childOf returns the process whose id a program writes to a named pipe.
func childOf(t *testing.T, path string) *os.Process {
	t.Helper()
	text, err := os.ReadFile(path) // returns when the program has written it
	if err != nil {
		t.Fatal(err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	p, err := os.FindProcess(pid)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

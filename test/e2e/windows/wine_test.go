//go:build wine

package windows

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/proc"
)

// forwarder defines the DLL from which Go reads random numbers, which Wine 8.0 lacks. Its one function is
// forwarded to RtlGenRandom, so the linker can build it without a compiler.
const forwarder = "LIBRARY bcryptprimitives.dll\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n"

// laptop is a Wine prefix with clusterctl.exe on its path.
type laptop struct {
	ctx   context.Context
	drive string // the directory that is C:
	env   []string
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newLaptop(ctx context.Context, t *testing.T, run *proc.Run) *laptop {
	prefix := filepath.Join(run.Dir, "wine")
	l := &laptop{ctx: ctx, drive: filepath.Join(prefix, "drive_c"), env: []string{
		"WINEPREFIX=" + prefix, "WINEDEBUG=-all", "WINEDLLOVERRIDES=mscoree,mshtml,winemenubuilder.exe=",
		"PATH=" + os.Getenv("PATH"), "HOME=" + run.Dir, "LANG=C.UTF-8", proc.Marker + "=" + run.ID}}
	must(t, os.Mkdir(prefix, 0o755))
	for _, args := range [][]string{{"wineserver", "--persistent"}, {"wine", "wineboot", "--init"}} {
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		cmd.Env = l.env // without pipes, which Wine's services would keep open
		must(t, cmd.Run())
	}
	t.Cleanup(func() {
		stop := exec.Command("wineserver", "--kill") // only the server of this prefix
		stop.Env = l.env
		must(t, stop.Run())
	})
	system := filepath.Join(l.drive, "windows", "system32")
	build := exec.CommandContext(ctx, "go", "build", "-trimpath", "-ldflags=-w", "-o", system,
		"../../../cmd/clusterctl")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=windows", "GOARCH=amd64")
	steps := []*exec.Cmd{build}
	if dll := filepath.Join(system, "bcryptprimitives.dll"); !exists(dll) {
		steps = append(steps, exec.CommandContext(ctx, "ld", "-m", "i386pep", "--shared", "-e", "0", "-o", dll,
			l.write(t, "forwarder.def", forwarder)))
	}
	for _, step := range steps {
		if out, err := step.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", step, err, out)
		}
	}
	return l
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// write creates a file below C:, and returns its path on Linux.
func (l *laptop) write(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(l.drive, name)
	must(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o644)))
	return path
}

// onLinux returns the path of a file on C:.
func (l *laptop) onLinux(path string) string {
	return filepath.Join(l.drive, strings.ReplaceAll(strings.TrimPrefix(path, "C:"), `\`, "/"))
}

// with returns the same laptop with more environment variables.
func (l laptop) with(env ...string) *laptop {
	l.env = slices.Concat(l.env, env)
	return &l
}

// command returns a Windows command that runs in C:\.
func (l *laptop) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(l.ctx, "wine", args...)
	cmd.Dir, cmd.Env, cmd.WaitDelay = l.drive, l.env, 5*time.Second
	return cmd
}

// expect runs a Windows program, checks its exit code and that it prints want, and returns its standard output.
func (l *laptop) expect(t *testing.T, code int, want string, args ...string) string {
	t.Helper()
	var stdout, stderr bytes.Buffer
	cmd := l.command(args...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	if all := stdout.String() + stderr.String(); cmd.ProcessState.ExitCode() != code || !strings.Contains(all, want) {
		t.Fatalf("%q: %v, want exit code %d and %q in:\n%s", args, err, code, want, all)
	}
	return stdout.String()
}

// ctl is expect for a clusterctl command that succeeds.
func (l *laptop) ctl(t *testing.T, want string, args ...string) string {
	t.Helper()
	return l.expect(t, 0, want, append([]string{"clusterctl"}, args...)...)
}

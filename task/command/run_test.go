package command

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/task/executor"
)

// TestMain runs the tests in a directory like that of an executor.
func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "executor-")
	if err == nil {
		err = os.Chdir(dir)
	}
	if err != nil {
		panic(err)
	}
	code := m.Run()
	_ = os.RemoveAll(dir)
	os.Exit(code)
}

// printed returns the two streams of an outcome.
func printed(o *Outcome) (stdout, stderr string) {
	new(FrameReader).Read(o.Output, func(isStderr bool, data []byte) {
		if isStderr {
			stderr += string(data)
		} else {
			stdout += string(data)
		}
	})
	return stdout, stderr
}

// attempt returns the n-th attempt of a test, which has no driver.
func attempt(t *testing.T, n int) *executor.Attempt {
	t.Helper()
	return &executor.Attempt{App: t.Name(), Index: int(time.Now().UnixNano() % 1e9), Number: n, Host: "w1",
		Resources: map[string][]string{"gpu": {"0", "3"}}}
}

func write(t *testing.T, text string, mode os.FileMode) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(path, []byte(text), mode); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestRun(t *testing.T) {
	t.Parallel()
	other := "\x7fELF\x02\x01\x01" + strings.Repeat("\x00", 9) + "\x02\x00\xb7\x00" + strings.Repeat("\x00", 200)
	if runtime.GOARCH == "arm64" {
		other = strings.Replace(other, "\xb7", "\x3e", 1)
	}
	for i, c := range []struct {
		command                 Command
		code, signal            int
		stdout, stderr, problem string
	}{
		{command: Command{Args: []string{"true"}}},
		{command: Command{Args: []string{"printf", "%s|", "a b", "$HOME", "*"}}, stdout: "a b|$HOME|*|"},
		{command: Command{Args: []string{"sh", "-c", "echo out; echo err >&2; exit 3"}}, code: 3,
			stdout: "out\n", stderr: "err\n"},
		{command: Command{Args: []string{"sh", "-c", "kill -KILL $$"}}, code: 137, signal: 9},
		{command: Command{Args: []string{"sh", "-c", "echo $A $B $PARALLEL_SEQ $CUDA_VISIBLE_DEVICES"},
			Env: []string{"A=1", "B=x y"}, Seq: 7}, stdout: "1 x y 7 0,3\n"},
		{command: Command{Args: []string{"sh", "-c", "pwd; cd ..; pwd"}, Dir: "/"}, stdout: "/\n/\n"},
		{command: Command{Args: []string{"sh", "-c", `basename "$PWD"; touch ../there`}, Dir: "../sub"},
			stdout: "sub\n"},
		{command: Command{Args: []string{"true"}, Dir: "/none"}, code: 126,
			problem: "--workdir /none is not a directory on worker w1"},
		{command: Command{Args: []string{"nosuch"}, Env: []string{"PATH=/x:/y"}}, code: 127,
			problem: `program "nosuch" not found in PATH /x:/y (worker w1)`},
		{command: Command{Args: []string{"./nosuch"}}, code: 127,
			problem: "program ./nosuch not found; upload it"},
		{command: Command{Args: []string{write(t, "x", 0o600)}}, code: 126, problem: "is not executable"},
		{command: Command{Args: []string{write(t, other, 0o700)}}, code: 126, problem: "is built for linux/"},
		{command: Command{Args: []string{write(t, "#!/no/sh -x\n", 0o700)}}, code: 127,
			problem: "needs the interpreter /no/sh -x, which was not found"},
		{command: Command{Args: []string{write(t, "echo $1\n", 0o700), "script"}}, stdout: "script\n"},
	} {
		a := attempt(t, i)
		o := run(t.Context(), a, &c.command)
		stdout, stderr := printed(o)
		if o.ExitCode != c.code || o.Signal != c.signal || stdout != c.stdout || stderr != c.stderr ||
			!strings.Contains(o.Problem, c.problem) || (c.problem == "") != (o.Problem == "") {
			t.Errorf("%q: got %+v, %q, %q", c.command.Args, o, stdout, stderr)
		}
		if left, _ := filepath.Glob("task-" + strconv.Itoa(a.Index) + "-*"); len(left) > 0 {
			t.Errorf("%q: left %q", c.command.Args, left)
		}
	}
}

// tree prints the pids of a process in its group, of one that has left it, and of a child of the
// latter.
const tree = `sleep 1000 & echo $!
setsid sh -c 'echo $$; sleep 1000 & echo $!; wait' &
env -i setsid sh -c 'echo $$; sleep 1000 & echo $!; wait' &
sleep 0.1`

// TestNothingIsLeft: whatever a program has started ends with it, however it ends.
func TestNothingIsLeft(t *testing.T) {
	for name, end := range map[string]string{"exits": "exit 3", "late": "sleep 1000", "killed": "sleep 1000"} {
		ctx, cancel := context.WithCancel(t.Context())
		c := &Command{Args: []string{"sh", "-c", tree + "\n" + end}}
		switch name {
		case "late":
			c.Timeout = 300 * time.Millisecond
		case "killed": // its output is gone
			c.Args[2] = `sleep 1000 & echo $! >` + filepath.Join(t.TempDir(), "pid") + `; sleep 1000`
			time.AfterFunc(300*time.Millisecond, cancel)
		}
		begin := time.Now()
		o := run(ctx, attempt(t, 0), c)
		cancel()
		if took := time.Since(begin); took > 2*time.Second {
			t.Errorf("%s: it took %v", name, took)
		}
		if o.TimedOut != (name == "late") || name == "exits" && o.ExitCode != 3 || name == "late" && o.ExitCode != 124 {
			t.Errorf("%s: got %+v", name, o)
		}
		stdout, _ := printed(o)
		pids := strings.Fields(stdout)
		if len(pids) != 5 && name != "killed" {
			t.Errorf("%s: printed %q", name, stdout)
		}
		for _, text := range pids {
			pid, err := strconv.Atoi(text)
			if err != nil {
				t.Fatal(err)
			}
			if err := syscall.Kill(pid, 0); err == nil {
				t.Errorf("%s: process %d is left", name, pid)
			}
		}
		if !childless() {
			t.Errorf("%s: a child is left", name)
		}
	}
}

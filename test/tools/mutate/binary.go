package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/build"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// support is added to the package. Its arguments are the package's name and the number of mutations.
const support = `package %s

import (
	"os"
	"strconv"
	"sync/atomic"
)

var (
	mutationID, mutationUnset = strconv.Atoi(os.Getenv("MUTATION"))
	mutationTrace, _          = os.OpenFile(os.Getenv("MUTATION_TRACE"), os.O_WRONLY|os.O_APPEND, 0)
	mutationReached           [%d]atomic.Bool
)

func mutated(id int) bool {
	if mutationTrace != nil && !mutationReached[id].Load() {
		mutationReached[id].Store(true)
		mutationTrace.WriteString(strconv.Itoa(id) + "\n")
	}
	return id == mutationID && mutationUnset == nil
}

func mutatedMode(active bool, mode os.FileMode) os.FileMode {
	if active {
		return mode | 0o044
	}
	return mode
}
`

// binary is the test binary of the package in dir. Its files are in work.
type binary struct{ dir, work string }

func (b binary) path() string { return filepath.Join(b.work, "mutated.test") }

// build compiles the binary, and returns its mutations.
func (b binary) build() (all []mutation, err error) {
	pkg, err := build.ImportDir(b.dir, 0)
	if err != nil {
		return nil, err
	}
	sources := map[string]string{}
	for _, name := range pkg.GoFiles {
		source, err := os.ReadFile(filepath.Join(b.dir, name))
		if err != nil {
			return nil, err
		}
		if sources[name], all, err = mutate(name, string(source), all); err != nil {
			return nil, err
		}
	}
	sources["mutated.go"] = fmt.Sprintf(support, pkg.Name, len(all))
	replaced := map[string]string{}
	for name, source := range sources {
		replaced[filepath.Join(b.dir, name)] = filepath.Join(b.work, name)
		if err := os.WriteFile(filepath.Join(b.work, name), []byte(source), 0o600); err != nil {
			return nil, err
		}
	}
	overlay := filepath.Join(b.work, "overlay.json")
	text, err := json.Marshal(map[string]any{"Replace": replaced})
	if err := errors.Join(err, os.WriteFile(overlay, text, 0o600)); err != nil {
		return nil, err
	}
	compile := exec.Command("go", "test", "-vet=off", "-c", "-overlay", overlay, "-o", b.path())
	compile.Dir, compile.Stderr = b.dir, os.Stderr
	return all, compile.Run()
}

// run runs the binary with a variable and a flag. The memory limit ends a loop that allocates forever.
func (b binary) run(timeout time.Duration, variable, flag string) (output string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bwrap", "--ro-bind", "/", "/", "--dev", "/dev", "--proc", "/proc",
		"--tmpfs", "/run", "--tmpfs", "/var/tmp", "--bind", b.work, b.work,
		"--unshare-net", "--unshare-pid", "--die-with-parent", "--cap-drop", "CAP_SYS_ADMIN",
		"prlimit", "--data="+strconv.Itoa(3<<30), b.path(), "-test.short", "-test.failfast", flag)
	cmd.Dir = b.dir
	cmd.Env = append(os.Environ(), "TMPDIR=/var/tmp", "RAPID_SEED=1", "RAPID_SHRINKTIME=1ms", variable)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// trace is the result of a test without any active mutation.
type trace struct {
	test     string
	duration time.Duration
	reached  []string // IDs of mutations
}

// trace runs each test that matches a pattern, and returns the fastest first.
func (b binary) trace(pattern string) (all []trace, err error) {
	names, err := b.run(time.Minute, "MUTATION=", "-test.list="+pattern)
	if err != nil {
		return nil, fmt.Errorf("list the tests: %w\n%s", err, names)
	}
	file := filepath.Join(b.work, "trace")
	for name := range strings.FieldsSeq(names) {
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			return nil, err
		}
		began := time.Now()
		if out, err := b.run(10*time.Minute, "MUTATION_TRACE="+file, "-test.run=^"+name+"$"); err != nil {
			return nil, fmt.Errorf("%s fails without a mutation: %w\n%s", name, err, out)
		}
		reached, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		all = append(all, trace{test: name, duration: time.Since(began), reached: strings.Fields(string(reached))})
	}
	slices.SortFunc(all, func(a, b trace) int { return cmp.Compare(a.duration, b.duration) })
	return all, nil
}

type result string

const (
	isCaught    result = "caught"
	isMissed    result = "missed"
	isUnreached result = "unreached"
	isUntried   result = "untried"
	isUnstable  result = "unstable" // the tests also fail without the mutation
)

// try runs the tests that reach a mutation, in batches of similar speed. A test that hangs has caught it too.
func (b binary) try(m mutation, traces []trace, limit time.Duration) result {
	id := strconv.Itoa(m.id)
	remaining := slices.DeleteFunc(slices.Clone(traces), func(t trace) bool { return !slices.Contains(t.reached, id) })
	if len(remaining) == 0 {
		return isUnreached
	}
	for len(remaining) > 0 {
		if remaining[0].duration > limit {
			return isUntried
		}
		var names []string
		timeout, slowest := 15*time.Second, min(3*remaining[0].duration, limit)
		for ; len(remaining) > 0 && remaining[0].duration <= slowest; remaining = remaining[1:] {
			names, timeout = append(names, remaining[0].test), timeout+5*remaining[0].duration
		}
		batch := "-test.run=^(" + strings.Join(names, "|") + ")$"
		if _, err := b.run(timeout, "MUTATION="+id, batch); err == nil {
			continue
		}
		if _, err := b.run(timeout, "MUTATION=", batch); err != nil {
			return isUnstable
		}
		return isCaught
	}
	return isMissed
}

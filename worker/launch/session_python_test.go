package launch

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/worker/python/pyenv"
	"github.com/firesteel/firesteel/worker/workertest"
)

// The test plays SessionPython.java. Its first request arrives between two agents, as during a reload.
func TestSessionsOfOneProcessHaveTheirOwnPackages(t *testing.T) {
	t.Parallel()
	cfg := newDrivers(t, "", nil).cfg.Config
	cfg.Python = pyenv.New(pyenv.Config{Dir: filepath.Join(workertest.PublicDir(t), "python"), Log: workertest.Silent(),
		PythonEnvironments: config.PythonEnvironments{Installer: "auto", Timeout: time.Hour, MaxBytes: 1 << 30},
		Running:            func() func(string) bool { return func(string) bool { return true } }})
	p := &preparation{ctx: t.Context(), cfg: &cfg, log: workertest.Silent(), kind: server, dir: t.TempDir(), name: "d"}
	if err := errors.Join(p.customizePython(), p.offerSessionPython()); err != nil {
		t.Fatal(err)
	}
	wheels, dir := workertest.Wheels(t, "one", "two"), p.command.Environment[sessionPythonVariable]
	run := func(name string) string {
		request, _ := json.Marshal(map[string]string{appconf.PythonRequirementsKey: wheels + name})
		script := exec.CommandContext(t.Context(), "sh", filepath.Join(dir, "session.sh"), "-c",
			"from importlib.util import find_spec; print(*filter(find_spec, ['one', 'two']))")
		script.Env = []string{"PATH=" + os.Getenv("PATH"), sessionPythonVariable + "=" + dir, "PYTHONPATH=" + dir,
			"fs_name=" + name, "fs_request=" + string(request)}
		out, _ := script.CombinedOutput()
		return strings.TrimSpace(string(out))
	}
	first := make(chan string)
	go func() { first <- run("one") }()
	for len(p.pendingAttempts()) == 0 {
		select {
		case out := <-first:
			t.Fatalf("the script has exited without a request: %s", out)
		case <-time.After(time.Millisecond):
		}
	}
	defer p.serveSessionPython(nil, "d")()
	if got := <-first + ", " + run("two"); got != "one, two" {
		t.Errorf("the sessions have %q, want one package each", got)
	}
	if got := run("missing"); !strings.HasPrefix(got, "failed to install") || !strings.Contains(got, "missing") {
		t.Errorf("got %q, want the installer's error", got)
	}
}

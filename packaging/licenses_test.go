package packaging

import (
	"os/exec"
	"strings"
	"testing"
)

func TestNoticesCoverEveryLinkedModule(t *testing.T) {
	t.Parallel()
	checkNotices(t, "linux", "../cmd/clusterd", "../cmd/clusterctl")
	checkNotices(t, "darwin", "../cmd/clusterctl")
	checkNotices(t, "windows", "../cmd/clusterctl")
}

func checkNotices(t *testing.T, goos string, programs ...string) {
	output := func(program string, args ...string) string {
		var stderr strings.Builder
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Env, cmd.Stderr = append(cmd.Environ(), "GOOS="+goos), &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v\n%s", program, err, &stderr)
		}
		return string(out)
	}
	notices := output("../scripts/licenses")
	list := []string{"list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{or .Replace .}}{{end}}{{end}}"}
	modules := output("go", append(list, programs...)...)
	for module := range strings.Lines(modules) {
		if name := strings.Join(strings.Fields(module), "@"); !strings.Contains(notices, "==== "+name+": ") {
			t.Errorf("%s: no licence of %s", goos, name)
		}
	}
	for _, text := range []string{"Mozilla Public License", ": NOTICE", "==== golang.org/x/sys@", "Idiomorph"} {
		if !strings.Contains(notices, text) {
			t.Errorf("%s: the notices lack %q", goos, text)
		}
	}
}

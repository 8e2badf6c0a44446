package packaging

import (
	"os/exec"
	"strings"
	"testing"
)

func TestNoticesCoverEveryLinkedModule(t *testing.T) {
	t.Parallel()
	output := func(program string, args ...string) string {
		var stderr strings.Builder
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v\n%s", program, err, &stderr)
		}
		return string(out)
	}
	notices := output("../scripts/licenses")
	modules := output("go", "list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.}}{{end}}{{end}}",
		"../cmd/clusterd", "../cmd/clusterctl")
	for module := range strings.Lines(modules) {
		if name := strings.Join(strings.Fields(module), "@"); !strings.Contains(notices, "==== "+name+": ") {
			t.Errorf("no licence of %s", name)
		}
	}
	for _, text := range []string{"Mozilla Public License", ": NOTICE", "==== golang.org/x/sys@", "Idiomorph"} {
		if !strings.Contains(notices, text) {
			t.Errorf("the notices lack %q", text)
		}
	}
}

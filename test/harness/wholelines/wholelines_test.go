package wholelines

import (
	"errors"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestCombinedOutput(t *testing.T) {
	t.Parallel()
	out, err := CombinedOutput(exec.CommandContext(t.Context(), "sh", "-c",
		`printf 'first\nRESULT'; echo log >&2; echo ' 42'; printf 'last out'; printf 'last err' >&2; exit 3`))
	var exit *exec.ExitError
	if !errors.As(err, &exit) || exit.ExitCode() != 3 {
		t.Errorf("error = %v, want exit code 3", err)
	}
	lines := strings.Split(out, "\n")
	log, want := slices.Index(lines, "log"), []string{"first", "RESULT 42", "last err", "last out"}
	if log < 0 || !slices.Equal(slices.Delete(lines, log, log+1), want) {
		t.Errorf("output = %q, want the lines %q, and the line \"log\" anywhere among them", out, want)
	}
}

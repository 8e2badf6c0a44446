package proc

import (
	"errors"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestCombinedLines(t *testing.T) {
	t.Parallel()
	out, err := CombinedLines(exec.CommandContext(t.Context(), "sh", "-c",
		`printf 'first\nRESULT'; echo log >&2; echo ' 42'; printf unfinished; exit 3`))
	var exit *exec.ExitError
	if !errors.As(err, &exit) || exit.ExitCode() != 3 {
		t.Errorf("error = %v, want exit code 3", err)
	}
	lines := strings.Split(out, "\n")
	log := slices.Index(lines, "log")
	if log < 0 || !slices.Equal(slices.Delete(lines, log, log+1), []string{"first", "RESULT 42", "unfinished"}) {
		t.Errorf("output = %q, want the three lines of stdout in their order, and the line of stderr", out)
	}
}

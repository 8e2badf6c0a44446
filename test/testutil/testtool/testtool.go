// Package testtool finds the programs that tests need and that a machine may lack, such as a
// browser. scripts/setup --tests installs them where it can.
package testtool

import (
	"os"
	"os/exec"
	"testing"
)

// RequireVariable makes tests fail whose program is missing. Without it they are skipped.
const RequireVariable = "FIRESTEEL_REQUIRE_TOOLS"

// Path returns the path of the first of the programs that is installed. If there is none, the test
// is skipped, or fails if [RequireVariable] is set.
func Path(t testing.TB, programs ...string) string {
	t.Helper()
	for _, name := range programs {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	missing(t, "this test needs one of the programs %q, which scripts/setup --tests installs on Debian as root",
		programs)
	return ""
}

// File returns the path of a file that scripts/setup --tests fetches. If it is not there, the test is
// skipped, or fails if [RequireVariable] is set.
func File(t testing.TB, path string) string {
	t.Helper()
	if _, err := os.Stat(path); err != nil {
		missing(t, "this test needs what scripts/setup --tests fetches: %v", err)
	}
	return path
}

func missing(t testing.TB, format string, what any) {
	t.Helper()
	if os.Getenv(RequireVariable) != "" {
		t.Fatalf(format, what)
	}
	t.Skipf(format, what)
}

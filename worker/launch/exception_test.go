package launch

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/redact"
)

func TestEachRestartHasTheExceptionOfItsOwnProcess(t *testing.T) {
	t.Parallel()
	f := newDrivers(t, `echo >>runs; n=$(wc -l <runs); [ $n = 2 ] ||
		printf 'Traceback (most recent call last):\n  File\nTokenError: no jdbc:x://db/x?password=hunter2\n'
		case $n in 1 | 2) exit 1 ;; 3) exit 3 ;; esac`, nil)
	s := driverSpec(t)
	s.Supervise = true
	f.Start(s)
	reasons := []string{"", "exit code 1: TokenError: no jdbc:x://db/x?password=" + redact.Mark, "exit code 1",
		"exit code 3"}
	for i, want := range reasons {
		if r := f.expect(fsm.DriverRunning); r.Restarts != i || r.Message != want {
			t.Errorf("the report is %+v, want %d restarts after %q", r, i, want)
		}
	}
	f.expect(fsm.DriverFinished)
}

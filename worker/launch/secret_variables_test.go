package launch

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/util/redact"
)

func TestRestartsHaveSecretsAndReasonsDoNot(t *testing.T) {
	t.Parallel()
	f := newDrivers(t, `[ "$DB" = hunter2 ] && [ "$FIRESTEEL_SECRET_VARIABLES" = DB,KEY ] || exit 9
		[ -e ran ] && exit 0; : >ran
		printf 'Traceback (most recent call last):\n  File\nValueError: %s and %s\n' "$DB" "$KEY"; exit 1`, nil)
	s := driverSpec(t)
	s.Supervise, s.Command.Environment = true, map[string]string{"DB": "replaced"}
	s.Secrets = SecretVariables{"DB": []byte("hunter2"), "KEY": []byte("hunter2 too\n")}
	f.Start(s)
	f.expect(fsm.DriverRunning)
	want := "exit code 1: ValueError: " + redact.Mark + " and " + redact.Mark
	if r := f.expect(fsm.DriverRunning); r.Message != want {
		t.Fatalf("the reason is %q, want %q", r.Message, want)
	}
	f.expect(fsm.DriverFinished)
}

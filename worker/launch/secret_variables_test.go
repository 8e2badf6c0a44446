package launch

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/redact"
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

func TestEscapedSecretsAreRedacted(t *testing.T) {
	t.Parallel()
	for _, c := range [][2]string{
		{`k9\Zq7xLm2Pw`, `k9\\Zq7xLm2Pw`}, {`k9'Zq"7xLm2Pw`, `k9\'Zq"7xLm2Pw`}, {`a<b&c1`, `a&lt;b&amp;c1`},
		{`wJalr/K7MD+bPx RfiCY=`, `wJalr/K7MD%2BbPx%20RfiCY%3D`}, {`two words`, `two+words`},
		{`päd5"Long1`, `p\u00e4d5\"Long1`}, {`päd5"Long1`, `p\xc3\xa4d5"Long1`}, {"\xff-latin", "\xff-latin"},
	} {
		got := SecretVariables{"P": []byte(c[0])}.redact([]byte("for " + c[1] + " at db"))
		if string(got) != "for "+redact.Mark+" at db" {
			t.Errorf("%q is shown as %q", c[0], got)
		}
	}
}

package launch

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestScriptIsStoppedBeforeItsJVM(t *testing.T) {
	t.Parallel()
	// The JVM has a helper that responds to the script, and exits with the script's code.
	const jvm = `mkfifo request response; cat request >response & trap '' TERM
		env --default-signal=TERM sh "$SCRIPT"; exit $?`
	for name, c := range map[string]struct {
		trap, want string
		grace      time.Duration
	}{
		"handler": {trap: "trap 'cat response & echo finished >request; wait; exit 0' TERM", want: "up\nfinished\n",
			grace: 2 * workertest.Patience},
		"no handler": {want: "up\n", grace: 2 * workertest.Patience},
		"ignored":    {trap: "trap '' TERM", want: "up\n", grace: 100 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			script, s := filepath.Join(t.TempDir(), "job.py"), driverSpec(t)
			workertest.WriteFile(t, script, c.trap+"\necho up; while :; do sleep 0.05; done", 0o644)
			s.Command.Arguments, s.Command.Environment = submitArguments(script), map[string]string{"SCRIPT": script}
			f := newDrivers(t, jvm, func(cfg *DriversConfig) { cfg.KillGrace = c.grace })
			f.Start(s)
			f.expect(fsm.DriverRunning)
			stdout := filepath.Join(f.work, s.RunID, "stdout")
			awaitText(t, stdout, "up")
			f.Kill(s.RunID, "asked")
			f.expect(fsm.DriverKilled)
			if got := workertest.ReadFile(t, stdout); got != c.want {
				t.Errorf("the script printed %q, want %q", got, c.want)
			}
		})
	}
}

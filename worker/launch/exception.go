package launch

import (
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/traceback"
	"github.com/firesteel/firesteel/lib/redact"
)

// driverLogs follows the logs of a driver, which its restarts append to.
type driverLogs struct{ stdout, stderr logFollower }

// newOutput returns the ends of what a driver has printed since the last call, without the values of
// its secrets.
func (r *driverRun) newOutput() (stdout, stderr []byte) {
	l := &r.logs
	l.stdout.path, l.stderr.path = filepath.Join(r.prep.dir, "stdout"), filepath.Join(r.prep.dir, "stderr")
	_ = r.prep.runAs.Do(func() error { // without logs, the cause is unknown
		stdout, stderr = l.stdout.read(), l.stderr.read()
		return nil
	})
	return r.spec.Secrets.redact(stdout), r.spec.Secrets.redact(stderr)
}

// exception returns the uncaught exception of a driver's last process; "" if it has printed none. It also sets outage.
func (r *driverRun) exception(exitCode int) string {
	if r.prep.kind == jobDriver { // its output is that of its tasks
		return ""
	}
	stdout, stderr := r.newOutput()
	trace, found := traceback.Last(stdout, stderr)
	if trace.ExitCode() != exitCode {
		return ""
	}
	// A supervised driver is restarted in any case.
	if !r.spec.Supervise && r.prep.kind != connectClient && isOnlyOfRun(string(stderr), r.spec.RunID) {
		r.outage = setupOutage(r.ctx, driverspec.CommandOf(&r.spec.Command), stderr)
	}
	isScript := r.prep.kind == sparkDriver && strings.HasSuffix(r.spec.Resource, ".py")
	if last := traceback.LastOutput(stdout); !found && isScript && last != "" {
		return "last output: " + redact.Text(last)
	}
	if class, message, ok := strings.Cut(trace.Cause, ": "); ok { // a class such as BadTokenError is no setting
		return class + ": " + redact.Text(message)
	}
	return redact.Text(trace.Cause)
}

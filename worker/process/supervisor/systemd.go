package supervisor

import (
	"os"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

// Status lines that "systemctl status" shows. packaging/reload-worker waits while the status begins
// with statusReloading, and fails if it begins with statusReloadFailed.
const (
	statusStarted      = "Started"
	statusReloading    = "Reloading"
	statusReloaded     = "Reloaded"
	statusReloadFailed = "Reload failed"
	statusRestarted    = "Agent restarted"
	statusDrain        = "Drain requested"
)

// notifySystemd sends a state of sd_notify(3), which may be empty, and a status line. The line includes
// the time, so that it differs from the previous one. Without systemd, it does nothing.
func (s *supervisor) notifySystemd(state, status, detail string) {
	status += " at " + time.Now().Format("2006-01-02 15:04:05.000")
	if detail != "" {
		const maxDetail = 1000 // systemd drops messages of more than 4096 bytes
		detail = strings.Join(strings.Fields(detail), " ")
		status += ": " + strings.ToValidUTF8(detail[:min(len(detail), maxDetail)], "")
	}
	if _, err := daemon.SdNotify(false, "STATUS="+status+"\n"+state); err != nil {
		s.log.Warn("systemd not notified", "error", err)
	}
}

// notifyReady reports that an agent serves, and why it was started.
func (s *supervisor) notifyReady(h Hello) {
	status := map[Reason]string{First: statusStarted, Reloaded: statusReloaded, Crashed: statusRestarted,
		RolledBack: statusReloadFailed}[h.Reason]
	s.notifySystemd(daemon.SdNotifyReady, status, h.Detail)
}

// agentEnvironment returns this process's environment without systemd's socket: applications inherit the
// agent's environment, and only the supervisor reports the worker's state.
func agentEnvironment() []string {
	return slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "NOTIFY_SOCKET=") })
}

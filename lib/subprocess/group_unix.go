//go:build unix

package subprocess

import (
	"os/exec"
	"syscall"
)

// cancelWithChildren makes the cancellation of a command kill its whole process group.
func cancelWithChildren(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}

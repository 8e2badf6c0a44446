package setup

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/rpc/token"
)

// command returns a command that asks no questions, and that stops if this process is killed.
func (h *host) command(program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(h.ctx, program, args...)
	cmd.Dir = "/" // Python would import modules from the working directory
	cmd.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive", "NEEDRESTART_MODE=l", token.Variable+"=")
	if os.Geteuid() == 0 { // cloud-init sets no home directory, and sudo can keep that of its caller
		cmd.Env = append(cmd.Env, "HOME=/root", "XDG_CONFIG_HOME=")
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	return cmd
}

// clusterctl returns the program beside this one, or else its name for a search of the PATH.
func clusterctl() string {
	if self, err := os.Executable(); err == nil && exists(filepath.Join(filepath.Dir(self), "clusterctl")) {
		return filepath.Join(filepath.Dir(self), "clusterctl")
	}
	return "clusterctl"
}

// asMaster returns a clusterctl command that authenticates with the certificate of this host's master.
func (h *host) asMaster(args ...string) *exec.Cmd {
	flags := []string{"--credentials", h.credentialsIn(masterDir), "--address", h.at(join.DefaultPort)}
	return h.command(clusterctl(), append(flags, args...)...)
}

// show runs a command whose output is its progress.
func (h *host) show(cmd *exec.Cmd) error {
	cmd.Stdout, cmd.Stderr = h.Out, h.Out
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s failed: %w", filepath.Base(cmd.Path), err)
	}
	return nil
}

// output returns the standard output of a command. An error has the standard error.
func output(cmd *exec.Cmd) (string, error) {
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s failed: %w: %s", filepath.Base(cmd.Path), err, strings.TrimSpace(stderr.String()))
	}
	return strings.TrimSpace(string(out)), nil
}

// quietly runs commands until one fails.
func quietly(commands ...*exec.Cmd) error {
	for _, cmd := range commands {
		if _, err := output(cmd); err != nil {
			return err
		}
	}
	return nil
}

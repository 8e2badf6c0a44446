package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
)

// startNotifying starts clusterd as systemd would. The function asserts that its next message matches.
func startNotifying(t *testing.T, args ...string) (*process, func(pattern string)) {
	t.Helper()
	name := fmt.Sprintf("@firesteel-%d-%s", os.Getpid(), t.Name())
	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: name})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	p := startCommand(t, "env", append([]string{"NOTIFY_SOCKET=" + name, "clusterd"}, args...)...)
	return p, func(pattern string) {
		t.Helper()
		message := "EXTEND_TIMEOUT_USEC="
		for buffer := make([]byte, 4096); strings.HasPrefix(message, "EXTEND_TIMEOUT_USEC="); {
			_ = socket.SetReadDeadline(time.Now().Add(patience))
			n, err := socket.Read(buffer)
			if err != nil {
				t.Fatalf("no message matches %q: %v", pattern, err)
			}
			message = string(buffer[:n])
		}
		if !regexp.MustCompile(pattern).MatchString(message) {
			t.Fatalf("got %q, want %q", message, pattern)
		}
	}
}

func TestMasterWithoutAQuorumIsReady(t *testing.T) {
	t.Parallel()
	p, next := startNotifying(t, append(masterArgs("m1", "data"), "--bootstrap-expect", "3")...)
	next(`^READY=1\nSTATUS=Listening on spark://127.0.0.1:\d+$`)
	if got := status(t, p.find(`pages=(http://\S+)`)); got != "STANDBY" {
		t.Errorf("status %s", got)
	}
	_ = p.cmd.Process.Signal(syscall.SIGQUIT) // Go treats it like a panic
	if <-p.ended; p.cmd.ProcessState.ExitCode() == exitUsage {
		t.Error("systemd would not restart a master that has crashed")
	}
}

func TestMasterIsReadyOnceItHasALeader(t *testing.T) {
	t.Parallel()
	p, next := startNotifying(t, append(masterArgs("m1", "data"), "--bootstrap-expect", "1")...)
	next(`^READY=1`)
	if c, err := client.ReadCluster(t.Context(), p.find(`pages=(http://\S+)`)); c.Leader != "m1" {
		t.Errorf("got %v, %v", c, err)
	}
}

func TestWorkerReportsStartAndReloads(t *testing.T) {
	t.Parallel()
	properties := filepath.Join(t.TempDir(), "properties")
	configure := func(text string) {
		if err := os.WriteFile(properties, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	configure("")
	p, next := startNotifying(t, "worker", "--host", "127.0.0.1", "--webui-port", "0", "--work-dir", "work",
		"--properties-file", properties, "spark://127.0.0.1:"+newPorts(t, 1)[0])
	next(`^STATUS=Started at .*\nREADY=1$`)

	_ = p.cmd.Process.Signal(syscall.SIGUSR1)
	next(`^STATUS=Reloading at .*\nRELOADING=1$`)
	next(`^STATUS=Reloaded at .*\nREADY=1$`)

	configure("spark.worker.cleanup.interval soon\nspark.worker.timeout later")
	_ = p.cmd.Process.Signal(syscall.SIGUSR1)
	next(`RELOADING=1$`)
	next(`^STATUS=Reload failed at .*spark.worker.cleanup.interval.*\nREADY=1$`)
}

func TestUnitsAreNotRestartedInVain(t *testing.T) {
	t.Parallel()
	for _, role := range []string{"master", "worker"} {
		unit, err := os.ReadFile("../../packaging/firesteel-" + role + ".service")
		want := fmt.Sprintf("RestartPreventExitStatus=%d %d %d", exitUsage, exitConfig, revokedExitCode)
		if lines := strings.Split(string(unit), "\n"); !slices.Contains(lines, want) ||
			!slices.Contains(lines, "Type=notify") {
			t.Errorf("the %s's unit lacks Type=notify or %s: %v", role, want, err)
		}
	}
}

// What these targets provide would otherwise be missing at boot, and the unit would stay failed.
func TestUnitsStartAfterMountsAndAccounts(t *testing.T) {
	t.Parallel()
	for role, targets := range map[string]string{
		"master": "remote-fs.target", "worker": "remote-fs.target nss-user-lookup.target",
	} {
		unit, err := os.ReadFile("../../packaging/firesteel-" + role + ".service")
		if !regexp.MustCompile(`(?m)^After=.*` + targets).Match(unit) {
			t.Errorf("the %s's unit is not ordered after %s: %v", role, targets, err)
		}
	}
}

package reference

import (
	"context"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Account is an unprivileged Unix account on one host.
type Account struct {
	Name string
	Host *Host

	home      string
	classData bool // see Deployment.EnableClientArchives
}

// AddAccount creates an account with a private home directory.
func (h *Host) AddAccount(name string) *Account {
	n := h.network
	n.t.Helper()
	a := &Account{Name: name, Host: h, home: "/home/" + name}
	if n.Isolated() {
		n.output(h.command("useradd", "--no-log-init", "--no-create-home", "--user-group", "--home-dir", a.home,
			name)...)
	}
	h.makeDir(h.Path(a.home), name, "700")
	return a
}

// Home returns the path at which the test finds the home directory.
func (a *Account) Home() string { return a.Host.Outside(a.home) }

// Write replaces a file below the home directory.
func (a *Account) Write(name, text string) { a.Host.Write(filepath.Join(a.home, name), text, 0o644) }

// command returns the command line of a shell script that runs in the home directory.
func (a *Account) command(script string) []string {
	env := []string{"HOME=" + a.Host.Path(a.home)}
	if !a.classData {
		env = append(env, "FIRESTEEL_CLASS_DATA=false")
	}
	return a.Host.command(slices.Concat(env, a.Host.as(a.Name), []string{"bash", "-ec", "cd; " + script, "bash"})...)
}

// Command returns a shell script that runs in the home directory, with a Spark release on the PATH.
func (a *Account) Command(ctx context.Context, r spark.Release, script string) *exec.Cmd {
	line := a.command("export SPARK_HOME=" + shell.Quote(a.Host.SparkHome(r)) + "; PATH=$SPARK_HOME/bin:$PATH\n" +
		script)
	return exec.CommandContext(ctx, line[0], line[1:]...)
}

// Start starts an [Account.Command] as a process of the run.
func (a *Account) Start(r spark.Release, script string) (*proc.Process, error) {
	line := a.Command(context.Background(), r, script).Args
	return a.Host.network.run.Start(proc.Config{Name: a.Name, Path: line[0], Args: line[1:]})
}

// Output runs a shell script that must succeed, and returns its standard output.
func (a *Account) Output(script string) string {
	a.Host.network.t.Helper()
	return a.Host.network.output(a.command(script)...)
}

// Try is Output for a script that may fail. Any goroutine may call it.
func (a *Account) Try(ctx context.Context, script string) (string, error) {
	return tryOutput(ctx, a.command(script))
}

// Wrapper returns a program for the test process that runs a program of the host under the account.
func (a *Account) Wrapper(program string) string {
	path := "/wrappers/" + a.Name + "/" + program
	a.Host.Write(path, "#!/bin/sh\nexec "+Quote(a.command("exec "+program+` "$@"`)...)+` "$@"`+"\n", 0o755)
	return a.Host.Outside(path)
}

// Quote returns words as a shell command.
func Quote(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = shell.Quote(word)
	}
	return strings.Join(quoted, " ")
}

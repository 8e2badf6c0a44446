// Command clusterctl is the operator's tool for a Firesteel cluster: it sends requests to any
// master over gRPC and prints the results.
//
// It keeps nothing but the token of clusterctl login. The masters of --address are tried in turn, so that a dead,
// frozen or unreachable one costs about a second. docs/user-guide/clusterctl.md describes its commands, the
// keys of -o json and the exit codes.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"os/user"
	"runtime"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/cmdline"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/faststart"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/client/userlogin"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func main() { os.Exit(run()) }

// userName returns who runs this command, for the masters' audit trail: the account that has called
// sudo, if it was sudo.
func userName() string {
	if name := os.Getenv("SUDO_USER"); name != "" {
		return name
	}
	if u, err := user.Current(); err == nil {
		if _, name, found := strings.Cut(u.Username, `\`); found && runtime.GOOS == "windows" {
			return name // without the domain, like the user name of a JVM
		}
		return u.Username
	}
	return os.Getenv("USER")
}

func run() int {
	ending := []os.Signal{syscall.SIGTERM, syscall.SIGINT}
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		ending = append(ending, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), ending...)
	defer stop()
	if len(os.Args) > 1 && os.Args[1] == faststart.Command {
		return faststart.Main(ctx, os.Args[2:])
	}
	ctx = history.WithOrigin(ctx, &history.Origin{User: userName(), Via: history.ViaClusterctl})
	userlogin.OnWarning(func(text string) {
		fmt.Fprintln(os.Stderr, "clusterctl: warning: "+output.Printable(text))
	})
	app := newApp()
	args := cmdline.FlagsFirst(app, os.Args)
	if cmdline.CannotComplete(args) {
		fmt.Fprintln(os.Stderr, "clusterctl: no completions after --")
		return exit.Usage // the shell completes file names
	}
	for _, warning := range cliflags.Repeated(app, args) {
		fmt.Fprintln(os.Stderr, "clusterctl: warning: "+warning)
	}
	if err := app.RunContext(ctx, args); err != nil {
		if text := output.ErrorText(err); text != "" {
			fmt.Fprintln(os.Stderr, "clusterctl: "+text)
		}
		if status.Code(err) == codes.Unauthenticated && userlogin.IsRootOnMaster() {
			fmt.Fprintln(os.Stderr, "Root on a master's host needs no token. To remove one, run clusterctl logout.")
		}
		return exit.Code(err)
	}
	return exit.OK
}

// Command clusterd is the server of a Firesteel cluster: a master, a worker, or a whole cluster in
// one process. It parses flags and starts what packages master and worker provide.
package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/version"
	"github.com/firesteel/firesteel/lib/logoutput"
	"github.com/urfave/cli/v2"
)

func main() {
	if err := resumeAsAgent(); err != nil {
		fail(err)
	}
	if err := daemon.Resume(); err != nil {
		fail(err)
	}
	detachDaemonLog(os.Args)
	if err := hideTokens(); err != nil {
		slog.Warn("token stays readable in the list of processes", "error", err)
	}
	if os.Getpid() == 1 {
		self, err := os.Executable()
		if err == nil {
			var code int
			if code, err = runAsInit(self, os.Args); err == nil {
				os.Exit(code)
			}
		}
		slog.Warn("running as process 1 without reaping zombies", "error", err)
	}
	app := newApp()
	args := sparkArguments(app, os.Args)
	for _, warning := range cliflags.Repeated(app, args) {
		slog.Warn("repeated flag", "detail", warning)
	}
	if err := app.RunContext(context.Background(), args); err != nil {
		fail(err)
	}
	logoutput.Stderr.Flush()
}

func fail(err error) {
	if supervisor != nil {
		supervisor.Failed(err)
	}
	// One line a cause: errors.Join puts them on lines of their own.
	for line := range strings.SplitSeq(err.Error(), "\n") {
		fmt.Fprintln(logoutput.Stderr, "clusterd: "+line)
	}
	logoutput.Exit(exitCode(err))
}

// Exit codes; master/quorum has those of a master that must not go on.
const (
	exitFailed = 1 // startup or runtime failure; the reason is on stderr
	exitUsage  = 2 // invalid command line
	exitConfig = 6 // invalid configuration of a master or worker; do not restart it until that is corrected
)

// revokedExitCode is the exit code of a revoked worker, and the same as that of a removed master.
const revokedExitCode = 78

// revokedError is the error of a worker whose certificate the masters reject. A restart does not help.
type revokedError struct{ error }

func (e revokedError) Unwrap() error { return e.error }

func exitCode(err error) int {
	if errors.As(err, new(revokedError)) {
		return revokedExitCode
	}
	if errors.Is(err, cliflags.Err) {
		return exitUsage
	}
	if errors.As(err, new(configError)) {
		return exitConfig
	}
	return exitFailed
}

func init() {
	cli.HelpFlag = cliflags.HelpFlag() // without -h, which is Spark's short form of --host
	cli.VersionFlag = cliflags.VersionFlag()
}

func newApp() *cli.App {
	app := &cli.App{
		Name:    "clusterd",
		Version: version.String(),
		Usage:   "a highly available cluster manager for Apache Spark, without ZooKeeper",
		Description: "" +
			"Unmodified Spark applications connect to spark://host:7077[,host:7077,...], as they do with Spark\n" +
			"standalone. Like Spark's Master and Worker, the daemons read flags, SPARK_* environment variables,\n" +
			"conf/spark-env.sh, and spark.* properties from conf/spark-defaults.conf or --properties-file.",
		HideHelpCommand:        true,
		UseShortOptionHandling: false,
		Flags:                  loggingFlags([]string{"FIRESTEEL_LOG_LEVEL"}, []string{"FIRESTEEL_LOG_FORMAT"}),
		Before:                 setUpLogging,
		Commands: []*cli.Command{
			setupCommand(), masterCommand(), workerCommand(), devCommand(), initCommand(), keygenCommand(),
			tokenCommand(), restoreCommand(), prepareStorageCommand(), createCatalogCommand(),
		},
		Action:         cliflags.NoCommand,
		OnUsageError:   cliflags.BadFlag,
		ExitErrHandler: func(*cli.Context, error) {},
	}
	for _, cmd := range app.Commands {
		cmd.OnUsageError = cliflags.BadFlag // it is not inherited
		cmd.Flags = append(cmd.Flags, loggingFlags(nil, nil)...)
		cmd.Before = setUpLogging
	}
	return app
}

// stopSignals returns a context that ends at SIGTERM, SIGINT or SIGHUP, except those listed in but.
// A second signal ends the process at once. A SIGHUP that was ignored at the start stays ignored
// (nohup).
func stopSignals(ctx context.Context, but ...syscall.Signal) (context.Context, context.CancelFunc) {
	var sigs []os.Signal
	for _, s := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP} {
		if !slices.Contains(but, s) && !(s == syscall.SIGHUP && signal.Ignored(s)) {
			sigs = append(sigs, s)
		}
	}
	ctx, stop := signal.NotifyContext(ctx, sigs...)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}

// stoppedWhileStarting reports whether a start has failed because a stop signal has ended ctx.
func stoppedWhileStarting(ctx context.Context, err error) bool {
	return ctx.Err() != nil && (errors.Is(err, ctx.Err()) || errors.Is(err, context.Cause(ctx)))
}

// noArguments returns an error if there are arguments after the flags.
func noArguments(c *cli.Context) error {
	if c.NArg() > 0 {
		return cliflags.Errorf(c, "%s takes no arguments; got %q", cliflags.Name(c), c.Args().First())
	}
	return nil
}

// given returns a flag's value for package config, nil if the flag was not given.
func given[T any](c *cli.Context, name string, get func(string) T) *T {
	if !c.IsSet(name) {
		return nil
	}
	v := get(name)
	return &v
}

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/runflags"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/task/cluster"
	"github.com/firesteel/firesteel/task/command/detached"
	"github.com/firesteel/firesteel/task/command/job"
	"github.com/urfave/cli/v2"
)

func runCommand() *cli.Command {
	return &cli.Command{
		Name: "run", ArgsUsage: "-- PROGRAM [ARGUMENT...]",
		Usage:     "run a program on the cluster, once or for each of many inputs",
		UsageText: "clusterctl run [options] -- PROGRAM [ARGUMENT...]\nclusterctl run attach|logs|results|remove ID",
		Description: "With --each, {} stands for the input, {.} for the input without its extension, {/} for its\n" +
			"file name, {//} for its directory, {/.} for the file name without its extension, and {#}\n" +
			"for its number. With --grid, --colsep, --header or -0, {1}, {2.} and {NAME} stand for its\n" +
			"columns. A task whose worker is lost is run again.\n\n" +
			"Exit codes: the exit code of a single command; with --each, the number of failed tasks, or\n" +
			"101 for more than 100; 130 if interrupted; 255 for any other error.",
		Flags: runflags.All(), Action: withJobExitCodes(linuxOnly(runJob)),
		OnUsageError: func(c *cli.Context, err error, sub bool) error {
			return exit.Errorf(exit.JobError, "%v", cliflags.BadFlag(c, err, sub))
		},
		Subcommands: []*cli.Command{
			{Name: "attach", ArgsUsage: "ID", Flags: append(runflags.Report(), runflags.Into()),
				Usage: "follow a detached job from its first task until it completes; Ctrl-C leaves it running",
				Action: withJobExitCodes(linuxOnly(func(c *cli.Context) error {
					return showJob(c, &job.Report{Into: runflags.IntoDir(c)}, true)
				}))},
			{Name: "logs", ArgsUsage: "ID", Flags: runflags.Report(),
				Usage:  "print the output of a detached job's completed tasks",
				Action: linuxOnly(func(c *cli.Context) error { return showJob(c, &job.Report{}, false) })},
			{Name: "results", ArgsUsage: "ID", Flags: append(runflags.Report(), runflags.Into()),
				Usage: "download the files collected from a detached job's completed tasks",
				Action: linuxOnly(func(c *cli.Context) error {
					return showJob(c, &job.Report{Into: runflags.IntoDir(c), Silent: true}, false)
				})},
			{Name: "remove", ArgsUsage: "ID", Action: removeJob,
				Usage: "delete the output and files of a completed job; the masters retain them for a week"},
		},
	}
}

// interruptGrace is how long a job may take to end after Ctrl-C, such as while it waits for its input.
const interruptGrace = 900 * time.Millisecond

// jobExit is the exit code of a job that has run.
type jobExit int

func (e jobExit) Error() string { return fmt.Sprint("exit code ", int(e)) }

// withJobExitCodes maps all errors of clusterctl itself to one exit code, since the others are the
// job's.
func withJobExitCodes(action cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		signal.Ignore(syscall.SIGPIPE) // the job is ended in order when its reader has left
		ended := make(chan error, 1)
		go func() { ended <- action(c) }()
		var err error
		select {
		case err = <-ended:
		case <-c.Context.Done():
			select {
			case <-ended:
			case <-time.After(interruptGrace):
			}
		}
		switch {
		case c.Context.Err() != nil:
			return c.Context.Err()
		case errors.Is(err, syscall.EPIPE):
			return exit.Errorf(128+int(syscall.SIGPIPE), "")
		}
		if code, own := errors.AsType[jobExit](err); own || err == nil {
			return exit.Errorf(int(code), "")
		}
		return exit.Errorf(exit.JobError, "%v", err)
	}
}

func runJob(c *cli.Context) error {
	spec, err := runflags.Spec(c)
	if err != nil {
		return err
	}
	history, err := job.ReadHistory(c.String("joblog"), runflags.ResumeMode(c))
	if err != nil {
		return fmt.Errorf("--joblog: %w", err)
	}
	console := newConsole(c)
	source, err := job.NewSource(spec, job.SourceConfig{
		Words: c.StringSlice("each"), Format: runflags.InputFormat(c), Stdin: c.App.Reader, History: history,
		Warn: func(message string) { console.Say("warning: %s", message) }, Quiet: c.Bool("quiet"),
		CheckSize: quotaCheck(c),
	})
	if err != nil {
		return err
	}
	cl, err := connectWithin(c, c.Lineage()[1].Duration("timeout")) // that of run is for tasks
	if err != nil {
		return err
	}
	defer cl.Close()
	if c.Bool("dry-run") {
		if err := cmp.Or(checkOutputPaths(c, spec), checkAdmission(c, cl, spec)); err != nil {
			return err
		}
		return printCommands(c.App.Writer, spec, source)
	}
	jobs := jobsClient(cl)
	defer jobs.Masters.Close()
	if c.Bool("detach") {
		id, err := jobs.Submit(c.Context, spec, source, c.String("after"), userName())
		if err != nil {
			return err
		}
		_, err = fmt.Fprintln(c.App.Writer, id)
		return err
	}
	if err := awaitFinished(c, cl, c.String("after")); err != nil {
		return err
	}
	report := &job.Report{Spec: spec, Into: c.String("into"), Resumed: spec.Resumed, Console: console}
	openLog := func(path string) (*job.FileLog, error) { return job.OpenLog(path, runflags.ResumeMode(c)) }
	return cmp.Or[error](withReport(c, report, openLog, func() error {
		j := job.Job{Spec: spec, Source: source, Sink: report, Executors: jobs.Masters, Console: report.Console}
		if c.Bool("ungroup") || spec.Single && output.IsTerminal(c.App.Writer) {
			j.Live = report.Writer
		} else if isPipe(c.App.Writer) && !c.Bool("quiet") {
			j.HeldNotice = "output is buffered until the command exits; --ungroup prints it immediately"
		}
		return j.Run(c.Context)
	}), jobExit(report.ExitCode()))
}

// quotaCheck returns the job.SourceConfig.CheckSize of a job. Only a detached job is stored on the masters.
func quotaCheck(c *cli.Context) func(bytes int64) error {
	if !c.Bool("detach") || c.Bool("dry-run") {
		return nil
	}
	return func(bytes int64) error {
		cl, err := connectWithin(c, c.Lineage()[1].Duration("timeout"))
		if err != nil {
			return err
		}
		defer cl.Close()
		jobs := jobsClient(cl)
		defer jobs.Masters.Close()
		return jobs.CheckSize(c.Context, bytes)
	}
}

func isPipe(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeNamedPipe != 0
}

// jobsClient returns a client of detached jobs, with its own connections to the same masters.
func jobsClient(cl *client.Client) detached.Client {
	c := cl.Config()
	return detached.Client{Patience: c.Timeout,
		Masters: cluster.NewMasters(cluster.MastersConfig{Addresses: c.Addresses, Open: c.Open, Timeout: c.Timeout})}
}

// admissionTimeout limits how long a dry run waits for masters that do not respond.
const admissionTimeout = 3 * time.Second

// checkAdmission returns the error that the masters would give a job. A dry run also works without a cluster.
func checkAdmission(c *cli.Context, cl *client.Client, spec *job.Spec) error {
	if !c.Lineage()[1].IsSet("timeout") {
		cl = cl.Within(admissionTimeout)
	}
	request := detached.Submission(spec, c.String("after"), userName())
	request.Chunks = 1 // nothing has been uploaded
	err := checkDryRun(c, cl, request)
	if errors.Is(err, client.ErrUnavailable) {
		warn(c, "warning: request not checked: %v", err)
		return nil
	}
	return err
}

// checkOutputPaths returns an error if withReport could not create the job log, or the directory for collected files.
func checkOutputPaths(c *cli.Context, spec *job.Spec) error {
	checkDir := func(path string) error {
		info, err := os.Stat(path)
		if err == nil && !info.IsDir() {
			err = fmt.Errorf("%s is not a directory", path)
		}
		return err
	}
	if err := checkDir(c.String("into")); len(spec.Collect) > 0 && err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("--into: %w", err)
	}
	dir := filepath.Dir(c.String("joblog"))
	isCreated := len(spec.Collect) > 0 && strings.HasPrefix(filepath.Clean(c.String("into"))+"/", dir+"/")
	if err := checkDir(dir); err != nil && !isCreated {
		return fmt.Errorf("--joblog: %w", err)
	}
	return nil
}

func printCommands(w io.Writer, spec *job.Spec, source job.Source) error {
	for item, err := range source.Items() {
		if err == nil {
			_, err = fmt.Fprintln(w, spec.Line(item))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// awaitFinished waits as clusterctl wait does, and leaves the standard output to the job.
func awaitFinished(c *cli.Context, cl *client.Client, id string) error {
	if id == "" {
		return nil
	}
	defer func(w io.Writer) { c.App.Writer = w }(c.App.Writer)
	c.App.Writer = io.Discard
	if err := waitForEither(c, cl, id); err != nil {
		return fmt.Errorf("--after %s: job not started: %w", id, err)
	}
	return nil
}

func newConsole(c *cli.Context) *job.Console {
	return job.NewConsole(job.ConsoleConfig{
		Stdout: c.App.Writer, Stderr: c.App.ErrWriter, SameTerminal: output.IsTerminal(c.App.Writer),
		Columns: output.TerminalSize(c.App.ErrWriter).Col,
		Format:  func(message string) string { return "clusterctl: " + output.OneLine(message) },
	})
}

// withReport attaches a job log to a report and shows the progress while f runs.
func withReport(
	c *cli.Context, report *job.Report, openLog func(path string) (*job.FileLog, error), f func() error,
) (err error) {
	if report.Into != "" && len(report.Spec.Collect) > 0 {
		if err := os.MkdirAll(report.Into, 0o777); err != nil {
			return fmt.Errorf("--into: %w", err)
		}
	}
	if path := c.String("joblog"); path != "" {
		if report.Log, err = openLog(path); err != nil {
			return fmt.Errorf("--joblog: %w", err)
		}
		defer func() {
			err = cmp.Or(err, report.Log.Close())
			if notice := report.Log.Notice(); notice != "" {
				report.Console.Say("%s", notice)
			}
		}()
	}
	if !report.Spec.Single && !c.Bool("quiet") {
		defer report.Console.ShowProgress()()
	}
	return cmp.Or(f(), report.Close())
}

// showJob adds the tasks of a detached job to a report. With wait it follows the job to its end.
func showJob(c *cli.Context, report *job.Report, wait bool) error {
	return with(c, 1, 1, "a detached job ID", func(ctx context.Context, cl *client.Client) (err error) {
		jobs, id := jobsClient(cl), c.Args().First()
		defer jobs.Masters.Close()
		if report.Spec, err = jobs.Spec(ctx, id); err != nil {
			return err
		}
		report.Spec.Tag = report.Spec.Tag || c.Bool("tag")
		report.Spec.KeepOrder = report.Spec.KeepOrder || c.Bool("keep-order")
		report.Console, report.Resumed = newConsole(c), report.Spec.Resumed
		jobs.Patience = client.MaxOutage
		err = withReport(c, report, job.MergeLog, func() error { return jobs.Follow(ctx, id, report, wait) })
		if err != nil || !wait {
			return err
		}
		return jobExit(report.ExitCode())
	})
}

func removeJob(c *cli.Context) error {
	return with(c, 1, 1, "a detached job ID", func(ctx context.Context, cl *client.Client) error {
		jobs := jobsClient(cl)
		defer jobs.Masters.Close()
		return jobs.Remove(ctx, c.Args().First())
	})
}

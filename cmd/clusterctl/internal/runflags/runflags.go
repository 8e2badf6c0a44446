// Package runflags defines the flags of clusterctl run, and converts them to a job specification.
package runflags

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/task/cluster"
	"github.com/firesteel/firesteel/task/command/job"
	"github.com/urfave/cli/v2"
)

func All() []cli.Flag {
	repeatable := func(name, text string) cli.Flag {
		return &cli.StringSliceFlag{Name: name, KeepSpace: true, Usage: text + " (repeatable)"}
	}
	return append([]cli.Flag{
		repeatable("each",
			"run the program once for each of the `INPUTS`: a file pattern, a range (1..100), @FILE for "+
				"its lines, - for the lines of standard input, or a literal value"),
		&cli.BoolFlag{Name: "grid", Usage: "run every combination of the inputs of each --each, as {1}, {2}, ...; " +
			"'{a,b}' lists values; --grid INPUTS is short for --grid --each INPUTS"},
		&cli.StringFlag{Name: "colsep", Aliases: []string{"C"}, Usage: "split inputs into the columns {1}, {2}, ... " +
			`at ` + "`SEPARATOR`" + `: a character or \t, with quotes as in CSV, or a regular expression`},
		&cli.BoolFlag{Name: "header", Usage: "use the first line of each list as column names, for {NAME}; without " +
			"--colsep, the separator is detected"},
		&cli.BoolFlag{Name: "null", Aliases: []string{"0"},
			Usage: "inputs are terminated by a null byte, as from find -print0"},
		repeatable("upload", "upload the file or directory at `PATH` to each task's directory; {} uploads each "+
			"task's input"),
		repeatable("collect", "download the files that match `PATTERN` from the task's working directory"),
		repeatable("env", "set an environment variable: `NAME=VALUE`, or NAME to pass its local value"),
		repeatable("secret", "set an environment variable from a secret, as `VARIABLE=[GROUP/]NAME`"),
		repeatable("resource", "request a custom resource for each task, as `NAME=N`, such as gpu=1"),
		repeatable("label", "run only on workers that have `LABEL`"),
		repeatable("share-with", "let a `USER`, or @GROUP, read the logs and the output"),
		&cli.StringFlag{Name: "queue", Usage: "`QUEUE` to run in (default: yours, else one that is open to all)"},
		&cli.IntFlag{Name: "priority", Usage: "priority `N` within the queue; higher is served first"},
		repeatable("prefer-host", "prefer to run tasks on `HOST`, if the job has executors there"),
		&cli.StringFlag{Name: "workdir", Usage: "working directory `DIR` on the worker (default: a new directory)"},
		&cli.BoolFlag{Name: "shell", Usage: "run the command with sh, for pipes and variables; inputs are quoted"},
		&cli.BoolFlag{Name: "stdin", Usage: "read all of standard input, and pass it to each task"},
		&cli.StringFlag{Name: "name", Usage: "application `NAME` (default: the program name)"},
		&cli.IntFlag{Name: "cores", Value: 1, Usage: "`N` cores per task"},
		&cli.StringFlag{Name: "memory", Value: "256m", Usage: "`MEMORY` per task"},
		&cli.IntFlag{Name: "max-parallel", Aliases: []string{"j"},
			Usage: "run at most `N` tasks at a time (default: as many as the cluster has capacity for)"},
		&cli.IntFlag{Name: "max-processes", Value: 1000,
			Usage: "kill a task that has more than `N` processes; 0 means no limit"},
		&cli.StringFlag{Name: "timeout", Usage: "kill a task after this `DURATION`, such as 90s, 2h or 1d " +
			"(default: no limit)"},
		&cli.StringFlag{Name: "kill-after", Usage: "`DURATION` between SIGTERM and SIGKILL (default: 10s; at most 8s " +
			"if the job is cancelled)"},
		&cli.IntFlag{Name: "retries", Usage: "retry a failed command up to `N` times"},
		&cli.BoolFlag{Name: "fail-fast", Usage: "kill all tasks when one fails, and exit with its exit code"},
		&cli.BoolFlag{Name: "ungroup", Aliases: []string{"u"},
			Usage: "print the output of all attempts immediately; always on for a single command on a terminal"},
		&cli.BoolFlag{Name: "resume", Usage: "skip the tasks that are recorded in --joblog"},
		&cli.BoolFlag{Name: "resume-failed", Usage: "skip only the tasks that --joblog records as successful"},
		&cli.StringFlag{Name: "after", Usage: "start after the job, application or driver `ID` has finished " +
			"successfully"},
		&cli.BoolFlag{Name: "dry-run", Usage: "print the commands without running them"},
		&cli.BoolFlag{Name: "detach", Usage: "run the job in the background on the cluster, and print its ID"},
		&cli.StringFlag{Name: "into", Value: ".", Usage: "store the files of --collect in `DIR`"},
	}, Report()...)
}

func Into() cli.Flag {
	return &cli.StringFlag{Name: "into", Usage: "store the files of --collect in `DIR` (default: a directory named " +
		"after the job)"}
}

// IntoDir returns where the files of a detached job go. By default that is not the working directory:
// another user may have chosen their names.
func IntoDir(c *cli.Context) string { return cmp.Or(c.String("into"), filepath.Base(c.Args().First())) }

// Report returns the flags of all commands that show a job.
func Report() []cli.Flag {
	return []cli.Flag{
		&cli.BoolFlag{Name: "keep-order", Aliases: []string{"k"}, Usage: "print output in input order"},
		&cli.BoolFlag{Name: "tag", Usage: "prefix each output line with the task's input and a tab"},
		&cli.StringFlag{Name: "joblog", Usage: "log each task to `FILE`, in the format of GNU parallel"},
		&cli.BoolFlag{Name: "quiet", Aliases: []string{"q"}, Usage: "hide the progress display and the summary"},
	}
}

func InputFormat(c *cli.Context) job.Format {
	return job.Format{
		Grid: c.Bool("grid"), Separator: c.String("colsep"), Header: c.Bool("header"), Null: c.Bool("null"),
	}
}

// exclusive are the flags of run that cannot be given together, and what to do instead.
var exclusive = []struct{ a, b, advice string }{
	{"ungroup", "keep-order", "output is printed either immediately or in order"},
	{"detach", "ungroup", "the output of a detached task is available only after it exits"},
	{"detach", "into", "pass it to clusterctl run results"},
}

// Spec returns the job that a command line describes.
func Spec(c *cli.Context) (*job.Spec, error) {
	args := c.Args().Slice()
	if len(args) < 2 || args[0] != "--" {
		return nil, cliflags.Errorf(c,
			"missing program: put it after --, as in: clusterctl run --each '*.txt' -- wc {} "+
				"(quote file patterns)")
	}
	s := &job.Spec{
		Args: args[1:], Single: !c.IsSet("each"), Shell: c.Bool("shell"), Dir: c.String("workdir"),
		Uploads: c.StringSlice("upload"), Collect: c.StringSlice("collect"), Stdin: c.Bool("stdin"),
		Cores: c.Int("cores"), Hosts: c.StringSlice("prefer-host"), MaxParallel: c.Int("max-parallel"),
		MaxProcesses: c.Int("max-processes"), Retries: c.Int("retries"), FailFast: c.Bool("fail-fast"),
		Tag: c.Bool("tag"), KeepOrder: c.Bool("keep-order"), Admission: admission(c),
	}
	// Not the arguments, nor a shell's assignment: everybody sees the name, and they may have a secret.
	program := s.Args[0][:strings.IndexAny(s.Args[0]+" ", " =\n")]
	s.Name = fmt.Sprintf("%.200s", strings.ToValidUTF8(cmp.Or(c.String("name"), path.Base(program)), "?"))
	if err := cmp.Or(checkRunFlags(c), readAmounts(c, s), readEnv(c, s), readSecrets(c, s)); err != nil {
		return nil, cliflags.Errorf(c, "%v", err)
	}
	return s, nil
}

func admission(c *cli.Context) cluster.Admission {
	list := func(flag string) []string { return config.SplitList(strings.Join(c.StringSlice(flag), ",")) }
	a := cluster.Admission{Queue: c.String("queue"), Priority: c.Int("priority"), Labels: list("label")}
	for _, name := range list("share-with") {
		if group, ok := strings.CutPrefix(name, "@"); ok {
			a.ViewGroups = append(a.ViewGroups, group)
		} else {
			a.ViewUsers = append(a.ViewUsers, name)
		}
	}
	return a
}

func checkRunFlags(c *cli.Context) error {
	for _, e := range exclusive {
		if c.IsSet(e.a) && c.IsSet(e.b) {
			return fmt.Errorf("--%s cannot be combined with --%s: %s", e.b, e.a, e.advice)
		}
	}
	for name, least := range map[string]int{"cores": 1, "max-parallel": 0, "max-processes": 0, "retries": 0} {
		if n := c.Int(name); n < least || n > 1e6 {
			return fmt.Errorf("invalid --%s %d: use a number from %d to 1000000", name, n, least)
		}
	}
	for _, pattern := range c.StringSlice("collect") {
		if err := job.CheckCollectPattern(pattern); err != nil {
			return fmt.Errorf("invalid --collect %s: %w", pattern, err)
		}
	}
	switch resumes := ResumeMode(c) != job.ResumeNothing; {
	case InputFormat(c) != job.Format{} && !c.IsSet("each"):
		return errors.New("--grid, --colsep, --header and -0 require --each; --each - reads standard input")
	case c.IsSet("colsep") && c.String("colsep") == "":
		return errors.New(`--colsep is empty: use a character, \t, or a regular expression`)
	case resumes && c.String("joblog") == "":
		return errors.New("--resume and --resume-failed require the --joblog of the earlier run")
	case !resumes && c.IsSet("joblog") && c.Bool("detach"):
		return errors.New("--joblog cannot be combined with --detach: pass it to clusterctl run attach")
	case c.IsSet("upload") && filepath.IsAbs(c.String("workdir")):
		return errors.New("--upload cannot be combined with an absolute --workdir: files are uploaded to the task's " +
			"own directory")
	}
	return nil
}

func readAmounts(c *cli.Context, s *job.Spec) (err error) {
	memory, err := config.ParseSize(c.String("memory"), config.Byte)
	if s.MemoryMiB = int(memory / config.MiB); err != nil || s.MemoryMiB < 1 || s.MemoryMiB > 1<<30 {
		return fmt.Errorf("invalid --memory %s: use a size such as 500m or 2g", c.String("memory"))
	}
	for name, to := range map[string]*time.Duration{"timeout": &s.Timeout, "kill-after": &s.KillAfter} {
		if text := c.String(name); text != "" {
			if *to, err = parseTaskDuration(text); err != nil || *to <= 0 {
				return fmt.Errorf("invalid --%s %s: use a positive duration, such as 90s, 1h30m or 2d", name, text)
			}
		}
	}
	s.Resources = map[string]int{}
	for _, pair := range c.StringSlice("resource") {
		name, amount, _ := strings.Cut(pair, "=")
		n, err := strconv.ParseInt(amount, 10, 32)
		if err != nil || n < 1 || name == "" {
			return fmt.Errorf("invalid --resource %s: use NAME=N, such as gpu=1", pair)
		}
		s.Resources[name] = int(n)
	}
	return nil
}

var days = regexp.MustCompile(`^([0-9.]+)d`)

// parseTaskDuration is time.ParseDuration with days, and with seconds as the default unit, as in GNU parallel.
func parseTaskDuration(text string) (time.Duration, error) {
	if m := days.FindStringSubmatch(text); m != nil {
		n, err := strconv.ParseFloat(m[1], 64)
		if err != nil {
			return 0, err
		}
		text = strconv.FormatFloat(24*n, 'f', -1, 64) + "h" + text[len(m[0]):]
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		return time.ParseDuration(text + "s")
	}
	return d, nil
}

func readEnv(c *cli.Context, s *job.Spec) error {
	for _, pair := range c.StringSlice("env") {
		name, value, ok := strings.Cut(pair, "=")
		if !ok {
			value, ok = os.LookupEnv(name)
		}
		if !ok || name == "" {
			return fmt.Errorf("invalid --env %s: use NAME=VALUE, or the name of a variable that is set locally", name)
		}
		s.Env = append(s.Env, name+"="+value)
	}
	return nil
}

func readSecrets(c *cli.Context, s *job.Spec) error {
	bindings, err := secretref.ParseAll(c.StringSlice("secret"))
	if err != nil {
		return fmt.Errorf("--secret: %w", err)
	}
	for _, b := range bindings {
		if slices.ContainsFunc(s.Env, func(pair string) bool { return strings.HasPrefix(pair, b.Variable+"=") }) {
			return fmt.Errorf("--secret cannot be combined with --env for the same variable, %s", b.Variable)
		}
		s.Admission.Secrets = append(s.Admission.Secrets, b.String())
	}
	return nil
}

func ResumeMode(c *cli.Context) job.Resume {
	switch {
	case c.Bool("resume-failed"):
		return job.ResumeFailed
	case c.Bool("resume"):
		return job.ResumeEnded
	}
	return job.ResumeNothing
}

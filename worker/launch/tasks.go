package launch

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/processtag"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/task/command/detached"
	"github.com/firesteel/firesteel/task/executor"
	"github.com/firesteel/firesteel/task/taskpb"
	"github.com/firesteel/firesteel/worker/fetch/programs"
	_ "github.com/firesteel/firesteel/worker/launch/executorinit" // what TaskExecutor.command starts
)

// TaskExecutor is what an executor of a task application needs in place of a command and a Spark home.
type TaskExecutor struct {
	// Identity is what the executor's process is told. It has the secret of the application.
	Identity executor.Identity
	// Program is supplied by the driver; nil: the executor runs this worker's own program.
	Program *programs.Program
}

// command returns the command line and environment of a task executor. The program is there until
// release is called.
func (n *TaskExecutor) command(p *preparation, store *programs.Store) (line CommandLine, release func(), err error) {
	line = CommandLine{Path: "/proc/self/exe", Args: []string{"clusterd", "executor"},
		Env: p.taskEnvironment(n.Identity.Env())}
	if n.Program == nil {
		return line, func() {}, nil
	}
	line.Path, release, err = store.Get(p.ctx, *n.Program, n.fetchProgram)
	line.Args = []string{"firesteel-executor"} // not the path: all users see this, and could read the program
	return line, release, err
}

// driverProblem returns an error if the exit code is that of a task executor that has never reached
// its driver. n may be nil.
func (n *TaskExecutor) driverProblem(code int) error {
	if n == nil || code != executor.ExitDriverUnreachable {
		return nil
	}
	return errors.New("its driver cannot be reached from this worker; check firewalls and the MTU between them")
}

// jobCommand returns the command line and environment of a job's driver.
func (p *preparation) jobCommand() CommandLine {
	env := append(p.taskEnvironment(p.driver.spec.Job().Env()), "TMPDIR="+p.dir)
	return CommandLine{Path: "/proc/self/exe", Args: []string{"clusterd", "driver"}, Env: env}
}

// jobFailed reports whether an exit code is that of a job that has ended and must not be started again.
func (r *driverRun) jobFailed(code int) bool {
	return r.spec.Workload() == fsm.WorkloadDetachedJob && code == detached.ExitFailed
}

// needsNewRun reports whether an exit code is that of a job that another process of this run could not continue.
func (r *driverRun) needsNewRun(code int) bool {
	return r.spec.Workload() == fsm.WorkloadDetachedJob && code == detached.ExitSecretRejected
}

// taskEnvironment returns the worker's environment without its secrets, with the variables of the account
// and the steps, and the variable with the identity of the process.
func (p *preparation) taskEnvironment(identity string) []string {
	env := p.commandConfig().inherited()
	for _, name := range []string{processtag.Variable, token.Variable, auth.SecretVariable} {
		delete(env, name)
	}
	maps.DeleteFunc(env, func(name, _ string) bool { return strings.HasPrefix(name, "_SPARK_SSL_") })
	if len(p.localDirs) > 0 {
		env["SPARK_EXECUTOR_DIRS"] = strings.Join(p.localDirs, ":") // as Spark's executors have it
	}
	maps.Copy(env, p.command.Environment)
	list := append(env.List(), identity)
	slices.Sort(list)
	return list
}

// fetchProgram copies the program from the driver.
func (n *TaskExecutor) fetchProgram(ctx context.Context, w io.Writer) error {
	conn, err := n.Identity.Connect()
	if err != nil {
		return err
	}
	defer conn.Close()
	pieces, err := taskpb.NewDriverClient(conn).Download(ctx,
		&taskpb.DownloadRequest{What: &taskpb.DownloadRequest_Executable{Executable: true}})
	if err != nil {
		return err
	}
	for {
		piece, err := pieces.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if _, err := w.Write(piece.GetData()); err != nil {
			return err
		}
	}
}

package detached

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/cluster"
	"github.com/firesteel/firesteel/task/command/job"
	"github.com/firesteel/firesteel/task/dial"
	"github.com/firesteel/firesteel/task/driver"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// identityVariable has the Identity as JSON. A process that has it is the driver of a job.
const identityVariable = "FIRESTEEL_JOB"

// ExitFailed is the exit code of a driver whose job has failed. It is not started again.
const ExitFailed = 10

// ExitSecretRejected is the exit code of a driver that can only continue in a new run, which has a new secret.
const ExitSecretRejected = 11

// Identity is what a worker tells the driver of a job. It contains a secret.
type Identity struct {
	RunID   string
	Secret  []byte
	Masters dial.Masters
	// Lease is the time without a leader after which the worker stops the driver.
	Lease time.Duration
}

// Env returns the variable to start the process with, as NAME=value.
func (id Identity) Env() string {
	text, _ := json.Marshal(id) // no field can fail
	return identityVariable + "=" + string(text)
}

const (
	// driverPatience is how long a driver waits for the masters before it starts again, unless its
	// lease is longer.
	driverPatience = 5 * time.Minute
	// pollEvery is the time between two questions about a job.
	pollEvery = 250 * time.Millisecond
)

// errFailed ends a job permanently.
var errFailed = errors.New("the job failed")

var errSecretRejected = errors.New("the masters rejected the secret of this run, as after a snapshot restore")

// Main runs the driver that this process was started as, and does not return then. In other processes it
// does nothing.
func Main() {
	text, ok := os.LookupEnv(identityVariable)
	if !ok {
		return
	}
	hideEnvironment()
	var id Identity
	err := json.Unmarshal([]byte(text), &id)
	if err == nil {
		err = drive(id)
	}
	if err == nil {
		os.Exit(0)
	}
	fmt.Fprintln(os.Stderr, err)
	if permanent(err) {
		os.Exit(ExitFailed)
	}
	if errors.Is(err, errSecretRejected) {
		os.Exit(ExitSecretRejected)
	}
	os.Exit(1)
}

// permanent reports whether another start of the driver would end the same way.
func permanent(err error) bool {
	code := status.Code(err)
	return errors.Is(err, errFailed) || errors.Is(err, errDamaged) || errors.Is(err, driver.ErrRemoved) ||
		errors.Is(err, errNewer) || code == codes.DataLoss || code == codes.ResourceExhausted
}

// connect returns the job of a run. The caller closes its Masters.
func connect(ctx context.Context, id Identity, patience time.Duration) remote {
	run := &clusterpb.RunCredential{RunId: id.RunID, Secret: id.Secret}
	dialer := id.Masters.Dial()
	masters := cluster.NewMasters(cluster.MastersConfig{Addresses: id.Masters.Addresses, Run: run,
		Open: func(address string) (*grpc.ClientConn, error) { return rpc.NewConnTo(dialer, address) }})
	return remote{Client{masters, patience}, ctx, &clusterpb.JobRef{Run: run}}
}

// resumeSpool opens the spool in the working directory, and delivers what the previous process has left there. It
// returns no spool if the disk has no room for one.
func resumeSpool(r remote, masters dial.Masters) (*spool, error) {
	s, err := createSpool(".")
	if err != nil {
		fmt.Fprintln(os.Stderr, "completed tasks cannot be stored on this worker:", err)
		return nil, nil
	}
	if err := s.deliver(r.ctx, masters, r.Patience); errors.Is(err, cluster.ErrUnavailable) {
		s.close()
		return nil, err
	} else if err != nil {
		fmt.Fprintln(os.Stderr, "the last completed tasks were not delivered, and run again:", err)
	}
	return s, nil
}

// drive runs the tasks that are not in the journal yet.
func drive(id Identity) error {
	if len(id.Masters.Addresses) == 0 {
		return errors.New("the worker has no master address")
	}
	r := connect(context.Background(), id, max(driverPatience, id.Lease))
	defer r.Masters.Close()
	if s, err := r.status(); status.Code(err) == codes.PermissionDenied {
		return errSecretRejected
	} else if err != nil {
		return err
	} else if s.GetAfterFailed() != "" {
		return fmt.Errorf("%w: %s", errFailed, s.GetAfterFailed())
	}
	local, err := resumeSpool(r, id.Masters)
	if err != nil {
		return err
	}
	j, err := openJournal(r, local)
	if err != nil {
		return err
	}
	go j.keepSaving(r.ctx) // until the process exits
	source, err := j.recover()
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "starting with %d of %d tasks left; clusterctl run logs %s prints their output\n",
		j.total-j.ended, j.total, id.RunID)
	if j.failed == 0 || !source.spec.FailFast {
		err = runTasks(source, j)
	}
	fmt.Fprintf(os.Stderr, "%d of %d tasks are done\n", j.ended, j.total)
	if permanent(err) {
		j.note(err.Error())
	}
	if err = cmp.Or(j.commit(), err); err == nil && j.failed > 0 {
		return fmt.Errorf("%w: %d of its tasks failed", errFailed, j.failed)
	}
	return err
}

// recover returns the request without the tasks that earlier processes have committed.
func (j *journal) recover() (*request, error) {
	s, err := j.status()
	if err != nil {
		return nil, err
	}
	var file job.Spool
	if _, err := io.Copy(&file, j.read(clusterpb.JobFile_JOB_FILE_REQUEST, 0, 0, s.GetRequestChunks())); err != nil {
		return nil, fmt.Errorf("fetch the request: %w", err)
	}
	source, err := openRequest(file.Reader())
	if err != nil {
		return nil, err
	}
	j.total = source.items()
	earlier := journalReader{chunks: j.fetch, take: func(e entry, _, _ io.Reader) error {
		switch r := e.Result; {
		case r == nil:
			return nil
		case r.Item.Position < 0 || r.Item.Position >= j.total:
			return errDamaged
		case r.Outcome.Failed():
			j.failed++
		}
		j.ended++
		source.done.Add(e.Result.Item.Position)
		return nil
	}}
	return source, earlier.readNew(s.GetJournal())
}

// runTasks returns when all tasks have ended, or after SIGTERM.
func runTasks(source *request, j *journal) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() { cancel(j.keepCommitting(ctx)) }()
	console := job.NewConsole(job.ConsoleConfig{Stdout: os.Stdout, Stderr: os.Stderr,
		Format: func(message string) string { j.note(message); return message }})
	return job.Job{Spec: &source.spec, Source: source, Sink: j, Executors: j.Masters, Console: console,
		Preview: true}.Run(ctx)
}

package launch

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/worker/installation"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
	"github.com/firesteel/firesteel/worker/starterror"
)

// startFailure is what an error before the start of a process proves. The leader decides on the next attempt. If no
// field is set, the submission is wrong.
type startFailure struct {
	// worker is set if this host lacks something that other processes need as well, see workerFault.
	worker bool
	// installation is set with worker if that is its Spark home or JDK.
	installation bool
	// user is set if this host lacks something for one user: a secret, an account, or quota of an account that is not
	// the worker's.
	user bool
	// transient is set if the cause is temporary, and is no fault of the worker.
	transient bool
	// notFound is set if a file or host of the submission does not exist, see starterror.IsNotFound.
	notFound bool
}

// classify returns what the error of a launch proves. runAs is nil for the worker's own account.
func classify(err error, runAs *account.Account) startFailure {
	_, isUserError := errors.AsType[userError](err)
	lacksIdentity := errors.Is(err, auth.ErrNoSecret) || errors.Is(err, account.ErrNoAccount)
	atLimit := errors.Is(err, syscall.EDQUOT) || errors.Is(err, syscall.EAGAIN)
	f := startFailure{user: isUserError || lacksIdentity || runAs != nil && atLimit}
	f.worker = !f.user && workerFault(err)
	f.installation = installationFault(err)
	switch {
	case errors.Is(err, storage.ErrMissing):
		f.transient = true
	case f.worker, lacksIdentity:
	case atLimit, starterror.Is(err):
		f.transient = true
	default:
		f.notFound = starterror.IsNotFound(err)
	}
	return f
}

// workerFault reports whether a process could not be started because this machine lacks something
// that other processes need as well: disk space, a writable disk, memory, file descriptors,
// processes, Spark or Java.
func workerFault(err error) bool {
	if isExecError(err) && errors.Is(err, syscall.EIO) {
		return false // the kernel also says so of a user's program with a broken loader
	}
	for _, e := range []error{
		syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS, syscall.EIO, syscall.ENOMEM, syscall.EMFILE, syscall.ENFILE,
		syscall.EAGAIN, storage.ErrMissing, mountcall.ErrHung, installation.ErrUnavailable,
	} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

func isExecError(err error) bool {
	e, ok := errors.AsType[*fs.PathError](err)
	return ok && e.Op == "fork/exec"
}

// markHostError marks an error of the system calls around the start of a process, such as those for its logs, control
// group and mounts. Only the execution itself depends on the submission.
func markHostError(err error) error {
	if _, isSystemError := errors.AsType[syscall.Errno](err); isSystemError && !isExecError(err) {
		return starterror.Mark(err)
	}
	return err
}

// userError is a failed start that concerns only its application.
type userError struct{ error }

func (e userError) Unwrap() error { return e.error }

// startError returns why a process was not started. What has broken meanwhile takes precedence over err, which may
// be its symptom: the installation, the shared storage, or the directory of the process.
func (p *preparation) startError(err error) error {
	if installationFault(err) {
		return err
	}
	if broken := p.verifyInstallation(); broken != nil || !errors.Is(err, fs.ErrNotExist) || p.dir == "" {
		return cmp.Or(broken, err)
	}
	if _, gone := os.Lstat(p.dir); errors.Is(gone, fs.ErrNotExist) {
		return starterror.Mark(fmt.Errorf("work directory %s was deleted: %w", p.dir, err))
	}
	if p.kind&storageUsers != 0 {
		return cmp.Or(checkStorage(p), err)
	}
	return err
}

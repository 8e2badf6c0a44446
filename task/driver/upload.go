package driver

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"

	"github.com/firesteel/firesteel/task/taskpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// upload is a file that comes in pieces, through one connection after the other.
type upload struct {
	create   func() (io.WriteCloser, error)
	complete atomic.Bool

	mu       sync.Mutex
	owner    *int
	file     io.WriteCloser
	received int64
	err      error
}

// resume makes owner the one that writes, and returns what was received from others.
func (u *upload) resume(owner *int) (received int64, closed bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.owner = owner
	return u.received, u.complete.Load()
}

// take writes a piece.
func (u *upload) take(owner *int, piece *taskpb.UploadPiece) (received int64, closed bool, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.owner != owner {
		return 0, false, status.Error(codes.Aborted, "the upload was resumed on another connection")
	}
	if u.file == nil && u.err == nil {
		u.file, u.err = u.create()
	}
	if u.err == nil && piece.Aborted != "" {
		u.close(errors.New(piece.Aborted))
		return u.received, true, nil
	}
	if u.err == nil && len(piece.Data) > 0 {
		var n int
		n, u.err = u.file.Write(piece.Data)
		u.received += int64(n)
	}
	if u.err == nil && piece.Last {
		u.err = u.file.Close()
		u.file = nil
		u.complete.Store(u.err == nil)
	}
	if u.err != nil {
		u.close(u.err)
		return 0, false, status.Error(codes.FailedPrecondition, u.err.Error())
	}
	return u.received, u.complete.Load(), nil
}

// abort closes the file unless it is whole.
func (u *upload) abort(reason error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if !u.complete.Load() {
		u.close(reason)
	}
}

// close closes a file that is not whole. The caller holds mu.
func (u *upload) close(reason error) {
	if u.err == nil {
		u.err = reason
	}
	switch f := u.file.(type) {
	case nil:
	case interface{ CloseWithError(error) error }:
		_ = f.CloseWithError(reason)
	default:
		_ = f.Close()
	}
	u.file = nil
	u.complete.Store(true)
}

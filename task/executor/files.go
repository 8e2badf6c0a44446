package executor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"time"

	"github.com/firesteel/firesteel/task/taskpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// taskLink is the link of a running task.
type taskLink struct {
	process *process
	task    *task
}

func (l *taskLink) progress(done float64, text string) {
	l.process.mu.Lock()
	defer l.process.mu.Unlock()
	l.task.progress = &taskpb.TaskProgress{TaskId: l.task.TaskId, Done: done, Text: taskpb.Text(text)}
}

func (l *taskLink) open(name string) (io.ReadCloser, error) {
	f := l.process.download(l.task.ctx, &taskpb.DownloadRequest{
		TaskId: l.task.TaskId, What: &taskpb.DownloadRequest_Name{Name: name},
	})
	if err := f.next(); err != nil && !errors.Is(err, io.EOF) { // the first piece is empty
		f.Close()
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	return f, nil
}

func (l *taskLink) create(name string) (io.WriteCloser, error) {
	first := &taskpb.UploadPiece{TaskId: l.task.TaskId, What: &taskpb.UploadPiece_Name{Name: name}}
	return l.process.upload(l.task.ctx, first), nil
}

func (p *process) downloadInput(ctx context.Context, t *task) ([]byte, error) {
	f := p.download(ctx, &taskpb.DownloadRequest{TaskId: t.TaskId, What: &taskpb.DownloadRequest_Input{Input: true}})
	defer f.Close()
	return io.ReadAll(f)
}

func (p *process) uploadResult(ctx context.Context, t *task, result []byte) error {
	w := p.upload(ctx, &taskpb.UploadPiece{TaskId: t.TaskId, What: &taskpb.UploadPiece_Result{Result: true}})
	if _, err := w.Write(result); err != nil {
		return err
	}
	return w.Close()
}

// broken reports whether an error is one of the connection, so that a new one may help.
func broken(err error) bool { return status.Code(err) == codes.Unavailable }

// retryDelay is the pause between attempts to reach the driver. The process ends if it is gone.
const retryDelay = 100 * time.Millisecond

// download is a file of the driver. It is read by one goroutine.
type download struct {
	process *process
	request *taskpb.DownloadRequest
	ctx     context.Context
	cancel  context.CancelFunc
	stream  taskpb.Driver_DownloadClient
	rest    []byte
	err     error
}

func (p *process) download(ctx context.Context, r *taskpb.DownloadRequest) *download {
	d := &download{process: p, request: r}
	d.ctx, d.cancel = context.WithCancel(ctx)
	return d
}

// next receives the next piece. After a break it goes on where it was.
func (d *download) next() error {
	for d.err == nil {
		piece, err := d.receive()
		switch {
		case err == nil:
			d.rest = piece.Data
			d.request.Offset += int64(len(piece.Data))
			return nil
		case broken(err) && d.ctx.Err() == nil:
			d.stream = nil
			time.Sleep(retryDelay)
		case status.Code(err) == codes.NotFound:
			d.err = fmt.Errorf("%s: %w", status.Convert(err).Message(), fs.ErrNotExist)
		case errors.Is(err, io.EOF):
			d.err = io.EOF
		default:
			d.err = errors.New(status.Convert(err).Message())
		}
	}
	return d.err
}

func (d *download) receive() (_ *taskpb.Piece, err error) {
	if d.stream == nil {
		if d.stream, err = d.process.driver.Download(d.ctx, d.request); err != nil {
			return nil, err
		}
	}
	return d.stream.Recv()
}

func (d *download) Read(b []byte) (int, error) {
	for len(d.rest) == 0 {
		if err := d.next(); err != nil {
			return 0, err
		}
	}
	n := copy(b, d.rest)
	d.rest = d.rest[n:]
	return n, nil
}

func (d *download) Close() error {
	d.cancel()
	return nil
}

// pieceSize is the most data that one message of a file has.
const pieceSize = 256 << 10

// upload is a file on the side of the driver.
type upload struct {
	process *process
	first   *taskpb.UploadPiece
	ctx     context.Context
	cancel  context.CancelFunc

	mu       sync.Mutex
	stream   taskpb.Driver_UploadClient
	received int64 // by the driver
	err      error
	closed   bool
}

func (p *process) upload(ctx context.Context, first *taskpb.UploadPiece) *upload {
	u := &upload{process: p, first: first}
	u.ctx, u.cancel = context.WithCancel(ctx)
	return u
}

func (u *upload) Write(b []byte) (n int, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.closed {
		return 0, fs.ErrClosed
	}
	for len(b) > 0 && u.err == nil {
		piece := b[:min(len(b), pieceSize)]
		if u.err = u.send(&taskpb.UploadPiece{Data: piece}); u.err == nil {
			n += len(piece)
			b = b[len(piece):]
		}
	}
	return n, u.err
}

// Close returns nil when the driver has the whole file.
func (u *upload) Close() error { return u.finish(&taskpb.UploadPiece{Last: true}) }

// CloseWithError says that the file will not be whole.
func (u *upload) CloseWithError(reason error) error {
	return u.finish(&taskpb.UploadPiece{Aborted: taskpb.Text(reason.Error())})
}

func (u *upload) finish(last *taskpb.UploadPiece) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if !u.closed {
		u.closed = true
		if u.err == nil {
			u.err = u.send(last)
		}
		u.cancel()
	}
	return u.err
}

// send sends a piece and waits until the driver has it. After a break it sends what is missing.
func (u *upload) send(piece *taskpb.UploadPiece) error {
	goal := u.received + int64(len(piece.Data))
	for {
		err := u.trySend(piece, goal)
		if err == nil {
			return nil
		}
		if !broken(err) || u.ctx.Err() != nil {
			return errors.New(status.Convert(err).Message())
		}
		u.stream = nil
		time.Sleep(retryDelay)
	}
}

func (u *upload) trySend(piece *taskpb.UploadPiece, goal int64) (err error) {
	ending := piece.Last || piece.Aborted != ""
	if u.stream == nil {
		if u.stream, err = u.process.driver.Upload(u.ctx); err != nil {
			return err
		}
		progress, err := u.exchange(u.first)
		if err != nil {
			return err
		}
		u.received = progress.Received
		if progress.Closed && ending {
			return nil // the answer was lost, not the end
		}
		if progress.Closed {
			return errors.New("the driver stopped receiving the file")
		}
	}
	missing := goal - u.received
	if missing == 0 && !ending {
		return nil
	}
	rest := piece.Data[int64(len(piece.Data))-missing:]
	progress, err := u.exchange(&taskpb.UploadPiece{Data: rest, Last: piece.Last, Aborted: piece.Aborted})
	if err != nil {
		return err
	}
	u.received = progress.Received
	return nil
}

func (u *upload) exchange(piece *taskpb.UploadPiece) (*taskpb.UploadProgress, error) {
	if err := u.stream.Send(piece); err != nil && !errors.Is(err, io.EOF) { // EOF: Recv says why
		return nil, err
	}
	return u.stream.Recv()
}

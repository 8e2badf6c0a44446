package logs

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// lastOutputPatience is how long the rest of the output of a completed driver may be unreadable.
const lastOutputPatience = 15 * time.Second

// DriverOutput copies both output streams of a driver, of all its runs, while a caller waits for it.
type DriverOutput struct {
	Stdout, Stderr io.Writer
	Warn           func(format string, args ...any)

	writing sync.Mutex // all three may use the same writer
}

// Report calls Warn between two writes of output.
func (o *DriverOutput) Report(format string, args ...any) {
	o.writing.Lock()
	defer o.writing.Unlock()
	o.Warn(format, args...)
}

// During copies the output until wait returns, and the rest of it if wait has succeeded. Output that cannot be read
// is only a warning, so that the caller can report the driver's result. wait is canceled if writing fails.
func (o *DriverOutput) During(
	ctx context.Context, cl *client.Client, id string, wait func(context.Context) error,
) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	completed := make(chan struct{})
	var copying sync.WaitGroup
	var failures [2]error
	for i, stream := range []struct {
		name string
		w    io.Writer
	}{{"stdout", o.Stdout}, {"stderr", o.Stderr}} {
		write := output.LogWriter(stream.w)
		l := reader{cl: cl, request: &clusterpb.ReadLogRequest{DriverId: id, LogType: stream.name, Length: logPiece},
			warn: func(format string, args ...any) { o.Report(stream.name+": "+format, args...) },
			write: func(b []byte) error {
				o.writing.Lock()
				defer o.writing.Unlock()
				if err := write(b); err != nil {
					failures[i] = err
					cancel()
				}
				return failures[i]
			}}
		copying.Go(func() { l.follow(ctx, completed) })
	}
	err := wait(ctx)
	if err != nil {
		cancel()
	}
	close(completed)
	copying.Wait()
	if failure := errors.Join(failures[:]...); failure != nil {
		return failure
	}
	return err
}

// follow copies a log until the driver has completed and all is read, or the context ends.
func (l *reader) follow(ctx context.Context, completed <-chan struct{}) {
	var giveUp time.Time // set once the driver has completed
	for {
		piece, err := l.read(ctx)
		if err == nil && l.take(piece) != nil || ctx.Err() != nil {
			return
		}
		// The driver has no worker yet, or its process has not started.
		absent := status.Code(err) == codes.FailedPrecondition || status.Code(err) == codes.NotFound
		switch last := !giveUp.IsZero(); {
		case err == nil && len(piece.GetText()) > 0 && piece.GetEnd() < piece.GetTotal():
			continue
		case last && (err == nil || absent && l.subject == ""):
			return
		case last && (absent || time.Now().After(giveUp)):
			l.warn("output may be incomplete: %s", output.ErrorText(err))
			return
		case err != nil && !absent:
			l.complain(output.ErrorText(err))
		}
		select {
		case <-completed:
			completed, giveUp = nil, time.Now().Add(lastOutputPatience)
		case <-time.After(logPause):
		case <-ctx.Done():
			return
		}
	}
}

// finishRun copies what is left of the log of a run that has been replaced, if it can still be read.
func (l *reader) finishRun(ctx context.Context, run string) error {
	for {
		piece, err := l.cl.Admin().ReadLog(ctx, &clusterpb.ReadLogRequest{DriverId: run, ExactRun: true,
			LogType: l.request.GetLogType(), Offset: l.request.GetOffset(), Length: logPiece})
		if err != nil || piece.GetEnd() <= l.request.GetOffset() {
			return nil
		}
		if err := l.take(piece); err != nil {
			return err
		}
	}
}

// Package logs reads and follows the log of a driver or an executor.
package logs

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	logPiece = 1 << 20 // bytes of one request
	logPause = 500 * time.Millisecond
)

// reader reads a log piece by piece. It keeps the position itself, so each piece may come from
// another master.
type reader struct {
	cl      *client.Client
	request *clusterpb.ReadLogRequest
	subject string // the run of a driver, or the executor, whose output is read: each run has its own
	write   func([]byte) error
	warn    func(format string, args ...any)
	warned  string
	kept    bool // the last piece was from masters, since the worker has not answered
}

func (l *reader) run(ctx context.Context, tail int64, follow bool) error {
	piece, err := l.first(ctx, tail)
	for {
		switch {
		case err != nil && !(follow && l.mayBecomeReadable(err)):
			return err
		case err != nil:
			l.complain(output.ErrorText(err))
		default:
			if err := l.take(piece); err != nil {
				return err
			}
			if piece.GetEnd() >= piece.GetTotal() && (!follow || piece.GetEnded() && len(piece.GetText()) == 0) {
				return nil
			}
		}
		if (err != nil || piece.GetEnd() >= piece.GetTotal()) && !delay.For(ctx, logPause) {
			return ctx.Err()
		}
		piece, err = l.read(ctx)
	}
}

// first reads the first piece: from the start, or tail bytes before the end if tail is not
// negative.
func (l *reader) first(ctx context.Context, tail int64) (*clusterpb.ReadLogReply, error) {
	l.request.Offset = 0
	if tail >= 0 {
		l.request.Offset, l.request.Length = -1, 1
		end, err := l.read(ctx)
		l.request.Offset, l.request.Length = 0, logPiece
		if err != nil {
			return nil, err
		}
		l.request.Offset = max(end.GetTotal()-tail, 0)
	}
	return l.read(ctx)
}

// mayBecomeReadable reports whether a log that is followed may become readable later: its driver
// waits for a worker, or the worker cannot be reached now.
func (l *reader) mayBecomeReadable(err error) bool {
	if status.Code(err) == codes.FailedPrecondition {
		return l.request.GetDriverId() != ""
	}
	return l.subject != "" && (errors.Is(err, client.ErrUnavailable) || status.Code(err) == codes.Unavailable)
}

// complain prints a warning unless it repeats the last one: a log is read twice a second.
func (l *reader) complain(text string) {
	if text != l.warned {
		l.warn("%s; retrying", text)
	}
	l.warned = text
}

// read returns the next piece. If the driver has been launched again, it is the first piece of the
// new run.
func (l *reader) read(ctx context.Context) (*clusterpb.ReadLogReply, error) {
	for {
		piece, err := l.cl.Admin().ReadLog(ctx, l.request)
		if err != nil {
			return nil, err
		}
		before := l.subject
		if l.subject = piece.GetSubject(); before == "" || before == l.subject {
			return piece, nil
		}
		if err := l.finishRun(ctx, before); err != nil {
			return nil, err
		}
		l.warn("switching to the log of %s on worker %s", l.subject, piece.GetWorkerId())
		l.request.Offset = 0
	}
}

func (l *reader) take(piece *clusterpb.ReadLogReply) error {
	l.warned = ""
	if at := piece.GetKeptMs(); at != 0 {
		if !l.kept {
			l.warn(
				"showing the retained log tail as of %s; %s",
				time.UnixMilli(at).UTC().Format("2006-01-02 15:04:05 UTC"),
				piece.GetKeptReason(),
			)
		}
	} else if skipped := piece.GetStart() - l.request.Offset; skipped > 0 {
		l.warn("some output may be missing: the worker has deleted %d bytes of the log at offset %d", skipped,
			l.request.Offset)
	} else if skipped < 0 {
		l.warn("the log was rotated and is now %d bytes long; some output may be missing", piece.GetTotal())
	}
	l.kept = piece.GetKeptMs() != 0
	l.request.Offset = piece.GetEnd()
	return l.write(piece.GetText())
}

// Options control Print.
type Options struct {
	Tail   int64 // bytes from the end; negative: the whole log
	Follow bool
	Warn   func(format string, args ...any)
}

// Print writes the log that a request names.
func Print(ctx context.Context, cl *client.Client, r *clusterpb.ReadLogRequest, w io.Writer, o Options) error {
	if o.Follow {
		cl.Discover(ctx)
	}
	r.Length = logPiece
	l := reader{cl: cl, request: r, write: output.LogWriter(w), warn: o.Warn}
	return l.run(ctx, o.Tail, o.Follow)
}

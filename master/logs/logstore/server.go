package logstore

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Deps is what a Server needs of its master.
type Deps struct {
	Log   *slog.Logger
	Store *Store // nil: this master keeps nothing
	// Ran reports whether the cluster's state has an executor on a worker, or a run of a driver. Others
	// are refused, so that a caller cannot fill the store with invented names.
	Ran func(workerID string, n *clusterpb.LogName) bool
	// OtherMasters returns the ids of the other members, and Ask what one of them keeps of a log.
	OtherMasters func() []string
	Ask          func(ctx context.Context, id string, n *clusterpb.LogName) (*clusterpb.ReadKeptLogReply, error)
}

// Server takes the logs of workers and finds them again. It implements clusterpb.LogsServer.
type Server struct {
	clusterpb.UnimplementedLogsServer
	deps Deps
}

var _ clusterpb.LogsServer = (*Server)(nil)

// New returns a Server.
func New(d Deps) *Server { return &Server{deps: d} }

// logName returns the name of a log in the store.
func logName(n *clusterpb.LogName) (string, error) {
	if t := n.GetLogType(); t != "stdout" && t != "stderr" {
		return "", status.Errorf(codes.InvalidArgument, "invalid log type %q: use stdout or stderr", t)
	}
	switch {
	case n.GetRunId() != "" && n.GetAppId() == "":
		return "driver " + n.GetRunId() + " " + n.GetLogType(), nil
	case n.GetRunId() == "" && n.GetAppId() != "":
		return "executor " + n.GetAppId() + "/" + strconv.Itoa(int(n.GetExecutorId())) + " " + n.GetLogType(), nil
	}
	return "", status.Error(codes.InvalidArgument, "specify either a driver run or an application's executor")
}

// KeepLogs implements clusterpb.LogsServer.
func (s *Server) KeepLogs(ctx context.Context, r *clusterpb.KeepLogsRequest) (*clusterpb.KeepLogsReply, error) {
	if s.deps.Store == nil {
		return nil, status.Error(codes.FailedPrecondition,
			"log retention is disabled on this master: it was started with --kept-logs 0, or could not open its log "+
				"directory")
	}
	out := &clusterpb.KeepLogsReply{}
	for _, p := range r.GetLogs() {
		if err := ctx.Err(); err != nil {
			return nil, status.FromContextError(err).Err()
		}
		result, err := s.keep(r.GetWorkerId(), p)
		if err != nil {
			return nil, err
		}
		out.Results = append(out.Results, result)
	}
	return out, nil
}

func (s *Server) keep(worker string, p *clusterpb.LogPiece) (clusterpb.KeepResult, error) {
	const refused = clusterpb.KeepResult_KEEP_RESULT_REFUSED
	name, err := logName(p.GetName())
	if err == nil && p.GetStart() < 0 {
		err = status.Errorf(codes.InvalidArgument, "invalid log offset %d", p.GetStart())
	}
	if err != nil {
		return refused, err
	}
	// What is kept already may grow after the state has forgotten the executor.
	if !s.deps.Store.Has(name, worker) && !s.deps.Ran(worker, p.GetName()) {
		return refused, nil
	}
	if p.GetContinues() {
		err = s.deps.Store.Append(name, worker, p.GetStart(), p.GetText())
	} else {
		err = s.deps.Store.Replace(name, worker, p.GetStart(), p.GetText())
	}
	switch {
	case errors.Is(err, ErrNotContinued):
		return clusterpb.KeepResult_KEEP_RESULT_NOT_CONTINUED, nil
	case err != nil:
		s.deps.Log.Debug("log of a worker not kept", "worker", worker, "log", name, "error", err)
		return refused, nil
	}
	return clusterpb.KeepResult_KEEP_RESULT_KEPT, nil
}

// ReadKeptLog implements clusterpb.LogsServer.
func (s *Server) ReadKeptLog(_ context.Context, r *clusterpb.ReadKeptLogRequest) (*clusterpb.ReadKeptLogReply, error) {
	return s.own(r.GetName())
}

func (s *Server) own(n *clusterpb.LogName) (*clusterpb.ReadKeptLogReply, error) {
	name, err := logName(n)
	if err != nil {
		return nil, err
	}
	kept, err := Kept{}, fs.ErrNotExist
	if s.deps.Store != nil {
		kept, err = s.deps.Store.Read(name)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, status.Errorf(codes.NotFound, "no retained tail of log %q on this master", name)
	}
	if err != nil {
		return nil, status.Errorf(codes.Unavailable, "read the retained log %q: %v", name, err)
	}
	return &clusterpb.ReadKeptLogReply{Start: kept.Start, Text: kept.Text, KeptMs: kept.At.UnixMilli(),
		WorkerId: kept.Worker}, nil
}

// newestTimeout bounds the wait for other masters.
const newestTimeout = 2 * time.Second

// Newest returns the longest of the ends that the masters keep of a log: one of the two may have
// missed the last text. NotFound says that no master that answers has any.
func (s *Server) Newest(ctx context.Context, n *clusterpb.LogName) (*clusterpb.ReadKeptLogReply, error) {
	ctx, cancel := context.WithTimeout(ctx, newestTimeout)
	defer cancel()
	type answer struct {
		kept *clusterpb.ReadKeptLogReply
		err  error
	}
	others := s.deps.OtherMasters()
	answers := make(chan answer, len(others))
	for _, id := range others {
		go func() {
			kept, err := s.deps.Ask(ctx, id, n)
			answers <- answer{kept, err}
		}()
	}
	best, err := s.own(n)
	failed := []error{err}
	for range others {
		a := <-answers
		if a.err != nil {
			failed = append(failed, a.err)
		} else if best == nil || end(a.kept) > end(best) {
			best = a.kept
		}
	}
	if best == nil {
		return nil, status.Errorf(codes.NotFound, "no master has retained its log tail: %v", errors.Join(failed...))
	}
	return best, nil
}

func end(k *clusterpb.ReadKeptLogReply) int64 { return k.GetStart() + int64(len(k.GetText())) }

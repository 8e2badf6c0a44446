package admin

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/submission"
	"github.com/firesteel/firesteel/master/workers/machines"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Server implements clusterpb.AdminServer. Any master answers; a command goes to the leader.
type Server struct {
	clusterpb.UnimplementedAdminServer
	deps      Deps
	restoring chan struct{} // full while a snapshot is being restored
	waits     recentWaits
}

var _ clusterpb.AdminServer = (*Server)(nil)

// Deps is what a Server needs of its master.
type Deps struct {
	Log      *slog.Logger
	MasterID string
	Settings config.Master
	// Scheduling is the settings that the master schedules with.
	Scheduling scheduler.Settings

	State       func() *fsm.State
	Subscribe   func() (*fsm.State, *fsm.Subscription)
	ReadBarrier func(ctx context.Context) error // returns when State has all that was committed before the call
	// NewestState returns the newest state that this master has without asking another one;
	// SavedState reads that of its data directory.
	NewestState func(ctx context.Context) (*fsm.State, error)
	SavedState  func(ctx context.Context) (*fsm.State, error)
	// Propose has a command committed by the leader and fills result, which may be nil. ProposeOnce
	// does so at most once for all commands with the same request id, and returns the index of the
	// log entry.
	Propose     func(ctx context.Context, c fsm.Command, result any) error
	ProposeOnce func(ctx context.Context, request string, c fsm.Command, result any) (index uint64, err error)

	HasLeader func() bool
	// TransferLeadership makes another master the leader; an empty id is any one.
	TransferLeadership func(ctx context.Context, id string) error
	Cluster            func() view.Cluster          // as GET /v1/cluster?workers=false
	Outsiders          func() []*clusterpb.Outsider // masters that are not members, as the leader has them
	Status             func(error) error            // of an error of Raft
	// Usage returns what the workers have measured; may be nil.
	Usage func(ctx context.Context) *utilization.Snapshot
	// DNSName is the name by which clients reach all masters, or "". It is nil without a Spark Connect gateway.
	DNSName *string
	// RefusedWorkers returns the workers that are present but refused by the leader.
	RefusedWorkers func() []*clusterpb.RefusedWorkers
	Submission     *submission.Server
	// KeptLog returns the end of a log that masters keep, for when its worker does not answer.
	KeptLog func(ctx context.Context, n *clusterpb.LogName) (*clusterpb.ReadKeptLogReply, error)
	// PageSession returns a session by which this master reads the pages of workers; nil on a cluster
	// without authentication.
	PageSession func() string
	Machines    *machines.Examiner
	Drivers     *machines.Drivers
	// Replies makes the retry of a restore safe; may be nil.
	Replies *replay.Store
	// BackupFiles returns what a backup of a state holds besides it, the cluster's keys if they are requested.
	BackupFiles func(ctx context.Context, s *fsm.State, keys bool) (func(add func(string, []byte) error) error, error)
	// NewSpool returns a buffer for the files of a backup. RestoreFiles stores those that its state
	// needs, and returns the missing files. If they are nil, only the state is restored.
	NewSpool     func() *backup.Spool
	RestoreFiles func(ctx context.Context, s *fsm.State, files *backup.Spool) ([]storedfiles.Need, error)
	// StoredFiles returns the leader's view of the stored files, or nil; may be nil.
	StoredFiles func() *clusterpb.StoredFilesStatus
}

// New returns a Server.
func New(d Deps) *Server { return &Server{deps: d, restoring: make(chan struct{}, 1)} }

// read returns the state to answer from: all that was committed before the request or, if it may be
// stale, what this master has.
func (a *Server) read(ctx context.Context, stale bool) (*fsm.State, error) {
	if !stale {
		if err := a.deps.ReadBarrier(ctx); err != nil {
			return nil, a.status(err)
		}
		return a.deps.State(), nil
	}
	s, err := a.deps.NewestState(ctx)
	if err != nil {
		return nil, a.status(err)
	}
	return s, nil
}

// status returns a gRPC status by which the caller decides: a refusal is an answer, after anything
// else it asks another master.
func (a *Server) status(err error) error {
	if _, ok := status.FromError(err); ok {
		return err
	}
	if errors.Is(err, access.ErrNotYours) || errors.Is(err, access.ErrPrivate) {
		return status.Error(codes.PermissionDenied, err.Error())
	}
	switch fsm.RefusalCode(err) {
	case fsm.CodeOK:
	case fsm.CodeUnknownApp, fsm.CodeUnknownDriver, fsm.CodeUnknownExecutor, fsm.CodeUnknownWorker:
		return status.Error(codes.NotFound, refusalText(err))
	case fsm.CodeInvalid:
		return status.Error(codes.InvalidArgument, refusalText(err))
	default:
		return status.Error(codes.FailedPrecondition, refusalText(err))
	}
	if errors.Is(err, context.Canceled) {
		return status.Error(codes.Canceled, err.Error())
	}
	return a.deps.Status(err)
}

// refusalText returns the reason of a refusal without the command's name.
func refusalText(err error) string {
	var r *fsm.Refusal
	if errors.As(err, &r) {
		return r.Message
	}
	return err.Error()
}

func now() int64 { return time.Now().UnixMilli() }

// statusTimeout is how long Status waits for a leader before it answers from what this master has.
const statusTimeout = 1500 * time.Millisecond

// KillApp implements clusterpb.AdminServer.
func (a *Server) KillApp(ctx context.Context, r *clusterpb.KillAppRequest) (*clusterpb.KillAppReply, error) {
	s, err := a.read(ctx, false)
	if err != nil {
		return nil, err
	}
	app, _, err := findApp(s, r.GetId())
	switch {
	case err != nil:
		return nil, err
	case app.State == fsm.AppKilled:
		return &clusterpb.KillAppReply{}, nil // repeated, perhaps because the first answer was lost
	case app.State.Ended():
		return nil, status.Errorf(codes.FailedPrecondition, "application %s has already ended: %s", app.ID, app.State)
	}
	if err := access.CheckEnd(ctx, access.OwnersOfApp(s, app)...); err != nil {
		return nil, a.status(err)
	}
	replay.Expect(ctx, &clusterpb.KillAppReply{})
	err = a.deps.Propose(ctx, &fsm.FinishApplication{
		AppID: app.ID, State: fsm.AppKilled, Message: "killed by an operator", At: now(),
		Retained: a.deps.Settings.RetainedApplications,
	}, nil)
	if err != nil {
		return nil, a.status(err)
	}
	a.deps.Log.Info("application killed by operator", "app", app.ID)
	return &clusterpb.KillAppReply{}, nil
}

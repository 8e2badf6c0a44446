package admin

import (
	"context"
	"log/slog"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/requests"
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
	cluster   *requests.Cluster
	restoring chan struct{} // full while a snapshot is being restored
	waits     recentWaits
}

var _ clusterpb.AdminServer = (*Server)(nil)

// Deps is what a Server needs of its master.
type Deps struct {
	fsm.Replica
	Log      *slog.Logger
	MasterID string
	Settings config.Master
	// Scheduling is the settings that the master schedules with.
	Scheduling scheduler.Settings

	// NewestState returns the newest state that this master has without asking another one;
	// SavedState reads that of its data directory.
	NewestState func(ctx context.Context) (*fsm.State, error)
	SavedState  func(ctx context.Context) (*fsm.State, error)
	// ProposeOnce is Propose, but at most once for all commands with the same request ID. It returns the index of the
	// log entry.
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
func New(d Deps) *Server {
	a := &Server{deps: d, restoring: make(chan struct{}, 1)}
	a.cluster = &requests.Cluster{Replica: d.Replica, Log: d.Log, Settings: &a.deps.Settings, Scheduling: d.Scheduling,
		NewestState: d.NewestState, RaftStatus: d.Status, NoProgress: a.noProgress, Bound: d.Submission.Bound}
	return a
}

// Cluster returns what the other gRPC services of the master share with this one.
func (a *Server) Cluster() *requests.Cluster { return a.cluster }

func now() int64 { return time.Now().UnixMilli() }

// statusTimeout is how long Status waits for a leader before it answers from what this master has.
const statusTimeout = 1500 * time.Millisecond

// KillApp implements clusterpb.AdminServer.
func (a *Server) KillApp(ctx context.Context, r *clusterpb.KillAppRequest) (*clusterpb.KillAppReply, error) {
	s, err := a.cluster.Read(ctx, false)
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
		return nil, a.cluster.Status(err)
	}
	replay.Expect(ctx, &clusterpb.KillAppReply{})
	err = a.deps.Propose(ctx, &fsm.FinishApplication{
		AppID: app.ID, State: fsm.AppKilled, Message: "killed by an operator", At: now(),
		Retained: a.deps.Settings.RetainedApplications,
	}, nil)
	if err != nil {
		return nil, a.cluster.Status(err)
	}
	a.deps.Log.Info("application killed by operator", "app", app.ID)
	return &clusterpb.KillAppReply{}, nil
}

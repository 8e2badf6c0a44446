package admin

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/settings/pinning"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// restoreTries is how often a restore is attempted. A change of the leader during it makes it start
// again.
const restoreTries = 5

// restoreWait is how long a restore waits for the end of another one.
const restoreWait = 10 * time.Second

// unstageTimeout bounds the wait for a leader that drops what was staged of a failed restore.
const unstageTimeout = 10 * time.Second

type restoreStream = grpc.ClientStreamingServer[clusterpb.RestoreSnapshotRequest, clusterpb.RestoreSnapshotReply]

// RestoreSnapshot implements clusterpb.AdminServer. The whole file is read and checked here before
// any of it goes to the log.
func (a *Server) RestoreSnapshot(stream restoreStream) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	opts := first.GetOptions()
	if opts == nil {
		return status.Error(codes.InvalidArgument, "the first message must contain the restore options")
	}
	select {
	case a.restoring <- struct{}{}: // a state takes much memory, so there is one at a time
		defer func() { <-a.restoring }()
	case <-time.After(restoreWait):
		return status.Error(codes.ResourceExhausted,
			"another restore is in progress; retry when it has completed")
	case <-stream.Context().Done():
		return stream.Context().Err()
	}
	var files *backup.Spool
	visit := func(string, []byte) error { return nil }
	if opts.GetConfirmed() && a.deps.NewSpool != nil {
		files = a.deps.NewSpool()
		defer files.Close()
		visit = files.Visit
	}
	f, err := snapfile.ReadWith(&uploadReader{stream: stream}, visit)
	if err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	s, err := a.cluster.Read(stream.Context(), false)
	if err != nil {
		return err
	}
	if own := s.ClusterID(); f.ClusterID != own && !opts.GetForeign() {
		return status.Errorf(codes.FailedPrecondition,
			"cluster ID mismatch: the snapshot is from cluster %s, but this is cluster %s; use --foreign to restore it",
			f.ClusterID, own)
	}
	if !opts.GetConfirmed() {
		return stream.SendAndClose(&clusterpb.RestoreSnapshotReply{})
	}
	ctx := stream.Context()
	restoredFiles, err := a.restoreFiles(ctx, f.State, files)
	if err != nil {
		return err
	}
	if a.deps.Replies != nil {
		ctx = a.deps.Replies.ForStream(ctx)
	}
	reply, err := replay.Do(ctx, func(ctx context.Context, _ *clusterpb.RestoreSnapshotRequest) (
		*clusterpb.RestoreSnapshotReply, error) {
		return a.restoreFile(ctx, f, opts)
	}, &clusterpb.RestoreSnapshotRequest{Message: &clusterpb.RestoreSnapshotRequest_Piece{ // stands for the stream
		Piece: fmt.Append(nil, f.State.Digest(), opts.GetKeep())}})
	if err != nil {
		return err
	}
	reply.Files = restoredFiles
	return stream.SendAndClose(reply)
}

// restoreFiles stores the files of a snapshot. It precedes the restore of the state, so that no
// restored work starts without its files, whichever master fails in between.
func (a *Server) restoreFiles(
	ctx context.Context, s *fsm.State, files *backup.Spool,
) (*clusterpb.RestoredFiles, error) {
	if files == nil {
		return nil, nil
	}
	missing, err := a.deps.RestoreFiles(ctx, s, files)
	if err != nil {
		return nil, err
	}
	if len(missing) > 0 {
		a.deps.Log.Warn("snapshot lacks stored files", "files", storedfiles.Describe(missing))
	}
	return &clusterpb.RestoredFiles{Missing: int32(len(missing)), MissingWork: storedfiles.WorkOf(missing)}, nil
}

func (a *Server) restoreFile(ctx context.Context, f *snapfile.File, opts *clusterpb.RestoreOptions) (
	*clusterpb.RestoreSnapshotReply, error) {
	a.deps.Log.Warn("restoring snapshot for operator", "cluster", f.ClusterID, "index", f.Index,
		"saved", time.UnixMilli(f.SavedMS), "keep", opts.GetKeep())
	done, index, err := a.Restore(ctx, f.State, opts)
	if err != nil {
		return nil, a.cluster.Status(err)
	}
	a.deps.Log.Warn("snapshot restored", "index", index, "result", fmt.Sprintf("%+v", done.StateRestored))
	return &clusterpb.RestoreSnapshotReply{
		Index: index, Workers: int32(done.Workers), Apps: int32(done.Apps), Drivers: int32(done.Drivers),
		EndedApps: int32(done.EndedApps), EndedDrivers: int32(done.EndedDrivers),
		CompletedApps: int32(done.CompletedApps), CompletedDrivers: int32(done.CompletedDrivers),
		Notes: done.Notes,
	}, nil
}

// uploadReader reads the file that a client sends.
type uploadReader struct {
	stream restoreStream
	rest   []byte
}

func (u *uploadReader) Read(b []byte) (int, error) {
	for len(u.rest) == 0 {
		m, err := u.stream.Recv()
		if err != nil {
			return 0, err // io.EOF at its end
		}
		u.rest = m.GetPiece()
	}
	n := copy(b, u.rest)
	u.rest = u.rest[n:]
	return n, nil
}

var _ io.Reader = (*uploadReader)(nil)

// Restored is the result of Restore.
type Restored struct {
	fsm.StateRestored
	Notes []string // what was written into the work of an earlier release, see package pinning
}

// Restore replaces the state of the cluster through the log. It starts again if a change of the
// leader has dropped what was staged.
func (a *Server) Restore(ctx context.Context, s *fsm.State, opts *clusterpb.RestoreOptions) (done Restored,
	index uint64, err error) {
	own, err := a.cluster.Read(ctx, false)
	if err != nil {
		return done, 0, err
	}
	s, changes := pinning.Backup(s, &a.deps.Settings, pinning.TargetOf(own), now())
	done.Notes = view.UpgradeNotes(changes)
	var raw bytes.Buffer
	if err := s.Write(&raw); err != nil {
		return done, 0, err
	}
	if err := a.reserveIDNumbers(ctx, s); err != nil {
		return done, 0, err
	}
	id := ""
	for range restoreTries {
		id = rand.Text() // two masters may be asked at once, and the refusal of a request is remembered
		if err = a.stage(replay.Without(ctx), id, raw.Bytes()); err == nil {
			sum := sha256.Sum256(raw.Bytes())
			cmd := &fsm.RestoreState{
				ID: id, Size: int64(raw.Len()), SHA256: sum[:], At: now(), Keep: opts.GetKeep(),
				RetainedApps: a.deps.Settings.RetainedApplications, RetainedDrivers: a.deps.Settings.RetainedDrivers,
			}
			index, err = a.deps.ProposeOnce(ctx, id, cmd, &done.StateRestored)
		}
		if fsm.RefusalCode(err) != fsm.CodeInvalid {
			break
		}
	}
	if err != nil || replay.RequestID(ctx) != "" { // a retry gets the first result, and leaves its pieces
		a.unstage(replay.Without(ctx), id)
	}
	if err != nil {
		return done, 0, err
	}
	for _, note := range done.Notes {
		a.deps.Log.Warn("restored work upgraded", "change", note)
	}
	return done, index, nil
}

// unstage drops what was staged of a restore that has failed. It would stay in the state of every
// master until the leader changes.
func (a *Server) unstage(ctx context.Context, id string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unstageTimeout)
	defer cancel()
	s, err := a.cluster.Read(ctx, false)
	if err == nil && s.StagedRestore() == id {
		err = a.deps.Propose(ctx, &fsm.StageRestore{}, nil)
	}
	if err != nil {
		a.deps.Log.Warn("failed restore still staged, the next leader drops it", "restore", id, "error", err)
	}
}

// stage sends the state in pieces, so that the leader's other work goes on.
func (a *Server) stage(ctx context.Context, id string, raw []byte) error {
	at := int64(0)
	for piece := range slices.Chunk(raw, snapshotPiece) {
		if err := a.deps.Propose(ctx, &fsm.StageRestore{ID: id, Offset: at, Data: piece}, nil); err != nil {
			return err
		}
		at += int64(len(piece))
	}
	return nil
}

package filestore

import (
	"context"
	"crypto/rand"
	"path/filepath"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// NewSpool returns a place on this master's disk for the files of a backup that is being received.
func (s *Server) NewSpool() *backup.Spool {
	return backup.NewSpool(filepath.Dir(s.deps.Dir), func() error { return s.store.checkSpace("") })
}

// RestoreFiles stores the files that a backup's state needs on a majority of the masters, unless
// they are there. Afterwards no master deletes them for at least half of uploadGrace, in which the
// caller must restore the state. It returns the files that the restored work will lack, because
// neither the backup nor a reachable master has them. The error is a gRPC status.
func (s *Server) RestoreFiles(ctx context.Context, from *fsm.State, spool *backup.Spool) ([]storedfiles.Need, error) {
	needs, began := storedfiles.Needs(from, spool.Jobs(), time.Now()), time.Now()
	missing, err := s.restoreNeeds(ctx, needs, spool)
	if err == nil && time.Since(began) > uploadGrace/2 { // the first uploads must be renewed
		uploads := slices.DeleteFunc(needs, func(need storedfiles.Need) bool { return need.Job != nil })
		_, err = s.restoreNeeds(ctx, uploads, spool)
	}
	return missing, err
}

func (s *Server) restoreNeeds(
	ctx context.Context, needs []storedfiles.Need, spool *backup.Spool,
) ([]storedfiles.Need, error) {
	if len(needs) == 0 {
		return nil, nil
	}
	if err := s.checkClock(ctx); err != nil {
		return nil, err
	}
	census := s.Census(ctx, needs, append(s.deps.OtherMasters(), s.deps.MasterID))
	locator, state := s.newLocator(ctx), s.deps.State()
	var missing []storedfiles.Need
	for _, need := range needs {
		if census.IsRemoved(need.Key) || s.retainCopies(ctx, need, census, locator) {
			continue
		}
		if spool.Holding(need) == storedfiles.Complete {
			err := s.restoreFile(ctx, need, spool)
			if err == nil {
				continue
			}
			if addsWork(state, need) {
				cause := status.Convert(finalIfFull(err))
				return nil, status.Errorf(cause.Code(), "cannot restore %s, so the snapshot was not restored: %s",
					storedfiles.Describe([]storedfiles.Need{need}), cause.Message())
			}
			s.deps.Log.Warn("stored file not restored", "file", storedfiles.Describe([]storedfiles.Need{need}),
				"error", err)
		}
		if need.Completed == nil && !census.HasCopy(need.Key) && (addsWork(state, need) || isNeeded(state, need.Key)) {
			missing = append(missing, need)
		}
	}
	return missing, nil
}

// addsWork reports whether a restore adds work that needs a file to a state. A restore does not
// replace a schedule or a driver that the state has.
func addsWork(state *fsm.State, need storedfiles.Need) bool {
	return slices.ContainsFunc(need.Work, func(w storedfiles.Work) bool {
		if w.Driver == "" {
			_, exists := state.Schedule(w.Schedule)
			return !exists
		}
		_, isLive := state.Driver(w.Driver)
		_, isCompleted := state.CompletedDriver(w.Driver)
		return !isLive && !isCompleted
	})
}

func isNeeded(state *fsm.State, key storedfiles.Key) bool {
	return slices.ContainsFunc(storedfiles.Needs(state, nil, time.Now()), func(n storedfiles.Need) bool {
		return n.Key == key
	})
}

// retainCopies keeps the masters from deleting the copies that they have of an upload, and reports
// whether a file has enough copies.
func (s *Server) retainCopies(ctx context.Context, need storedfiles.Need, census storedfiles.Census, l *locator) bool {
	if need.Job != nil {
		// Only the state or a record protects a job's files, so those of other jobs are stored again.
		isProtected := need.Displaced || !addsWork(s.deps.State(), need)
		return isProtected && census.HasWantedCopies(need.Key)
	}
	r, err := l.find(uploadKey(need.Key))
	if err != nil {
		return false
	}
	r.UsedMS = max(time.Now().UnixMilli(), r.UsedMS+1)
	return onMajority(ctx, s, clusterpb.JobsServer.RenewFileRecord, clusterpb.JobsClient.RenewFileRecord,
		r.proto()) == nil
}

// restoreFile stores a file that is complete in a backup. Quotas do not apply, as to all files
// that work needs. An upload gets a new folder, which no cleanup in progress knows.
func (s *Server) restoreFile(ctx context.Context, need storedfiles.Need, spool *backup.Spool) error {
	stored := spool.Find(need)
	folder := stored.Folder
	if need.Job == nil {
		folder = string(upload) + rand.Text()
	}
	for _, n := range stored.Chunks {
		data, err := spool.Chunk(stored.Folder, n)
		if err != nil {
			// Another master may have space for the backup.
			return status.Errorf(codes.Unavailable, "buffer the snapshot: %s", status.Convert(err).Message())
		}
		if err := ctx.Err(); err != nil {
			return status.FromContextError(err).Err()
		}
		if err := s.replicate(ctx, &clusterpb.ChunkCopy{Folder: folder, Name: n, Data: data}); err != nil {
			return err
		}
	}
	if need.Displaced { // the other masters copy the record at the next census
		return s.adopt(record{Driver: need.Completed})
	}
	if need.Job != nil {
		return nil
	}
	return s.commitFile(ctx, &fileRecord{Folder: folder, Owner: need.Owner, Name: need.SHA256, SHA256: need.SHA256,
		Size: stored.Size})
}

package filestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// lostRetryInterval is the time between two searches for a file that no master has.
const lostRetryInterval = 10 * time.Second

// FetchAll copies to this master's disk what it lacks of the uploads in a state, and of all retained
// jobs. It logs each new failure, and returns all failures except for files that no master has.
func (s *Server) FetchAll(ctx context.Context, state *fsm.State) error {
	s.syncWith(ctx, allMasters, s.syncJobsOf)
	lacking, err := s.fetchNeeds(ctx, s.needs(state))
	s.failures.retain(lacking)
	return err
}

// fetchSoon has a file copied that a census has found incomplete here.
func (s *Server) fetchSoon(key storedfiles.Key) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reported[key] = true
	mailbox.Signal(s.lacking)
}

// fetchReported copies the files that were passed to fetchSoon.
func (s *Server) fetchReported(ctx context.Context) {
	s.mu.Lock()
	reported := s.reported
	s.reported = map[storedfiles.Key]bool{}
	s.mu.Unlock()
	for key := range reported {
		if _, isRecorded := s.recordOf(key.JobFolder); key.JobFolder != "" && !isRecorded {
			s.syncWith(ctx, allMasters, s.syncJobsOf)
			break
		}
	}
	needs := slices.DeleteFunc(s.needs(s.deps.State()), func(need storedfiles.Need) bool { return !reported[need.Key] })
	_, _ = s.fetchNeeds(ctx, needs) // it logs its failures
}

// fetchNeeds copies the files that are incomplete on this master's disk, and returns which those were.
func (s *Server) fetchNeeds(ctx context.Context, needs []storedfiles.Need) (map[storedfiles.Key]bool, error) {
	locator := s.newLocator(ctx)
	syncRecords := sync.OnceFunc(func() { s.syncRecords(ctx, allMasters) })
	lacking := map[storedfiles.Key]bool{}
	var failures []error
	for _, need := range needs {
		holding := s.holding(ctx, need, false)
		if holding == storedfiles.Complete || holding == storedfiles.Removed {
			continue
		}
		lacking[need.Key] = true
		previous := s.failures.get(need.Key)
		if isLost(previous.err) && time.Since(previous.at) < lostRetryInterval {
			continue
		}
		if need.Job == nil {
			syncRecords() // a newer upload may have replaced the record that this master has
		}
		err := s.copyFile(ctx, need, locator)
		if ctx.Err() != nil {
			return lacking, ctx.Err()
		}
		s.failures.set(need.Key, err)
		if err == nil {
			continue
		}
		work := storedfiles.Describe([]storedfiles.Need{need})
		isNew, mayBeRemoved := status.Code(err) != status.Code(previous.err), need.Completed != nil && isLost(err)
		if isNew && !mayBeRemoved {
			s.deps.Log.Warn("stored file not copied, retrying", "file", work, "error", err)
		}
		if !isLost(err) {
			failures = append(failures, fmt.Errorf("copy %s: %w", work, err))
		}
	}
	return lacking, errors.Join(failures...)
}

// isLost reports whether all masters have responded that they lack a file or a chunk.
func isLost(err error) bool {
	code := status.Code(err)
	return code == codes.DataLoss || code == codes.NotFound
}

// copyFile copies the chunks of a file that are not on this master's disk.
func (s *Server) copyFile(ctx context.Context, need storedfiles.Need, l *locator) error {
	if need.Completed != nil { // the state may drop the job before the next maintenance
		if err := s.adopt(record{Driver: need.Completed}); err != nil {
			return err
		}
	}
	if need.Job != nil {
		return s.copyChunks(ctx, need.JobFolder, storedfiles.JobChunks(need.Job))
	}
	if err := s.store.checkSpace(string(upload)); err != nil {
		return err
	}
	r, err := l.find(uploadKey(need.Key))
	if err == nil {
		err = s.files.put(r)
	}
	if err != nil {
		return err
	}
	return s.repairFile(ctx, r)
}

func (s *Server) copyChunks(ctx context.Context, folder string, chunks []*clusterpb.ChunkName) error {
	for _, n := range chunks {
		if s.store.has(folder, n) {
			continue
		}
		if err := cmp.Or(ctx.Err(), s.store.checkSpace(folder)); err != nil {
			return err
		}
		data, err := s.fetch(ctx, folder, n)
		if err == nil && !s.store.has(folder, n) { // fetch does not report why it has kept no copy
			err = s.store.put(&clusterpb.ChunkCopy{Folder: folder, Name: n, Data: data})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copyFailures has the last failure to copy each needed file to this master.
type copyFailures struct {
	mu     sync.Mutex
	byFile map[storedfiles.Key]copyFailure
}

// copyFailure is zero if there was no attempt, and has no error if the attempt has succeeded.
type copyFailure struct {
	err error
	at  time.Time
}

func (f *copyFailures) get(key storedfiles.Key) copyFailure {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.byFile[key]
}

func (f *copyFailures) set(key storedfiles.Key, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byFile == nil {
		f.byFile = map[storedfiles.Key]copyFailure{}
	}
	f.byFile[key] = copyFailure{err: err, at: time.Now()}
}

// retain forgets the failures of all other files.
func (f *copyFailures) retain(keys map[storedfiles.Key]bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.byFile, func(key storedfiles.Key, _ copyFailure) bool { return !keys[key] })
}

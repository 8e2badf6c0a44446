package filestore

import (
	"maps"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/access"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// jobQuota bounds the disk space of each user's detached jobs. It rejects only new requests: a running
// job keeps its results.
type jobQuota struct {
	mu       sync.Mutex
	stored   map[string]int64      // by access.UniqueName, as of the last maintenance
	arriving map[string]newRequest // by folder; requests that stored does not include yet
}

// newRequest is the part of a job's request that this master has received.
type newRequest struct {
	user  string
	bytes int64
	at    time.Time
}

// admit counts a chunk of a request, unless it exceeds the user's quota. A limit of 0 is no limit.
func (q *jobQuota) admit(user, folder string, size, limit int64) error {
	if limit == 0 {
		return nil
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	size = max(size, minChunkCharge)
	if err := q.check(user, size, limit); err != nil {
		return err
	}
	if q.arriving == nil {
		q.arriving = map[string]newRequest{}
	}
	q.arriving[folder] = newRequest{user: user, bytes: q.arriving[folder].bytes + size, at: time.Now()}
	return nil
}

// check returns an error if more bytes would exceed a user's quota. The caller holds mu.
func (q *jobQuota) check(user string, size, limit int64) error {
	used := q.stored[user]
	for _, r := range q.arriving {
		if r.user == user {
			used += r.bytes
		}
	}
	if limit == 0 || size <= limit-used {
		return nil
	}
	return status.Errorf(codes.FailedPrecondition, "job quota exceeded: your detached jobs use %s of %s on the "+
		"masters, and this one needs at least %s more; free space with clusterctl run remove ID, or raise %s",
		units.Bytes(used), units.Bytes(limit), units.Bytes(size), config.KeyJobsQuota)
}

// minChunkCharge is the least that a chunk counts, since even an empty one takes a block and a directory.
const minChunkCharge = 8 << 10

// update replaces the stored sizes with those of the retained jobs. Both maps are by folder.
func (q *jobQuota) update(s *fsm.State, jobs map[string]*fsm.Driver, sizes map[string]int64, now time.Time) {
	stored := map[string]int64{}
	for folder, d := range jobs {
		// The jobs of a removed user do not count against a later user of that name.
		if u, known := s.UserRecord(d.Owner); !known || u.Owns(d.SecretGeneration, d.Submitted) {
			stored[access.UniqueName(s, d.Owner)] += sizes[folder]
		}
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.stored = stored
	maps.DeleteFunc(q.arriving, func(folder string, r newRequest) bool {
		return jobs[folder] != nil || now.Sub(r.at) >= uploadRetention
	})
}

package filestore

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// censusTimeout bounds the wait for the inventories of the masters.
	censusTimeout = 2 * time.Second
	// filesPerCheck keeps a CheckFilesRequest below the size of a chunk.
	filesPerCheck = 1000
)

// Census asks all members of the quorum how much of each file they have. The masters in verify
// also compare the checksums.
func (s *Server) Census(ctx context.Context, needs []storedfiles.Need, verify []string) storedfiles.Census {
	ctx, cancel := context.WithTimeout(ctx, censusTimeout)
	defer cancel()
	census := storedfiles.Census{Needs: needs, Members: s.members(), Inventories: map[string]storedfiles.Inventory{}}
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, m := range census.Members {
		asking.Go(func() {
			inventory, err := s.inventoryOf(ctx, m.ID, needs, slices.Contains(verify, m.ID))
			if status.Code(err) == codes.Unavailable {
				s.checked.forget(m.ID) // it may return with another disk
			}
			if err == nil {
				mu.Lock()
				defer mu.Unlock()
				census.Inventories[m.ID] = inventory
			}
		})
	}
	asking.Wait()
	return census
}

// FullCensus is a Census of all files that are needed now, including the jobs that only other masters know.
func (s *Server) FullCensus(ctx context.Context, verify []string) storedfiles.Census {
	listing, cancel := context.WithTimeout(ctx, censusTimeout)
	defer cancel()
	s.syncWith(listing, allMasters, s.syncJobsOf)
	return s.Census(ctx, s.needs(s.deps.State()), verify)
}

// members returns the members of the quorum, without those whose process is about to exit.
func (s *Server) members() []storedfiles.Member {
	var members []storedfiles.Member
	state := s.deps.State()
	for _, m := range s.deps.Servers() {
		if !state.MasterRemoved(m.ID) {
			members = append(members, storedfiles.Member{ID: m.ID, Voter: m.Voter})
		}
	}
	return members
}

// isLostUpload reports whether every master responds that it lacks a part of an upload.
func (s *Server) isLostUpload(ctx context.Context, r fileRecord) bool {
	if s.files.complete(r) {
		return false
	}
	key := storedfiles.Key{Owner: r.Owner, SHA256: r.Name}
	census := s.Census(ctx, []storedfiles.Need{{Key: key}}, nil)
	return len(census.Inventories) == len(census.Members) && !census.HasCopy(key)
}

// inventoryOf asks a master about files. After an error, it returns what the master has reported until then.
func (s *Server) inventoryOf(
	ctx context.Context, master string, needs []storedfiles.Need, verify bool,
) (storedfiles.Inventory, error) {
	inventory := storedfiles.Inventory{}
	for batch := range slices.Chunk(needs, filesPerCheck) {
		request := &clusterpb.CheckFilesRequest{Verify: verify}
		for _, need := range batch {
			request.Files = append(request.Files, protoOfNeed(need))
		}
		var reply *clusterpb.CheckFilesReply
		var err error
		if master == s.deps.MasterID {
			reply, err = s.CheckFiles(ctx, request)
		} else {
			reply, err = ask(ctx, s, master, clusterpb.JobsClient.CheckFiles, request)
		}
		if err != nil {
			return inventory, err
		}
		if len(reply.GetHoldings()) != len(batch) || len(reply.GetCopyErrors()) != len(batch) {
			return inventory, errors.New("invalid response: it does not match the files of the request")
		}
		for i, need := range batch {
			inventory[need.Key] = storedfiles.Copy{Holding: reply.Holdings[i], Error: reply.CopyErrors[i]}
		}
	}
	return inventory, nil
}

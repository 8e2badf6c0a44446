package jobs

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// FetchAll copies to this master's disk the chunks that it lacks of the jobs and uploads in a state, so that
// a backup of the disk is complete. Chunks that no master has, such as those of removed jobs, are skipped.
func (s *Server) FetchAll(ctx context.Context, state *fsm.State) error {
	for _, d := range slices.AppendSeq(slices.Collect(state.Drivers()), state.CompletedDrivers()) {
		if d.Workload() != fsm.WorkloadJob || !s.retained(d) {
			continue
		}
		for f, count := range chunkCounts(d.Job) {
			if err := s.fetchFile(ctx, f, count); err != nil && status.Code(err) != codes.DataLoss {
				return fmt.Errorf("files of job %s: %w", d.ID, err)
			}
		}
	}
	for key := range pinnedUploads(state) {
		r, err := s.findFile(ctx, key, allMasters)
		if err == nil {
			err = s.repairFile(ctx, r)
		}
		if code := status.Code(err); err != nil && code != codes.DataLoss && code != codes.NotFound {
			return fmt.Errorf("upload %s: %w", key.name, err)
		}
	}
	return nil
}

// retained reports whether the files of a job should still exist.
func (s *Server) retained(d *fsm.Driver) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !expired(d, time.Now()) && !s.ended[d.Job.Folder].Removed
}

func (s *Server) fetchFile(ctx context.Context, f file, chunks uint32) error {
	for number := range chunks {
		n := &clusterpb.ChunkName{File: f.kind, Writer: f.writer, Number: number}
		if _, err := s.fetch(ctx, f.folder, n); err != nil {
			return err
		}
		if !s.store.has(f.folder, n) {
			return status.Errorf(codes.ResourceExhausted, "master %s cannot store them", s.deps.MasterID)
		}
	}
	return nil
}

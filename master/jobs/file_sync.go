package jobs

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// recordsPerMessage keeps a list of records with the largest labels below the size of a chunk.
const recordsPerMessage = 200

// ListFileRecords implements clusterpb.JobsServer.
func (s *Server) ListFileRecords(
	r *clusterpb.ListFileRecordsRequest, stream grpc.ServerStreamingServer[clusterpb.FileRecords],
) error {
	all, version := s.files.list()
	if version == r.GetVersion() {
		return nil
	}
	for part := range slices.Chunk(all, recordsPerMessage) {
		message := &clusterpb.FileRecords{Version: version}
		for _, record := range part {
			message.Records = append(message.Records, record.proto())
		}
		if err := stream.Send(message); err != nil {
			return err
		}
	}
	return nil
}

// syncRecords copies the records of the other masters, and reports whether a majority of the voters was heard.
// This master then knows every file that has been acknowledged.
func (s *Server) syncRecords(ctx context.Context) bool {
	if !s.deps.State().StoresFiles() {
		return true
	}
	var all sync.WaitGroup
	var heard sync.Map
	for _, id := range s.deps.OtherMasters() {
		all.Go(func() {
			if s.syncRecordsOf(ctx, id) == nil {
				heard.Store(id, true)
			}
		})
	}
	all.Wait()
	lead := 0
	for _, m := range s.deps.Servers() {
		switch _, ok := heard.Load(m.ID); {
		case !m.Voter:
		case ok || m.ID == s.deps.MasterID:
			lead++
		default:
			lead--
		}
	}
	return lead > 0
}

func (s *Server) syncRecordsOf(ctx context.Context, master string) error {
	conn, err := s.deps.Conn(master)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	version := s.files.mergedVersion(master)
	stream, err := clusterpb.NewJobsClient(conn).ListFileRecords(ctx,
		&clusterpb.ListFileRecordsRequest{Version: version})
	if err != nil {
		return err
	}
	var records []*clusterpb.FileRecord
	for {
		message, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		records, version = append(records, message.GetRecords()...), message.GetVersion()
	}
	for _, r := range records {
		if err := s.files.put(fileRecordOf(r)); err != nil {
			return err
		}
	}
	s.files.setMergedVersion(master, version)
	return nil
}

func (x *fileIndex) mergedVersion(master string) string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.versions[master]
}

func (x *fileIndex) setMergedVersion(master, version string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.versions[master] = version
}

var errNoMajority = status.Error(codes.Unavailable, "a majority of the masters does not respond")

// findFile returns the record of a file, which only other masters may have.
func (s *Server) findFile(ctx context.Context, key fileKey) (fileRecord, error) {
	if r, ok := s.files.find(key); ok {
		return r, nil
	}
	heard := s.syncRecords(ctx)
	if r, ok := s.files.find(key); ok {
		return r, nil
	}
	if !heard {
		return fileRecord{}, errNoMajority
	}
	return fileRecord{}, status.Errorf(codes.NotFound, "file %.256s not found on the masters", key.name)
}

// repairFile fetches the chunks of a file that this master lacks.
func (s *Server) repairFile(ctx context.Context, r fileRecord) error {
	if s.files.complete(r) {
		return nil
	}
	if err := s.store.checkSpace(r.Folder); err != nil {
		return err
	}
	return s.fetchFile(ctx, file{folder: r.Folder}, r.chunks())
}

package filestore

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/raftnode"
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
	changed, version := s.files.since(r.GetVersion())
	for part := range slices.Chunk(changed, recordsPerMessage) {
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

// audience says how many masters are waited for.
type audience bool

const (
	// majority has every file that has been acknowledged, unless disks were lost. A hung master causes no delay.
	majority   audience = false
	allMasters audience = true
)

// syncRecords copies the file records of other masters, and reports whether a majority of the voters was heard.
func (s *Server) syncRecords(ctx context.Context, from audience) bool {
	return s.syncWith(ctx, from, s.syncRecordsOf)
}

// syncWith calls copyFrom for the other masters, and reports whether a majority of the voters was heard.
func (s *Server) syncWith(
	ctx context.Context, from audience, copyFrom func(ctx context.Context, master string) error,
) bool {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	others := s.deps.OtherMasters()
	heard := make(chan string, len(others)) // a master's ID, or "" after an error
	for _, id := range others {
		asking.Go(func() {
			if copyFrom(ctx, id) != nil {
				id = ""
			}
			heard <- id
		})
	}
	unheard := slices.DeleteFunc(s.deps.Servers(), func(m raftnode.Server) bool { return !m.Voter })
	voters := len(unheard)
	hear := func(id string) bool {
		unheard = slices.DeleteFunc(unheard, func(m raftnode.Server) bool { return m.ID == id })
		return 2*len(unheard) < voters
	}
	enough := hear(s.deps.MasterID)
	for range others {
		if enough && from == majority {
			break
		}
		enough = hear(<-heard)
	}
	return enough
}

func (s *Server) syncRecordsOf(ctx context.Context, master string) error {
	records, version, err := s.recordsOf(ctx, master, s.mergedFiles.get(master))
	if err != nil {
		return err
	}
	for _, r := range records {
		if err := s.files.put(r); err != nil {
			return err
		}
	}
	s.mergedFiles.set(master, version)
	return nil
}

// recordsOf returns the file records of another master that have changed since a version, and their version.
func (s *Server) recordsOf(ctx context.Context, master, version string) ([]fileRecord, string, error) {
	messages, err := listOf(ctx, s, master, clusterpb.JobsClient.ListFileRecords, version)
	var records []fileRecord
	for _, message := range messages {
		for _, r := range message.GetRecords() {
			records = append(records, fileRecordOf(r))
		}
		version = message.GetVersion()
	}
	return records, version, err
}

// listMethod is a method that lists the records of a master, in messages of type M.
type listMethod[M any] func(
	clusterpb.JobsClient, context.Context, *clusterpb.ListFileRecordsRequest, ...grpc.CallOption,
) (grpc.ServerStreamingClient[M], error)

// listOf returns all messages with which another master lists its changes since a version.
func listOf[M any](ctx context.Context, s *Server, master string, method listMethod[M], version string) ([]*M, error) {
	conn, err := s.deps.Conn(master)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	stream, err := method(clusterpb.NewJobsClient(conn), ctx, &clusterpb.ListFileRecordsRequest{Version: version})
	if err != nil {
		return nil, err
	}
	var messages []*M
	for {
		message, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return messages, nil
		} else if err != nil {
			return nil, err
		}
		messages = append(messages, message)
	}
}

var errNoMajority = status.Error(codes.Unavailable, "a majority of the masters is unreachable: see clusterctl status")

// findFile returns the record of a file, which only other masters may have.
func (s *Server) findFile(ctx context.Context, key fileKey) (fileRecord, error) {
	if r, ok := s.files.find(key); ok {
		return r, nil
	}
	heard := s.syncRecords(ctx, majority)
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
	return s.copyChunks(ctx, r.Folder, storedfiles.UploadChunks(r.Size))
}

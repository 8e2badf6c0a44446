package filestore

import (
	"context"
	"slices"
	"time"

	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// copyTimeout bounds a call to another master.
	copyTimeout = 5 * time.Second
	// slowCopy is how long the other masters may take after a majority has a chunk. They fetch it later.
	slowCopy = 200 * time.Millisecond
)

// replicate stores a chunk on a majority of the voters.
func (s *Server) replicate(ctx context.Context, c *clusterpb.ChunkCopy) error {
	if len(c.GetData()) > maxChunk {
		return status.Errorf(codes.InvalidArgument, "chunk too large: the limit is %d bytes", maxChunk)
	}
	return onMajority(ctx, s, clusterpb.JobsServer.PutCopy, clusterpb.JobsClient.PutCopy, c)
}

// onMajority calls a method on all voters, and returns when it has succeeded on a majority.
func onMajority[In any](ctx context.Context, s *Server,
	local func(clusterpb.JobsServer, context.Context, In) (*clusterpb.JobReply, error),
	remote func(clusterpb.JobsClient, context.Context, In, ...grpc.CallOption) (*clusterpb.JobReply, error),
	in In) error {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer func() { time.AfterFunc(slowCopy, cancel) }()
	voters := slices.DeleteFunc(s.deps.Servers(), func(m raftnode.Server) bool { return !m.Voter })
	outcomes := make(chan error, len(voters))
	for _, m := range voters {
		go func() {
			var err error
			if m.ID == s.deps.MasterID {
				_, err = local(s, ctx, in)
			} else {
				_, err = ask(ctx, s, m.ID, remote, in)
			}
			outcomes <- err
		}()
	}
	missing := len(voters)/2 + 1
	failure := status.Error(codes.Unavailable, "a file could not be stored on a majority of the masters")
	for range voters {
		if err := <-outcomes; err == nil {
			missing--
		} else if code := status.Code(err); code == codes.ResourceExhausted || code == codes.NotFound {
			failure = err
		}
		if missing == 0 {
			return nil
		}
	}
	return failure
}

// fetch returns a chunk from this master's disk or from another master, and keeps a copy of the latter.
func (s *Server) fetch(ctx context.Context, folder string, n *clusterpb.ChunkName) ([]byte, error) {
	data, err := s.store.get(folder, n)
	if err == nil {
		return data, nil
	}
	lost := status.Code(err) == codes.NotFound
	for _, id := range s.deps.OtherMasters() {
		c := &clusterpb.ChunkCopy{Folder: folder, Name: n}
		reply, err := ask(ctx, s, id, clusterpb.JobsClient.GetCopy, c)
		if err == nil {
			c.Data = reply.GetData()
			_ = s.store.put(c) // repair tries again
			return c.GetData(), nil
		}
		lost = lost && status.Code(err) == codes.NotFound
	}
	if lost {
		return nil, status.Error(codes.DataLoss, "job files not found on any master: submit the job again")
	}
	return nil, status.Error(codes.Unavailable, "file unavailable: the masters that store it are unreachable")
}

// ask calls a method of another master.
func ask[In, Out any](ctx context.Context, s *Server, master string,
	method func(clusterpb.JobsClient, context.Context, In, ...grpc.CallOption) (*Out, error), in In) (*Out, error) {
	conn, err := s.deps.Conn(master)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	return method(clusterpb.NewJobsClient(conn), ctx, in)
}

// PutCopy implements clusterpb.JobsServer.
func (s *Server) PutCopy(_ context.Context, c *clusterpb.ChunkCopy) (*clusterpb.JobReply, error) {
	return &clusterpb.JobReply{}, s.store.put(c)
}

// GetCopy implements clusterpb.JobsServer.
func (s *Server) GetCopy(_ context.Context, c *clusterpb.ChunkCopy) (*clusterpb.ChunkData, error) {
	data, err := s.store.get(c.GetFolder(), c.GetName())
	return &clusterpb.ChunkData{Data: data}, err
}

// RemoveCopies implements clusterpb.JobsServer.
func (s *Server) RemoveCopies(ctx context.Context, ref *clusterpb.JobRef) (*clusterpb.JobReply, error) {
	if err := s.barrier(ctx); err != nil {
		return nil, err
	}
	if err := s.learnOf(ctx, ref.GetId()); err != nil {
		return nil, err
	}
	r, ok := s.find(ref.GetId())
	if !ok || r.Driver.Ended == 0 {
		return &clusterpb.JobReply{}, nil
	}
	r.Removed = true
	return &clusterpb.JobReply{}, s.remember(r)
}

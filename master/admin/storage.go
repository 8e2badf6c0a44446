package admin

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// maxStoragePath is PATH_MAX.
const maxStoragePath = 4096

// ListStorage implements clusterpb.AdminServer.
func (a *Server) ListStorage(ctx context.Context, r *clusterpb.StorageRequest) (*clusterpb.StorageReply, error) {
	return a.accessStorage(ctx, &clusterpb.StorageCommand{Request: r})
}

// RemoveStorage implements clusterpb.AdminServer. The leader and the worker log the removal. It is not in
// the audit trail, since a master that shares the full disk cannot commit an entry.
func (a *Server) RemoveStorage(ctx context.Context, r *clusterpb.StorageRequest) (*clusterpb.StorageReply, error) {
	return a.accessStorage(ctx, &clusterpb.StorageCommand{Request: r, Remove: true})
}

// ReadStorage implements clusterpb.AdminServer.
func (a *Server) ReadStorage(ctx context.Context, r *clusterpb.StorageRead) (*clusterpb.StorageReply, error) {
	return a.accessStorage(ctx, &clusterpb.StorageCommand{Request: r.GetRequest(), Read: r})
}

// WriteStorage implements clusterpb.AdminServer.
func (a *Server) WriteStorage(ctx context.Context, r *clusterpb.StorageWrite) (*clusterpb.StorageReply, error) {
	return a.accessStorage(ctx, &clusterpb.StorageCommand{Request: r.GetRequest(), Write: r})
}

// accessStorage passes a request on to the leader, which has the sessions of the workers.
func (a *Server) accessStorage(ctx context.Context, c *clusterpb.StorageCommand) (*clusterpb.StorageReply, error) {
	if proto.Size(c) > 2*storage.ChunkSize {
		return nil, status.Errorf(codes.InvalidArgument, "request too large: a chunk has at most %d bytes",
			storage.ChunkSize)
	}
	r := c.GetRequest()
	changes := c.GetRemove() || c.GetWrite() != nil
	lacksPath := changes && r.GetPath() == ""
	if lacksPath || len(r.GetPath()) > maxStoragePath {
		return nil, status.Errorf(codes.InvalidArgument, "invalid path: use 1 to %d bytes", maxStoragePath)
	}
	r = &clusterpb.StorageRequest{WorkerId: r.GetWorkerId(), Path: r.GetPath(), Recursive: r.GetRecursive(),
		Here: r.GetHere(), AllUsers: r.GetAllUsers() && mayMeasureAll(ctx)}
	if r.WorkerId != "" {
		w, err := a.FindWorker(ctx, r.WorkerId)
		if err != nil {
			return nil, err
		}
		r.WorkerId = w.ID
	}
	c.Request = r
	peers := a.deps.Machines
	if m := peers.Leader(); m != nil {
		return m.RunStorageCommand(ctx, access.CheckedUser(ctx), c)
	}
	leader := peers.LeaderID()
	if r.Here || leader == "" || leader == a.deps.MasterID {
		return nil, peers.NotLeader()
	}
	other, err := peers.Master(leader)
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	if o := history.OriginOf(ctx); o != nil {
		origin := *o
		origin.Master = a.deps.MasterID // the leader trusts only origins that name a master
		ctx = history.WithOrigin(ctx, &origin)
	}
	r.Here = true
	switch {
	case c.Read != nil:
		c.Read.Request = r
		return other.ReadStorage(ctx, c.Read)
	case c.Write != nil:
		c.Write.Request = r
		return other.WriteStorage(ctx, c.Write)
	case c.Remove:
		return other.RemoveStorage(ctx, r)
	}
	return other.ListStorage(ctx, r)
}

// mayMeasureAll reports whether the caller may see the sizes of all users' directories, as doctor shows them. A master
// that forwards a request has checked its own caller.
func mayMeasureAll(ctx context.Context) bool {
	c := access.CallerOf(ctx)
	return c == nil || c.Operates() || c.Role == fsm.RoleMaster
}

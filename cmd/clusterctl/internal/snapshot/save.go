package snapshot

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"

	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
)

// Save writes a backup to path, from the first master that sends a complete one.
func Save(ctx context.Context, cl *client.Client, path string, keys bool) (*Summary, error) {
	file, err := create(path)
	if err != nil {
		return nil, err
	}
	defer file.Discard()
	_, err = client.Do(ctx, cl.Once(), func(ctx context.Context, conn *grpc.ClientConn) (struct{}, error) {
		save := clusterpb.NewAdminClient(conn).SaveSnapshot
		if keys {
			save = clusterpb.NewAdminClient(conn).SaveSnapshotWithKeys
		}
		return struct{}{}, download(ctx, save, file.File, false)
	})
	if err != nil {
		return nil, err
	}
	return commit(file, path)
}

// SaveNewest requests the state of every master, which needs no leader, and writes the newest to path. If a
// majority of the voters responds, it contains every acknowledged change. skipped is called for the others.
func SaveNewest(ctx context.Context, cl *client.Client, path string, skipped func(error)) (*Summary, error) {
	ctx, cancel := context.WithTimeout(ctx, cl.Config().Timeout)
	defer cancel()
	probe, err := create(path) // a local error is not a failure of the masters
	if err != nil {
		return nil, err
	}
	probe.Discard()
	cl.Discover(ctx)
	type candidate struct {
		file *atomicfile.File
		snapfile.Meta
	}
	replies, failed := client.All(ctx, cl, func(ctx context.Context, conn *grpc.ClientConn) (candidate, error) {
		file, err := create(path)
		if err != nil {
			return candidate{}, err
		}
		var f *backup.File
		if err = download(ctx, clusterpb.NewAdminClient(conn).SaveSnapshot, file.File, true); err == nil {
			f, err = verify(file.File)
		}
		if err != nil {
			file.Discard()
			return candidate{}, err
		}
		return candidate{file, f.Meta}, nil
	})
	if len(replies) == 0 {
		return nil, cl.Unavailable(failed, 0)
	}
	newest := replies[0].Value
	for _, r := range replies {
		defer r.Value.file.Discard()
		if cmp.Or(cmp.Compare(r.Value.Term, newest.Term), cmp.Compare(r.Value.Index, newest.Index)) > 0 {
			newest = r.Value
		}
	}
	for _, f := range failed {
		skipped(f)
	}
	return commit(newest.file, path)
}

// saveMethod is an RPC that streams a backup.
type saveMethod func(context.Context, *clusterpb.SaveSnapshotRequest, ...grpc.CallOption) (
	grpc.ServerStreamingClient[clusterpb.SaveSnapshotReply], error)

func download(ctx context.Context, save saveMethod, file *os.File, stale bool) error {
	// A failed attempt with another master may have written something.
	if err := errors.Join(file.Truncate(0), rewind(file)); err != nil {
		return err
	}
	stream, err := save(ctx, &clusterpb.SaveSnapshotRequest{Stale: stale})
	for err == nil {
		var reply *clusterpb.SaveSnapshotReply
		if reply, err = stream.Recv(); err == nil {
			_, err = file.Write(reply.GetPiece())
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

package storagecopy

import (
	"context"
	"io/fs"
	"math/rand/v2"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// chunkGrace is how long an interrupted upload waits for its current chunk, which could otherwise
	// create the partial file after it was discarded.
	chunkGrace = 2 * time.Second
	// discardTimeout bounds the removal of that file.
	discardTimeout = 3 * time.Second
)

// Remote is the cluster's storage directory.
type Remote struct {
	// Admin must repeat a request after a failover.
	Admin clusterpb.AdminClient
	// Request returns the request for a path.
	Request func(path string) *clusterpb.StorageRequest
}

// notFound is a gRPC status that also matches fs.ErrNotExist.
type notFound struct{ error }

func (e notFound) Is(target error) bool       { return target == fs.ErrNotExist }
func (e notFound) GRPCStatus() *status.Status { return status.Convert(e.error) }

func (Remote) argument(name string) string { return Prefix + name }

func (r Remote) stat(ctx context.Context, name string) (*file, error) {
	reply, err := r.Admin.ReadStorage(ctx, &clusterpb.StorageRead{Request: r.Request(name)})
	if status.Code(err) == codes.NotFound {
		return nil, notFound{err}
	}
	return reply.GetFile(), err
}

// List returns the entries of a directory by name, or the status of another file.
func (r Remote) List(ctx context.Context, name string) (files []*clusterpb.StorageFile, err error) {
	var page []byte
	for {
		reply, err := r.Admin.ReadStorage(ctx, &clusterpb.StorageRead{Request: r.Request(name), List: true, Page: page})
		if err != nil {
			return nil, err
		}
		if !reply.GetFile().GetDirectory() {
			return []*file{reply.GetFile()}, nil
		}
		files, page = append(files, reply.GetEntries()...), reply.GetNextPage()
		if len(page) == 0 {
			return files, nil
		}
	}
}

func (r Remote) list(ctx context.Context, dir string) ([]*file, error) { return r.List(ctx, dir) }

func (r Remote) read(ctx context.Context, name string, offset int64) ([]byte, *file, error) {
	reply, err := r.Admin.ReadStorage(ctx,
		&clusterpb.StorageRead{Request: r.Request(name), Offset: offset, Length: storage.ChunkSize})
	return reply.GetData(), reply.GetFile(), err
}

func (r Remote) makeDir(ctx context.Context, name string) error {
	_, err := r.Admin.WriteStorage(ctx, &clusterpb.StorageWrite{Request: r.Request(name), Directory: true})
	return err
}

func (r Remote) create(name string, executable bool) (partialFile, error) {
	return &remoteFile{admin: r.Admin, request: r.Request(name), executable: executable, id: rand.Uint64()}, nil
}

type remoteFile struct {
	admin      clusterpb.AdminClient
	request    *clusterpb.StorageRequest
	executable bool
	id, inode  uint64
	offset     int64
}

func (f *remoteFile) write(ctx context.Context, chunk []byte, last bool) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	patient, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(chunkGrace, cancel) })()
	reply, err := f.admin.WriteStorage(patient, &clusterpb.StorageWrite{Request: f.request, UploadId: f.id,
		Offset: f.offset, Data: chunk, Last: last, Executable: f.executable, Inode: f.inode})
	f.offset, f.inode = f.offset+int64(len(chunk)), reply.GetFile().GetInode()
	return err
}

// discard may fail. A later upload to the directory then removes the partial file.
func (f *remoteFile) discard(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, discardTimeout)
	defer cancel()
	_, _ = f.admin.WriteStorage(ctx,
		&clusterpb.StorageWrite{Request: f.request, UploadId: f.id, Offset: f.offset, Discard: true})
}

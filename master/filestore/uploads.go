package filestore

import (
	"cmp"
	"context"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// leaderTimeout bounds the wait for a leader before an upload.
const leaderTimeout = 10 * time.Second

// uploader returns the owner of the caller's uploads. A managed user does not inherit those of a removed user
// with the same name.
func (s *Server) uploader(ctx context.Context) string {
	return access.UniqueName(s.deps.State(), access.CheckedUser(ctx))
}

// Upload implements clusterpb.JobsServer.
func (s *Server) Upload(stream incomingFile) error { return receiveFile(stream, s.PutUpload) }

// PutUpload stores a file for the caller's drivers on a majority of the masters. f has its size, and may have
// its SHA-256. The error is a gRPC status.
func (s *Server) PutUpload(
	ctx context.Context, f *clusterpb.StoredFile, content io.Reader,
) (*clusterpb.StoredFile, error) {
	bounded, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	if err := s.barrier(bounded); err != nil {
		return nil, err
	}
	r, err := s.newFileRecord(upload, s.uploader(ctx), f)
	if err != nil {
		return nil, err
	}
	if err := s.files.reserve(r, s.policy(time.Now())); err != nil {
		return nil, err
	}
	defer s.files.release(r)
	return s.putFile(ctx, r, content)
}

// UseUpload implements clusterpb.JobsServer.
func (s *Server) UseUpload(ctx context.Context, request *clusterpb.ReadFileRequest) (*clusterpb.StoredFile, error) {
	if size := request.GetSize(); size > 0 && request.GetName() == "" {
		return nil, cmp.Or(checkUploadSize(s.deps.Limits, size), status.Error(codes.NotFound, "the size is allowed"))
	}
	if err := s.checkClock(ctx); err != nil {
		return nil, err
	}
	r, err := s.findFile(ctx, fileKey{upload, s.uploader(ctx), request.GetName()})
	// A recent file stays long enough without a renewal, which would fail while a master still copies it.
	if now := time.Now(); err == nil && r.age(now) > uploadGrace/2 {
		r.UsedMS = now.UnixMilli()
		err = onMajority(ctx, s, clusterpb.JobsServer.RenewFileRecord, clusterpb.JobsClient.RenewFileRecord, r.proto())
	} else if err == nil && s.isLostUpload(ctx, r) {
		err = status.Error(codes.NotFound, "no master has a complete copy")
	}
	if status.Code(err) == codes.NotFound {
		return nil, status.Errorf(codes.NotFound, "upload %.64s not found: upload the file again; uploads are "+
			"private to their user and expire (see %s)", request.GetName(), config.KeyUploadsRetention)
	} else if err != nil {
		return nil, err
	}
	return r.file(), nil
}

// PinUploads checks that a majority of the masters has the caller's uploads with the given digests, and returns
// what keeps them for a driver that is submitted now. The error is a gRPC status.
func (s *Server) PinUploads(ctx context.Context, digests []string) (*fsm.Uploads, error) {
	for _, digest := range digests {
		if _, err := s.UseUpload(ctx, &clusterpb.ReadFileRequest{Name: digest}); err != nil {
			return nil, err
		}
	}
	return &fsm.Uploads{Owner: s.uploader(ctx), SHA256: digests}, nil
}

// CopyUploads gives the caller a copy of another user's uploads. It checks no permission. The error is a gRPC status.
func (s *Server) CopyUploads(ctx context.Context, uploads *fsm.Uploads) error {
	for _, digest := range uploads.SHA256 {
		if _, err := s.UseUpload(ctx, &clusterpb.ReadFileRequest{Name: digest}); err == nil {
			continue
		}
		r, err := s.newLocator(ctx).find(fileKey{upload, uploads.Owner, digest})
		if err != nil {
			return err
		}
		content, w := io.Pipe()
		var reader sync.WaitGroup
		reader.Go(func() {
			w.CloseWithError(s.readFile(ctx, r, 0, func(data []byte) error { _, err := w.Write(data); return err }))
		})
		_, err = s.PutUpload(ctx, r.file(), content)
		content.Close()
		reader.Wait()
		if err != nil {
			return err
		}
	}
	return nil
}

// ReadUpload implements clusterpb.JobsServer.
func (s *Server) ReadUpload(
	request *clusterpb.ReadFileRequest, stream grpc.ServerStreamingServer[clusterpb.FilePiece],
) error {
	ctx := stream.Context()
	d, live := s.deps.State().Driver(request.GetRunId())
	if !live { // a worker can hear of it before a follower does
		if err := s.barrier(ctx); err != nil {
			return err
		}
		d, live = s.deps.State().Driver(request.GetRunId())
	}
	if !live || d.Uploads == nil || !slices.Contains(d.Uploads.SHA256, request.GetName()) {
		return status.Errorf(codes.PermissionDenied, "driver %.100s has completed or was not submitted with this "+
			"upload", request.GetRunId())
	}
	r, err := s.newLocator(ctx).find(fileKey{upload, d.Uploads.Owner, request.GetName()})
	if err != nil {
		return err
	}
	if err := stream.Send(&clusterpb.FilePiece{File: r.file()}); err != nil {
		return err
	}
	return s.readFile(ctx, r, request.GetOffset(), func(data []byte) error {
		return stream.Send(&clusterpb.FilePiece{Data: data})
	})
}

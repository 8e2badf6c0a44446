// Package filestore is the client of the masters' file store (package master/filestore), for uploads and event logs.
//
// If a master fails or hangs, a write starts again on another one, and a read resumes there. Errors of the
// masters are gRPC statuses.
package filestore

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"time"

	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// pieceSize is the number of bytes in one message of a write.
	pieceSize = 256 << 10
	// hashStep is the number of bytes that are hashed between two checks for cancellation.
	hashStep = 16 << 20
	// maxSilence is how long a transfer may make no progress before another master is tried.
	maxSilence = 30 * time.Second
)

// Client transfers files. The timeout of Masters bounds the search for a master, not a transfer.
type Client struct{ Masters *client.Client }

// Upload stores a file for the caller's drivers, unless the masters have it already, and returns its SHA-256 in
// hexadecimal. It calls progress with the number of bytes sent, which restarts from 0 after a failover.
func (c Client) Upload(ctx context.Context, r io.ReaderAt, size int64, progress func(sent int64)) (string, error) {
	if size > hashStep { // hashing takes longer than asking
		_, err := clusterpb.NewJobsClient(c.Masters).UseUpload(ctx, &clusterpb.ReadFileRequest{Size: size})
		if status.Code(err) != codes.NotFound && err != nil {
			return "", err
		}
	}
	sum := sha256.New()
	for at := int64(0); at < size; at += hashStep {
		if _, err := io.Copy(sum, io.NewSectionReader(r, at, min(hashStep, size-at))); err != nil || ctx.Err() != nil {
			return "", cmp.Or(err, ctx.Err())
		}
	}
	digest := hex.EncodeToString(sum.Sum(nil))
	_, err := clusterpb.NewJobsClient(c.Masters).UseUpload(ctx, &clusterpb.ReadFileRequest{Name: digest})
	if status.Code(err) == codes.NotFound {
		err = c.write(ctx, clusterpb.JobsClient.Upload, &clusterpb.StoredFile{Size: size, Sha256: digest}, r, progress)
	}
	return digest, err
}

// ReadUpload writes an upload that the driver of a run was submitted with. The caller verifies the digest.
func (c Client) ReadUpload(ctx context.Context, runID, digest string, w io.Writer) error {
	request := &clusterpb.ReadFileRequest{Name: digest, RunId: runID}
	return c.transfer(ctx, func(ctx context.Context, jobs clusterpb.JobsClient, alive func()) error {
		stream, err := jobs.ReadUpload(ctx, request)
		if err != nil {
			return err
		}
		for {
			piece, err := stream.Recv()
			if errors.Is(err, io.EOF) {
				return nil
			} else if err != nil {
				return err
			}
			if _, err := w.Write(piece.GetData()); err != nil {
				return localError{err}
			}
			request.Offset += int64(len(piece.GetData()))
			alive()
		}
	})
}

// PutEventLog stores an event log on a majority of the masters, replacing the one with the same name. The
// status is InvalidArgument if their settings rule it out, and FailedPrecondition if they cannot store it now.
func (c Client) PutEventLog(
	ctx context.Context, name string, labels map[string]string, r io.ReaderAt, size int64,
) error {
	f := &clusterpb.StoredFile{Name: name, Size: size, Labels: labels}
	return c.write(ctx, clusterpb.JobsClient.PutEventLog, f, r, func(int64) {})
}

// localError is an error of this host's disk, which another master would not cure.
type localError struct{ error }

// transfer runs attempt on one master after the other. attempt calls alive whenever it makes progress.
func (c Client) transfer(
	ctx context.Context, attempt func(ctx context.Context, jobs clusterpb.JobsClient, alive func()) error,
) error {
	try := func(ctx context.Context, conn *grpc.ClientConn) (localError, error) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		silence := time.AfterFunc(maxSilence, cancel)
		defer silence.Stop()
		err := attempt(ctx, clusterpb.NewJobsClient(conn), func() { silence.Reset(maxSilence) })
		if local, ok := errors.AsType[localError](err); ok {
			return local, nil
		}
		return localError{}, err
	}
	began := time.Now()
	local, err := client.Do(ctx, c.Masters.Persistent(), try)
	if errors.Is(err, client.ErrUnavailable) && time.Since(began) > c.Masters.Config().Timeout+time.Second {
		local, err = client.Do(ctx, c.Masters.Persistent(), try) // the transfer has used up the time for a failover
	}
	if err != nil {
		return err
	}
	return local.error
}

type writeMethod func(clusterpb.JobsClient, context.Context, ...grpc.CallOption) (
	grpc.ClientStreamingClient[clusterpb.FilePiece, clusterpb.StoredFile], error)

func (c Client) write(
	ctx context.Context, method writeMethod, f *clusterpb.StoredFile, r io.ReaderAt, progress func(sent int64),
) error {
	return c.transfer(ctx, func(ctx context.Context, jobs clusterpb.JobsClient, alive func()) error {
		stream, err := method(jobs, ctx)
		if err != nil {
			return err
		}
		progress(0)
		err = stream.Send(&clusterpb.FilePiece{File: f})
		for sent := int64(0); err == nil && sent < f.GetSize(); {
			data := make([]byte, min(pieceSize, f.GetSize()-sent))
			if n, err := r.ReadAt(data, sent); n < len(data) {
				return localError{err}
			}
			if err = stream.Send(&clusterpb.FilePiece{Data: data}); err == nil {
				sent += int64(len(data))
				alive()
				progress(sent)
			}
		}
		_, err = stream.CloseAndRecv() // also has the reason why Send has failed
		return err
	})
}

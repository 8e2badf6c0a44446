package filestore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// maxStall is how long the sender of a file may take for one chunk.
const maxStall = 5 * time.Minute

// newFileRecord returns the record for a file that is about to be received.
func (s *Server) newFileRecord(kind fileKind, owner string, f *clusterpb.StoredFile) (fileRecord, error) {
	if f == nil || f.GetSize() < 0 {
		return fileRecord{}, status.Error(codes.InvalidArgument, "a transfer must begin with the size of the file")
	}
	return fileRecord{Folder: string(kind) + rand.Text(), Owner: owner, Size: f.GetSize(), SHA256: f.GetSha256()}, nil
}

// putFile stores a file on a majority of the masters. A file without a name is named by its digest.
func (s *Server) putFile(ctx context.Context, r fileRecord, content io.Reader) (*clusterpb.StoredFile, error) {
	if err := s.checkClock(ctx); err != nil {
		return nil, err
	}
	digest, err := s.putChunks(ctx, r, content)
	if err == nil && r.SHA256 != "" && r.SHA256 != digest {
		err = status.Errorf(codes.InvalidArgument, "checksum mismatch: the content has SHA-256 %s, not %.64s; the "+
			"file may have changed during the transfer", digest, r.SHA256)
	}
	r.Name, r.SHA256 = cmp.Or(r.Name, digest), digest
	if err == nil && kindOf(r.Folder) == upload {
		err = s.confirmUpload(ctx, r)
	}
	if err != nil {
		// What a master misses here is removed as abandoned.
		_ = onMajority(ctx, s, clusterpb.JobsServer.DiscardFile, clusterpb.JobsClient.DiscardFile, r.proto())
		return nil, finalIfFull(err)
	}
	if err := s.commitFile(ctx, &r); err != nil {
		return nil, finalIfFull(err)
	}
	return r.file(), nil
}

// commitFile dates the record of a file whose chunks are stored, and stores it on a majority.
func (s *Server) commitFile(ctx context.Context, r *fileRecord) error {
	replaced, _ := s.files.find(r.key())
	r.UsedMS = max(time.Now().UnixMilli(), replaced.UsedMS+1) // the clock of another master may be ahead
	err := onMajority(ctx, s, clusterpb.JobsServer.PutFileRecord, clusterpb.JobsClient.PutFileRecord, r.proto())
	if err != nil {
		return err
	}
	_ = s.files.put(*r) // so that it counts towards the quota here at once, if the majority was of other masters
	s.sweepSoon()
	return nil
}

// checkClock returns a status while this master must not date a file. The other masters would delete it
// early, or evict newer files in its place.
func (s *Server) checkClock(ctx context.Context) error {
	if s.deps.CheckClock == nil {
		return nil
	}
	if err := s.deps.CheckClock(ctx); err != nil {
		return status.Error(codes.Unavailable, err.Error())
	}
	return nil
}

// finalIfFull keeps clients from sending a whole file again to each master if the disks are full.
func finalIfFull(err error) error {
	if s := status.Convert(err); s.Code() == codes.ResourceExhausted {
		return status.Error(codes.FailedPrecondition, s.Message())
	}
	return err
}

// putChunks replicates the content of a file, and returns its digest.
func (s *Server) putChunks(ctx context.Context, r fileRecord, content io.Reader) (string, error) {
	sum := sha256.New()
	for number := range r.chunks() {
		began := time.Now()
		var chunk bytes.Buffer // grows as data arrives; a slow master may still use the previous one
		if _, err := io.CopyN(&chunk, content, min(maxChunk, r.Size-int64(number)*maxChunk)); err != nil {
			return "", status.Errorf(codes.InvalidArgument, "incomplete file: received %d of %d bytes: %v",
				int64(number)*maxChunk+int64(chunk.Len()), r.Size, err)
		}
		if time.Since(began) > maxStall { // its earlier chunks may be removed as abandoned
			return "", status.Errorf(codes.DeadlineExceeded, "the transfer stalled for more than %s", maxStall)
		}
		sum.Write(chunk.Bytes())
		if err := s.replicate(ctx, &clusterpb.ChunkCopy{Folder: r.Folder, Name: &clusterpb.ChunkName{Number: number},
			Data: chunk.Bytes()}); err != nil {
			return "", err
		}
	}
	if _, err := io.ReadFull(content, make([]byte, 1)); !errors.Is(err, io.EOF) {
		return "", status.Errorf(codes.InvalidArgument, "file size mismatch: received more than the declared %d bytes",
			r.Size)
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}

type incomingFile = grpc.ClientStreamingServer[clusterpb.FilePiece, clusterpb.StoredFile]

// receiveFile passes the file of a stream to put.
func receiveFile(stream incomingFile,
	put func(context.Context, *clusterpb.StoredFile, io.Reader) (*clusterpb.StoredFile, error)) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	stored, err := put(stream.Context(), first.GetFile(), &pieceReader{stream: stream})
	if err != nil {
		return err
	}
	return stream.SendAndClose(stored)
}

// pieceReader reads the data of a stream.
type pieceReader struct {
	stream incomingFile
	rest   []byte
}

func (r *pieceReader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		piece, err := r.stream.Recv()
		if err != nil {
			return 0, err
		}
		r.rest = piece.GetData()
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// readFile passes the content of a file to use, from an offset on. Chunks that this master lacks come from the others.
func (s *Server) readFile(ctx context.Context, r fileRecord, offset int64, use func(data []byte) error) error {
	if offset < 0 {
		return status.Error(codes.InvalidArgument, "invalid offset: it is negative")
	}
	for ; offset < r.Size; offset += maxChunk - offset%maxChunk {
		data, err := s.fetch(ctx, r.Folder, &clusterpb.ChunkName{Number: uint32(offset / maxChunk)})
		if status.Code(err) == codes.DataLoss {
			return status.Errorf(codes.DataLoss, "file %s is no longer on any master", r.Name)
		} else if err != nil {
			return err
		}
		if err := use(data[min(int(offset%maxChunk), len(data)):]); err != nil {
			return err
		}
	}
	return nil
}

// PutFileRecord implements clusterpb.JobsServer.
func (s *Server) PutFileRecord(_ context.Context, r *clusterpb.FileRecord) (*clusterpb.JobReply, error) {
	defer s.sweepSoon()
	return &clusterpb.JobReply{}, s.files.put(fileRecordOf(r))
}

// RenewFileRecord implements clusterpb.JobsServer.
func (s *Server) RenewFileRecord(_ context.Context, r *clusterpb.FileRecord) (*clusterpb.JobReply, error) {
	return &clusterpb.JobReply{}, s.files.renew(fileRecordOf(r))
}

// DiscardFile implements clusterpb.JobsServer.
func (s *Server) DiscardFile(_ context.Context, r *clusterpb.FileRecord) (*clusterpb.JobReply, error) {
	return &clusterpb.JobReply{}, s.files.remove(fileRecord{Folder: r.GetFolder()})
}

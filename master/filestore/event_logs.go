package filestore

import (
	"context"
	"io"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// Limits of an event log's name and labels, in bytes.
const (
	maxEventLogName   = 256
	maxEventLogLabels = 4 << 10
)

// PutEventLog implements clusterpb.JobsServer.
func (s *Server) PutEventLog(stream incomingFile) error { return receiveFile(stream, s.putEventLog) }

func (s *Server) putEventLog(
	ctx context.Context, f *clusterpb.StoredFile, content io.Reader,
) (*clusterpb.StoredFile, error) {
	r, err := s.newFileRecord(eventLog, "", f)
	if err != nil {
		return nil, err
	}
	r.Name, r.Labels = f.GetName(), f.GetLabels()
	switch limit := s.deps.Limits.EventLogBytes / 4; { // one application does not evict all others
	case r.Name == "" || len(r.Name) > maxEventLogName ||
		proto.Size(&clusterpb.StoredFile{Labels: r.Labels}) > maxEventLogLabels:
		return nil, status.Errorf(codes.InvalidArgument, "invalid event log: the name must have 1 to %d bytes, "+
			"and the labels at most %d", maxEventLogName, maxEventLogLabels)
	case limit == 0:
		return nil, status.Errorf(codes.InvalidArgument, "event logs are not stored: %s is 0",
			config.KeyEventLogMaxSize)
	case r.Size > limit:
		return nil, status.Errorf(codes.InvalidArgument, "event log too large: it has %s, and the limit is %s, a "+
			"quarter of %s", units.Bytes(r.Size), units.Bytes(limit), config.KeyEventLogMaxSize)
	}
	return s.putFile(ctx, r, content)
}

// EventLog returns a stored event log. It asks the other masters if this one does not know it.
func (s *Server) EventLog(ctx context.Context, name string) (*clusterpb.StoredFile, bool) {
	r, err := s.findFile(ctx, fileKey{kind: eventLog, name: name})
	if err != nil {
		return nil, false
	}
	return r.file(), true
}

// ReadEventLog writes a stored event log. The status is NotFound if there is none.
func (s *Server) ReadEventLog(ctx context.Context, name string, w io.Writer) error {
	r, err := s.findFile(ctx, fileKey{kind: eventLog, name: name})
	if err != nil {
		return err
	}
	return s.readFile(ctx, r, 0, func(data []byte) error {
		_, err := w.Write(data)
		return err
	})
}

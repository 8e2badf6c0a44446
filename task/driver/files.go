package driver

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/firesteel/firesteel/task/schedule"
	"github.com/firesteel/firesteel/task/taskpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// files are those that an attempt writes. The driver's mu protects it.
type files struct {
	uploads map[string]*upload
	result  []byte // if it was uploaded
}

// end returns the files that the attempt has not closed.
func (f *files) end() (open []*upload) {
	for _, u := range f.uploads {
		if !u.complete.Load() {
			open = append(open, u)
		}
	}
	f.uploads = nil
	return open
}

var errAttemptEnded = errors.New("the attempt ended before it closed the file")

// attempt returns a running attempt, and an error for the client otherwise.
func (s *service) attempt(id int64) (*schedule.Attempt, error) {
	if a := s.scheduler.Attempt(id); a != nil {
		return a, nil
	}
	return nil, status.Error(codes.NotFound, "the attempt has ended")
}

// Upload takes a file of an attempt.
func (s *service) Upload(stream taskpb.Driver_UploadServer) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	u, err := s.upload(first)
	if err != nil {
		return err
	}
	owner := new(int) // of the upload, until the executor connects again
	received, closed := u.resume(owner)
	for {
		if err := stream.Send(&taskpb.UploadProgress{Received: received, Closed: closed}); err != nil {
			return err
		}
		if closed {
			return nil
		}
		piece, err := stream.Recv()
		if err != nil {
			return err
		}
		if received, closed, err = u.take(owner, piece); err != nil {
			return err
		}
	}
}

// upload returns the file that the first piece names.
func (s *service) upload(first *taskpb.UploadPiece) (*upload, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	a, err := s.attempt(first.TaskId)
	if err != nil {
		return nil, err
	}
	key := "name " + first.GetName()
	if first.GetResult() {
		key = "result"
	}
	f, ok := a.Data.(*files)
	if !ok {
		f = &files{uploads: map[string]*upload{}}
		a.Data = f
	}
	u := f.uploads[key]
	if u == nil {
		u = &upload{create: func() (io.WriteCloser, error) { return createFile(a, first.GetName()) }}
		if first.GetResult() {
			u.create = func() (io.WriteCloser, error) { return &result{driver: s.Driver, files: f}, nil }
		}
		f.uploads[key] = u
	}
	return u, nil
}

func createFile(a *schedule.Attempt, name string) (io.WriteCloser, error) {
	create := setOf(a).spec.Create
	if create == nil {
		return nil, errors.New("the driver does not accept files")
	}
	return create(a.Task.Index, a.Number, name)
}

// result collects a result that is larger than a message.
type result struct {
	driver *Driver
	files  *files
	data   []byte
}

func (r *result) Write(b []byte) (int, error) {
	r.data = append(r.data, b...)
	return len(b), nil
}

func (r *result) Close() error {
	r.driver.mu.Lock()
	defer r.driver.mu.Unlock()
	r.files.result = r.data
	return nil
}

// Download sends a file.
func (s *service) Download(r *taskpb.DownloadRequest, stream taskpb.Driver_DownloadServer) error {
	file, err := s.open(r)
	if errors.Is(err, fs.ErrNotExist) {
		return status.Error(codes.NotFound, err.Error())
	}
	if err != nil {
		return status.Error(codes.FailedPrecondition, err.Error())
	}
	defer file.Close()
	if err := skip(file, r.Offset); err != nil {
		return status.Error(codes.DataLoss, err.Error())
	}
	if err := stream.Send(&taskpb.Piece{}); err != nil { // says that there is such a file, before data comes
		return err
	}
	buffer := make([]byte, 64<<10)
	for {
		n, err := file.Read(buffer)
		if n > 0 {
			if err := stream.Send(&taskpb.Piece{Data: buffer[:n]}); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return status.Error(codes.DataLoss, fmt.Sprintf("read the file on the driver: %v", err))
		}
	}
}

func skip(file io.Reader, n int64) error {
	if n <= 0 {
		return nil
	}
	if s, ok := file.(io.Seeker); ok {
		if _, err := s.Seek(n, io.SeekStart); err == nil {
			return nil
		}
	}
	_, err := io.CopyN(io.Discard, file, n)
	return err
}

func (s *service) open(r *taskpb.DownloadRequest) (io.ReadCloser, error) {
	if r.GetExecutable() {
		program := s.cfg.Application.Executable
		if program == nil {
			return nil, fmt.Errorf("the application has no executable: %w", fs.ErrNotExist)
		}
		return os.Open(program.Path)
	}
	s.mu.Lock()
	a, err := s.attempt(r.TaskId)
	if err != nil {
		s.mu.Unlock()
		return nil, fs.ErrNotExist
	}
	input := a.Task.Input
	s.mu.Unlock()
	if r.GetInput() {
		return io.NopCloser(bytes.NewReader(input)), nil
	}
	open := setOf(a).spec.Open
	if open == nil {
		return nil, fmt.Errorf("file %q not found on the driver: %w", r.GetName(), fs.ErrNotExist)
	}
	return open(a.Task.Index, a.Number, r.GetName())
}

package detached

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/command/job"
	"github.com/firesteel/firesteel/task/dial"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// chunkStore keeps one part of a journal as the masters do: a stored chunk never changes.
type chunkStore struct {
	clusterpb.UnimplementedJobsServer
	masters dial.Masters

	mu       sync.Mutex
	noQuorum bool
	chunks   map[string][]byte
	part     *clusterpb.JournalPart
}

func newChunkStore(t *testing.T) *chunkStore {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	s := &chunkStore{chunks: map[string][]byte{}, masters: dial.Masters{Addresses: []string{ln.Addr().String()}}}
	server := grpc.NewServer()
	clusterpb.RegisterJobsServer(server, s)
	go func() { _ = server.Serve(ln) }()
	t.Cleanup(server.Stop)
	return s
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (s *chunkStore) setQuorum(has bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noQuorum = !has
}

func (s *chunkStore) WriteChunk(_ context.Context, c *clusterpb.JobChunk) (*clusterpb.JobReply, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if name := chunkFile(c.GetName().GetFile(), c.GetName().GetNumber()); s.chunks[name] == nil {
		s.chunks[name] = c.GetData()
	}
	return &clusterpb.JobReply{}, nil
}

func (s *chunkStore) CommitJournal(_ context.Context, r *clusterpb.CommitJournalRequest) (*clusterpb.JobReply, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.noQuorum {
		return nil, status.Error(codes.Unavailable, "no leader")
	}
	if r.GetPart().GetEntries() > s.part.GetEntries() {
		s.part = r.GetPart()
	}
	return &clusterpb.JobReply{}, nil
}

// expect checks the committed tasks, which addTask has made from these sizes.
func (s *chunkStore) expect(t *testing.T, sizes ...int) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	join := func(file clusterpb.JobFile, chunks uint32) io.Reader {
		var all bytes.Buffer
		for number := range chunks {
			all.Write(s.chunks[chunkFile(file, number)])
		}
		return &all
	}
	var got []int
	must(t, readEntries(join(clusterpb.JobFile_JOB_FILE_ENTRIES, s.part.GetEntries()),
		join(clusterpb.JobFile_JOB_FILE_RESULTS, s.part.GetResults()), func(e entry, output, files io.Reader) error {
			if e.Result == nil {
				return nil
			}
			size := int(e.Result.OutputSize)
			got = append(got, size)
			text, err := io.ReadAll(io.MultiReader(output, files))
			if string(text) != strings.Repeat("o", size)+strings.Repeat("f", size) {
				return fmt.Errorf("the task of size %d has other content, %d bytes", size, len(text))
			}
			return err
		}))
	if !slices.Equal(got, sizes) {
		t.Errorf("the journal has tasks of the sizes %v, want %v", got, sizes)
	}
}

func startJournal(t *testing.T, s *chunkStore, dir string) *journal {
	local, err := createSpool(dir)
	must(t, err)
	t.Cleanup(local.close)
	r := connect(t.Context(), Identity{RunID: "run", Secret: []byte("secret"), Masters: s.masters}, time.Millisecond)
	t.Cleanup(r.Masters.Close)
	j, err := openJournal(r, local)
	must(t, err)
	return j
}

func addTask(t *testing.T, j *journal, size int) {
	t.Helper()
	must(t, j.Add(&job.Result{OutputSize: int64(size), FilesSize: int64(size)},
		strings.NewReader(strings.Repeat("o", size)), strings.NewReader(strings.Repeat("f", size))))
}

func TestSavedTasksOutliveTheDriver(t *testing.T) {
	t.Parallel()
	const large = 2*chunkSize + 7
	s, dir := newChunkStore(t), t.TempDir()
	j := startJournal(t, s, dir)
	addTask(t, j, 1)
	must(t, j.commit())
	if Undelivered(dir) {
		t.Error("a committed task is still in the spool")
	}
	addTask(t, j, large)
	addTask(t, j, 2)
	j.save()
	addTask(t, j, large+1) // it fills the saved tails, and the driver is killed before the next manifest
	must(t, Deliver(t.Context(), dir, s.masters))
	s.expect(t, 1) // the driver was still running
	j.spool.close()
	must(t, Deliver(t.Context(), dir, s.masters))
	s.expect(t, 1, large, 2)
	if left, _ := os.ReadDir(filepath.Join(dir, spoolDir)); len(left) > 0 {
		t.Errorf("the spool still has %v", left)
	}
}

func TestInterruptedCommitIsDelivered(t *testing.T) {
	t.Parallel()
	s, dir := newChunkStore(t), t.TempDir()
	j := startJournal(t, s, dir)
	s.setQuorum(false)
	addTask(t, j, chunkSize)
	if j.commit() == nil {
		t.Fatal("committed without a quorum")
	}
	j.spool.close()
	s.setQuorum(true)
	must(t, Deliver(t.Context(), dir, s.masters))
	s.expect(t, chunkSize)
}

// The driver then uploads a chunk that begins with a saved tail, so that manifest must not be delivered.
func TestJournalWithoutRoomInTheSpool(t *testing.T) {
	t.Parallel()
	s, dir := newChunkStore(t), t.TempDir()
	j := startJournal(t, s, dir)
	addTask(t, j, 1)
	j.save()
	for _, name := range []string{chunkFile(clusterpb.JobFile_JOB_FILE_ENTRIES, 0), manifestName + ".next"} {
		must(t, os.Symlink("/outside", filepath.Join(dir, spoolDir, name))) // it cannot be written
	}
	addTask(t, j, chunkSize)
	if Undelivered(dir) {
		t.Error("the outdated manifest is still there")
	}
	must(t, os.Remove(filepath.Join(dir, spoolDir, chunkFile(clusterpb.JobFile_JOB_FILE_ENTRIES, 0))))
	must(t, j.commit())
	s.expect(t, 1, chunkSize)
}

func TestInvalidSpoolsAreRejected(t *testing.T) {
	t.Parallel()
	text := func(content string) func(string) error {
		return func(path string) error { return os.WriteFile(path, []byte(content), 0o600) }
	}
	for want, create := range map[string]func(path string) error{
		"written by a newer release": text(`{"version":2,"run":[]}`),
		"is corrupt: unexpected end": text(`{"version":1,"ru`),
		"is corrupt":                 text(`{"version":1,"run":"r","entries":{"uploaded":2,"chunks":1}}`),
		"path escapes":               func(path string) error { return os.Symlink("../../other", path) },
		"was not written by":         func(path string) error { return syscall.Mkfifo(path, 0o600) },
		"not a directory": func(path string) error {
			return errors.Join(os.Remove(filepath.Dir(path)), syscall.Mkfifo(filepath.Dir(path), 0o600))
		},
	} {
		dir := t.TempDir()
		must(t, os.Mkdir(filepath.Join(dir, spoolDir), 0o700))
		must(t, create(filepath.Join(dir, spoolDir, manifestName)))
		if err := Deliver(t.Context(), dir, dial.Masters{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

package detached

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/internal/util/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/command/job"
)

// A part of the journal has two files. That of the entries has each task with its output; that of the
// results has their archives in the same order, so that it need not be fetched to print output. A commit
// ends the chunks of both after a whole entry.

// entry holds a result, a message or the counts. A result is followed by its output.
type entry struct {
	Result *job.Result `cbor:",omitempty"`
	// Message is a warning of the driver, or why it gave up.
	Message string `cbor:",omitempty"`
	Running int    `cbor:",omitempty"`
	Total   int    `cbor:",omitempty"`
}

// Commits are a twentieth of the job's time apart, within these bounds. What has ended since the last
// one runs again if the driver is lost.
const (
	minCommitInterval = 250 * time.Millisecond
	maxCommitInterval = 5 * time.Second
)

// journal is the job.Sink of a driver on the cluster. It writes one part.
type journal struct {
	remote
	writer   uint64
	total    int
	running  atomic.Int64
	messages chan string

	mu               sync.Mutex
	entries, results chunkWriter
	committed        uint32 // chunks of entries
	noted            int    // running, in the last entry with counts
	failed           int    // tasks
	err              error  // after it the files may end within an entry
}

// openJournal begins a part. Earlier processes of the driver cannot commit any more.
func openJournal(r remote) (*journal, error) {
	j := &journal{remote: r, writer: rand.Uint64(), noted: -1, messages: make(chan string, 100)}
	j.entries.store = j.storing(clusterpb.JobFile_JOB_FILE_ENTRIES)
	j.results.store = j.storing(clusterpb.JobFile_JOB_FILE_RESULTS)
	return j, j.commitStored()
}

func (j *journal) storing(file clusterpb.JobFile) func(uint32, []byte) error {
	return func(number uint32, data []byte) error {
		_, err := call(j.ctx, j.Client, clusterpb.JobsClient.WriteChunk, &clusterpb.JobChunk{
			Job: j.ref, Name: &clusterpb.ChunkName{File: file, Writer: j.writer, Number: number}, Data: data})
		return err
	}
}

func (j *journal) Running(running, _ int) { j.running.Store(int64(running)) }

// note adds a message. It does not wait for the masters.
func (j *journal) note(message string) {
	select {
	case j.messages <- message:
	default: // the driver's log has all
	}
}

func (j *journal) Add(r *job.Result, output, files io.Reader) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if r.Outcome.Failed() {
		j.failed++
	}
	j.add(entry{Result: r})
	j.do(func() error { _, err := io.CopyN(&j.entries, output, r.OutputSize); return err })
	j.do(func() error { _, err := io.CopyN(&j.results, files, r.FilesSize); return err })
	return j.err
}

// do calls f unless an earlier step has failed. The caller holds mu.
func (j *journal) do(f func() error) {
	if j.err == nil {
		j.err = f()
	}
}

func (j *journal) add(e entry) { j.do(func() error { return writeValue(&j.entries, e) }) }

// commit makes all that was added a part of the journal.
func (j *journal) commit() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	for len(j.messages) > 0 {
		j.add(entry{Message: <-j.messages})
	}
	if running := int(j.running.Load()); running != j.noted {
		j.add(entry{Running: running, Total: j.total})
		j.noted = running
	}
	j.do(j.results.flush)
	j.do(j.entries.flush)
	if j.entries.stored > j.committed {
		j.do(j.commitStored)
	}
	return j.err
}

func (j *journal) commitStored() error {
	j.committed = j.entries.stored
	_, err := call(j.ctx, j.Client, clusterpb.JobsClient.CommitJournal, &clusterpb.CommitJournalRequest{
		Run:  j.ref.GetRun(),
		Part: &clusterpb.JournalPart{Writer: j.writer, Entries: j.entries.stored, Results: j.results.stored},
	})
	return err
}

// keepCommitting commits from time to time, until that fails or the context ends.
func (j *journal) keepCommitting(ctx context.Context) error {
	for begin := time.Now(); delay.For(ctx, min(max(time.Since(begin)/20, minCommitInterval), maxCommitInterval)); {
		if err := j.commit(); err != nil {
			return err
		}
	}
	return nil
}

// journalReader reads what was committed since its last read.
type journalReader struct {
	remote
	withFiles bool
	// take gets each entry; with a result, also its output and files.
	take func(e entry, output, files io.Reader) error

	seen map[uint64]*clusterpb.JournalPart // by writer
}

func (r *journalReader) readNew(parts []*clusterpb.JournalPart) error {
	if r.seen == nil {
		r.seen = map[uint64]*clusterpb.JournalPart{}
	}
	for _, p := range parts {
		seen := r.seen[p.GetWriter()]
		entries := r.read(clusterpb.JobFile_JOB_FILE_ENTRIES, p.GetWriter(), seen.GetEntries(), p.GetEntries())
		var results io.Reader = strings.NewReader("")
		if r.withFiles {
			results = r.read(clusterpb.JobFile_JOB_FILE_RESULTS, p.GetWriter(), seen.GetResults(), p.GetResults())
		}
		if err := readEntries(entries, results, r.take); err != nil {
			return err
		}
		r.seen[p.GetWriter()] = p
	}
	return nil
}

func readEntries(entries, results io.Reader, take func(e entry, output, files io.Reader) error) error {
	for {
		e, err := readValue[entry](entries)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		sizes := cmp.Or(e.Result, &job.Result{})
		output, files := io.LimitReader(entries, sizes.OutputSize), io.LimitReader(results, sizes.FilesSize)
		if err := take(e, output, files); err != nil {
			return err
		}
		for _, unread := range []io.Reader{output, files} {
			if _, err := io.Copy(io.Discard, unread); err != nil {
				return err
			}
		}
	}
}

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

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/mailbox"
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
// one runs again if the driver's worker is lost, and does not return before the job is relaunched.
const (
	minCommitInterval = 250 * time.Millisecond
	maxCommitInterval = 5 * time.Second
)

const (
	// saveInterval is the least time between two manifests that are written for completed tasks.
	saveInterval = 100 * time.Millisecond
	// maxBacklog is the number of bytes in the spool above which further results wait for the masters.
	maxBacklog = 256 << 20
)

// partWriter writes one part of a journal to the masters.
type partWriter struct {
	remote
	writer uint64
}

func (w partWriter) writeChunk(file clusterpb.JobFile, number uint32, data []byte) error {
	_, err := call(w.ctx, w.Client, clusterpb.JobsClient.WriteChunk, &clusterpb.JobChunk{
		Job: w.ref, Name: &clusterpb.ChunkName{File: file, Writer: w.writer, Number: number}, Data: data})
	return err
}

func (w partWriter) commitPart(entries, results uint32) error {
	_, err := call(w.ctx, w.Client, clusterpb.JobsClient.CommitJournal, &clusterpb.CommitJournalRequest{
		Run: w.ref.GetRun(), Part: &clusterpb.JournalPart{Writer: w.writer, Entries: entries, Results: results},
	})
	return err
}

// journal is the job.Sink of a driver on the cluster. It writes one part: first to the spool, so that completed
// tasks do not depend on the masters, and directly to the masters if the disk is full.
type journal struct {
	partWriter
	spool    *spool // nil if there is none
	total    int
	running  atomic.Int64
	messages chan string
	added    chan struct{} // capacity 1

	committing sync.Mutex // taken before mu

	mu               sync.Mutex
	entries, results chunkWriter
	committed        manifest // without tails
	backlog          int64    // bytes of uncommitted results
	noted            int      // running, in the last entry with counts
	ended, failed    int      // tasks
	err              error    // after it the files may end within an entry
}

// openJournal begins a part, and empties the spool. Earlier processes of the driver cannot commit any more.
func openJournal(r remote, s *spool) (*journal, error) {
	j := &journal{partWriter: partWriter{r, rand.Uint64()}, spool: s, noted: -1, messages: make(chan string, 100),
		added: make(chan struct{}, 1)}
	j.entries.store = j.storing(clusterpb.JobFile_JOB_FILE_ENTRIES)
	j.results.store = j.storing(clusterpb.JobFile_JOB_FILE_RESULTS)
	if err := j.commitPart(0, 0); err != nil || s == nil {
		return j, err
	}
	return j, s.clear()
}

func (j *journal) storing(file clusterpb.JobFile) func(uint32, []byte) error {
	return func(number uint32, data []byte) error {
		if j.spool != nil {
			if j.spool.write(chunkFile(file, number), data) == nil {
				return nil
			}
			if err := j.spool.invalidate(); err != nil { // see spoolFile
				return err
			}
		}
		return j.writeChunk(file, number, data)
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
	j.ended++
	if r.Outcome.Failed() {
		j.failed++
	}
	j.add(entry{Result: r})
	j.do(func() error { _, err := io.CopyN(&j.entries, output, r.OutputSize); return err })
	j.do(func() error { _, err := io.CopyN(&j.results, files, r.FilesSize); return err })
	j.backlog += r.OutputSize + r.FilesSize
	full, err := j.backlog > maxBacklog, j.err
	j.mu.Unlock()
	if full {
		return j.commit()
	}
	mailbox.Signal(j.added)
	return err
}

// do calls f unless an earlier step has failed. The caller holds mu.
func (j *journal) do(f func() error) {
	if j.err == nil {
		j.err = f()
	}
}

func (j *journal) add(e entry) { j.do(func() error { return writeValue(&j.entries, e) }) }

// save returns the manifest of all that was added, and stores it if there is room. The caller holds mu.
func (j *journal) save() manifest {
	m := manifest{RunID: j.ref.GetRun().GetRunId(), Secret: j.ref.GetRun().GetSecret(), Writer: j.writer,
		Entries: spoolFile{Uploaded: j.committed.Entries.Chunks, Chunks: j.entries.stored, Tail: j.entries.buffer},
		Results: spoolFile{Uploaded: j.committed.Results.Chunks, Chunks: j.results.stored, Tail: j.results.buffer}}
	if j.err == nil && j.spool != nil && j.hasUncommitted() && j.spool.save(m) != nil {
		j.err = j.spool.invalidate() // see spoolFile
	}
	return m
}

// hasUncommitted reports whether entries were added since the last commit. The caller holds mu.
func (j *journal) hasUncommitted() bool {
	return j.entries.stored > j.committed.Entries.Chunks || len(j.entries.buffer) > 0
}

// keepSaving makes completed tasks durable, also while a commit waits for the masters, until the context ends.
func (j *journal) keepSaving(ctx context.Context) {
	for {
		select {
		case <-j.added:
		case <-ctx.Done():
			return
		}
		j.mu.Lock()
		j.save()
		j.mu.Unlock()
		delay.For(ctx, saveInterval)
	}
}

// seal ends the chunks of both files, and returns their manifest with the bytes of its uncommitted results.
func (j *journal) seal() (m manifest, backlog int64, _ error) {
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
	m = j.save()
	return m, j.backlog, j.err
}

// commit makes all that was added a part of the journal.
func (j *journal) commit() error {
	mailbox.Signal(j.added) // in case an earlier commit is still waiting
	j.committing.Lock()
	defer j.committing.Unlock()
	m, backlog, err := j.seal()
	if err != nil || m.Entries.Chunks == m.Entries.Uploaded {
		return err
	}
	err = j.spool.commit(j.partWriter, m)
	j.mu.Lock()
	defer j.mu.Unlock()
	if err != nil {
		j.save() // the last chance for what was added in the meantime
		j.err = cmp.Or(j.err, err)
		return j.err
	}
	j.committed, j.backlog = m, j.backlog-backlog
	if j.spool != nil && !j.hasUncommitted() {
		_ = j.spool.invalidate() // otherwise it is delivered again, which changes nothing
	}
	return j.err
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
	chunks    chunkSource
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
		entries := r.chunks.read(clusterpb.JobFile_JOB_FILE_ENTRIES, p.GetWriter(), seen.GetEntries(), p.GetEntries())
		var results io.Reader = strings.NewReader("")
		if r.withFiles {
			results = r.chunks.read(clusterpb.JobFile_JOB_FILE_RESULTS, p.GetWriter(), seen.GetResults(),
				p.GetResults())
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

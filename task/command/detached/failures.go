package detached

import (
	"io"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/command"
	"github.com/firesteel/firesteel/task/command/job"
)

// FailedTask is a task that has failed, with the end of its output.
type FailedTask struct {
	Item    job.Item
	Outcome command.Outcome
	Output  []byte // stdout and stderr, in the order in which they were written
	Cut     bool   // whether the beginning of the output is omitted
}

// Failures collects a range of the failed tasks in a job's journal, in the order of their completion.
type Failures struct {
	Skip, Limit int // the range
	MaxOutput   int // of each task, in bytes

	Tasks         []FailedTask
	Failed, Ended int // count all tasks

	reader journalReader
}

// Read adds what was committed since the last call. After an error, f must not be read again.
func (f *Failures) Read(parts []*clusterpb.JournalPart, fetch func(*clusterpb.ChunkName) ([]byte, error)) error {
	f.reader.chunks = fetch
	f.reader.take = f.add
	return f.reader.readNew(parts)
}

func (f *Failures) add(e entry, output, _ io.Reader) error {
	if e.Result == nil {
		return nil
	}
	f.Ended++
	if !e.Result.Outcome.Failed() {
		return nil
	}
	f.Failed++
	if f.Failed <= f.Skip || len(f.Tasks) >= f.Limit {
		return nil
	}
	end := outputEnd{limit: f.MaxOutput}
	if _, err := io.Copy(&end, output); err != nil {
		return err
	}
	task := FailedTask{Item: e.Result.Item, Outcome: e.Result.Outcome, Output: end.text, Cut: end.cut}
	f.Tasks = append(f.Tasks, task)
	return nil
}

// outputEnd keeps the last bytes of the frames that are written to it.
type outputEnd struct {
	limit  int
	frames command.FrameReader
	text   []byte
	cut    bool
}

func (o *outputEnd) Write(piece []byte) (int, error) {
	o.frames.Read(piece, func(_ bool, data []byte) { o.text = append(o.text, data...) })
	if excess := len(o.text) - o.limit; excess > 0 {
		o.text = append([]byte(nil), o.text[excess:]...)
		o.cut = true
	}
	return len(piece), nil
}

package detached

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/command"
	"github.com/firesteel/firesteel/task/command/job"
)

// A request is a storedSpec, then sections: the shared files, the standard input, and one for each item
// with its own files.

// section is followed by Size bytes.
type section struct {
	Item job.Item
	Size int64
}

// commonFiles are the first sections.
var commonFiles = []string{command.SharedFiles, command.Stdin}

// CheckSize returns an error if a job with that many bytes of inputs would exceed the user's quota.
func (c Client) CheckSize(ctx context.Context, bytes int64) error {
	_, err := call(ctx, c, clusterpb.JobsClient.CheckJobSize, &clusterpb.CheckJobSizeRequest{Bytes: bytes})
	return err
}

// Submit stores a job on the masters and returns its id. after is the id of what has to finish first,
// or empty; user is for display.
func (c Client) Submit(ctx context.Context, spec *job.Spec, source job.Source, after, user string) (string, error) {
	upload := rand.Text()
	w := &chunkWriter{store: func(number uint32, data []byte) error {
		_, err := call(ctx, c, clusterpb.JobsClient.UploadRequest,
			&clusterpb.UploadRequestChunk{Upload: upload, Number: number, Data: data})
		return err
	}}
	if err := writeRequest(w, spec, source); err != nil {
		return "", err
	}
	if err := w.flush(); err != nil {
		return "", err
	}
	request := Submission(spec, after, user)
	request.Upload, request.Chunks = upload, w.stored
	reply, err := call(ctx, c, clusterpb.JobsClient.SubmitJob, request)
	return reply.GetId(), err
}

// Submission returns the request with which Client.Submit submits a job, without its upload.
func Submission(spec *job.Spec, after, user string) *clusterpb.SubmitJobRequest {
	resources := map[string]int32{}
	for name, amount := range spec.Resources {
		resources[name] = int32(amount)
	}
	return &clusterpb.SubmitJobRequest{Name: spec.Name, User: user, After: after, Admission: spec.Admission.Proto(),
		TaskMemoryMb: int32(spec.MemoryMiB), TaskCores: int32(spec.Cores), TaskResources: resources}
}

func writeRequest(w io.Writer, spec *job.Spec, source job.Source) error {
	var items job.Spool // an invalid item is reported before any file is uploaded
	defer items.Reset()
	buffered := bufio.NewWriterSize(&items, 256<<10)
	for item, err := range source.Items() {
		if err = cmp.Or(err, writeValue(buffered, item)); err != nil {
			return err
		}
	}
	if err := cmp.Or(buffered.Flush(), writeValue(w, storedSpec{Spec: *spec})); err != nil {
		return err
	}
	for _, name := range commonFiles {
		if err := writeSection(w, source, job.Item{}, name); err != nil {
			return err
		}
	}
	own := spec.Command(job.Item{}).Own
	for r := bufio.NewReader(items.Reader()); ; {
		item, err := readValue[job.Item](r)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil && own {
			err = writeSection(w, source, item, command.OwnFiles)
		} else if err == nil {
			err = writeValue(w, section{Item: item})
		}
		if err != nil {
			return err
		}
	}
}

func writeSection(w io.Writer, source job.Source, item job.Item, name string) error {
	r, err := source.Open(item, name)
	if err != nil {
		return err
	}
	defer r.Close()
	var content job.Spool
	defer content.Reset()
	if _, err := io.Copy(&content, r); err != nil {
		return fmt.Errorf("read the files to upload: %w", err)
	}
	if err := writeValue(w, section{item, content.Size()}); err != nil {
		return err
	}
	_, err = io.Copy(w, content.Reader())
	return err
}

// request is the job.Source of a driver on the cluster.
type request struct {
	spec    job.Spec
	file    *io.SectionReader
	offsets []int64    // of the sections
	done    job.SeqSet // positions of the items that are in the journal
}

// openRequest checks a request and finds its sections.
func openRequest(file *io.SectionReader) (_ *request, err error) {
	r := &request{file: file}
	if r.spec, err = readSpec(file); errors.Is(err, errNewer) {
		return nil, err
	} else if err != nil || len(r.spec.Args) == 0 {
		return nil, fmt.Errorf("%w: the request specifies no program", errDamaged)
	}
	for offset, _ := file.Seek(0, io.SeekCurrent); offset < file.Size() || r.items() < 0; {
		item, content, err := r.section(offset)
		if err != nil || item.Position != max(r.items(), 0) {
			return nil, fmt.Errorf("%w: the request has no section at byte %d", errDamaged, offset)
		}
		r.offsets = append(r.offsets, offset)
		_, start, size := content.Outer()
		offset = start + size
	}
	return r, nil
}

func (r *request) section(offset int64) (job.Item, *io.SectionReader, error) {
	rest := io.NewSectionReader(r.file, offset, r.file.Size()-offset)
	s, err := readValue[section](rest)
	length, _ := rest.Seek(0, io.SeekCurrent)
	if err != nil || s.Size < 0 || s.Size > rest.Size()-length {
		return job.Item{}, nil, cmp.Or(err, errDamaged)
	}
	return s.Item, io.NewSectionReader(r.file, offset+length, s.Size), nil
}

// items returns the number of all items, done or not.
func (r *request) items() int { return len(r.offsets) - len(commonFiles) }

func (r *request) Total() int { return r.items() - r.done.Len() }

func (r *request) Items() iter.Seq2[job.Item, error] {
	return func(yield func(job.Item, error) bool) {
		for position, offset := range r.offsets[len(commonFiles):] {
			if r.done.Has(position) {
				continue
			}
			if item, _, err := r.section(offset); !yield(item, err) {
				return
			}
		}
	}
}

func (r *request) Open(item job.Item, name string) (io.ReadCloser, error) {
	at := slices.Index(commonFiles, name)
	if at < 0 {
		at = len(commonFiles) + item.Position
	}
	_, content, err := r.section(r.offsets[at])
	return io.NopCloser(content), err
}

package detached

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"github.com/firesteel/firesteel/task/command"
	"github.com/firesteel/firesteel/task/command/job"
)

// FuzzFiles reads bytes as a request and as a journal.
func FuzzFiles(f *testing.F) {
	spec := &job.Spec{Args: []string{"cat"}, Uploads: []string{"{}"}}
	source, err := job.OpenSource(spec, []string{"doc.go"}, nil, &job.SeqSet{})
	var request, entries bytes.Buffer
	if err := errors.Join(err, writeRequest(&request, spec, source),
		writeValue(&entries, entry{Result: &job.Result{OutputSize: 1 << 62}})); err != nil {
		f.Fatal(err)
	}
	f.Add(request.Bytes())
	f.Add(entries.Bytes())
	f.Add([]byte("\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, data []byte) {
		_ = readEntries(bytes.NewReader(data), bytes.NewReader(data),
			func(entry, io.Reader, io.Reader) error { return nil })
		r, err := openRequest(io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data))))
		if err != nil {
			return
		}
		for item, err := range r.Items() {
			r.spec.Command(item)
			if _, opening := r.Open(item, command.OwnFiles); err != nil || opening != nil {
				t.Errorf("a request that was accepted cannot be read: %v, %v", err, opening)
			}
		}
	})
}

// FuzzManifest reads bytes as the manifest of a spool.
func FuzzManifest(f *testing.F) {
	f.Add([]byte(`{"version":1,"run":"r","writer":7,"entries":{"uploaded":1,"chunks":2,"tail":"dA=="}}`))
	f.Add([]byte(`{"version":1,"run":"r","results":{"chunks":4294967295}}`))
	f.Add(bytes.Repeat([]byte(`{"entries":`), 1_000_000))
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := parseManifest(data)
		for _, file := range []spoolFile{m.Entries, m.Results} {
			if err == nil && int64(file.Chunks)-int64(file.Uploaded) > maxBacklogChunks {
				t.Errorf("accepted %+v", m)
			}
		}
	})
}

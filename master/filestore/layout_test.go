package filestore

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/testutil/layouttest"
)

// The record has the Go field names of fsm.Driver as its keys, so renaming a field loses data.
func TestRecordLayout(t *testing.T) {
	s := store{dir: t.TempDir()}
	var r record
	read := func() error {
		var ok bool
		if r, ok = s.readRecord("a"); !ok {
			return errors.New("the record is not read")
		}
		return nil
	}
	layouttest.RoundTrip(t, filepath.Join(s.dir, "job-a", "record.json"), layouttest.Read(t, "testdata/record.json"),
		read, func() error { return s.writeRecord(r) })
}

func TestChunkLayout(t *testing.T) {
	const folder = "894f1bad0e806d884c6f9b8ec067901c4fbe63f454bb6f56f6945714a12e698f"
	const released = "123456789\xcb\xf4\x39\x26"
	if got := folderOf("ana", "upload"); got != folder {
		t.Errorf("the job's directory is %s", got)
	}
	s := store{dir: t.TempDir()}
	layouttest.Write(t, filepath.Join(s.dir, "job-"+folder, "1-ff-2"), released)
	name := &clusterpb.ChunkName{File: clusterpb.JobFile_JOB_FILE_ENTRIES, Writer: 255, Number: 2}
	data, err := s.get(folder, name)
	if err != nil || string(data) != "123456789" {
		t.Fatalf("got %q, %v", data, err)
	}
	if err := s.put(&clusterpb.ChunkCopy{Folder: "b", Name: name, Data: data}); err != nil {
		t.Fatal(err)
	}
	if got := layouttest.Read(t, filepath.Join(s.dir, "job-b", "1-ff-2")); got != released {
		t.Errorf("written as %q", got)
	}
}

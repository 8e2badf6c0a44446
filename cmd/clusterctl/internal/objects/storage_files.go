package objects

import (
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// StorageFiles is a listing of a directory in the storage.
type StorageFiles struct {
	Entries []StorageFile `json:"entries"`
}

// StorageFile is one of its entries.
type StorageFile struct {
	Path     string    `json:"path"`  // relative to the storage directory
	Type     string    `json:"type"`  // file, directory or other
	Bytes    int64     `json:"bytes"` // 0 unless it is a file
	Modified view.Time `json:"modified"`
}

// StorageFilesOf converts a worker's listing.
func StorageFilesOf(files []*clusterpb.StorageFile) *StorageFiles {
	out := &StorageFiles{Entries: []StorageFile{}}
	for _, f := range files {
		e := StorageFile{Path: f.GetPath(), Type: "other",
			Modified: view.Time(time.Duration(f.GetModifiedNs()).Milliseconds())}
		if f.GetDirectory() {
			e.Type = "directory"
		} else if f.GetRegular() {
			e.Type, e.Bytes = "file", f.GetSize()
		}
		out.Entries = append(out.Entries, e)
	}
	return out
}

// Table implements output.Result.
func (s *StorageFiles) Table(t *output.Table) {
	if len(s.Entries) == 0 {
		t.Line("No files found.")
		return
	}
	var rows [][]string
	for _, e := range s.Entries {
		name, size := e.Path, ""
		switch e.Type {
		case "directory":
			name += "/"
		case "file":
			size = units.Bytes(e.Bytes)
		}
		rows = append(rows, []string{name, size, t.Age(e.Modified)})
	}
	t.Rows([]string{"STORAGE PATH", "SIZE", "AGE"}, rows)
}

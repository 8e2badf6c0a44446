package objects

import (
	"slices"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// StorageUsage is a measurement of entries in a storage directory.
type StorageUsage struct {
	Dir        string         `json:"dir"`
	FreeBytes  int64          `json:"freeBytes"` // of its file system, like TotalBytes
	TotalBytes int64          `json:"totalBytes"`
	Entries    []StorageEntry `json:"entries"`   // the largest first
	Truncated  bool           `json:"truncated"` // further entries exist
}

// StorageEntry is a file, or a directory with its contents.
type StorageEntry struct {
	Path      string `json:"path"` // relative to the storage directory
	Directory bool   `json:"directory"`
	Bytes     int64  `json:"bytes"`
	Files     int64  `json:"files"`
	Partial   bool   `json:"partial"` // Bytes and Files are lower bounds
}

// StorageUsageOf converts a worker's measurement.
func StorageUsageOf(u *clusterpb.StorageUsage) *StorageUsage {
	out := &StorageUsage{Dir: u.GetDir(), FreeBytes: u.GetFreeBytes(), TotalBytes: u.GetTotalBytes(),
		Entries: []StorageEntry{}, Truncated: u.GetTruncated()}
	for _, e := range u.GetEntries() {
		out.Entries = append(out.Entries,
			StorageEntry{e.GetPath(), e.GetDirectory(), e.GetBytes(), e.GetFiles(), e.GetPartial()})
	}
	return out
}

// Table implements output.Result.
func (u *StorageUsage) Table(t *output.Table) {
	if len(u.Entries) == 0 {
		t.Line("No files found in %s.", u.Dir)
		return
	}
	var rows [][]string
	for _, e := range u.Entries {
		row := []string{e.Path, units.Bytes(e.Bytes), units.Count(e.Files)}
		if e.Directory {
			row[0] += "/"
		}
		if e.Partial {
			row[1], row[2] = ">= "+row[1], ">= "+row[2]
		}
		rows = append(rows, row)
	}
	t.Rows([]string{"STORAGE PATH", "SIZE", "FILES"}, rows)
	if u.Truncated {
		t.Line("Further entries are not shown.")
	}
	if slices.ContainsFunc(u.Entries, func(e StorageEntry) bool { return e.Partial }) {
		t.Line(">=: not measured completely, because of the time limit or of permissions.")
	}
	t.Line("%s: %s of %s are free.", u.Dir, units.Bytes(u.FreeBytes), units.Bytes(u.TotalBytes))
}

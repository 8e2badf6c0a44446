package jobdir

import (
	"encoding/json"
	"maps"
	"os"

	"github.com/firesteel/firesteel/internal/job/fileattrs"
	"github.com/firesteel/firesteel/lib/atomicfile"
)

// leftBehindFile has a fileattrs.Record with only its LeftBehind, for the Python package firesteel_left_behind.
const leftBehindFile = "left-behind.json"

// recordLeftBehind tells the processes of jobs which files of a source have stayed on the user's host.
func (d Dir) recordLeftBehind(s Source) error {
	var record fileattrs.Record
	for _, group := range s.record.LeftBehind {
		group.Files = maps.Clone(group.Files)
		maps.DeleteFunc(group.Files, func(name string, _ fileattrs.Unsent) bool { return s.Has(name) }) // by --files
		record.LeftBehind = append(record.LeftBehind, group)
	}
	if record.LeftBehind == nil {
		return os.RemoveAll(d.state(leftBehindFile))
	}
	encoded, err := json.Marshal(record)
	if err != nil {
		return err
	}
	return atomicfile.Write(d.state(leftBehindFile), encoded, 0o600)
}

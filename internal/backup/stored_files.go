package backup

import (
	"encoding/json"
	"io/fs"
	"path"
	"strings"

	"github.com/firesteel/firesteel/fsm"
)

// Names in JobsDir of the files that do not belong to a detached job, see package master/filestore.
const (
	UploadPrefix   = "upload-"   // of the directory of an uploaded file
	EventLogPrefix = "eventlog-" // of the directory of an event log
	FileRecord     = "file.json" // describes the file in such a directory
)

// Names in JobsDir of the files of detached jobs.
const (
	JobPrefix = "job-"        // of the directory of a job
	JobRecord = "record.json" // describes a completed job in its directory
)

// omittedFiles returns a function that reports whether a directory is left out of the backup of a state. Event logs
// and uploads may take gigabytes, so it has only the uploads of live drivers and of schedules.
func omittedFiles(dataDir fs.FS, state *fsm.State) func(dir string) bool {
	type upload struct{ Owner, SHA256 string }
	needed := map[upload]bool{}
	for _, uploads := range state.PinnedUploads() {
		for _, digest := range uploads.SHA256 {
			needed[upload{uploads.Owner, digest}] = true
		}
	}
	return func(dir string) bool {
		if !strings.HasPrefix(path.Base(dir), UploadPrefix) {
			return strings.HasPrefix(path.Base(dir), EventLogPrefix)
		}
		var u upload
		record, err := fs.ReadFile(dataDir, path.Join(dir, FileRecord))
		return err != nil || json.Unmarshal(record, &u) != nil || !needed[u]
	}
}

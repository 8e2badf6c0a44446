package backup

import (
	"encoding/json"
	"io"
	"net/url"
	"path"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// File is a backup that was read and verified.
type File struct {
	*snapfile.File
	// Missing has the stored files that its state needs, but that it has not or only in part.
	Missing []storedfiles.Need
}

// Read is snapfile.Read, and also checks the stored files.
func Read(in io.Reader) (*File, error) {
	return readWith(in, func(string, []byte) error { return nil })
}

func readWith(in io.Reader, visit snapfile.Visit) (*File, error) {
	var contents Contents
	f, err := snapfile.ReadWith(in, func(name string, data []byte) error {
		contents.Add(name, data)
		return visit(name, data)
	})
	if err != nil {
		return nil, err
	}
	needs := storedfiles.Needs(f.State, contents.Jobs(), time.UnixMilli(f.SavedMS))
	return &File{File: f, Missing: storedfiles.MissingIn(needs, contents.Holding)}, nil
}

// Warning describes the missing files, or returns "" if there are none.
func (f *File) Warning() string {
	if len(f.Missing) == 0 {
		return ""
	}
	return "incomplete backup: it lacks " + storedfiles.Describe(f.Missing)
}

// StoredName returns the name of the attachment for a file in a folder of the store.
func StoredName(folder, file string) string {
	if !strings.HasPrefix(folder, UploadPrefix) {
		folder = JobPrefix + folder
	}
	return path.Join(JobsDir, url.PathEscape(folder), file)
}

// Contents tracks the stored files among the attachments of a backup. The zero value has none.
type Contents struct {
	intact  map[string]bool                  // the names of records, and of chunks with a correct checksum
	removed map[string]bool                  // the names of the records of removed jobs
	jobs    []*fsm.Driver                    // of the records of the other jobs
	uploads map[storedfiles.Key][]StoredFile // a file that was uploaded twice has two folders
}

// StoredFile is where a backup has an upload, or the files of a detached job.
type StoredFile struct {
	Folder string
	Size   int64 // of an upload, in bytes
	Chunks []*clusterpb.ChunkName
}

// Add notes an attachment. It returns false for a file of the store that is corrupt, or that a
// master is still writing.
func (c *Contents) Add(name string, data []byte) bool {
	if !strings.HasPrefix(name, JobsDir+"/") {
		return true
	}
	if c.intact == nil {
		c.intact, c.removed, c.uploads = map[string]bool{}, map[string]bool{}, map[storedfiles.Key][]StoredFile{}
	}
	var record struct {
		Owner, SHA256 string
		Size          int64
	}
	switch path.Base(name) {
	case FileRecord:
		if json.Unmarshal(data, &record) != nil || record.Size < 0 || record.Size > maxUpload {
			return false
		}
		key := storedfiles.Key{Owner: record.Owner, SHA256: record.SHA256}
		c.uploads[key] = append(c.uploads[key], StoredFile{Folder: path.Base(path.Dir(name)), Size: record.Size})
	case JobRecord:
		job, ok := storedfiles.ParseJobRecord(data)
		if !ok {
			return false
		}
		c.removed[name] = job.Removed
		if !job.Removed {
			c.jobs = append(c.jobs, job.Driver)
		}
	default:
		if _, ok := storedfiles.ChunkData(data); !ok {
			return false
		}
	}
	c.intact[name] = true
	return true
}

// maxUpload is the size in bytes above which a record is taken to be corrupt.
const maxUpload = 1 << 40

// Jobs returns the drivers of the completed jobs that have a record, and were not removed.
func (c *Contents) Jobs() []*fsm.Driver { return c.jobs }

// Has reports whether an attachment of the store was added and is intact.
func (c *Contents) Has(name string) bool { return c.intact[name] }

// Holding returns how much of a file the backup has.
func (c *Contents) Holding(need storedfiles.Need) storedfiles.Holding {
	_, holding := c.find(need)
	return holding
}

// Find returns the place of a file whose holding is complete.
func (c *Contents) Find(need storedfiles.Need) StoredFile {
	f, _ := c.find(need)
	return f
}

func (c *Contents) find(need storedfiles.Need) (StoredFile, storedfiles.Holding) {
	if need.Job != nil {
		if c.removed[StoredName(need.JobFolder, JobRecord)] {
			return StoredFile{}, storedfiles.Removed
		}
		f := StoredFile{Folder: need.JobFolder, Chunks: storedfiles.JobChunks(need.Job)}
		return f, c.holdingOf(f)
	}
	holding := storedfiles.Absent
	for _, f := range c.uploads[need.Key] {
		f.Chunks = storedfiles.UploadChunks(f.Size)
		if c.holdingOf(f) == storedfiles.Complete {
			return f, storedfiles.Complete
		}
		holding = storedfiles.Partial
	}
	return StoredFile{}, holding
}

func (c *Contents) holdingOf(f StoredFile) storedfiles.Holding {
	return storedfiles.HoldingOf(f.Chunks, func(n *clusterpb.ChunkName) bool {
		return c.intact[StoredName(f.Folder, storedfiles.ChunkFile(n))]
	})
}

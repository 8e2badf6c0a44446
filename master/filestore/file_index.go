package filestore

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// fileKind is the prefix of the folders of one kind of file.
type fileKind string

const (
	upload   fileKind = backup.UploadPrefix
	eventLog fileKind = backup.EventLogPrefix
)

func kindOf(folder string) fileKind {
	for _, kind := range []fileKind{upload, eventLog} {
		if strings.HasPrefix(folder, string(kind)) {
			return kind
		}
	}
	return ""
}

// isFileFolder reports whether a folder is that of an upload or an event log, not of a detached job.
func isFileFolder(folder string) bool { return kindOf(folder) != "" }

// fileKey is what a file is looked up by.
type fileKey struct {
	kind        fileKind
	owner, name string
}

// fileRecord describes a stored file. Each transfer has a folder of its own, so that an interrupted one cannot
// damage another. Among records with the same key, the last used counts.
type fileRecord struct {
	Folder string            `json:"-"`
	Owner  string            `json:"owner,omitempty"`
	Name   string            `json:"name"`
	Size   int64             `json:"size"`
	SHA256 string            `json:"sha256"`
	UsedMS int64             `json:"usedMs"`
	Labels map[string]string `json:"labels,omitempty"`
}

func fileRecordOf(r *clusterpb.FileRecord) fileRecord {
	f := r.GetFile()
	return fileRecord{Folder: r.GetFolder(), Owner: r.GetOwner(), Name: f.GetName(), Size: f.GetSize(),
		SHA256: f.GetSha256(), UsedMS: f.GetUsedMs(), Labels: f.GetLabels()}
}

func (r fileRecord) proto() *clusterpb.FileRecord {
	return &clusterpb.FileRecord{Folder: r.Folder, Owner: r.Owner, File: r.file()}
}

func (r fileRecord) file() *clusterpb.StoredFile {
	return &clusterpb.StoredFile{Name: r.Name, Size: r.Size, Sha256: r.SHA256, UsedMs: r.UsedMS, Labels: r.Labels}
}

func (r fileRecord) key() fileKey { return fileKey{kindOf(r.Folder), r.Owner, r.Name} }

// chunks returns the number of its chunks. All but the last have maxChunk bytes.
func (r fileRecord) chunks() uint32 { return uint32((r.Size + maxChunk - 1) / maxChunk) }

func newestFirst(a, b fileRecord) int {
	return cmp.Or(cmp.Compare(b.UsedMS, a.UsedMS), cmp.Compare(b.Folder, a.Folder))
}

// fileIndex has the records on this master's disk.
type fileIndex struct {
	store store

	mu       sync.Mutex
	records  map[string]fileRecord // by folder
	byKey    map[fileKey][]string  // their folders
	charged  charges               // for all records
	changes  changeLog             // of the records that were added or renewed
	arriving map[string]fileRecord // uploads that this master is receiving, by folder
}

func openFileIndex(s store) *fileIndex {
	x := &fileIndex{store: s, records: map[string]fileRecord{}, byKey: map[fileKey][]string{},
		charged: charges{byUploader: map[string]int64{}}, changes: newChangeLog(), arriving: map[string]fileRecord{}}
	for _, folder := range x.folders() {
		r := fileRecord{Folder: folder}
		data, err := os.ReadFile(s.path(folder, backup.FileRecord))
		if err == nil && json.Unmarshal(data, &r) == nil { // otherwise it is copied from another master
			x.insert(r)
		}
	}
	return x
}

// folders returns the folders on the disk, with or without a record.
func (x *fileIndex) folders() (all []string) {
	entries, _ := os.ReadDir(x.store.dir) // it is made for the first file
	for _, e := range entries {
		if isFileFolder(e.Name()) {
			all = append(all, e.Name())
		}
	}
	return all
}

// foldersWithoutRecord returns the folders of the transfers that are in progress or were abandoned.
func (x *fileIndex) foldersWithoutRecord() []string {
	folders := x.folders()
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.DeleteFunc(folders, func(folder string) bool {
		_, known := x.records[folder]
		return known
	})
}

// list returns all records, the newest first.
func (x *fileIndex) list() (all []fileRecord, version string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.SortedFunc(maps.Values(x.records), newestFirst), x.changes.version()
}

// since returns the records that were added or renewed since a version, and the present version.
func (x *fileIndex) since(version string) ([]fileRecord, string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return changedSince(&x.changes, version, x.records), x.changes.version()
}

// find returns the record that counts for a key.
func (x *fileIndex) find(key fileKey) (found fileRecord, ok bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, folder := range x.byKey[key] {
		if r := x.records[folder]; !ok || newestFirst(r, found) < 0 {
			found, ok = r, true
		}
	}
	return found, ok
}

// insert adds a record to the index, or replaces that of its folder. The caller holds mu.
func (x *fileIndex) insert(r fileRecord) {
	x.forget(r.Folder)
	x.records[r.Folder] = r
	x.byKey[r.key()] = append(x.byKey[r.key()], r.Folder)
	x.charged.add(r, r.charge())
}

// forget deletes the record of a folder from the index. The caller holds mu.
func (x *fileIndex) forget(folder string) {
	r, known := x.records[folder]
	if !known {
		return
	}
	delete(x.records, folder)
	x.charged.add(r, -r.charge())
	x.byKey[r.key()] = slices.DeleteFunc(x.byKey[r.key()], func(other string) bool { return other == folder })
	if len(x.byKey[r.key()]) == 0 {
		delete(x.byKey, r.key())
	}
}

// put stores a record, unless a newer one of its folder is there.
func (x *fileIndex) put(r fileRecord) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.write(r)
}

// renew is put for a file that is complete on this disk.
func (x *fileIndex) renew(r fileRecord) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if _, known := x.records[r.Folder]; !known || !x.complete(r) {
		return status.Errorf(codes.NotFound, "master %s does not have the file", x.store.master)
	}
	return x.write(r)
}

func (x *fileIndex) write(r fileRecord) error {
	old, known := x.records[r.Folder]
	switch {
	case !isFileFolder(r.Folder):
		return status.Errorf(codes.InvalidArgument, "invalid directory %.100q", r.Folder)
	case known && old.UsedMS >= r.UsedMS:
		return nil
	case !known:
		if err := x.store.checkSpace(r.Folder); err != nil {
			return err
		}
	}
	data, err := json.Marshal(r)
	if err == nil {
		err = x.store.write(r.Folder, backup.FileRecord, data)
	}
	if err != nil {
		return status.Errorf(codes.Unavailable, "store the record of a file: %v", err)
	}
	x.insert(r)
	x.changes.add(r.Folder)
	return nil
}

// complete reports whether all chunks of a file are on this disk.
func (x *fileIndex) complete(r fileRecord) bool {
	for number := range r.chunks() {
		if !x.store.has(r.Folder, &clusterpb.ChunkName{Number: number}) {
			return false
		}
	}
	return true
}

// remove deletes a file, unless it has been renewed since its record was read. A record with only a folder
// deletes chunks that have no record.
func (x *fileIndex) remove(r fileRecord) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if !isFileFolder(r.Folder) || x.records[r.Folder].UsedMS != r.UsedMS {
		return nil
	}
	x.forget(r.Folder)
	return x.store.remove(r.Folder)
}

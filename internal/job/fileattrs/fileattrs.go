// Package fileattrs defines the record of the modification times and modes that a project's files
// have on the user's host.
//
// The record is a small archive beside the project's. That one depends only on the files' contents,
// so it is not uploaded again after a touch or a fresh checkout. Workers of 0.8.0 unpack the record
// and ignore it. sitecustomize.py in package launch reads it too.
package fileattrs

import (
	"io/fs"
	"time"
)

const (
	// DirPrefix begins the name under which the record's archive is unpacked.
	DirPrefix = ".firesteel-attributes-"
	// FileName is the only file of that archive. It has a Record as JSON.
	FileName = "attributes.json"
)

// Placeholder is the modification time of all entries in a project's archive.
var Placeholder = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)

// Record describes the files of one project archive. Its times are in nanoseconds since the epoch,
// on the clock of the user's host. Later versions can only add keys.
type Record struct {
	// Project is the name of the archive that it describes.
	Project string `json:"project"`
	// AsOf is when a file or its status was last changed. It stands in for the time of the packing,
	// which would give an unchanged project another record.
	AsOf int64 `json:"asOf"`
	// Files has the files and directories by their names in the archive, and the root as ".". It lacks
	// the files that the packing has generated.
	Files map[string]Attributes `json:"files"`
	// Uploads has the script and the files of --files, by UploadKey.
	Uploads map[string]Attributes `json:"uploads,omitempty"`
	// Links are the symbolic links for which the archive has copies.
	Links []string `json:"links,omitempty"`
	// LeftBehind has the files that a client of 0.10.0 has not sent, without asking its user. Delete it when those
	// clients are no longer supported.
	LeftBehind []LeftBehind `json:"leftBehind,omitempty"`
}

// LeftBehind is a group of files that have stayed on the user's host.
type LeftBehind struct {
	// Files has them by their paths in the project.
	Files map[string]struct{} `json:"files"`
}

// Attributes are those of one file or directory.
type Attributes struct {
	Modified int64 `json:"modified"`
	// Mode has the permission bits; 0 on a host without them.
	Mode fs.FileMode `json:"mode,omitempty"`
}

// UploadKey identifies an upload by its file name and the hexadecimal SHA-256 of its content, of which
// it uses 32 digits. A schedule's uploads can be replaced without its record.
func UploadKey(name, digest string) string { return name + "/" + digest[:min(32, len(digest))] }

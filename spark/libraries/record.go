package libraries

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/atomicfile"
)

const (
	recordFile    = ".firesteel-libraries.json"
	recordVersion = 1
)

// Record lists what clusterctl has added to the jars directory of a Spark home.
type Record struct {
	Version int `json:"version"`
	// Sets has the file names of the jars that each installed set needs.
	Sets map[string][]string `json:"sets"`
	// Added are the files that clusterctl may delete. A file is listed before it is created.
	Added []string `json:"added"`
}

// ReadRecord reads the record of a jars directory. It is empty if no set is installed.
func ReadRecord(dir string) (Record, error) {
	r, path := Record{Sets: map[string][]string{}}, filepath.Join(dir, recordFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	} else if err != nil {
		return r, err
	}
	err = json.Unmarshal(text, &r)
	if r.Version > recordVersion {
		return Record{}, fmt.Errorf("%s was written by a newer version of Firesteel: use that version", path)
	}
	notJar := func(file string) bool { return file != filepath.Base(file) || !strings.HasSuffix(file, ".jar") }
	if err != nil || r.Sets == nil || slices.ContainsFunc(r.Added, notJar) {
		return Record{}, fmt.Errorf("corrupt list of library sets: delete %s, and add the sets again", path)
	}
	return r, nil
}

// Write replaces the record of a jars directory, or deletes it if it is empty.
func (r Record) Write(dir string) error {
	path := filepath.Join(dir, recordFile)
	if len(r.Sets) == 0 && len(r.Added) == 0 {
		return os.RemoveAll(path)
	}
	r.Version = recordVersion
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	if err := atomicfile.Write(path, append(text, '\n'), 0o644); err != nil {
		return err
	}
	return os.Chmod(path, 0o644) // workers read it, whatever the administrator's umask
}

// LacksPartOf reports whether a set was added with the same library, but before it gained one of its other jars.
func (r Record) LacksPartOf(set Set) bool {
	isAbsent := func(jar Jar) bool { return !slices.Contains(r.Sets[set.Name], jar.File()) }
	return !isAbsent(set.Jars[0]) && slices.ContainsFunc(set.Jars, isAbsent)
}

// Unused returns the added files that no set needs.
func (r Record) Unused() []string {
	unused := slices.Clone(r.Added)
	for _, files := range r.Sets {
		unused = slices.DeleteFunc(unused, func(file string) bool { return slices.Contains(files, file) })
	}
	return unused
}

package jobdir

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
)

// commitPatterns match the records that a write adds to a table's directory, or changes in it.
var commitPatterns = []string{
	"._SUCCESS.crc",            // Hadoop's committer; a job's own marker named _SUCCESS has no checksum
	"_delta_log/*.json",        // Delta Lake
	"metadata/*.metadata.json", // Iceberg
	"_spark_metadata/[0-9]*",   // the file sink of a streaming query
	"offsets/[0-9]*",           // the checkpoint of a streaming query
	"seg0/*.dat",               // Derby, as in metastore_db
}

// journalSuffixes name the files beside a database of SQLite or DuckDB that have its latest changes.
var journalSuffixes = []string{"-wal", "-journal", ".wal"}

// tables finds the directories to which Spark has committed output, and databases with a new journal.
// Such a table is output as a whole: to add or remove a file that the project has in it would change its rows.
type tables struct {
	dir      Dir
	manifest *manifest
	source   Source
	known    map[string]bool
	formats  map[[2]string]bool // the results of hasFormat
}

func (d Dir) findTables(m *manifest, s Source) tables {
	return tables{dir: d, manifest: m, source: s, known: map[string]bool{}, formats: map[[2]string]bool{}}
}

// contain reports whether a name is in a table that a job has written to.
func (t tables) contain(name string) bool {
	if isCode(name) {
		return false
	}
	return t.containDir(path.Dir(name)) ||
		slices.ContainsFunc(journalSuffixes, func(suffix string) bool { return t.isWritten(name + suffix) })
}

func (t tables) containDir(dir string) bool {
	if dir == "." || dir == "/" {
		return false
	}
	inTable, known := t.known[dir]
	if !known {
		inTable = t.containDir(path.Dir(dir)) || t.hasNewCommit(dir) || t.hasNewData(dir, dir)
		t.known[dir] = inTable
	}
	return inTable
}

// hasNewCommit reports whether a job has written a file of commitPatterns in a directory.
func (t tables) hasNewCommit(dir string) bool {
	if success := path.Join(dir, "_SUCCESS"); t.isOfProject(success) && t.isWritten(success) {
		return true
	}
	for _, pattern := range commitPatterns {
		matches, _ := fs.Glob(os.DirFS(t.dir.file(dir)), pattern) // it fails only for an invalid pattern
		if slices.ContainsFunc(matches, func(match string) bool { return t.isWritten(path.Join(dir, match)) }) {
			return true
		}
	}
	return false
}

// hasNewData reports whether a job has written rows to a directory of a table, or to a partition below it. Some
// writers leave no other record.
func (t tables) hasNewData(table, dir string) bool {
	entries, _ := os.ReadDir(t.dir.file(dir)) // a missing directory has no rows
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		name := path.Join(dir, e.Name())
		if e.IsDir() {
			return strings.Contains(e.Name(), "=") && t.hasNewData(table, name)
		}
		return t.isData(table, name, e) && t.isWritten(name)
	})
}

// isData tells a table's data file from a marker, such as _DONE, done.txt or a.csv.processed. A data file has a
// name that Spark or Arrow gives it, or is in a partition and has the format of the project's files in that table.
func (t tables) isData(table, name string, e fs.DirEntry) bool {
	extension := path.Ext(name)
	marksInput := extension != "" && t.isOfProject(strings.TrimSuffix(name, extension))
	inPartition := path.Dir(name) != table
	hasDataName := strings.HasPrefix(e.Name(), "part-") || inPartition && t.hasFormat(table, extension)
	if !hasDataName || marksInput || isHidden(name) {
		return false
	}
	info, err := e.Info()
	return err == nil && info.Size() > 0
}

// hasFormat reports whether the project has, or had, a file with an extension in the partitions of a table.
func (t tables) hasFormat(table, extension string) bool {
	key := [2]string{table, extension}
	found, known := t.formats[key]
	if known {
		return found
	}
	matches := func(name string, c content) bool {
		rest, inTable := strings.CutPrefix(name, table+"/")
		return inTable && c != directory && path.Ext(name) == extension && strings.Contains(path.Dir(rest), "=") &&
			!isHidden(name)
	}
	for name, entry := range t.manifest.Files {
		found = found || matches(name, entry.Content)
	}
	for name, f := range t.source.files {
		found = found || matches(name, f.content)
	}
	t.formats[key] = found
	return found
}

// isHidden reports whether Spark's readers skip a file.
func isHidden(name string) bool { return strings.ContainsAny(path.Base(name)[:1], "._") }

func (t tables) isOfProject(name string) bool {
	return t.manifest.Files[name].Content != "" || t.source.Has(name)
}

func (t tables) isWritten(name string) bool {
	found, err := t.manifest.Files[name].conditionAt(t.dir.file(name))
	return err == nil && found == written
}

package cleanup

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/worker/disk/workdir"
)

// Tables returns the warehouses and metastores that completed drivers have left in their directories.
// Cleanup never deletes them, because they may be the only copy of a user's tables.
func Tables(records *workdir.Records) ([]string, error) {
	unused, err := records.Unused()
	var all []string
	for _, e := range unused {
		tables, _, _ := splitTables(e) // a directory that cannot be read is not deleted either
		all = append(all, tables...)
	}
	return all, err
}

// splitTables returns the entries of a driver's directory that hold warehouses and metastores, and all the
// others. It returns nothing for an application's directory.
func splitTables(e workdir.Entry) (tables, others []string, err error) {
	if e.Kind != workdir.Driver {
		return nil, nil, nil
	}
	files, err := os.ReadDir(e.Dir)
	for _, f := range files {
		if path := filepath.Join(e.Dir, f.Name()); holdsTables(path, f) {
			tables = append(tables, path)
		} else {
			others = append(others, path)
		}
	}
	return tables, others, err
}

// tableDepth is how many levels below a driver's directory are searched for warehouses and metastores.
const tableDepth = 3

// holdsTables reports whether a directory is or contains a warehouse with content, or a database of Derby, which
// is Spark's embedded metastore. Spark creates an empty warehouse for many applications that save nothing. A
// warehouse of another name is recognized by the output of Spark in its subdirectories.
func holdsTables(path string, f fs.DirEntry) bool { return holdsTablesAt(path, f, 1) }

func holdsTablesAt(path string, f fs.DirEntry, depth int) bool {
	if !f.IsDir() {
		return false
	}
	has := func(name string) bool { _, err := os.Lstat(filepath.Join(path, name)); return err == nil }
	content, err := os.ReadDir(path)
	switch {
	case strings.Contains(strings.ToLower(f.Name()), "warehouse"):
		return err != nil || len(content) > 0
	case f.Name() == "metastore_db", has("service.properties") && (depth == 1 || has("seg0")):
		return true
	case strings.HasSuffix(f.Name(), ".db") && len(content) > 0, depth > 1 && isTable(path, content):
		return true
	case depth == tableDepth, has("metadata/_SUCCESS"): // an ML model, which many archives contain
		return false
	}
	return slices.ContainsFunc(content, func(f fs.DirEntry) bool {
		return holdsTablesAt(filepath.Join(path, f.Name()), f, depth+1)
	})
}

// isTable reports whether a directory has the files of a table. Spark writes no _SUCCESS for Hive's formats or
// with dynamic partition overwrite.
func isTable(path string, content []fs.DirEntry) bool {
	return slices.ContainsFunc(content, func(f fs.DirEntry) bool {
		switch name := f.Name(); {
		case name == "_SUCCESS", name == "_delta_log", name == ".hoodie", strings.HasPrefix(name, "part-"):
			return true
		case name == "metadata" && f.IsDir(): // of Iceberg
			files, _ := os.ReadDir(filepath.Join(path, name))
			return slices.ContainsFunc(files, func(f fs.DirEntry) bool {
				return strings.HasSuffix(f.Name(), ".metadata.json")
			})
		default: // a partition
			return f.IsDir() && strings.Contains(name, "=")
		}
	})
}

// TablesIn returns the directories with warehouses and metastores in the directory of a driver.
func TablesIn(dir string) []string {
	tables, _, _ := splitTables(workdir.Entry{Kind: workdir.Driver, Dir: dir})
	return tables
}

package cleanup

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/worker/workdir"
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

// splitTables returns the warehouses and metastores at the top of a driver's directory, and all its other
// entries. It returns nothing for an application's directory.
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

// holdsTables reports whether a directory is a warehouse with content, or a database of Derby, which is
// Spark's embedded metastore. Spark creates an empty warehouse for many applications that save nothing.
func holdsTables(path string, f fs.DirEntry) bool {
	if !f.IsDir() {
		return false
	}
	if strings.Contains(strings.ToLower(f.Name()), "warehouse") {
		content, err := os.ReadDir(path)
		return err != nil || len(content) > 0
	}
	_, err := os.Lstat(filepath.Join(path, "service.properties"))
	return err == nil || f.Name() == "metastore_db"
}

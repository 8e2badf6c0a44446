package config

import (
	"path/filepath"
	"strings"
	"unicode"

	"github.com/firesteel/firesteel/internal/storage"
)

// storageDir returns the shared storage directory, or "" if there is none.
func (r *reader) storageDir() string {
	dir := r.str("", r.about(storage.Setting,
		"directory that all workers mount, in which users' tables and files outlive their Spark Connect servers"))
	switch {
	case dir == "":
		return ""
	case !filepath.IsAbs(dir):
		r.refuse(storage.Setting, dir, "The value should be the absolute path of a directory that all workers mount. "+
			"For HDFS or S3, see docs/user-guide/storage.md.")
	case strings.ContainsAny(dir, `:%*?[]{}\`) || strings.ContainsFunc(dir, unicode.IsControl):
		r.refuse(storage.Setting, dir, `The path should not contain any of :%*?[]{}\, which are special in Hadoop.`)
	}
	return filepath.Clean(dir)
}

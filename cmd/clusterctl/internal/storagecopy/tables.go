package storagecopy

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"
)

// Each write of a table gives its files new names. A copy over an earlier version would therefore replace nothing,
// and a reader would get the rows of both. This file rejects such a copy.

// successMark is the file with which Spark marks a directory as complete.
const successMark = "_SUCCESS"

// tableFile matches the end of the path of a file that adds rows to a table, or selects them.
var tableFile = regexp.MustCompile(`(^|/)(` + strings.Join([]string{
	`part-[^/]*`,                           // Spark
	`part\.\d+\.[^/]*`,                     // Dask
	`[0-9a-f]{32}-\d+\.parquet`,            // Arrow and pandas
	`(_delta_log|_spark_metadata)/\d[^/]*`, // Delta Lake, and the file sink of a streaming query
	`metadata/[^/]*\.metadata\.json`,       // Iceberg
}, "|") + `)$`)

func isTableFile(f *file) bool { return f.GetRegular() && tableFile.MatchString(f.GetPath()) }

// belongsToParent reports whether a directory is a partition or a log, and so no table of its own.
func belongsToParent(dir string) bool {
	name := path.Base(dir)
	return strings.Contains(name, "=") || name == "_delta_log" || name == "_spark_metadata"
}

// checkReplacement returns an error if a table's destination has rows that the copied entries do not replace.
func (c *Copier) checkReplacement(ctx context.Context, target string, copied map[string]bool) error {
	found, err := c.findTableFile(ctx, target, copied)
	if found == "" {
		return err
	}
	return fmt.Errorf("destination has another version of the table: the source lacks %s, so a reader would get the "+
		"rows of both; remove %s first, or to add rows, copy the new files or partitions by their names",
		c.To.argument(found), c.To.argument(target))
}

// checkOutsideTables returns an error if a table would be copied into another one, as when a copy is repeated.
func (c *Copier) checkOutsideTables(ctx context.Context, source, dest string) error {
	found, err := c.findTableFile(ctx, dest, nil)
	if found == "" {
		return err
	}
	return fmt.Errorf("destination is a table: %s would be copied into %s, whose readers would get its old rows; "+
		"remove it first, or choose another directory", c.From.argument(source), c.To.argument(dest))
}

// findTableFile returns the path of a file of the table in a directory of the destination, or "". It skips the
// entries whose names are in except.
func (c *Copier) findTableFile(ctx context.Context, dir string, except map[string]bool) (string, error) {
	existing, err := c.To.stat(ctx, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil || !existing.GetDirectory() {
		return "", err
	}
	entries, err := c.To.list(ctx, dir)
	if err != nil {
		return "", err
	}
	for _, f := range entries {
		name := path.Base(f.GetPath())
		switch {
		case except[name]:
		case isTableFile(f):
			return path.Join(dir, name), nil
		case f.GetDirectory() && belongsToParent(name):
			if found, err := c.findTableFile(ctx, path.Join(dir, name), nil); found != "" || err != nil {
				return found, err
			}
		}
	}
	return "", nil
}

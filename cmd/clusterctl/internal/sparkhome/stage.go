package sparkhome

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/spark/libraries"
)

// jarTime is the modification time of all added jars. A class data archive requires the times that
// it was built with, so equal homes can share one.
var jarTime = time.Date(2020, time.January, 1, 0, 0, 0, 0, time.UTC)

// missingJars returns the jars of sets that a directory lacks, or has with other content.
func missingJars(dir string, sets []libraries.Set) (missing []libraries.Jar) {
	for _, s := range sets {
		for _, j := range s.Jars {
			if !slices.Contains(missing, j) && copyVerified(io.Discard, filepath.Join(dir, j.File()), j) != nil {
				missing = append(missing, j)
			}
		}
	}
	return missing
}

// stage puts verified copies of jars into an empty directory.
func (h *Home) stage(ctx context.Context, jars []libraries.Jar, dir string) error {
	source := func(j libraries.Jar) (string, error) { return filepath.Join(h.From, j.File()), nil }
	verb := "Copying"
	if h.From == "" && len(jars) > 0 {
		r, err := h.startResolver(ctx, filepath.Join(dir, "ivy"))
		if err != nil {
			return err
		}
		defer r.close()
		source, verb = r.resolve, "Downloading"
	}
	for i, j := range jars {
		h.Progress("[%d/%d] %s %s (%s)", i+1, len(jars), verb, j.Coordinates(), units.Bytes(j.Bytes))
		path, err := source(j)
		if err == nil {
			err = writeJar(filepath.Join(dir, j.File()), path, j)
		}
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("interrupted, and nothing was changed: %w", ctx.Err())
		case h.From != "" && errors.Is(err, fs.ErrNotExist):
			return fmt.Errorf("%s not found in %s: fill the directory with clusterctl libraries download and Spark %s",
				j.File(), h.From, h.Jars.Version)
		case err != nil:
			return err
		}
	}
	return nil
}

func writeJar(path, source string, j libraries.Jar) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	err = copyVerified(f, source, j)
	return errors.Join(err, f.Chmod(0o644), f.Sync(), f.Close(), os.Chtimes(path, jarTime, jarTime))
}

// copyVerified copies a file, and returns an error unless it has the jar's checksum.
func copyVerified(to io.Writer, path string, j libraries.Jar) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, j.Bytes+1))
	if err != nil {
		return err
	}
	if err := j.Verify(content); err != nil {
		return err
	}
	_, err = to.Write(content)
	return err
}

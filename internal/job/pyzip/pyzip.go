// Package pyzip packs a directory of Python code as a zip file that Python can import from.
package pyzip

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/toolfiles"
)

// maxFiles makes a directory of data, or a cycle of links, fail quickly.
const maxFiles = 20_000

// Write writes the zip file of a directory. A package, which has an __init__.py, keeps its name, and the contents of
// any other directory are at the top. Hidden files, __pycache__ and virtual environments are left out, and it fails
// if the code names a hidden one. The same contents give the same bytes.
func Write(file, dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	w := &writer{Writer: zip.NewWriter(f), hidden: newHiddenFiles()}
	prefix := ""
	if exists(filepath.Join(dir, "__init__.py")) {
		prefix = filepath.Base(dir) + "/"
	}
	if err = w.addDir(dir, prefix); err == nil && !w.hasCode {
		err = errors.New("no Python file found in the directory; list wheels by their names, such as 'dist/*.whl'")
	}
	return errors.Join(err, w.hidden.check(), w.Close(), f.Close())
}

type writer struct {
	*zip.Writer
	entries int
	hasCode bool
	hidden  hiddenFiles
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func (w *writer) create(name string) (io.Writer, error) {
	if w.entries++; w.entries > maxFiles {
		return nil, fmt.Errorf("too many files: a directory of Python code can have %d", maxFiles)
	}
	return w.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate,
		Modified: time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)})
}

// addDir also adds an entry for the directory itself, without which Python finds no namespace package.
func (w *writer) addDir(dir, prefix string) error {
	entries, err := os.ReadDir(dir)
	if err == nil && prefix != "" {
		_, err = w.create(prefix)
	}
	for _, entry := range entries {
		name, path := entry.Name(), filepath.Join(dir, entry.Name())
		if err != nil || toolfiles.IsOfPython(path) {
			continue
		}
		if strings.HasPrefix(name, ".") {
			w.hidden.skip(path)
			continue
		}
		var info fs.FileInfo
		if info, err = os.Stat(path); err == nil && info.IsDir() {
			err = w.addDir(path, prefix+name+"/")
		} else if err == nil && info.Mode().IsRegular() {
			err = w.addFile(path, prefix+name)
		}
	}
	return err
}

func (w *writer) addFile(path, name string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	w.hasCode = w.hasCode || strings.HasSuffix(name, ".py") || strings.HasSuffix(name, ".pyc")
	to, err := w.create(strings.ToValidUTF8(name, "_"))
	if err != nil {
		return err
	}
	var source bytes.Buffer
	if strings.HasSuffix(name, ".py") {
		to = io.MultiWriter(to, &source)
	}
	_, err = io.Copy(to, f)
	w.hidden.scan(source.Bytes())
	return err
}

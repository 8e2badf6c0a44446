package project

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/internal/job/fileattrs"
)

// writeAttributes writes the archive with the attributes of a project's files. It returns its path,
// followed by # and the name under which it must be unpacked.
func (p *project) writeAttributes(projectName string, files *fileList) (string, error) {
	record, err := p.readAttributes(files)
	if err != nil {
		return "", err
	}
	record.Project = projectName
	encoded, err := json.Marshal(record)
	if err != nil {
		return "", err
	}
	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	archive := tar.NewWriter(compressed)
	errHeader := archive.WriteHeader(&tar.Header{Name: fileattrs.FileName, Size: int64(len(encoded)), Mode: 0o600,
		ModTime: fileattrs.Placeholder})
	_, err = archive.Write(encoded)
	if err := cmp.Or(errHeader, err, archive.Close(), compressed.Close()); err != nil {
		return "", err
	}
	digest := fmt.Sprintf("%.8x", sha256.Sum256(encoded))
	// Scripts find the project's archive in the directory of project pack as *.tar.gz.
	path := filepath.Join(p.To, "file-times-"+digest+".tgz")
	return path + "#" + fileattrs.DirPrefix + digest, os.WriteFile(path, out.Bytes(), 0o600)
}

func (p *project) readAttributes(files *fileList) (fileattrs.Record, error) {
	record := fileattrs.Record{Files: map[string]fileattrs.Attributes{}, Uploads: map[string]fileattrs.Attributes{}}
	read := func(path string, into map[string]fileattrs.Attributes, key string) error {
		attributes, changed, err := statAttributes(path)
		into[key], record.AsOf = attributes, max(record.AsOf, changed)
		return err
	}
	if p.hasFiles {
		if err := read(p.root, record.Files, "."); err != nil {
			return record, err
		}
	}
	for _, f := range files.files {
		if p.isBuildOutput(f.path) {
			continue
		}
		if err := read(f.path, record.Files, f.name); err != nil {
			return record, err
		}
		if inTree := filepath.Join(p.root, f.name); inTree != f.path && isLink(inTree) {
			record.Links = append(record.Links, f.name)
		}
	}
	for _, path := range append([]string{p.Script}, p.Uploads...) {
		if path == "" || isDir(path) {
			continue
		}
		digest, err := digestOfFile(path)
		key := fileattrs.UploadKey(filepath.Base(path), digest)
		if err := cmp.Or(err, read(path, record.Uploads, key)); err != nil {
			return record, err
		}
	}
	return record, nil
}

// isBuildOutput reports whether a file is the result of a build, whose time differs with each packing.
func (p *project) isBuildOutput(path string) bool {
	cache := os.Getenv(cacheVariable)
	isCached := cache != "" && below(cache, path) != ""
	return below(p.scratch, path) != "" || isCached
}

func isLink(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode().Type() == fs.ModeSymlink
}

func digestOfFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	digest := sha256.New()
	_, err = io.Copy(digest, f)
	return fmt.Sprintf("%x", digest.Sum(nil)), err
}

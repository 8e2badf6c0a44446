package launch

import (
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// uploadsDir is the subdirectory of a driver's directory with its uploaded files. Each is below a part of its
// digest, since names may repeat.
const uploadsDir = ".uploads"

// localizeUploads downloads the files that only the worker can fetch, and gives the driver their local URLs.
// Spark then serves them to the executors, as it does with any file of a driver.
func localizeUploads(p *preparation) (err error) {
	for _, key := range driverspec.FileLists {
		given := p.command.Get(key)
		files := strings.Split(given, ",")
		for i, file := range files {
			if files[i], err = p.localize(file, key); err != nil {
				return err
			}
		}
		if local := strings.Join(files, ","); local != given {
			p.command.Replace(key, local)
		}
	}
	return nil
}

// localize returns the file: URL of an upload in the list with a key; see localizeRemote for other resources. An
// upload in spark.files also appears in the driver's working directory, as on YARN.
func (p *preparation) localize(resource, key string) (string, error) {
	if !driverspec.IsUpload(resource) {
		return p.localizeRemote(resource, key)
	}
	upload, err := driverspec.ParseUpload(resource)
	if err != nil {
		return "", err
	}
	path := p.userJar
	if resource != p.driver.spec.Resource {
		own := filepath.Join(p.dir, uploadsDir, upload.SHA256[:16])
		if err := os.MkdirAll(own, 0o700); err != nil {
			return "", err
		}
		if path, err = p.fetch(resource, own); err != nil {
			return "", err
		}
	}
	isLog := strings.HasPrefix(upload.Name, "stdout") || strings.HasPrefix(upload.Name, "stderr")
	if key == appconf.FilesKey && !isLog {
		if err := os.Symlink(path, filepath.Join(p.dir, upload.Name)); err != nil && !errors.Is(err, fs.ErrExist) {
			return "", err
		}
	}
	return driverspec.ListItem(url.URL{Scheme: "file", Path: path, Fragment: upload.Fragment, OmitHost: true}), nil
}

func removeUploads(p *preparation) error { return os.RemoveAll(filepath.Join(p.dir, uploadsDir)) }

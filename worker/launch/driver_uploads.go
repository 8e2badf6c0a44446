package launch

import (
	"context"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/driverspec"
	"github.com/firesteel/firesteel/worker/fetch"
)

// uploadsDir is the subdirectory of a driver's directory with its uploaded files. Each is below a part of its
// digest, since names may repeat.
const uploadsDir = ".uploads"

// localizeUploads downloads the uploaded files of a driver into its directory, and returns its spec with their
// local URLs. Spark then serves them to the executors, as it does with any file of a driver.
func (r *driverRun) localizeUploads(dir string) (DriverSpec, error) {
	spec := r.spec
	l := localizer{ctx: fetch.WithRun(r.ctx, spec.RunID), cfg: r.cfg, dir: dir, paths: map[string]string{}}
	if driverspec.IsUpload(spec.Resource) { // in the usual place, where Fetch finds it again
		path, err := r.cfg.Fetch(l.ctx, spec.Resource, dir, nil)
		if err != nil {
			return spec, err
		}
		l.paths[spec.Resource], spec.Resource = path, path
	}
	properties := sparkProperties(spec.Command.JavaOpts)
	for _, key := range driverspec.FileLists {
		files := strings.Split(properties[key], ",")
		if !slices.ContainsFunc(files, driverspec.IsUpload) {
			continue
		}
		for i, file := range files {
			var err error
			if files[i], err = l.localize(file, key == "spark.files"); err != nil {
				return spec, err
			}
		}
		// A script has its properties a second time, as arguments of spark-submit.
		before, after := key+"="+properties[key], key+"="+strings.Join(files, ",")
		spec.Command.JavaOpts = replaceAll(spec.Command.JavaOpts, "-D"+before, "-D"+after)
		spec.Command.Arguments = replaceAll(spec.Command.Arguments, before, after)
	}
	return spec, nil
}

type localizer struct {
	ctx   context.Context
	cfg   *DriversConfig
	dir   string
	paths map[string]string // of the files that are there, by URL
}

// localize returns the file: URL of an upload, and any other resource as it is. With link, the file also appears
// in the driver's working directory, as on YARN.
func (l localizer) localize(resource string, link bool) (string, error) {
	if !driverspec.IsUpload(resource) {
		return resource, nil
	}
	upload, err := driverspec.ParseUpload(resource)
	if err != nil {
		return "", err
	}
	path, ok := l.paths[resource]
	if !ok {
		own := filepath.Join(l.dir, uploadsDir, upload.SHA256[:16])
		if err := os.MkdirAll(own, 0o700); err != nil {
			return "", err
		}
		if path, err = l.cfg.Fetch(l.ctx, resource, own, nil); err != nil {
			return "", err
		}
	}
	isLog := strings.HasPrefix(upload.Name, "stdout") || strings.HasPrefix(upload.Name, "stderr")
	if link && !isLog {
		if err := os.Symlink(path, filepath.Join(l.dir, upload.Name)); err != nil && !errors.Is(err, fs.ErrExist) {
			return "", err
		}
	}
	return driverspec.ListItem(url.URL{Scheme: "file", Path: path, Fragment: upload.Fragment, OmitHost: true}), nil
}

// replaceAll returns a copy of a list with one element replaced.
func replaceAll(list []string, before, after string) []string {
	list = slices.Clone(list)
	for i, element := range list {
		if element == before {
			list[i] = after
		}
	}
	return list
}

// removeUploads deletes the copies of uploaded files when a run has ended.
func (r *driverRun) removeUploads() {
	if r.spec.validate() != nil {
		return
	}
	if err := os.RemoveAll(filepath.Join(r.cfg.WorkDir, r.spec.RunID, uploadsDir)); err != nil {
		r.log.Warn("uploaded files not removed", "error", err)
	}
}

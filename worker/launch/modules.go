package launch

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/pyzip"
	"github.com/firesteel/firesteel/lib/redact"
)

// packModules gives the wheels and directories in --py-files the form that Spark imports from: a zip file.
func packModules(p *preparation) error {
	var items []string
	changed := false
	for i, item := range config.SplitList(p.command.Get(appconf.SubmitPyFilesKey)) {
		zip, err := p.zipOf(item, filepath.Join(p.dir, uploadsDir, "py"+strconv.Itoa(i)))
		if err != nil {
			return fmt.Errorf("cannot use %s of --py-files: %w", redact.URL(item), err)
		}
		// A classic application may look for its wheel with SparkFiles. Spark Connect rejects one.
		if zip == "" || strings.HasSuffix(item, ".whl") && p.kind != connectClient {
			items = append(items, item)
		}
		if zip != "" {
			items = append(items, driverspec.ListItem(url.URL{Scheme: "file", Path: zip, OmitHost: true}))
			changed = true
		}
	}
	if changed {
		p.command.Replace(appconf.SubmitPyFilesKey, strings.Join(items, ","))
	}
	return nil
}

// zipOf makes a zip file in dir for a wheel or a directory. It returns "" for any other resource, and for one that
// Spark puts on the path of every worker as it is.
func (p *preparation) zipOf(resource, dir string) (zip string, err error) {
	u, invalid := url.Parse(resource)
	if invalid != nil || u.Scheme == "local" && p.kind != connectClient {
		return "", nil //nolint:nilerr // Spark reports it
	}
	path, isLocal := u.Path, u.Scheme == "" || u.Scheme == "file" || u.Scheme == "local"
	info, missing := os.Stat(path)
	isDir := isLocal && missing == nil && info.IsDir()
	if !isDir && (!strings.HasSuffix(path, ".whl") || isLocal && missing != nil) {
		return "", nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	zip = filepath.Join(dir, filepath.Base(path)+"-"+filepath.Base(dir)+".zip") // Spark rejects two files of one name
	if isDir {
		return zip, pyzip.Write(zip, path)
	}
	if !isLocal {
		if path, err = p.fetch(resource, dir); err != nil {
			return "", err
		}
	}
	if err := os.Symlink(path, zip); err != nil && !errors.Is(err, fs.ErrExist) {
		return "", err
	}
	if strings.HasSuffix(path, "-any.whl") {
		return zip, nil
	}
	return zip, p.tell("Python cannot import compiled modules from " + filepath.Base(path) + " in --py-files. If it " +
		"has any, list it in --requirements instead.")
}

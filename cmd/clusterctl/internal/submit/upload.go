package submit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client/filestore"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/pyzip"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// localFile is a file on this host that a request refers to, or a directory of Python code.
type localFile struct {
	path, fragment string
	isDir          bool
}

func (f localFile) name() string {
	if !f.isDir {
		return filepath.Base(f.path)
	}
	dir, _ := filepath.Abs(f.path) // it has been read
	return filepath.Base(dir) + ".zip"
}

// Uploads are the local files of a request.
type Uploads struct {
	request *clusterpb.SubmitDriverRequest
	files   map[string][]localFile // by the URL in the request, which may be a pattern
}

// FindUploads returns the local files of a request, after checking that all of them can be read.
func FindUploads(r *clusterpb.SubmitDriverRequest) (*Uploads, error) { return find(r, localFiles) }

// FindPaths is FindUploads for a request from a file. Paths are local and relative to dir, and URLs are not.
func FindPaths(r *clusterpb.SubmitDriverRequest, dir string) (*Uploads, error) {
	return find(r, func(resource string) ([]localFile, error) {
		if driverspec.IsURL(resource) {
			return nil, nil
		}
		if !filepath.IsAbs(resource) && !strings.HasPrefix(resource, "/") {
			resource = filepath.Join(dir, resource)
		}
		return localFiles("file:" + resource)
	})
}

func find(r *clusterpb.SubmitDriverRequest, filesOf func(resource string) ([]localFile, error)) (*Uploads, error) {
	u := &Uploads{request: r, files: map[string][]localFile{}}
	urls := []string{r.GetAppResource()}
	for _, key := range driverspec.FileLists {
		urls = append(urls, u.list(key)...)
	}
	count := 0
	for _, resource := range urls {
		if _, known := u.files[resource]; known {
			continue
		}
		files, err := filesOf(resource)
		if err != nil {
			return nil, err
		}
		isModule := slices.Contains(u.list(appconf.SubmitPyFilesKey), resource)
		if i := slices.IndexFunc(files, func(f localFile) bool { return f.isDir }); i >= 0 && !isModule {
			return nil, fmt.Errorf("%s is a directory: use --py-files for Python code, or pack it as an archive for "+
				"--archives", files[i].path)
		}
		if count += len(files); count > driverspec.MaxUploads {
			return nil, driverspec.ErrTooManyUploads
		}
		u.files[resource] = files
	}
	if n := len(u.files[r.GetAppResource()]); n > 1 {
		return nil, fmt.Errorf("the application %s matches %d files", r.GetAppResource(), n)
	}
	return u, nil
}

// list returns the URLs in a property. The application's own jar is last in spark.jars, and may contain commas.
func (u *Uploads) list(key string) []string {
	list, resource := u.request.GetProperties()[key], u.request.GetAppResource()
	if others, ok := strings.CutSuffix(","+list, ","+resource); ok {
		return append(config.SplitList(others), resource)
	}
	return config.SplitList(list)
}

// localFiles returns the files that a file: URL matches, and none for other URLs.
func localFiles(resource string) (files []localFile, err error) {
	scheme, rest, _ := strings.Cut(resource, ":")
	if !strings.EqualFold(scheme, "file") {
		return nil, nil
	}
	path, fragment, _ := strings.Cut(rest, "#")
	paths := []string{localPath(path)}
	if _, err := os.Stat(paths[0]); isMissing(paths[0], err) {
		if unescaped, err := url.PathUnescape(paths[0]); err == nil {
			paths[0] = unescaped
		}
		if matches, _ := filepath.Glob(paths[0]); len(matches) > 0 { // a malformed pattern is a missing file
			paths = matches
		}
	}
	for _, path := range paths {
		isDir, err := checkLocal(path)
		if err != nil {
			return nil, err
		}
		files = append(files, localFile{path: path, fragment: fragment, isDir: isDir})
	}
	return files, nil
}

// isMissing reports whether os.Stat has found no file. Windows rejects a name with a wildcard as invalid.
func isMissing(path string, err error) bool {
	return errors.Is(err, fs.ErrNotExist) || onWindows && err != nil && strings.ContainsAny(path, "*?")
}

func checkLocal(path string) (isDir bool, err error) {
	info, err := os.Stat(path)
	switch {
	case isMissing(path, err):
		return false, fmt.Errorf("%s: no such file on this host; for a file that is on every worker, write local:%[1]s",
			path)
	case err != nil:
		return false, err
	case !info.IsDir() && !info.Mode().IsRegular():
		return false, fmt.Errorf("%s is not a regular file", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	name := localFile{path: path, isDir: info.IsDir()}.name()
	return info.IsDir(), errors.Join(f.Close(), driverspec.CheckUploadName(name))
}

// Send uploads the files, and makes the request refer to the uploads. It reports its progress to w.
func (u *Uploads) Send(ctx context.Context, store filestore.Client, w io.Writer) error {
	digests := map[string]string{} // by path
	zips := map[string]string{}    // digests by name
	replace := func(urls ...string) (string, error) {
		var out []string
		for _, resource := range urls {
			if len(u.files[resource]) == 0 {
				out = append(out, resource)
			}
			for _, f := range u.files[resource] {
				if digests[f.path] == "" {
					digest, err := send(ctx, store, f, w)
					if err != nil {
						return "", err
					}
					digests[f.path] = digest
				}
				name := f.name()
				if other, taken := zips[name]; f.isDir && taken && other != digests[f.path] { // such as a/src and b/src
					name = digests[f.path][:8] + "-" + name
				}
				zips[name] = digests[f.path]
				out = append(out, driverspec.Upload{SHA256: digests[f.path], Name: name, Fragment: f.fragment}.URL())
			}
		}
		return strings.Join(out, ","), nil
	}
	resource, err := replace(u.request.GetAppResource())
	for _, key := range driverspec.FileLists {
		if list := u.list(key); err == nil && len(list) > 0 {
			if strings.HasPrefix(u.request.GetProperties()[key], ",") { // see driverspec.AddToList
				list = slices.Insert(list, 0, "")
			}
			u.request.Properties[key], err = replace(list...)
		}
	}
	u.request.AppResource = resource
	return err
}

func send(ctx context.Context, store filestore.Client, local localFile, w io.Writer) (digest string, err error) {
	path := local.path
	if local.isDir {
		temporary, err := os.MkdirTemp("", "firesteel-")
		if err != nil {
			return "", err
		}
		defer os.RemoveAll(temporary)
		path = filepath.Join(temporary, local.name())
		if err := pyzip.Write(path, local.path); err != nil {
			return "", fmt.Errorf("pack %s: %w", local.path, err)
		}
	}
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	m := newMeter(w, output.Printable(filepath.Base(path)), info.Size())
	digest, err = store.Upload(ctx, f, info.Size(), m.update)
	m.finish(err)
	return digest, err
}

package submit

import (
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const onWindows = runtime.GOOS == "windows"

var (
	// drivePath matches the path of a file: URL that is on a Windows drive. The group starts at the letter.
	drivePath = regexp.MustCompile(`^/*([A-Za-z]:/.*)`)
	// driveRelative matches what remains of C:\dir\file after a properties file has consumed the backslashes.
	driveRelative = regexp.MustCompile(`^[A-Za-z]:[^/\\]`)
)

// absolute returns the path of the file: URL for a file name.
func absolute(name string) (string, error) {
	if onWindows {
		return windowsURLPath(name, filepath.Abs)
	}
	return filepath.Abs(name)
}

// windowsURLPath is absolute for Windows. A path that starts with one slash gets no drive, because it may be
// a path on the workers.
func windowsURLPath(name string, abs func(string) (string, error)) (string, error) {
	switch {
	case driveRelative.MatchString(name):
		return "", fmt.Errorf("invalid path %s: a separator must follow the drive; in a properties file, write "+
			"C:/dir/file, because a backslash is an escape character there", name)
	case strings.HasPrefix(name, "/") && !strings.HasPrefix(name, "//"):
		return path.Clean(name), nil
	}
	name, err := abs(name)
	if name = strings.ReplaceAll(name, `\`, "/"); drivePath.MatchString(name) {
		name = "/" + name
	}
	return name, err
}

// localPath returns the file name for what follows the scheme of a file: URL.
func localPath(urlPath string) string {
	if onWindows {
		return filepath.Clean(windowsPath(urlPath))
	}
	return filepath.Clean(strings.TrimPrefix(urlPath, "//localhost"))
}

// windowsPath is localPath for Windows, with slashes as separators. It accepts the forms of RFC 8089.
func windowsPath(urlPath string) string {
	name := strings.ReplaceAll(urlPath, `\`, "/")
	if rest, ok := strings.CutPrefix(name, "//localhost/"); ok {
		name = "/" + rest
	}
	if match := drivePath.FindStringSubmatch(name); match != nil {
		return match[1]
	}
	rest := strings.TrimLeft(name, "/")
	switch slashes := len(name) - len(rest); {
	case slashes == 3: // an empty host
		return "/" + rest
	case slashes >= 2:
		return "//" + rest
	}
	return name
}

// CheckWorkerPaths returns an error if a request refers to a Windows drive or share, which no worker has.
func CheckWorkerPaths(r *clusterpb.SubmitDriverRequest) error {
	if !onWindows {
		return nil
	}
	for _, resource := range resourcesOf(r) {
		scheme, rest, _ := strings.Cut(resource, ":")
		if name := windowsPath(rest); strings.EqualFold(scheme, "file") && filepath.VolumeName(name) != "" {
			return fmt.Errorf("workers cannot read %s: add --upload-local", filepath.Clean(name))
		}
	}
	return nil
}

// LocalPaths returns the files of a request that exist on this host.
func LocalPaths(r *clusterpb.SubmitDriverRequest) (paths []string) {
	for _, resource := range resourcesOf(r) {
		files, _ := localFiles(resource) // a missing file may exist on the workers
		for _, file := range files {
			paths = append(paths, file.path)
		}
	}
	return paths
}

func resourcesOf(r *clusterpb.SubmitDriverRequest) []string {
	urls := []string{r.GetAppResource()}
	for _, key := range driverspec.FileLists {
		urls = append(urls, config.SplitList(r.GetProperties()[key])...)
	}
	return urls
}

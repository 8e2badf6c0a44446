package driverspec

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

const (
	// UploadScheme is the scheme of files in the masters' file store: upload://SHA256/NAME.
	UploadScheme = "upload"
	// MaxUploads is the number of uploaded files that one driver can have. Their paths are passed as one
	// argument of a process, which Linux limits to 128 KiB.
	MaxUploads = 500
	// maxFileName is the longest file name on Linux, in bytes.
	maxFileName = 255
)

// FileLists are the Spark properties whose comma-separated files can be uploads.
var FileLists = []string{appconf.JarsKey, appconf.FilesKey, appconf.ArchivesKey, appconf.SubmitPyFilesKey}

// ErrUpload is returned for a malformed reference to an uploaded file.
var ErrUpload = errors.New("invalid upload")

// Upload refers to a file in the masters' file store.
type Upload struct {
	SHA256   string // in hexadecimal
	Name     string // of the file on the worker
	Fragment string // such as the directory into which an archive is unpacked; may be empty
}

// URL returns the reference as a URL, which can be part of a comma-separated list.
func (u Upload) URL() string {
	return ListItem(url.URL{Scheme: UploadScheme, Host: u.SHA256, Path: "/" + u.Name, Fragment: u.Fragment})
}

// ListItem returns a URL with its commas escaped.
func ListItem(u url.URL) string { return strings.ReplaceAll(u.String(), ",", "%2C") }

// IsUpload reports whether a resource has the scheme of uploads.
func IsUpload(resource string) bool {
	scheme, _, ok := strings.Cut(strings.TrimSpace(resource), ":")
	return ok && strings.EqualFold(scheme, UploadScheme)
}

var sha256Hex = regexp.MustCompile(`^[0-9a-f]{64}$`)

// ParseUpload is the inverse of Upload.URL.
func ParseUpload(resource string) (Upload, error) {
	u, err := url.Parse(strings.TrimSpace(resource))
	if err != nil || u.Scheme != UploadScheme || !sha256Hex.MatchString(u.Host) || u.User != nil || u.RawQuery != "" {
		return Upload{}, fmt.Errorf("%w URL %.200q: use upload://SHA256/NAME", ErrUpload, resource)
	}
	name := strings.TrimPrefix(u.Path, "/")
	return Upload{SHA256: u.Host, Name: name, Fragment: u.Fragment}, CheckUploadName(name)
}

// CheckUploadName returns an error unless name can be that of an uploaded file.
func CheckUploadName(name string) error {
	if name == "" || name == "." || name == ".." || len(name) > maxFileName || strings.Contains(name, "/") ||
		!utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return fmt.Errorf("%w name %.300q: use a file name of at most %d bytes, without slashes or control "+
			"characters", ErrUpload, name, maxFileName)
	}
	return nil
}

// UploadDigests returns the sorted digests of the uploads among a driver's resource and its FileLists.
func UploadDigests(resource string, property func(key string) string) (digests []string, err error) {
	files := []string{resource}
	for _, key := range FileLists {
		files = append(files, strings.Split(property(key), ",")...)
	}
	seen := map[string]bool{}
	for _, file := range files {
		if !IsUpload(file) {
			continue
		}
		u, err := ParseUpload(file)
		if err != nil {
			return nil, err
		}
		if seen[file] = true; len(seen) > MaxUploads {
			return nil, ErrTooManyUploads
		}
		digests = append(digests, u.SHA256)
	}
	slices.Sort(digests)
	return slices.Compact(digests), nil
}

// ErrTooManyUploads is returned for a driver with more than MaxUploads files.
var ErrTooManyUploads = fmt.Errorf("too many uploaded files: the limit is %d per driver; put them into an archive",
	MaxUploads)

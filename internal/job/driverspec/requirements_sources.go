package driverspec

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/lib/units"
)

// SourcesValue is the name of the secret value (see RequirementsSecretKey) with a project's
// Sources. They are secret because a URL can contain a token.
const SourcesValue = "LOCKED_SOURCES"

// Sources has the part of a project's lock that a requirements file cannot express. The hashes in
// the requirements alone determine what is installed, so a worker of version 0.7, which ignores
// the sources, either installs the same files or fails.
type Sources struct {
	// Python is the minor version for which the files were selected.
	Python string `json:"python"`
	// Files has the files that are not on PyPI, by the values of their --hash options.
	Files  map[string]LockedFile `json:"files,omitempty"`
	Logins []Login               `json:"logins,omitempty"`
	// BuildIndexes serve the build dependencies of source distributions, which a lock does not list.
	BuildIndexes []BuildIndex `json:"buildIndexes,omitempty"`
}

// BuildIndex is an option of a requirements file, such as --extra-index-url, with a URL that has no credentials.
type BuildIndex struct {
	Option string `json:"option"`
	URL    string `json:"url"`
}

// LockedFile is the location of a wheel or a source distribution.
type LockedFile struct {
	URL string `json:"url"`
	// Unhashed is set if the lock has no hash. The requirement then has the hash of the URL, which
	// no file of another index matches.
	Unhashed bool `json:"unhashed,omitempty"`
}

// Login has the credentials for the host of a package index.
type Login struct {
	// URL is written as in the project, so it may have credentials and references to variables.
	URL string `json:"url"`
	// Variables is the prefix of the values PREFIX_USERNAME and PREFIX_PASSWORD; may be empty.
	Variables string `json:"variables,omitempty"`
}

// Encode returns the sources as compressed JSON in base64.
func (s Sources) Encode() (string, error) {
	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	if err := cmp.Or(json.NewEncoder(compressed).Encode(s), compressed.Close()); err != nil {
		return "", err
	}
	text := base64.StdEncoding.EncodeToString(out.Bytes())
	if len(text) > MaxRequirements {
		return "", fmt.Errorf("%w: the URLs of %d locked files exceed %s; remove dependencies", ErrRequirements,
			len(s.Files), units.Bytes(MaxRequirements))
	}
	return text, nil
}

// DecodeSources is the inverse of Sources.Encode.
func DecodeSources(text string) (s Sources, err error) {
	plain, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(text)))
	if err == nil {
		err = json.NewDecoder(io.LimitReader(plain, MaxIncludedRequirements)).Decode(&s)
	}
	if err != nil {
		return s, fmt.Errorf("%w: corrupt %s; submit the project again: %w", ErrRequirements, SourcesValue, err)
	}
	return s, nil
}

// UserFor returns the credentials for a file, or nil. Among the logins with its scheme, host and
// port, it selects the one whose path has the most in common with the file's.
func (s Sources) UserFor(file *url.URL, values map[string]string) (user *url.Userinfo) {
	longest := -1
	for _, login := range s.Logins {
		index, err := url.Parse(ExpandReferences(login.URL, func(name string) string { return values[name] }))
		if err != nil || index.Scheme != file.Scheme || index.Host != file.Host {
			continue
		}
		if login.Variables != "" {
			index.User = url.UserPassword(values[login.Variables+"_USERNAME"], values[login.Variables+"_PASSWORD"])
		}
		common := 0
		for common < min(len(index.Path), len(file.Path)) && index.Path[common] == file.Path[common] {
			common++
		}
		if index.User != nil && common > longest {
			user, longest = index.User, common
		}
	}
	return user
}

// ExpandReferences replaces each ${NAME} in a text that no installer expands again.
func ExpandReferences(text string, getenv func(name string) string) string {
	return reference.ReplaceAllStringFunc(text, func(found string) string { return getenv(referenceName(found)) })
}

// References returns the NAME of each ${NAME} in a text.
func References(text string) (names []string) {
	for _, found := range reference.FindAllString(text, -1) {
		names = append(names, referenceName(found))
	}
	return names
}

var indexURLOption = regexp.MustCompile(`^(?:-.*\s)?(?:-i|--index-url)[\s=]*(\S+)`)

// IndexURL returns the value of the last --index-url among the lines of a requirements file, or "".
// Unlike pip, uv ranks it below the host's configuration, unless it is also in UV_DEFAULT_INDEX.
func IndexURL(lines []string) (index string) {
	for _, line := range lines {
		if m := indexURLOption.FindStringSubmatch(line); m != nil {
			index = unquoted(m[1])
		}
	}
	return index
}

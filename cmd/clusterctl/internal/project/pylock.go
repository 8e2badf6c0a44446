package project

import (
	"fmt"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/textfile"
)

// pylock is a lock in the standard format (PEP 751), which uv writes for every kind of project.
type pylock struct {
	LockVersion    string   `toml:"lock-version"`
	CreatedBy      string   `toml:"created-by"`
	RequiresPython string   `toml:"requires-python,omitempty"`
	Environments   []string `toml:"environments,omitempty"`
	DefaultGroups  []string `toml:"default-groups,omitempty"`
	Packages       packages `toml:"packages"`
}

type lockedPackage struct {
	Name      string           `toml:"name"`
	Version   string           `toml:"version,omitempty"`
	Marker    string           `toml:"marker,omitempty"`
	Index     string           `toml:"index,omitempty"`
	VCS       *lockedCommit    `toml:"vcs"`
	Directory *lockedDirectory `toml:"directory"`
	Archive   *lockedFile      `toml:"archive"`
	Sdist     *lockedFile      `toml:"sdist"`
	Wheels    []*lockedFile    `toml:"wheels"`
}

type lockedCommit struct {
	Type         string `toml:"type"`
	URL          string `toml:"url"`
	Revision     string `toml:"requested-revision,omitempty"`
	Commit       string `toml:"commit-id"`
	Subdirectory string `toml:"subdirectory,omitempty"`
}

type lockedDirectory struct {
	Path, Subdirectory string
	Editable           bool
}

// lockedFile always has a URL after readLock. If it is on this host, it also has an absolute path.
type lockedFile struct {
	URL, Path, Subdirectory string
	Hashes                  map[string]string
}

type packages []lockedPackage

// find returns the first package with a normalized name, or nil.
func (all packages) find(name string) *lockedPackage {
	if i := slices.IndexFunc(all, func(p lockedPackage) bool { return p.Name == name }); i >= 0 {
		return &all[i]
	}
	return nil
}

func (p lockedPackage) files() []*lockedFile {
	all := append(slices.Clone(p.Wheels), p.Sdist, p.Archive)
	return slices.DeleteFunc(all, func(f *lockedFile) bool { return f == nil })
}

func (p lockedPackage) isFromIndex() bool {
	return p.VCS == nil && p.Directory == nil && p.Archive == nil
}

// hasOtherFiles reports whether both packages have SHA-256 hashes, but none in common.
func (p lockedPackage) hasOtherFiles(other lockedPackage) bool {
	compared := false
	for _, ours := range p.files() {
		for _, theirs := range other.files() {
			a, b := ours.Hashes["sha256"], theirs.Hashes["sha256"]
			if a == "" || b == "" {
				continue
			}
			if a == b {
				return false
			}
			compared = true
		}
	}
	return compared
}

// host returns the host of the package's first file, or "".
func (p lockedPackage) host() string {
	for _, f := range p.files() {
		if u, err := url.Parse(f.URL); err == nil {
			return u.Host
		}
	}
	return ""
}

// revision returns the commit of a package from a repository, and otherwise its version.
func (p lockedPackage) revision() string {
	if p.VCS != nil {
		return fmt.Sprintf("%.12s", p.VCS.Commit)
	}
	return p.Version
}

// excluded are never installed for a project. The cluster has those in the first line. The others
// exist only for Windows or macOS, and pip freeze lists them without a marker.
var excluded = strings.Fields(`pyspark pyspark-client pyspark-connect databricks-connect py4j firesteel
	pywin32 pypiwin32 pywinpty windows-curses appnope pyobjc pyobjc-core`)

var (
	separators = regexp.MustCompile(`[-_.]+`)
	workerTag  = regexp.MustCompile(`^any$|linux.*_(x86_64|aarch64)`)
	// groupMarker matches the comparisons that only the markers of a lock file can have.
	groupMarker = regexp.MustCompile(`['"]([^'"]*)['"]\s+(not\s+)?in\s+(extras|dependency_groups)`)
)

func normalized(name string) string { return strings.ToLower(separators.ReplaceAllString(name, "-")) }

// readLock reads a lock whose paths are relative to its own directory.
func readLock(file string) (pylock, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return pylock{}, err
	}
	return parseLock(file, string(text))
}

// parseLock parses a lock whose paths are relative to the directory of a file.
func parseLock(file, text string) (lock pylock, err error) {
	if err := decodeTOML(file, text, &lock); err != nil {
		return lock, err
	}
	if !strings.HasPrefix(lock.LockVersion, "1.") {
		return lock, fmt.Errorf("unsupported %s: its lock-version is %.20q, not 1.x", file, lock.LockVersion)
	}
	dir := filepath.Dir(file)
	for i := range lock.Packages {
		pkg := &lock.Packages[i]
		pkg.Name = normalized(pkg.Name)
		pkg.Marker = groupMarker.ReplaceAllStringFunc(pkg.Marker, lock.decideGroup)
		if d := pkg.Directory; d != nil {
			d.Path = filepath.Join(absolute(dir, d.Path), d.Subdirectory)
		}
		for _, f := range pkg.files() {
			if f.URL == "" {
				f.URL = fileURL(absolute(dir, f.Path))
			}
			f.Path = pathOfURL(f.URL)
		}
	}
	return lock, nil
}

// decideGroup replaces a match of groupMarker with an ordinary comparison that has the same value.
func (l pylock) decideGroup(found string) string {
	m := groupMarker.FindStringSubmatch(found)
	selected := m[3] == "dependency_groups" && slices.Contains(l.DefaultGroups, m[1])
	if negated := m[2] != ""; selected != negated {
		return "os_name == 'posix'"
	}
	return "os_name != 'posix'"
}

// forWorkers returns the packages and files that a worker with a minor version of Python may need.
func (all packages) forWorkers(python string) (needed packages, err error) {
	for _, pkg := range all {
		if slices.Contains(excluded, pkg.Name) || !mayApply(pkg.Marker, python) {
			continue
		}
		pkg.Wheels = slices.DeleteFunc(slices.Clone(pkg.Wheels), func(f *lockedFile) bool { return !f.suits(python) })
		if pkg.isFromIndex() && len(pkg.files()) == 0 {
			selectsProcessor := strings.Contains(pkg.Marker, "platform_machine ==")
			if selectsProcessor && !strings.Contains(pkg.Marker, "x86_64") {
				continue
			}
			return nil, fmt.Errorf("%s %s has no source distribution, and no wheel for Python %s on Linux",
				pkg.Name, pkg.Version, python)
		}
		if !dependsOnWorker(pkg.Marker) { // equal lines let workers reuse an earlier environment
			pkg.Marker = ""
		}
		needed = append(needed, pkg)
	}
	return needed, nil
}

func (f *lockedFile) name() string {
	name, _, _ := strings.Cut(f.URL, "#")
	name, _, _ = strings.Cut(name, "?")
	return path.Base(name)
}

func (f *lockedFile) isPureWheel() bool { return strings.HasSuffix(f.name(), "-any.whl") }

// suits reports whether a worker with a minor version of CPython can use the file.
func (f *lockedFile) suits(python string) bool {
	tags, isWheel := driverspec.TagsOfWheel(f.name())
	if !isWheel {
		return true
	}
	return slices.ContainsFunc(tags.Platforms, workerTag.MatchString) && tags.AllowPython(python)
}

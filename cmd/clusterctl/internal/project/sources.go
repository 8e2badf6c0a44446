package project

import (
	"cmp"
	"fmt"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/redact"
)

// A package comes from an index, or directly from a repository, a URL or a path. uv learns the
// direct sources in another tool's lock from constraints, which apply only to needed packages.

var (
	// directRequirement matches NAME @ URL, with optional extras and an optional marker.
	directRequirement = regexp.MustCompile(`^(\w[\w.-]*)\s*(?:\[.*?\])?\s*@\s*(.+?)(?:\s*;\s+(.*?)|\s+;(.*?))?` +
		`(?:\s+--hash.*)?$`)
	// scpAddress matches Git's short form of an SSH URL.
	scpAddress = regexp.MustCompile(`^((?:[^/@:]+@)?[^/@:]+):(?:/?([^/].*))$`)
	fullCommit = regexp.MustCompile(`^[0-9a-f]{40}$`)
)

// fromRepository returns a package from Git. Its revision and its commit may be empty.
func fromRepository(address, revision, commit, subdirectory string) lockedPackage {
	if revision == "HEAD" {
		revision = ""
	}
	address = scpAddress.ReplaceAllString(strings.TrimPrefix(address, "git+"), "ssh://$1/$2")
	return lockedPackage{VCS: &lockedCommit{Type: "git", URL: address, Revision: revision, Commit: commit,
		Subdirectory: subdirectory}}
}

var archiveName = regexp.MustCompile(`\.(whl|zip|tgz|tar(\.\w+)?)$`)

// fromPlace returns a package from a URL, or from a path that is relative to dir.
func fromPlace(dir, place, subdirectory string) lockedPackage {
	place = strings.Replace(place, "file:///${PROJECT_ROOT}", fileURL(dir), 1)
	path := pathOfURL(place)
	if path == "" && strings.Contains(place, "://") {
		return lockedPackage{Archive: &lockedFile{URL: place, Subdirectory: subdirectory}}
	}
	path = absolute(dir, cmp.Or(path, strings.TrimPrefix(place, "file:")))
	if archiveName.MatchString(path) && !isDir(path) {
		return lockedPackage{Archive: &lockedFile{URL: fileURL(path), Path: path, Subdirectory: subdirectory}}
	}
	return lockedPackage{Directory: &lockedDirectory{Path: filepath.Join(path, subdirectory)}}
}

// parseDirect parses a requirement of the form NAME @ URL, whose paths are relative to dir.
func parseDirect(dir, requirement string) (pkg lockedPackage, ok bool) {
	m := directRequirement.FindStringSubmatch(strings.TrimSpace(requirement))
	if m == nil {
		return pkg, false
	}
	place, fragment, _ := strings.Cut(m[2], "#")
	options, _ := url.ParseQuery(fragment) // uv reports an invalid URL
	if strings.HasPrefix(place, "git+") {
		address, revision := splitRevision(place)
		pkg = fromRepository(address, revision, fullCommit.FindString(revision), options.Get("subdirectory"))
	} else {
		pkg = fromPlace(dir, place, options.Get("subdirectory"))
	}
	pkg.Name, pkg.Marker = normalized(m[1]), m[3]+m[4]
	return pkg, true
}

var revisionSuffix = regexp.MustCompile(`^([^/]*//[^/]*/.*)@([^@]+)$`)

// splitRevision splits URL@REVISION. An @ before the URL's path ends its credentials instead.
func splitRevision(place string) (address, revision string) {
	if m := revisionSuffix.FindStringSubmatch(place); m != nil {
		return m[1], m[2]
	}
	return place, ""
}

// directURL returns the URL in a requirement for a package that is not from an index.
func (p lockedPackage) directURL() string {
	var address, subdirectory string
	switch {
	case p.Directory != nil:
		return fileURL(p.Directory.Path)
	case p.Archive != nil:
		address, subdirectory = p.Archive.URL, p.Archive.Subdirectory
	case p.VCS != nil:
		address, subdirectory = "git+"+p.VCS.URL, p.VCS.Subdirectory
		if p.VCS.Revision != "" {
			address += "@" + p.VCS.Revision
		}
	}
	if subdirectory != "" {
		address += "#subdirectory=" + subdirectory
	}
	return address
}

// origin identifies a direct source regardless of its spelling, credentials and revision. It is "" for an index.
func (p lockedPackage) origin() string {
	var address, subdirectory string
	switch {
	case p.Directory != nil:
		return absolute("", p.Directory.Path)
	case p.Archive != nil && p.Archive.Path != "":
		address, subdirectory = absolute("", p.Archive.Path), p.Archive.Subdirectory
	case p.Archive != nil:
		address, subdirectory = p.Archive.URL, p.Archive.Subdirectory
	case p.VCS != nil:
		address, subdirectory = strings.TrimSuffix(strings.TrimRight(p.VCS.URL, "/"), ".git"), p.VCS.Subdirectory
	}
	if u, err := url.Parse(address); err == nil && strings.Contains(address, "://") {
		address = strings.ToLower(strings.TrimPrefix(u.Host, "localhost")) + u.Path
	}
	if subdirectory = filepath.Clean(subdirectory); subdirectory != "." {
		address += "#" + subdirectory
	}
	return address
}

// describeSource returns the source of a package for a message.
func (p lockedPackage) describeSource() string {
	switch {
	case p.VCS != nil:
		return fmt.Sprintf("%s at %.12s", redact.URL(p.VCS.URL), cmp.Or(p.VCS.Commit, p.VCS.Revision, "HEAD"))
	case p.Directory != nil:
		return p.Directory.Path
	case p.Archive != nil:
		return cmp.Or(p.Archive.Path, redact.URL(p.Archive.URL))
	case p.Index != "":
		return "the index " + redact.URL(p.Index)
	}
	return "an index"
}

// hasSourceOf reports whether a resolved package has the origin and the commit that a pin specifies.
func (p lockedPackage) hasSourceOf(pin lockedPackage) bool {
	if p.origin() != pin.origin() {
		return false
	}
	if p.VCS == nil || pin.VCS == nil {
		return true
	}
	return strings.HasPrefix(p.VCS.Commit, pin.VCS.Commit)
}

// declaredSources returns the dependencies whose direct sources uv reads from the project itself.
func (p *project) declaredSources() (declared packages) {
	if len(p.manifest.Project.Dependencies) == 0 {
		return p.poetryPins()
	}
	for _, requirement := range p.manifest.Project.Dependencies {
		if pkg, ok := parseDirect(p.root, requirement); ok {
			declared = append(declared, pkg)
		}
	}
	return declared
}

// solePin returns the pin of a package, or nil if there is none or if its source depends on the worker.
func (p *project) solePin(name string) (sole *lockedPackage) {
	for i, pin := range p.pins {
		if pin.Name != name || !mayApply(pin.Marker, p.Version) {
			continue
		}
		if sole != nil {
			hasSameSource := sole.directURL() == pin.directURL() && sole.Index == pin.Index
			if !hasSameSource {
				return nil
			}
		}
		sole = &p.pins[i]
	}
	return sole
}

// sourceConstraints returns constraints with which a dependency that the project lists by name comes from the
// checkout or wheel that the user has installed, or else from the direct source in its lock.
func (p *project) sourceConstraints() (constraints []string) {
	constraints = p.localInstallations()
	declared := p.declaredSources()
	for _, pin := range p.pins {
		hasSource := declared.find(pin.Name) != nil || p.hasUVSource(pin.Name) || p.localInstallation(pin.Name) != ""
		isInstallable := validName.MatchString(pin.Name) && !slices.Contains(excluded, pin.Name)
		isDirect := !pin.isFromIndex() && !pin.isAt(p.root)
		isSole := p.solePin(pin.Name) != nil && mayApply(pin.Marker, p.Version)
		if isInstallable && isDirect && isSole && !hasSource {
			constraints = append(constraints, pin.Name+" @ "+pin.directURL())
		}
	}
	return slices.Compact(constraints)
}

func (p *project) hasUVSource(name string) bool {
	for key := range p.manifest.Tool.UV.Sources {
		if normalized(key) == name {
			return true
		}
	}
	return false
}

// localInstallation returns the checkout or wheel that replaces a dependency because the user has installed it, or "".
func (p *project) localInstallation(name string) string {
	i := slices.IndexFunc(p.laptop.Distributions, func(d distribution) bool { return d.Name == name })
	followsLock := !p.laptop.Active && p.pins.find(name) != nil
	if i < 0 || followsLock || p.hasUVSource(name) || slices.Contains(excluded, name) {
		return ""
	}
	return p.laptop.Distributions[i].path()
}

func (p *project) localInstallations() (constraints []string) {
	for _, d := range p.laptop.Distributions {
		if path := p.localInstallation(d.Name); path != "" {
			constraints = append(constraints, d.Name+" @ "+fileURL(path))
		}
	}
	return constraints
}

// checkSources rejects a package from another source than its pin specifies. If the user's active environment has
// that source too, it only warns.
func (p *project) checkSources(file string, resolved packages) error {
	for _, pkg := range resolved {
		var pins packages
		for _, pin := range p.pins {
			if pin.Name == pkg.Name && mayApply(pin.Marker, p.Version) {
				pins = append(pins, pin)
			}
		}
		if len(pins) == 0 || pkg.isAt(p.root) {
			continue
		}
		if i := slices.IndexFunc(pins, pkg.hasSourceOf); i >= 0 {
			if pkg.Directory != nil && pins[i].Directory != nil && pins[i].Directory.Editable {
				pkg.Directory.Editable = true // a constraint cannot express that
			}
			continue
		}
		if !p.isInstalledHere(pkg) {
			return fmt.Errorf("source mismatch: %s takes %s from %s, but the cluster would get it from %s; lock the "+
				"project again", file, pkg.Name, pins[0].describeSource(), pkg.describeSource())
		}
		p.Warn("warning: the cluster gets %s from %s, as your environment has it, but %s takes it from %s", pkg.Name,
			pkg.describeSource(), file, pins[0].describeSource())
	}
	return nil
}

// isInstalledHere reports whether the user's active environment has a package from the same direct source.
func (p *project) isInstalledHere(pkg lockedPackage) bool {
	return p.laptop.Active && slices.ContainsFunc(p.laptop.Distributions, func(d distribution) bool {
		if d.Name != pkg.Name || pkg.isFromIndex() {
			return false
		}
		isSameRevision := pkg.VCS != nil && d.asLocked().revision() == pkg.revision()
		return d.path() == pkg.origin() || isSameRevision
	})
}

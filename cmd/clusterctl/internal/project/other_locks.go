package project

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// uv cannot install from the lock files of other tools. It resolves such a project with their
// versions as preferences and with their sources (sources.go), and the result is compared with them.

var (
	pinned     = regexp.MustCompile(`^(\w[\w.-]*)(?:\[.*?\])?\s*==\s*(\d[\w.+!]*)(?:[\s;]|$)`)
	hashOption = regexp.MustCompile(`--hash[= ](\S+)`)
)

// toolLock has what matters here of poetry.lock, pdm.lock and uv.lock.
type toolLock struct {
	SupportedMarkers []string `toml:"supported-markers"`
	Package          []toolPackage
	dir              string // to which its paths are relative
}

type toolPackage struct {
	Name, Version string
	Files         []struct{ Hash string }

	// These are Poetry's. Markers is a string, or a table of strings by group.
	Markers, Dependencies any
	Develop               bool
	Source                struct {
		Type, URL, Reference, Subdirectory string
		Commit                             string `toml:"resolved_reference"`
	}

	// These are PDM's.
	Marker, Git, Ref, Revision, Path, URL, Subdirectory string
	Editable                                            bool
}

func readToolLock(file string) (lock toolLock, err error) {
	lock.dir = filepath.Dir(file)
	err = readTOML(file, &lock)
	return lock, err
}

func (l toolLock) packages() (all packages) {
	for _, listed := range l.Package {
		pkg := listed.source(l.dir)
		pkg.Name, pkg.Version, pkg.Marker = normalized(listed.Name), listed.Version, listed.marker()
		if pkg.Directory != nil {
			pkg.Directory.Editable = listed.Develop || listed.Editable
		}
		for _, f := range listed.Files {
			pkg.Wheels = append(pkg.Wheels, fileWithHash(f.Hash))
		}
		all = append(all, pkg)
	}
	return all
}

// source returns a package that has only the source.
func (t toolPackage) source(dir string) lockedPackage {
	switch s := t.Source; {
	case s.Type == "legacy":
		return lockedPackage{Index: s.URL}
	case s.Type == "git":
		return fromRepository(s.URL, s.Reference, s.Commit, s.Subdirectory)
	case s.Type == "directory", s.Type == "file", s.Type == "url":
		return fromPlace(dir, s.URL, s.Subdirectory)
	case t.Git != "":
		return fromRepository(t.Git, t.Ref, t.Revision, t.Subdirectory)
	case t.Path != "", t.URL != "":
		return fromPlace(dir, cmp.Or(t.Path, t.URL), t.Subdirectory)
	}
	return lockedPackage{}
}

func (t toolPackage) marker() string {
	marker, _ := t.Markers.(string)
	if byGroup, ok := t.Markers.(map[string]any); ok {
		marker, _ = byGroup["main"].(string)
	}
	return cmp.Or(marker, t.Marker)
}

func fileWithHash(hash string) *lockedFile {
	algorithm, digest, _ := strings.Cut(hash, ":")
	return &lockedFile{Hashes: map[string]string{algorithm: digest}}
}

// readOtherLock returns the versions in the first file that pins them; file is "" if there is none.
func (p *project) readOtherLock() (file string, pins packages, err error) {
	if !p.hasFiles || p.usesInlineMetadata() {
		return "", nil, nil
	}
	entries, err := os.ReadDir(p.root)
	if err != nil {
		return "", nil, err
	}
	for _, entry := range entries {
		if unusedLock.MatchString(entry.Name()) {
			p.Warn("warning: %s is not used; to keep its versions, activate its environment, or export it as %s",
				filepath.Join(p.root, entry.Name()), pylockFile)
		}
	}
	for _, name := range []string{"poetry.lock", "pdm.lock"} {
		if file = filepath.Join(p.root, name); exists(file) {
			lock, err := readToolLock(file)
			p.pins, p.lockedDependencies = lock.packages(), lock.dependencies(p.Version)
			return file, p.pins, err
		}
	}
	if file = filepath.Join(p.root, requirementsFile); !exists(file) {
		return "", nil, nil
	}
	lines, err := driverspec.ReadRequirementLines(file, p.getenv)
	for _, line := range lines {
		if m := pinned.FindStringSubmatch(line); m != nil {
			pkg := lockedPackage{Name: normalized(m[1]), Version: m[2]}
			for _, option := range hashOption.FindAllStringSubmatch(line, -1) {
				pkg.Wheels = append(pkg.Wheels, fileWithHash(option[1]))
			}
			pins = append(pins, pkg)
		}
	}
	return file, pins, err
}

var unusedLock = regexp.MustCompile(`^((Pipfile|pixi|requirements|uv)\.lock|conda-lock\.yml|pylock\..+\.toml)$`)

// resolveUnlocked is ownPackages for a project that has no lock file for uv.
func (p *project) resolveUnlocked(ctx context.Context, installed packages) (own, known packages, err error) {
	file, pins, err := p.readOtherLock()
	if err != nil {
		return nil, nil, err
	}
	if filepath.Base(file) == requirementsFile && p.hasCompiledRequirements() {
		if p.pins, err = p.readCompiledSources(ctx, len(pins) > 0); err != nil {
			return nil, nil, fmt.Errorf("cannot use the sources in %s: %w", file, err)
		}
	}
	p.pins = preferring(p.pins, p.poetryPins())
	known = preferring(pins, p.pins, installed)
	if p.laptop.Active {
		// A release that is still installed must not hide the locked commit.
		installed = slices.DeleteFunc(installed, func(pkg lockedPackage) bool {
			pin := p.pins.find(pkg.Name)
			return pkg.VCS == nil && pin != nil && pin.VCS != nil
		})
		known = preferring(installed, pins, p.pins)
	}
	if own, err = p.resolve(ctx, known); err != nil {
		return nil, nil, err
	}
	if err := p.checkPipIndexes(ctx, own); err != nil {
		return nil, nil, err
	}
	return own, known, p.compareWithLock(cmp.Or(file, p.manifest.source), pins, own)
}

// compareWithLock warns about other versions than the pinned ones, and rejects other sources and files.
func (p *project) compareWithLock(file string, pins, resolved packages) error {
	if err := p.checkSources(file, resolved); err != nil {
		return err
	}
	var differences []string
	for _, pkg := range resolved {
		first := pins.find(pkg.Name)
		if first == nil || pkg.Directory != nil {
			continue
		}
		i := slices.IndexFunc(pins, func(pin lockedPackage) bool {
			return pin.Name == pkg.Name && sameRevision(pin, pkg)
		})
		if i < 0 && p.mayBeFromOtherIndex(*first, pkg) {
			return p.withIndexHint(fmt.Errorf("source mismatch: %s has %s %s, but uv finds %s, possibly in another "+
				"index; lock the project again", file, pkg.Name, first.Version, pkg.Version))
		} else if i < 0 {
			differences = append(differences,
				fmt.Sprintf("%s %s (locked: %s)", pkg.Name, pkg.revision(), first.revision()))
		} else if pins[i].hasOtherFiles(pkg) {
			return p.withIndexHint(fmt.Errorf("hash mismatch: the files of %s %s that uv finds for Linux are not "+
				"those in %s; add the package's index to the project, or lock it again", pkg.Name, pkg.Version, file))
		}
	}
	if len(differences) > 0 {
		p.Warn("warning: the cluster gets other versions than %s has: %s", file, abridged(differences))
	}
	return nil
}

// mayBeFromOtherIndex reports whether a package in another version than its pin could be a different package of
// the same name. That is so if the project has several indexes, and the lock does not specify one of them.
func (p *project) mayBeFromOtherIndex(pin, pkg lockedPackage) bool {
	isUnspecified := pin.isFromIndex() && pin.Index == "" && pkg.isFromIndex()
	// If the project rules out the locked version, the lock is only outdated, and uv has searched Poetry's indexes.
	hasPoetryIndexes := len(p.poetryIndexes()) > 0 && p.manifest.allowsVersion(pin)
	hasIndexes := hasPoetryIndexes || len(p.manifest.Tool.PDM.Source) > 0
	isLockedByTool := p.pins.find(pin.Name) != nil
	isInstalled := p.laptop.Active && slices.ContainsFunc(p.laptop.Distributions, func(d distribution) bool {
		return d.Name == pkg.Name && sameRevision(d.asLocked(), pkg)
	})
	return isUnspecified && hasIndexes && isLockedByTool && !isInstalled
}

// withIndexHint adds a hint to an error if the project has indexes that only PDM reads.
func (p *project) withIndexHint(err error) error {
	if len(p.manifest.Tool.PDM.Source) == 0 {
		return err
	}
	return fmt.Errorf("%w; tool.pdm.source is not used, so list those indexes in tool.uv.index too", err)
}

var trailingZeros = regexp.MustCompile(`(\.0)+$`)

func sameRevision(a, b lockedPackage) bool {
	return trailingZeros.ReplaceAllString(a.revision(), "") == trailingZeros.ReplaceAllString(b.revision(), "")
}

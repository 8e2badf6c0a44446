package project

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/textfile"
)

const (
	uvLockFile = "uv.lock"
	pylockFile = "pylock.toml"
)

// lock returns every package that the cluster gets. It never changes the project's lock file.
func (p *project) lock(ctx context.Context) (packages, error) {
	own, known, err := p.ownPackages(ctx)
	if err != nil {
		return nil, err
	}
	return p.withSparkPackages(ctx, own, known)
}

// ownPackages returns the project's dependencies. known has the versions that the user has of these
// and of other packages, such as those in extras.
func (p *project) ownPackages(ctx context.Context) (own, known packages, err error) {
	var installed packages
	for _, d := range p.laptop.Distributions {
		installed = append(installed, d.asLocked())
	}
	file, lock, err := p.readOwnLock(ctx)
	if err != nil {
		return nil, nil, err
	}
	if file == "" {
		return p.resolveUnlocked(ctx, installed)
	}
	if !allowsPython(lock.RequiresPython, p.Version) {
		return nil, nil, fmt.Errorf("wrong Python version: %s requires %s, but the project would run with %s; use "+
			"another interpreter, or lock the project again", file, lock.RequiresPython, p.Version)
	}
	listed, err := readToolLock(file)
	if err != nil {
		return nil, nil, err
	}
	if own, err = lock.Packages.forWorkers(p.Version); err != nil {
		return nil, nil, fmt.Errorf("cannot use %s: %w", file, err)
	}
	if filepath.Base(file) == pylockFile { // it may have been exported by a tool with its own settings for sources
		p.pins = slices.DeleteFunc(slices.Clone(lock.Packages), lockedPackage.isFromIndex)
	}
	known = preferring(own, lock.Packages, listed.packages(), installed)
	environments := append(lock.Environments, listed.SupportedMarkers...)
	if !mayApply(strings.Join(environments, " or "), p.Version) {
		p.Warn("warning: %s does not cover Linux, so the project is resolved again, preferring its versions", file)
		own, err = p.resolve(ctx, known)
		if err == nil {
			err = p.compareWithLock(file, lock.Packages, own)
		}
	} else if !p.isCurrent(ctx, file) {
		own, err = p.updated(ctx, file, own, known)
	}
	return own, known, err
}

// readOwnLock returns uv's export of uv.lock, or else pylock.toml. file is "" if neither applies.
func (p *project) readOwnLock(ctx context.Context) (file string, lock pylock, err error) {
	if file = p.uvLock(); file != "" {
		if lock, err = p.export(ctx, file); err == nil {
			return file, lock, nil
		}
		if isOfOtherProject := strings.Contains(err.Error(), "Unable to find lockfile"); !isOfOtherProject {
			return "", lock, fmt.Errorf("invalid %s; repair it with uv lock: %w", file, err)
		}
	}
	if !p.hasFiles || p.usesInlineMetadata() || !exists(p.root, pylockFile) {
		return "", lock, nil
	}
	file = filepath.Join(p.root, pylockFile)
	lock, err = readLock(file)
	return file, lock, err
}

// export lets uv convert its own lock file. It uses no --output-file, because versions of uv
// disagree on whether paths are then relative to that file.
func (p *project) export(ctx context.Context, file string) (pylock, error) {
	command := []string{"export", "--quiet", "--frozen", "--format", pylockFile, "--directory", filepath.Dir(file)}
	if !p.usesInlineMetadata() {
		command = append(command, "--no-default-groups")
	}
	text, err := textfile.Read(file)
	if err != nil {
		return pylock{}, err
	}
	return cached(p, func() (lock pylock, reusable bool, err error) {
		exported, err := p.uv(ctx, append(command, p.lockTarget()...)...)
		if err == nil {
			lock, err = parseLock(file, exported)
		}
		return lock, true, err
	}, file, text)
}

// uvLock returns the lock file of the script, the project or an enclosing workspace, or "".
func (p *project) uvLock() string {
	if p.usesInlineMetadata() && exists(p.Script+".lock") {
		return p.Script + ".lock"
	}
	isUVProject := p.manifest.Project.Name != "" || p.manifest.isVirtualWorkspace()
	dir := nearest(p.root, uvLockFile)
	if dir == "" || !isUVProject || filepath.Base(p.manifest.source) != pyprojectFile {
		return ""
	}
	return filepath.Join(dir, uvLockFile)
}

func (p *project) lockTarget() []string {
	if p.usesInlineMetadata() {
		return []string{"--script", p.Script}
	}
	return []string{"--project", p.root}
}

// isCurrent reports whether a lock file is known to have all declared dependencies.
func (p *project) isCurrent(ctx context.Context, file string) bool {
	if filepath.Base(file) == pylockFile {
		return p.manifest.source == ""
	}
	_, err := p.uv(ctx, append(p.withPython("lock", "--check", "--offline"), p.lockTarget()...)...)
	return err == nil
}

// updated returns the locked packages with the changes that uv run would make. This host may lack the
// setting for an index from which the lock was made, so the second attempt uses the lock's own.
func (p *project) updated(ctx context.Context, file string, locked, known packages) (packages, error) {
	resolved, err := p.resolve(ctx, known)
	if err != nil {
		err = fmt.Errorf("lock not verified: %s may be outdated; lock the project again, or give this host access "+
			"to its indexes: %w", file, err)
	} else {
		err = checkSources(file, locked, resolved)
	}
	if indexes := locked.privateIndexes(); err != nil && len(indexes) > 0 {
		again, failed := p.resolveWithIndexes(ctx, indexes, known)
		if failed == nil && checkSources(file, locked, again) == nil {
			resolved = again
			err = nil
		}
	}
	if err != nil {
		return nil, err
	}
	var changed packages
	var changes []string
	for _, pkg := range resolved {
		old := locked.find(pkg.Name)
		if pkg.isAt(p.root) || slices.ContainsFunc(locked, pkg.isSame) {
			continue
		}
		change := strings.TrimSpace(pkg.Name + " " + pkg.revision())
		if old != nil && old.origin() != pkg.origin() {
			change = pkg.Name + " from " + pkg.describeSource()
		}
		changed, changes = append(changed, pkg), append(changes, change)
	}
	if len(changed) > 0 {
		p.Warn("warning: %s is outdated, so the cluster also gets %s; lock the project again", file, abridged(changes))
	}
	return preferring(changed, locked), nil
}

// checkSources returns an error if a resolution would replace a locked package with one from another index.
func checkSources(file string, locked, resolved packages) error {
	for _, pkg := range resolved {
		switch old := locked.find(pkg.Name); {
		case old == nil:
		case isFromOtherIndex(*old, pkg):
			return fmt.Errorf("source mismatch: this host would take %s from another index than %s does; add the "+
				"package's index to the project, or lock it again", pkg.Name, file)
		case !old.isFromIndex() && pkg.isFromIndex():
			return fmt.Errorf("source mismatch: %s takes %s from %s, but this host would take it from an index; "+
				"add that source to the project, or lock it again", file, pkg.Name, old.describeSource())
		}
	}
	return nil
}

// privateIndexes returns the URLs of the packages' indexes, except for PyPI.
func (all packages) privateIndexes() (urls []string) {
	for _, pkg := range all {
		isPrivate := pkg.Index != "" && !strings.Contains(pkg.Index, "//pypi.org/")
		if isPrivate && !slices.Contains(urls, pkg.Index) {
			urls = append(urls, pkg.Index)
		}
	}
	return urls
}

func (p lockedPackage) isAt(dir string) bool { return p.Directory != nil && p.Directory.Path == dir }

func (p lockedPackage) isSame(other lockedPackage) bool {
	if p.Directory != nil {
		return other.isAt(p.Directory.Path)
	}
	return p.Name == other.Name && p.revision() == other.revision() && !p.hasOtherFiles(other)
}

func isFromOtherIndex(old, now lockedPackage) bool {
	if !old.isFromIndex() || !now.isFromIndex() {
		return false
	}
	if old.Version == now.Version {
		return old.hasOtherFiles(now)
	}
	return old.host() != now.host()
}

// preferring merges lists. Each name keeps the entries of the first list that has it.
func preferring(lists ...packages) (merged packages) {
	for _, list := range lists {
		earlier := merged
		for _, pkg := range list {
			if earlier.find(pkg.Name) == nil {
				merged = append(merged, pkg)
			}
		}
	}
	return merged
}

package project

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/python"
)

// sourcesDir is the directory of an archive with the editable libraries from outside of the project.
const sourcesDir = packagesDir + "/.sources"

// ofThisHost are the files of a dist-info directory that depend on where and how it was installed.
var ofThisHost = []string{"RECORD", "INSTALLER", "REQUESTED", "direct_url.json", "uv_cache.json", "uv_build.json"}

// isLocal reports whether a package is sent in the archive, because workers cannot fetch it.
func (p *project) isLocal(pkg lockedPackage) bool {
	return pkg.Directory != nil || p.localFile(pkg) != ""
}

// localFile returns the path of a wheel or source distribution that belongs to the project, or "".
func (p *project) localFile(pkg lockedPackage) string {
	if pkg.Archive != nil {
		return pkg.Archive.Path
	}
	for _, f := range pkg.files() {
		if slices.ContainsFunc(p.manifest.wheelDirs, func(dir string) bool { return below(dir, f.Path) != "" }) {
			return f.Path
		}
	}
	return ""
}

// addLocalPackages adds the project's metadata and its local dependencies to files, and returns the
// directories of the archive from which Python imports.
func (p *project) addLocalPackages(ctx context.Context, locked packages, files *fileList) ([]string, error) {
	roots := []string{p.relative(filepath.Join(p.root, p.scriptDir()))} // Python puts it first
	isDependency := slices.ContainsFunc(locked, func(pkg lockedPackage) bool { return pkg.isAt(p.root) })
	isPackage := !p.usesInlineMetadata() && p.manifest.isPackage(p.root)
	if needsMetadata := isPackage || isDependency; needsMetadata && p.hasFiles {
		// Many applications run without ever being built.
		own, err := p.addLibrary(ctx, "", lockedDirectory{Path: p.root, Editable: true}, files)
		if err != nil {
			p.Warn("warning: the project is sent without its package metadata, because it cannot be built: %v", err)
		}
		roots = append(roots, own...)
	}
	for _, pkg := range locked {
		var added []string
		var err error
		switch {
		case pkg.isAt(p.root) && p.hasFiles:
		case pkg.Directory != nil:
			added, err = p.addLibrary(ctx, pkg.Name, *pkg.Directory, files)
		case p.isLocal(pkg):
			err = p.addDistributionFile(ctx, pkg, files)
		}
		if err != nil {
			return nil, fmt.Errorf("cannot send the local dependency %s: %w", pkg.Name, err)
		}
		roots = append(roots, added...)
	}
	roots = append(roots, p.relative(p.root))
	if src := filepath.Join(p.root, "src"); isDir(src) && !exists(src, "__init__.py") {
		roots = append(roots, p.relative(src))
	}
	var distinct []string
	for _, root := range append(roots, packagesDir) {
		if root != "" && !slices.Contains(distinct, root) {
			distinct = append(distinct, root)
		}
	}
	own, err := p.writeInput(filepath.Join("module", "firesteel.py"), string(bytes.TrimSpace(python.Module)))
	if err != nil {
		return nil, err
	}
	return distinct, files.addInstalled(filepath.Dir(own), own)
}

// addDistributionFile adds the content of a local wheel or source distribution.
func (p *project) addDistributionFile(ctx context.Context, pkg lockedPackage, files *fileList) error {
	file := p.localFile(pkg)
	files.sentOtherwise = append(files.sentOtherwise, file)
	args, isWheel := []string{fileURL(file)}, strings.HasSuffix(file, ".whl")
	if len(pkg.Wheels) > 1 { // uv selects one
		args = []string{"--no-index", "--find-links", fileURL(filepath.Dir(file)), pkg.Name + "==" + pkg.Version}
	}
	site, err := p.install(ctx, append(args, forLinux()...)...)
	if err != nil {
		return err
	}
	if isWheel {
		return files.addInstalled(site, site)
	}
	return files.addBuilt(site)
}

// compiledModule matches the file name of an extension module.
var compiledModule = regexp.MustCompile(`\.((cpython-[^.]+|abi3)\.so|pyd)$`)

// checkPure rejects compiled modules, which were built for this host.
func (l *fileList) checkPure() error {
	paths := slices.Clone(l.withheld)
	for _, f := range l.files {
		paths = append(paths, f.path)
	}
	if i := slices.IndexFunc(paths, compiledModule.MatchString); i >= 0 {
		return fmt.Errorf("it has the compiled module %s: build a wheel for Linux, and depend on that",
			filepath.Base(paths[i]))
	}
	return nil
}

// addBuilt adds a package that was built on this host and installed into site.
func (l *fileList) addBuilt(site string) error {
	var built fileList
	if err := cmp.Or(built.addInstalled(site, site), built.checkPure()); err != nil {
		return err
	}
	return l.addInstalled(site, site)
}

// addInstalled adds a file or directory of an installation in site to packagesDir.
func (l *fileList) addInstalled(site, top string) error {
	return filepath.WalkDir(top, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == site {
			return err
		}
		isMetadata := strings.HasSuffix(filepath.Dir(path), ".dist-info")
		switch {
		case entry.IsDir() && path == filepath.Join(site, "bin"), entry.Name() == "__pycache__":
			return fs.SkipDir
		case entry.IsDir(), entry.Name() == ".lock", isMetadata && slices.Contains(ofThisHost, entry.Name()):
			return nil
		}
		f, err := fileBelow(site, path)
		if err != nil {
			return err
		}
		f.name = packagesDir + "/" + f.name
		return l.add(f)
	})
}

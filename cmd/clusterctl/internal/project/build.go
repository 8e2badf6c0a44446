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
	"time"

	"github.com/firesteel/firesteel/lib/subprocess"
	"github.com/firesteel/firesteel/lib/textfile"
)

// buildFiles are the files after whose change uv run installs a local package again.
var buildFiles = []string{pyprojectFile, "setup.py", "setup.cfg"}

// sharedMetadata matches the files that a library often links to those of its repository.
var sharedMetadata = regexp.MustCompile(`^(README|LICEN[CS]E)`)

// modified returns the time of a file's last change, which is zero if it does not exist.
func modified(path ...string) time.Time {
	info, err := os.Stat(filepath.Join(path...))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// isUpToDate reports whether a package was installed after the last change of its build files.
func isUpToDate(d distribution) bool {
	return !slices.ContainsFunc(buildFiles, func(name string) bool {
		return modified(d.path(), name).After(modified(d.Info))
	})
}

// install lets uv install one package into a new directory, and returns that.
func (p *project) install(ctx context.Context, args ...string) (site string, err error) {
	if site, err = os.MkdirTemp(p.scratch, "site-"); err != nil {
		return "", err
	}
	command := p.withPython("pip", "install", "--quiet", "--no-deps", "--no-sources", "--target", site,
		"--python-version", p.fullVersion())
	_, err = p.uv(ctx, append(command, args...)...)
	return site, err
}

// buildEditable returns an editable installation of a copy of a library.
func (p *project) buildEditable(ctx context.Context, lib library) (d distribution, err error) {
	site, err := p.build(ctx, lib, true)
	if err != nil {
		return d, err
	}
	python := p.Python
	if python == "" { // any version can read the result
		if python, err = p.uv(ctx, "python", "find", "--no-project", "3"); err != nil {
			return d, err
		}
	}
	env, err := p.inspect(ctx, strings.TrimSpace(python), site)
	if err != nil || len(env.Distributions) != 1 {
		return d, cmp.Or(err, fmt.Errorf("the build of %s has no metadata", lib.root))
	}
	d = env.Distributions[0]
	if d.Layout != nil && strings.Contains(readText(d.Info, "WHEEL"), "Root-Is-Purelib: false") {
		d.Layout = nil // its compiled modules are only in the copy
	}
	return d, nil
}

// readText returns the content of a file, or "" if it cannot be read.
func readText(path ...string) string {
	text, _ := textfile.ReadLenient(filepath.Join(path...))
	return string(text)
}

// build installs a fresh copy of the files that are sent of a library, so that the result has no
// ignored or deleted file. It returns the directory of the installation.
func (p *project) build(ctx context.Context, lib library, editable bool) (site string, err error) {
	entry := p.buildEntry(lib, editable)
	if isDir(entry) {
		return entry, nil
	}
	within := func(repository string) (string, error) {
		source, err := p.copyLibrary(ctx, lib, repository)
		if err != nil {
			return "", err
		}
		if editable {
			return p.install(ctx, "--editable", fileURL(source))
		}
		return p.install(ctx, fileURL(source))
	}
	// A backend may need the repository for the version, or for a file such as ../README.md.
	repository := nearest(lib.root, ".git")
	if !lib.isStatic() {
		return within(repository)
	}
	site, err = within("")
	if err != nil && repository != "" {
		return within(repository)
	}
	if err == nil && entry != "" {
		_ = storeBuild(site, entry) // without it, the next call builds again
	}
	return site, err
}

// copyLibrary copies a library into the scratch directory, within a clone of repository if given.
func (p *project) copyLibrary(ctx context.Context, lib library, repository string) (string, error) {
	top, err := os.MkdirTemp(p.scratch, "source-")
	if err != nil {
		return "", err
	}
	source := filepath.Join(top, "library")
	if repository != "" {
		source = filepath.Join(top, below(repository, lib.root))
		clone := subprocess.Command(ctx, "git", "-c", "core.hooksPath="+os.DevNull, "clone", "--quiet", "--shared",
			repository, top)
		clone.Env = append(environWithoutRepository(), "GIT_LFS_SKIP_SMUDGE=1")
		if out, err := clone.CombinedOutput(); err != nil {
			return "", fmt.Errorf("cannot clone %s: %w %s", repository, err, out)
		}
	}
	committed, _ := os.ReadDir(source) // it exists only in a clone
	for _, entry := range committed {
		isShared := entry.Type() == os.ModeSymlink && sharedMetadata.MatchString(entry.Name())
		isSent := slices.ContainsFunc(lib.files, func(f file) bool { return f.name == entry.Name() })
		isRetained := strings.HasPrefix(entry.Name(), ".") || isShared
		if isSent || !isRetained {
			err = cmp.Or(err, os.RemoveAll(filepath.Join(source, entry.Name())))
		}
	}
	for _, f := range lib.files {
		err = cmp.Or(err, f.copyTo(filepath.Join(source, f.name)))
	}
	return source, err
}

func (f file) copyTo(path string) error {
	if f.info.IsDir() {
		return os.MkdirAll(path, 0o700)
	}
	content, err := os.ReadFile(f.path)
	if err != nil {
		return err
	}
	return cmp.Or(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600|f.info.Mode()&0o100))
}

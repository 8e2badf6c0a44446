// Package project turns a Python project on this host into Spark properties and one archive. The
// properties have its lock, so that all workers and all runs of a schedule install the same files.
// The archive has its source files and those of its local dependencies.
//
// The specification of a project is what uv run does on this host, and
// worker/python/pyenv/oracle_test.go compares a worker's result with that. Known differences are
// reported at the submission (differences.go).
//
// The lock comes from uv, because a second resolution would lose indexes, extras and locked
// versions. It is sent as requirements with hashes, which pip verifies too. With
// only a name and a version, a public package could replace a private one. driverspec.Sources adds
// only the locations of the files.
//
// Local dependencies are built in a copy, because a build in the user's tree can include deleted
// and ignored files.
//
// A job that misses a data file can succeed with a wrong result, and a check while it runs comes after
// its first writes. So the user decides at the submission whether such files are sent (undecided.go).
package project

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// packagesDir is the directory of an archive with the local dependencies and their metadata.
const packagesDir = ".firesteel-packages"

// Options describe what to pack.
type Options struct {
	// Path is the project's directory, its pyproject.toml or requirements.txt, or a script that
	// needs only its inline metadata.
	Path string
	// Script is the application, whose inline metadata takes precedence; may be empty.
	Script string
	// Python is the local interpreter whose version, and whose versions of unlocked packages, the cluster gets. If it
	// is empty, uv finds the project's.
	Python string
	// Version replaces the minor version of that interpreter; may be empty.
	Version string
	// Variables are added to the environment for ${NAME} in requirements.
	Variables map[string]string
	// Uploads are the paths of the files that a submission sends beside the project.
	Uploads []string
	// OtherUploads are the paths of its archives, jars and Python files.
	OtherUploads []string
	// ForSession is set for firesteel.session(). Its program runs on this host and can read the files that
	// are not sent, so those are only reported.
	ForSession bool
	// To is an existing directory for the archive.
	To   string
	Warn func(format string, args ...any)
}

// Packed is a project that is ready for a submission or a session.
type Packed struct {
	// Archive is the path of the archive, followed by # and the name under which it must be unpacked.
	Archive    string            `json:"archive"`
	Properties map[string]string `json:"properties"`
	// Attributes is like Archive, for the times and modes of the files; see package fileattrs.
	Attributes string `json:"attributes"`
}

// project is the state of one call of Pack. Its paths are absolute.
type project struct {
	Options
	root     string
	hasFiles bool   // false for a single script
	scratch  string // for the input and output of uv
	uvPath   string
	manifest manifest
	laptop   environment
	// pins are the packages whose sources the lock of another tool specifies.
	pins packages
	// lockedDependencies has the names that each package in poetry.lock requires on Linux.
	lockedDependencies map[string][]string
	// givenScript is Script before its links were resolved; "" for a notebook or a single script.
	givenScript string
	// secretURLs has the values of the variables that replace URLs in the requirements.
	secretURLs map[string]string
}

// Pack resolves and packs a project. Equal contents give an equal archive and equal properties.
func Pack(ctx context.Context, o Options) (*Packed, error) {
	p, err := open(o)
	if err != nil {
		return nil, err
	}
	if p.scratch, err = os.MkdirTemp("", "firesteel-project-"); err != nil {
		return nil, err
	}
	defer os.RemoveAll(p.scratch)
	if p.scratch, err = realPath(p.scratch); err != nil {
		return nil, err
	}
	files := p.newFileList(p.root)
	if p.hasFiles {
		if err := files.addTree(ctx); err != nil {
			return nil, err
		}
	} else if dotenv := filepath.Join(p.root, ".env"); exists(dotenv) && !isDir(dotenv) {
		files.hidden = []string{dotenv}
	}
	if err := p.prepareUV(ctx); err != nil {
		return nil, err
	}
	if err := p.findPython(ctx); err != nil {
		return nil, err
	}
	locked, err := p.lock(ctx)
	if err != nil {
		return nil, err
	}
	properties, err := p.requirements(locked)
	if err != nil {
		return nil, err
	}
	path, err := p.addLocalPackages(ctx, locked, files)
	if err != nil {
		return nil, err
	}
	if err := p.checkDecided(files); err != nil {
		return nil, err
	}
	p.reportDifferences(locked)
	if err := cmp.Or(p.checkHiddenModules(path, locked, files), p.checkLinkedScript()); err != nil {
		return nil, err
	}
	p.reportOtherRoots(path)
	files.reportLeftBehind()
	name, archive, err := files.write(o.To)
	if err != nil {
		return nil, err
	}
	attributes, err := p.writeAttributes(name, files)
	if err != nil {
		return nil, err
	}
	scriptDir := cmp.Or(p.linkedScriptDir(), p.scriptDir())
	maps.Copy(properties, map[string]string{appconf.PythonVersionKey: p.Version, appconf.PythonProjectKey: name,
		driverspec.ProjectPathKey: strings.Join(path, ":"), driverspec.ProjectScriptDirKey: scriptDir})
	return &Packed{Archive: archive + "#" + name, Properties: properties, Attributes: attributes}, nil
}

// containsHome reports whether a directory is the user's home directory, or one of its parents.
func containsHome(dir string) bool {
	home, err := os.UserHomeDir()
	return err == nil && below(dir, absolute("", home)) != ""
}

func open(o Options) (p *project, err error) {
	p = &project{Options: o, hasFiles: true, secretURLs: map[string]string{}}
	if p.root, err = realPath(o.Path); err != nil {
		return nil, fmt.Errorf("project not found: %w", err)
	}
	switch {
	case containsHome(p.root):
		return nil, fmt.Errorf("invalid project %s: it would send your whole home directory; move the project into "+
			"its own directory, or confirm this with the path of its %s or %s", p.root, pyprojectFile, requirementsFile)
	case isDir(p.root):
	case filepath.Base(p.root) == pyprojectFile, filepath.Base(p.root) == requirementsFile:
		p.root = filepath.Dir(p.root)
	case strings.HasSuffix(p.root, ".py"):
		p.Script, p.root, p.hasFiles = p.root, filepath.Dir(p.root), false
	default:
		return nil, fmt.Errorf("invalid project %s: use its directory, or a script with inline metadata", o.Path)
	}
	if p.Script != "" {
		if p.Script, err = realPath(p.Script); err != nil {
			return nil, fmt.Errorf("script not found: %w", err)
		}
	}
	if p.hasFiles && p.Script != "" && !isDir(p.Script) {
		if p.givenScript, err = filepath.Abs(o.Script); err != nil {
			return nil, err
		}
	}
	return p, p.readManifest()
}

func (p *project) getenv(name string) string {
	return cmp.Or(p.secretURLs[name], p.Variables[name], os.Getenv(name))
}

// relative returns a path as it is in the archive, or "" if it is outside of the project.
func (p *project) relative(path string) string {
	if !p.hasFiles {
		return ""
	}
	return below(p.root, path)
}

func (p *project) scriptDir() string {
	switch {
	case p.Script == "":
		return ""
	case isDir(p.Script): // that of a notebook
		return p.relative(p.Script)
	}
	return p.relative(filepath.Dir(p.Script))
}

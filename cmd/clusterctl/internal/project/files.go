package project

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/units"
)

// The limits of a project, which every executor unpacks.
const (
	maxFiles = 20_000
	maxBytes = 256 << 20
)

// NamePrefix begins the name of a project's archive, and of its directory on the workers.
const NamePrefix = driverspec.ProjectPrefix

type file struct {
	path, name string // on this host, and in the archive
	info       fs.FileInfo
}

// fileList has the files and directories of an archive, or of one local dependency.
type fileList struct {
	root, scratch string
	warn          func(format string, args ...any)
	// projectRules is the project's .gitignore, for a library to which the rules of no repository apply.
	projectRules string
	selection    selection
	forSession   bool // see Options

	files   []file
	dirs    int // how many of the files are directories
	bytes   int64
	ignored map[string]bool // by path
	listed  []string        // the directories that ignored covers
	// withheld and hidden have the ignored and the hidden paths that a program might need.
	withheld, hidden []string
	// unsent has the hidden and ignored paths, and the links whose targets are not sent. include may have
	// added files at or below them.
	unsent []string
	// excluded has the paths that exclude matches, and dropped those of them that would otherwise be sent.
	excluded, dropped []string
	// libraries are the local dependencies that have their own selection.
	libraries []*fileList
	// sentOtherwise has the paths of local dependencies, and of the modules that their builds generate.
	sentOtherwise []string
	// protected has the credentials and caches that include matches, but does not send.
	protected []string
	// loops has the links inside linked directories that lead back to one of their parents.
	loops []string
}

func (p *project) newFileList(root string) *fileList {
	return &fileList{root: root, scratch: p.scratch, warn: p.Warn, forSession: p.ForSession}
}

// nameOf returns the name in the archive of a path on this host, or "" if it is not sent.
func (l *fileList) nameOf(path string) string {
	if i := slices.IndexFunc(l.files, func(f file) bool { return f.path == path }); i >= 0 {
		return l.files[i].name
	}
	return ""
}

func (l *fileList) add(f file) error {
	const remedy = "list it in " + excludeKey + " under " + selectionTable + " in " + pyprojectFile +
		", and read data from shared storage"
	l.files = append(l.files, f)
	if f.info.IsDir() {
		l.dirs++
	}
	if max(len(l.files)-l.dirs, l.dirs) > maxFiles {
		return fmt.Errorf("project too large: it exceeds %d files in %s; %s", maxFiles, filepath.Dir(f.path), remedy)
	}
	if f.info.IsDir() {
		return nil
	}
	if l.bytes += f.info.Size(); l.bytes > maxBytes {
		largest := slices.MaxFunc(l.files, func(a, b file) int { return cmp.Compare(a.info.Size(), b.info.Size()) })
		return fmt.Errorf("project too large: it exceeds %s, and %s has %s; %s", units.Bytes(maxBytes), largest.path,
			units.Bytes(largest.info.Size()), remedy)
	}
	return nil
}

// addTree adds the files and directories below the root that are neither hidden, ignored nor
// excluded, and those that include selects.
func (l *fileList) addTree(ctx context.Context) (err error) {
	if l.selection, err = readSelection(l.root); err != nil {
		return err
	}
	l.ignored = map[string]bool{}
	var links []file
	err = filepath.WalkDir(l.root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		skipped := path != l.root && l.leavesBehind(path, entry)
		switch {
		case path == l.root:
			return l.readIgnored(ctx, path)
		case skipped && entry.IsDir():
			return cmp.Or(l.addIncluded(path), fs.SkipDir)
		case skipped:
			return l.addIncluded(path)
		case entry.IsDir() && l.hasUnreadRules(path):
			if err := l.readIgnored(ctx, path); err != nil {
				return err
			}
		}
		f, err := fileBelow(l.root, path)
		switch {
		case err != nil:
			return err
		case entry.Type().IsRegular(), entry.IsDir():
			return l.add(f)
		case entry.Type() == fs.ModeSymlink:
			links = append(links, f)
		default:
			l.warn("warning: %s is not sent: it is a pipe, a socket or a device", path)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := l.addLinks(links); err != nil {
		return err
	}
	l.forgetIncluded()
	err = l.checkIncluded()
	if err != nil && l.forSession {
		l.warn("warning: %v", err)
		return nil
	}
	return err
}

func fileBelow(dir, path string) (file, error) {
	name, errName := filepath.Rel(dir, path)
	info, errInfo := os.Lstat(path)
	return file{path: path, name: filepath.ToSlash(name), info: info}, cmp.Or(errName, errInfo)
}

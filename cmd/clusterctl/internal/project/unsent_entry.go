package project

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/toolfiles"
)

// maxKeyFileSize bounds the JSON files that are searched for a private key, in bytes.
const maxKeyFileSize = 8 << 10

// unsentEntry is a file or directory that only include can send. If it is a link, info describes its target.
type unsentEntry struct {
	file
	// target is its path without links, and parents has those of the directories that have led to it.
	target  string
	parents []string
}

// openUnsent returns the entry at a path below the root. ok is false for what can never be sent:
// broken links, loops, special files, repositories and Python's environments.
func (l *fileList) openUnsent(path string, parents []string) (e unsentEntry, ok bool) {
	info, errInfo := os.Stat(path)
	target, errTarget := filepath.EvalSymlinks(path)
	if errInfo != nil || errTarget != nil {
		return e, false
	}
	e = unsentEntry{file: file{path: path, name: below(l.root, path), info: info}, target: target, parents: parents}
	if filepath.Base(target) == ".git" {
		return e, false
	}
	if !info.IsDir() {
		return e, info.Mode().IsRegular()
	}
	contains := func(dir string) bool { return below(target, dir) != "" }
	isLoop := contains(filepath.Dir(path)) || slices.ContainsFunc(parents, contains)
	return e, !isLoop && !toolfiles.IsOfPython(target)
}

// eachChild calls visit for the entries of a directory, until it returns false.
func (l *fileList) eachChild(dir unsentEntry, visit func(unsentEntry) bool) error {
	entries, err := os.ReadDir(dir.path)
	parents := append(slices.Clip(dir.parents), dir.target)
	for _, entry := range entries {
		child, ok := l.openUnsent(filepath.Join(dir.path, entry.Name()), parents)
		if ok && !visit(child) {
			break
		}
	}
	return err
}

// isCredential reports whether the entry, or the target of a link, is a credential or a directory of them.
func (e unsentEntry) isCredential() bool {
	if toolfiles.IsCredential(e.name) {
		return true
	}
	targetName := filepath.Base(filepath.Dir(e.target)) + "/" + filepath.Base(e.target)
	linksToCredential := e.target != e.path && toolfiles.IsCredential(targetName)
	return linksToCredential || isKeyFile(e.path, e.info)
}

// isKeyFile reports whether a file is the key of a service account, whose name is arbitrary.
func isKeyFile(path string, info fs.FileInfo) bool {
	mayBeKey := strings.HasSuffix(path, ".json") && info.Size() <= maxKeyFileSize
	return mayBeKey && strings.Contains(readText(path), "PRIVATE KEY-----")
}

// isToolState reports whether the entry, or the target of a link, is a cache or belongs to a tool.
func (e unsentEntry) isToolState() bool {
	return toolfiles.IsToolState(e.name) || toolfiles.IsToolState(filepath.Base(e.target))
}

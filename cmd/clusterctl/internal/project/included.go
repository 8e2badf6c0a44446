package project

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// addIncluded adds what include selects at or below a path that is otherwise not sent.
func (l *fileList) addIncluded(path string) error {
	if len(l.selection.include) == 0 {
		return nil
	}
	e, ok := l.openUnsent(path, nil)
	if !ok {
		return nil
	}
	return l.addSelected(e, l.selection.include)
}

// addSelected adds what some patterns of include select at or below an entry. A pattern reaches a
// credential or a tool's state only by spelling out its path, so that no directory or wildcard sends one.
func (l *fileList) addSelected(e unsentEntry, patterns []pattern) error {
	isDir := e.info.IsDir()
	patterns = slices.DeleteFunc(slices.Clone(patterns), func(p pattern) bool { return !p.mayMatchBelow(e.name) })
	if len(patterns) == 0 {
		return nil
	}
	selects := func(p pattern) bool { return l.selection.selects(p, e.name, isDir) }
	isProtected := e.isCredential() || e.isToolState()
	if isProtected && !slices.ContainsFunc(patterns, func(p pattern) bool { return p.spellsOut(e.name) }) {
		if slices.ContainsFunc(patterns, selects) && !strings.HasPrefix(e.info.Name(), ".") {
			l.protected = append(l.protected, e.path)
		}
		return nil
	}
	if isProtected {
		patterns = slices.DeleteFunc(patterns, func(p pattern) bool { return !p.spellsOut(e.name) })
	}
	isSelected := slices.ContainsFunc(patterns, selects)
	switch {
	case isDir && len(patterns) > 0:
		return l.addSelectedDir(e, patterns, isSelected)
	case isSelected:
		return l.add(e.file)
	}
	return nil
}

// addSelectedDir adds the selected content of a directory, and the directory if it is selected or has such content.
func (l *fileList) addSelectedDir(dir unsentEntry, patterns []pattern, isSelected bool) error {
	if err := l.add(dir.file); err != nil {
		return err
	}
	before := len(l.files)
	var errChild error
	errRead := l.eachChild(dir, func(child unsentEntry) bool {
		errChild = l.addSelected(child, patterns)
		return errChild == nil
	})
	if isSelected || len(l.files) > before {
		return cmp.Or(errChild, errRead)
	}
	l.files = l.files[:before-1]
	l.dirs--
	return errChild
}

// checkIncluded returns an error for the patterns of include that select no file.
func (l *fileList) checkIncluded() error {
	var unused []string
	for _, p := range l.selection.include {
		isSelected := func(f file) bool { return !f.info.IsDir() && l.selection.selects(p, f.name, false) }
		if !slices.ContainsFunc(l.files, isSelected) {
			unused = append(unused, fmt.Sprintf("%q", p.text))
		}
	}
	if len(unused) == 0 {
		return nil
	}
	return fmt.Errorf("included files not found: %s in %s sends no file for %s; restore the files, or remove the "+
		"pattern. Patterns are relative to that file, yield to an equally specific %s, and send a credential only "+
		"by its exact path", includeKey, l.selection.file, abridged(unused), excludeKey)
}

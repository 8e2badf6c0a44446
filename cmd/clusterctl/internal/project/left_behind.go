package project

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/toolfiles"
)

// toolOutput matches the relative paths of ignored files that no program reads.
var toolOutput = regexp.MustCompile(
	`^(build|dist|htmlcov|[^/]*\.lock)$|(^|/)(node_modules|metastore_db|derby\.log|Thumbs\.db)$|(\.pyc|~)$`)

// leavesBehind reports whether only include can send a path below the root, and records why.
func (l *fileList) leavesBehind(path string, entry fs.DirEntry) bool {
	name := below(l.root, path)
	isOfTool := toolfiles.IsOfTool(path)
	isHidden := strings.HasPrefix(entry.Name(), ".")
	isSentByDefault := !isOfTool && !isHidden && !l.ignored[path]
	if l.selection.excludes(name, isDir(path)) {
		l.excluded = append(l.excluded, path)
		if isSentByDefault {
			l.dropped = append(l.dropped, path)
		}
		return true
	}
	switch {
	case isSentByDefault:
		return false
	case isOfTool:
	case isHidden:
		l.hidden = append(l.hidden, path)
	case !toolOutput.MatchString(name):
		l.withheld = append(l.withheld, path)
	}
	l.unsent = append(l.unsent, path)
	return true
}

// forgetIncluded removes the paths that include has sent from those that are reported. A directory remains
// if it has undecided data files.
func (l *fileList) forgetIncluded() {
	if len(l.selection.include) == 0 {
		return
	}
	search := l.newDataSearch(nil)
	isDecided := func(path string) bool {
		if !search.sent[below(l.root, path)] {
			return false
		}
		e, ok := l.openUnsent(path, nil)
		return ok && len(search.search(e)) == 0
	}
	l.withheld = slices.DeleteFunc(l.withheld, isDecided)
	l.hidden = slices.DeleteFunc(l.hidden, isDecided)
}

// reportLeftBehind reports the files that are not sent, and that a program might need.
func (l *fileList) reportLeftBehind() {
	report := func(format string, paths []string) {
		var names []string
		for _, path := range paths {
			if name, err := filepath.Rel(l.root, path); err == nil {
				path = filepath.ToSlash(name)
			}
			names = append(names, path)
		}
		if len(names) > 0 {
			l.warn(format, abridged(names))
		}
	}
	report("note: not sent, because Git ignores them: %s", l.withheld)
	report("note: not sent, or only in part, because "+excludeKey+" matches them: %s", l.dropped)
	report("warning: not sent, because they look like credentials or caches: %s; if they are data, list their "+
		"exact paths in "+includeKey, l.protected)
	var dotenvs, others []string
	for _, path := range l.hidden {
		if toolfiles.IsDotenv(path) {
			dotenvs = append(dotenvs, path)
		} else {
			others = append(others, path)
		}
	}
	verb := "are"
	if len(dotenvs) == 1 {
		verb = "is"
	}
	report("note: %s "+verb+" not sent; if your code needs such variables, use clusterctl secrets", dotenvs)
	report("note: not sent, because they are hidden: %s; if your code needs one, list it in "+includeKey+
		" under "+selectionTable, others)
	report("warning: not sent, because these links form a loop: %s", l.loops)
}

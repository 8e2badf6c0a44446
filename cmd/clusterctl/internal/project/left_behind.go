package project

import (
	"path/filepath"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/lib/toolfiles"
)

// toolOutput matches the relative paths of ignored files that no program reads.
var toolOutput = regexp.MustCompile(
	`^(htmlcov|[^/]*\.lock)$|(^|/)(node_modules|metastore_db|derby\.log|Thumbs\.db)$|(\.pyc|~)$`)

// leavesBehind reports whether a path below the root is not sent, and records it if a program might need it.
func (l *fileList) leavesBehind(path string) bool {
	switch name := filepath.Base(path); {
	case toolfiles.IsOfTool(path):
	case strings.HasPrefix(name, "."):
		l.hidden = append(l.hidden, path)
	case !l.ignored[path]:
		return false
	case path == filepath.Join(l.root, "build"), path == filepath.Join(l.root, "dist"):
		l.otherUnsent = append(l.otherUnsent, path)
	case !toolOutput.MatchString(below(l.root, path)):
		l.withheld = append(l.withheld, path)
	}
	return true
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
	report("note: not sent, because they are hidden: %s; if your code needs one, rename it", others)
	report("warning: not sent, because these links form a loop: %s", l.loops)
}

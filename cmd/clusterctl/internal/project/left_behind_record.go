package project

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/job/fileattrs"
	"github.com/firesteel/firesteel/lib/toolfiles"
)

// maxRecordedEntries bounds the files and directories that are examined for the record. Those nearest to the root come
// first.
const maxRecordedEntries = 50_000

// recordLeftBehind returns the files that are not sent, and that a program might read.
func (l *fileList) recordLeftBehind() []fileattrs.LeftBehind {
	sent := map[string]bool{}
	for _, f := range l.files {
		sent[f.name] = true
	}
	byPattern := map[string]map[string]fileattrs.Unsent{}
	for name, file := range l.findUnsentFiles() {
		if sent[name] {
			continue
		}
		pattern := patternOfVersions(name)
		if byPattern[pattern] == nil {
			byPattern[pattern] = map[string]fileattrs.Unsent{}
		}
		byPattern[pattern][name] = file
	}
	var groups []fileattrs.LeftBehind
	for _, pattern := range slices.Sorted(maps.Keys(byPattern)) {
		group := fileattrs.LeftBehind{Files: byPattern[pattern]}
		for _, sign := range signsOfOutput(pattern) {
			matches, _ := fs.Glob(os.DirFS(l.root), sign) // the pattern is valid
			isInput := slices.ContainsFunc(matches, func(name string) bool { return sent[name] })
			if !isInput {
				group.ReplacedBy = append(group.ReplacedBy, sign)
			}
		}
		groups = append(groups, group)
	}
	return groups
}

// findUnsentFiles returns the regular files at or below the paths that were left behind, by their names.
func (l *fileList) findUnsentFiles() map[string]fileattrs.Unsent {
	found := map[string]fileattrs.Unsent{}
	queue := slices.Concat(l.hidden, l.withheld, l.otherUnsent)
	for i := 0; i < min(len(queue), maxRecordedEntries); i++ {
		name := below(l.root, queue[i])
		info, broken := os.Stat(queue[i])
		switch {
		case broken != nil, name == "", isNoData(queue[i], name):
		case info.Mode().IsRegular():
			found[name] = fileattrs.Unsent{Size: info.Size(), Modified: info.ModTime().UnixNano()}
		case info.IsDir() && len(queue) < maxRecordedEntries && !leadsToParent(queue[i]):
			entries, _ := os.ReadDir(queue[i]) // a program cannot read them either
			for _, entry := range entries {
				queue = append(queue, filepath.Join(queue[i], entry.Name()))
			}
		}
	}
	return found
}

func isNoData(path, name string) bool {
	isWarehouse := filepath.Base(path) == "spark-warehouse" // the tables of this host's catalog
	return isWarehouse || toolfiles.IsOfTool(path) || toolfiles.IsDotenv(path) || toolOutput.MatchString(name)
}

// leadsToParent reports whether a directory is a link to one that contains it.
func leadsToParent(dir string) bool {
	if !isLink(dir) {
		return false
	}
	target, _ := filepath.EvalSymlinks(dir) // the caller has found it
	parent, _ := filepath.EvalSymlinks(filepath.Dir(dir))
	return below(target, parent) != ""
}

var (
	globSyntax = regexp.MustCompile(`[*?[\]\\]`)
	partFile   = regexp.MustCompile(`(^|/)part-[^/]*$`)
	partition  = regexp.MustCompile(`=[^/]*/`)
	// numbered matches a date, a time, a counter or a random ID.
	numbered = regexp.MustCompile(`[0-9a-f]{8}[0-9a-f-]*|\d([\d_:T-]*\d)?`)
	// inTable matches what follows the directory of a table in a pattern.
	inTable = regexp.MustCompile(`/([^/]*=\*/)*part-\*$`)
)

// patternOfVersions returns a glob for the names that another run of a program would give the same output.
func patternOfVersions(name string) string {
	pattern := globSyntax.ReplaceAllString(name, "?")
	pattern = partFile.ReplaceAllString(pattern, "${1}part-*")
	pattern = partition.ReplaceAllString(pattern, "=*/")
	return numbered.ReplaceAllString(pattern, "*[0-9]*")
}

// signsOfOutput returns the globs that match if a job has its own version of the files with a pattern. A table may
// have other partitions, or no rows.
func signsOfOutput(pattern string) (signs []string) {
	if strings.Contains(pattern, "*") {
		signs = append(signs, pattern)
	}
	if inTable.MatchString(pattern) {
		table := inTable.ReplaceAllString(pattern, "")
		signs = append(signs, table+"/_SUCCESS", table+"/_delta_log", table+"/_spark_metadata")
	}
	return signs
}

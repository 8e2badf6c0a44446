package project

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/lib/toolfiles"
)

// checkDecided returns an error if the project or a local dependency has data files that are neither
// sent nor excluded. It lists the files, and has the lines that decide all of them.
func (p *project) checkDecided(files *fileList) error {
	if p.ForSession {
		return nil
	}
	sentOtherwise := map[string]bool{}
	for _, path := range slices.Concat(p.Uploads, p.OtherUploads, []string{p.Script}, files.sentOtherwise) {
		if target, err := realPath(path); err == nil && path != "" {
			sentOtherwise[target] = true
		}
	}
	var questions []string
	for _, l := range append([]*fileList{files}, files.libraries...) {
		if undecided := l.findUndecided(sentOtherwise); len(undecided) > 0 {
			questions = append(questions, l.question(undecided))
		}
	}
	if len(questions) == 0 {
		return nil
	}
	return output.PreformattedError(strings.Join(questions, "\n\n"))
}

// dataSearch finds the undecided data files below one root.
type dataSearch struct {
	*fileList
	// sent has names in the archive, and sentOtherwise has paths without links.
	sent, sentOtherwise map[string]bool
}

func (l *fileList) newDataSearch(sentOtherwise map[string]bool) dataSearch {
	s := dataSearch{fileList: l, sent: map[string]bool{}, sentOtherwise: sentOtherwise}
	for _, f := range l.files {
		s.sent[f.name] = true
	}
	return s
}

// findUndecided returns the sorted names of the data files that are neither sent nor excluded. A
// directory of which nothing is sent stands for its files, and its name ends with a slash.
func (l *fileList) findUndecided(sentOtherwise map[string]bool) (names []string) {
	s := l.newDataSearch(sentOtherwise)
	for _, path := range l.unsent {
		// A library often links to the README and the license of its repository.
		isMetadata := isLink(path) && sharedMetadata.MatchString(filepath.Base(path))
		if e, ok := l.openUnsent(path, nil); ok && !isMetadata {
			names = append(names, s.search(e)...)
		}
	}
	slices.Sort(names)
	return names
}

func (s dataSearch) search(e unsentEntry) (names []string) {
	isDir := e.info.IsDir()
	isSent := s.sent[e.name]
	switch {
	case s.selection.excludes(e.name, isDir):
		s.excluded = append(s.excluded, e.path) // no suggested pattern may override that
		return nil
	case isSent && !isDir, s.sentOtherwise[e.target]:
		return nil
	case !toolfiles.MayHoldData(e.name), e.isToolState(), e.isCredential():
		return nil
	case !isDir && toolfiles.IsData(e.name):
		return []string{e.name}
	case !isDir:
		return nil
	}
	// A program cannot use a directory that it cannot read, so the error does not matter.
	_ = s.eachChild(e, func(child unsentEntry) bool {
		names = append(names, s.search(child)...)
		return isSent || len(names) == 0
	})
	if !isSent && len(names) > 0 {
		return []string{e.name + "/"}
	}
	return names
}

// question returns the error message for undecided names.
func (l *fileList) question(undecided []string) string {
	s := l.selection
	added := l.suggestPatterns(undecided)
	instruction := fmt.Sprintf("Add %s to %s, with one of its two lines:\n\n%[1]s", selectionTable, s.file)
	switch {
	case s.hasTable:
		instruction = fmt.Sprintf("Put one of these lines under %s in %s, in place of any earlier value of its key:\n",
			selectionTable, s.file)
	case !exists(s.file):
		instruction = fmt.Sprintf("Create %s with this table, and one of its two lines:\n\n%s", s.file, selectionTable)
	}
	return strings.Join([]string{
		"undecided data files: these are ignored by Git, hidden, or links to files that are not sent: " +
			output.OneLine(abridged(undecided)),
		instruction,
		formatPatterns(includeKey, s.include, added) + "  # send them with the job",
		formatPatterns(excludeKey, s.exclude, added) + "  # or run the job without them",
	}, "\n")
}

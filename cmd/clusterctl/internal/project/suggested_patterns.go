package project

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
)

// manySiblings is the number of similar entries in a directory from which one wildcard stands for them.
const manySiblings = 4

// numbered matches a date, a time or a counter, but not the digit at the end of a word such as sqlite3.
var numbered = regexp.MustCompile(`([^\pL\d])\d([\d_:T-]*\d)?|(\pL)\d[\d_:T-]*\d`)

// suggestPatterns returns patterns for undecided names, which suit both include and exclude. If possible,
// they also match the next dated file. They match nothing that is sent or excluded already.
func (l *fileList) suggestPatterns(names []string) (patterns []string) {
	siblings := map[string]int{}
	for _, name := range names {
		siblings[patternOfSiblings(name)]++
	}
	isSuggested := map[string]bool{}
	isRejected := map[string]bool{}
	for _, name := range names {
		exact := "/" + escapeGlob(name)
		candidates := []string{withoutNumbers(exact), exact}
		if wide := patternOfSiblings(name); siblings[wide] >= manySiblings {
			candidates = slices.Insert(candidates, 0, wide)
		}
		for _, text := range candidates {
			if isSuggested[text] {
				break
			}
			if text != exact && !isRejected[text] {
				isRejected[text] = l.isTooWide(text)
			}
			if text == exact || !isRejected[text] {
				isSuggested[text] = true
				patterns = append(patterns, text)
				break
			}
		}
	}
	return patterns
}

func withoutNumbers(glob string) string { return numbered.ReplaceAllString(glob, "${1}${3}*") }

// patternOfSiblings returns the pattern for the directories beside a directory, or for the files with
// the same extension beside a file.
func patternOfSiblings(name string) string {
	name, isDir := strings.CutSuffix(name, "/")
	parent, base := path.Split(name)
	prefix := withoutNumbers("/" + escapeGlob(parent))
	if isDir {
		return prefix + "*/"
	}
	return prefix + "*" + escapeGlob(path.Ext(base))
}

// isTooWide reports whether a pattern matches something that is sent or excluded, or every name in the root.
func (l *fileList) isTooWide(text string) bool {
	p, err := parsePattern(text)
	coversRoot := strings.TrimSuffix(text, "/") == "/*"
	if err != nil || coversRoot {
		return true
	}
	isSent := func(f file) bool { return p.match(f.name, f.info.IsDir()).depth > 0 }
	isExcluded := func(path string) bool { return p.match(below(l.root, path), true).depth > 0 }
	return slices.ContainsFunc(l.files, isSent) || slices.ContainsFunc(l.excluded, isExcluded)
}

// formatPatterns returns the line of TOML that gives a key its earlier patterns and further ones.
func formatPatterns(key string, earlier []pattern, added []string) string {
	var texts []string
	for _, p := range earlier {
		texts = append(texts, p.text)
	}
	line, _ := toml.Marshal(map[string][]string{key: append(texts, added...)}) // strings can always be encoded
	return strings.TrimSpace(string(line))
}

package project

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
)

// pattern is an entry of include or exclude, in the syntax of .gitignore.
type pattern struct {
	text string
	// elements are the globs between its slashes.
	elements []string
	// literals is the number of leading elements without wildcards.
	literals int
	// isAnchored is set if it starts at the root. Otherwise it has one element, which matches at any depth.
	isAnchored, onlyDirs bool
}

var (
	hostPath      = regexp.MustCompile(`^(~/|//|[A-Za-z]:[/\\])`)
	windowsPath   = regexp.MustCompile(`\\[\pL\d]`)
	escapedChar   = regexp.MustCompile(`(?s)\\(.)`)
	escapeOrBrace = regexp.MustCompile(`(?s)\\.|[{}]`)
	globSyntax    = regexp.MustCompile(`[*?[\]\\]`)

	errAbsolutePattern = errors.New("it is an absolute path; write it relative to the directory of " + pyprojectFile)
)

func parsePattern(text string) (pattern, error) {
	p := pattern{text: text}
	glob := strings.TrimPrefix(text, ".") // "./data" is a common spelling of "/data"
	if !strings.HasPrefix(glob, "/") {
		glob = text
	}
	p.isAnchored = strings.Contains(strings.TrimSuffix(glob, "/"), "/")
	if dir, isContent := strings.CutSuffix(glob, "/**"); isContent && dir != "" {
		glob = dir + "/"
	}
	glob, p.onlyDirs = strings.CutSuffix(glob, "/")
	// Braces are ordinary characters in .gitignore.
	glob = escapeOrBrace.ReplaceAllStringFunc(glob, func(s string) string { return `\` + strings.TrimPrefix(s, `\`) })
	p.elements = strings.Split(strings.TrimPrefix(glob, "/"), "/")
	switch {
	case hostPath.MatchString(text):
		return p, errAbsolutePattern
	case windowsPath.MatchString(escapedBackslashes.Replace(text)):
		return p, errors.New("separate directories with /, also on Windows")
	case strings.HasPrefix(text, "!"):
		return p, errors.New("negation is not supported; list the exception under the other key, without the !")
	case slices.Contains(p.elements, ".."):
		return p, errors.New("it cannot contain .., because it applies only below its " + pyprojectFile)
	case slices.Contains(p.elements, ""), slices.Contains(p.elements, "."):
		return p, errors.New("it must name files or directories, such as data/raw/ or *.csv")
	case slices.ContainsFunc(p.elements, func(glob string) bool { return !doublestar.ValidatePattern(glob) }):
		return p, errors.New(`it has an unfinished [ or \; write \[ for a bracket in a name`)
	}
	for p.literals < len(p.elements) && !hasWildcard(p.elements[p.literals]) {
		p.literals++
	}
	return p, nil
}

var escapedBackslashes = strings.NewReplacer(`\\`, "")

func hasWildcard(glob string) bool {
	return strings.ContainsAny(escapedChar.ReplaceAllString(glob, ""), "*?[")
}

// escapeGlob returns the glob that matches a name. TOML cannot hold invalid UTF-8, which becomes a wildcard.
func escapeGlob(name string) string {
	return strings.ToValidUTF8(globSyntax.ReplaceAllString(name, `\$0`), "*")
}

// match is how specifically a pattern matches a path. Both numbers count elements of that path.
type match struct {
	// depth is that of the deepest matching directory, or of the path itself. It is 0 if nothing matches.
	depth int
	// literals is how far the pattern specifies the path without wildcards.
	literals int
}

// overrides reports whether a match is more specific than another in one respect, and less in none.
func (m match) overrides(other match) bool {
	return m != other && m.depth >= other.depth && m.literals >= other.literals
}

// match compares the pattern with a slash-separated path and with its parents.
func (p pattern) match(name string, isDir bool) match {
	elements := strings.Split(name, "/")
	depth := len(elements)
	if p.onlyDirs && !isDir {
		depth--
	}
	glob := strings.Join(p.elements, "/")
	for ; depth > 0; depth-- {
		if p.isAnchored && doublestar.MatchUnvalidated(glob, strings.Join(elements[:depth], "/")) {
			return match{depth: depth, literals: p.literals}
		}
		if !p.isAnchored && doublestar.MatchUnvalidated(glob, elements[depth-1]) {
			return match{depth: depth, literals: p.literals * depth}
		}
	}
	return match{}
}

// mayMatchBelow reports whether the pattern can match a path below a directory.
func (p pattern) mayMatchBelow(dir string) bool {
	if !p.isAnchored {
		return true
	}
	for i, element := range strings.Split(dir, "/") {
		if i == len(p.elements) || p.elements[i] == "**" {
			return true
		}
		if !doublestar.MatchUnvalidated(p.elements[i], element) {
			return false
		}
	}
	return true
}

// spellsOut reports whether the pattern begins with a path from the root, without wildcards.
func (p pattern) spellsOut(name string) bool {
	depth := strings.Count(name, "/") + 1
	return depth <= p.literals && escapedChar.ReplaceAllString(strings.Join(p.elements[:depth], "/"), "$1") == name
}

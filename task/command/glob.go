package command

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Glob returns the paths that match a pattern, sorted, as shells do: names that begin with a dot
// match only patterns that do too, and ** stands for any number of directories. Relative patterns
// begin in dir, and so do their results. Braces are not special; a shell expands them beforehand.
func Glob(dir, pattern string) ([]string, error) {
	if err := CheckPattern(pattern); err != nil {
		return nil, err
	}
	g := globber{dir: dir}
	at, rest := "", pattern
	if filepath.IsAbs(pattern) {
		at, rest = "/", strings.TrimLeft(pattern, "/")
	}
	elements := strings.Split(rest, "/")
	if elements[len(elements)-1] == "**" { // all that is below
		elements = append(elements, "*")
	}
	g.walk(at, elements)
	slices.Sort(g.found)
	return slices.Compact(g.found), nil
}

// IsPattern reports whether a text has characters that are special in patterns.
func IsPattern(text string) bool { return strings.ContainsAny(text, "*?[") }

// Covers reports whether a relative pattern matches a clean path, or a directory that it is in.
func Covers(pattern, path string) bool {
	if pattern = filepath.Clean(pattern); pattern == "." {
		return true
	}
	element, rest, _ := strings.Cut(pattern, "/")
	name, below, _ := strings.Cut(path, "/")
	if element == "**" && rest != "" {
		return Covers(rest, path) || matches("*", name) && Covers(pattern, below)
	}
	return matches(element, name) && Covers(rest, below)
}

// matches reports whether one element of a pattern matches a name. A malformed one matches only itself.
func matches(element, name string) bool {
	e, _ := parseElement(element)
	return e.matches(name)
}

type globber struct {
	dir   string
	found []string
}

// walk adds what matches the elements of a pattern below a path.
func (g *globber) walk(at string, elements []string) {
	if len(elements) == 0 {
		g.found = append(g.found, at)
		return
	}
	element, rest := elements[0], elements[1:]
	switch {
	case element == "": // two slashes, or one at the end
		if g.isDir(at) {
			g.walk(at, rest)
		}
	case element == "**":
		g.walk(at, rest)
		for _, e := range g.entries(at) {
			if e.IsDir() && !strings.HasPrefix(e.Name(), ".") { // not through links, which may lead back
				g.walk(join(at, e.Name()), elements)
			}
		}
	case !IsPattern(element) && !strings.Contains(element, `\`):
		if _, err := os.Lstat(g.real(join(at, element))); err == nil {
			g.walk(join(at, element), rest)
		}
	default:
		parsed, _ := parseElement(element) // Glob has checked it
		for _, e := range g.entries(at) {
			if path := join(at, e.Name()); parsed.matches(e.Name()) && (len(rest) == 0 || g.isDir(path)) {
				g.walk(path, rest)
			}
		}
	}
}

// entries lists a directory, none if it cannot be read.
func (g *globber) entries(at string) []os.DirEntry {
	entries, _ := os.ReadDir(g.real(at))
	return entries
}

func (g *globber) isDir(at string) bool {
	info, err := os.Stat(g.real(at))
	return err == nil && info.IsDir()
}

func (g *globber) real(at string) string {
	if filepath.IsAbs(at) {
		return at
	}
	return filepath.Join(g.dir, at)
}

// join does not clean the path: its beginning stays as the user has written it.
func join(at, name string) string {
	if at == "" || strings.HasSuffix(at, "/") {
		return at + name
	}
	return at + "/" + name
}

package jobdir

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// maxLinkDepth is how many links Linux follows in one path.
const maxLinkDepth = 40

// linkTargets has the names that the links of a job need, so that a cleanup does not break those links.
type linkTargets struct {
	root   string          // the job directory, without links
	passed map[string]bool // the directories and links on the way to a target
	whole  map[string]bool // the targets, of which a directory is needed with all that it has
}

// findLinkTargets follows the links that jobs have created or changed, and those in the directories that they reach.
func (d Dir) findLinkTargets(m *manifest) linkTargets {
	t := linkTargets{passed: map[string]bool{}, whole: map[string]bool{}}
	t.root, _ = filepath.EvalSymlinks(d.Path) // a missing directory has no links
	for _, name := range t.linksIn(".") {
		if found, _ := m.Files[name].conditionAt(d.file(name)); found == written {
			t.follow(name)
		}
	}
	return t
}

// contain reports whether a link needs an entry.
func (t linkTargets) contain(name string) bool {
	if t.passed[name] {
		return true
	}
	for ; name != "." && name != "/"; name = path.Dir(name) {
		if t.whole[name] {
			return true
		}
	}
	return t.whole["."]
}

// linksIn returns the names of the links at or below a name.
func (t linkTargets) linksIn(top string) (names []string) {
	_ = fs.WalkDir(os.DirFS(t.root), top, func(name string, e fs.DirEntry, err error) error {
		if err == nil && e.Type() == fs.ModeSymlink {
			names = append(names, name)
		}
		return nil // what cannot be read is not removed either
	})
	return names
}

// follow resolves a link as the kernel does, and records each entry of the job directory that it uses.
func (t linkTargets) follow(link string) {
	current := filepath.Join(t.root, path.Dir(link))
	rest := []string{path.Base(link)}
	for depth := 0; len(rest) > 0 && depth < maxLinkDepth; {
		next := filepath.Join(current, rest[0])
		rest = rest[1:]
		t.passed[t.nameOf(next)] = true
		target, notLink := os.Readlink(next)
		if notLink != nil {
			current = next
			continue
		}
		if filepath.IsAbs(target) {
			current = "/"
		}
		rest = append(strings.Split(target, "/"), rest...)
		depth++
	}
	name := t.nameOf(current)
	if len(rest) > 0 || !filepath.IsLocal(name) || t.whole[name] {
		return
	}
	t.whole[name] = true
	for _, inner := range t.linksIn(name) {
		t.follow(inner)
	}
}

// nameOf returns a path relative to the job directory. It begins with ".." for one outside.
func (t linkTargets) nameOf(absolute string) string {
	name, _ := filepath.Rel(t.root, absolute) // both are absolute
	return name
}

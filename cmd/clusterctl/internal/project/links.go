package project

import (
	"path/filepath"
	"slices"
	"strings"
)

// linkCopier adds copies for symbolic links, but only of files that are sent anyway.
type linkCopier struct {
	*fileList
	// regular and links are what the root has, without copies.
	regular, links []file
}

func (l *fileList) addLinks(links []file) error {
	c := linkCopier{fileList: l, regular: slices.Clone(l.files), links: links}
	for _, link := range links {
		before := len(l.files)
		if err := c.addCopy(link, nil); err != nil {
			return err
		}
		if len(l.files) == before {
			l.otherUnsent = append(l.otherUnsent, link.path)
			l.warn("warning: %s is not sent: it links to no file of the project", link.path)
		}
	}
	return nil
}

// addCopy adds the target of a link under the link's name. followed has the links that have led to it.
func (c linkCopier) addCopy(link file, followed []string) error {
	target, broken := filepath.EvalSymlinks(link.path)
	if broken != nil || below(c.root, target) == "" {
		return nil
	}
	followed = append(slices.Clip(followed), link.path)
	leadsBack := slices.ContainsFunc(followed, func(path string) bool { return below(target, path) != "" })
	if leadsBack && len(followed) > 1 {
		c.loops = append(c.loops, filepath.Join(c.root, link.name))
		return nil
	}
	for _, f := range renamed(c.regular, target, link.name) {
		if err := c.add(f); err != nil {
			return err
		}
	}
	for _, inner := range renamed(c.links, target, link.name) {
		if err := c.addCopy(inner, followed); err != nil {
			return err
		}
	}
	return nil
}

// renamed returns the files at or below a path, with the names that they have if that path gets a name.
func renamed(files []file, top, name string) (found []file) {
	for _, f := range files {
		rest, hasPrefix := strings.CutPrefix(f.path, top)
		if endsAtName := rest == "" || rest[0] == filepath.Separator; hasPrefix && endsAtName {
			f.name = name + filepath.ToSlash(rest)
			found = append(found, f)
		}
	}
	return found
}

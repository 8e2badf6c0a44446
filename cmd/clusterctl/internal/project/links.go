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
	links, err := l.addIncludedLinks(links)
	if err != nil {
		return err
	}
	c := linkCopier{fileList: l, regular: slices.Clone(l.files), links: links}
	for _, link := range links {
		before := len(l.files)
		if err := c.addCopy(link, nil); err != nil {
			return err
		}
		if len(l.files) == before {
			l.unsent = append(l.unsent, link.path)
			l.warn("warning: %s is not sent: it links to no file of the project", link.path)
		}
	}
	return nil
}

// addIncludedLinks adds what include selects through the links whose targets are not sent. It returns the other links.
func (l *fileList) addIncludedLinks(links []file) (others []file, err error) {
	for _, link := range links {
		before := len(l.files)
		if l.nameOf(absolute("", link.path)) == "" {
			if err := l.addIncluded(link.path); err != nil {
				return nil, err
			}
		}
		if len(l.files) == before {
			others = append(others, link)
		} else {
			l.unsent = append(l.unsent, link.path)
		}
	}
	return others, nil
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
		if c.selection.excludes(f.name, f.info.IsDir()) {
			continue
		}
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

package project

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// library is a directory with the source of a package.
type library struct {
	settings
	*fileList
	// prefix is its directory in the archive, and inProject is set if its files are already there.
	prefix    string
	inProject bool
}

func (p *project) openLibrary(ctx context.Context, name, dir string, files *fileList) (lib library, err error) {
	lib = library{fileList: p.newFileList(dir), prefix: files.nameOf(dir)}
	if lib.settings, err = settingsOf(dir); err != nil {
		return lib, err
	}
	if generated := lib.versionFile(); generated != "" {
		files.sentOtherwise = append(files.sentOtherwise, filepath.Join(dir, generated))
	}
	if dir == p.root {
		lib.prefix = p.relative(dir)
	}
	lib.inProject = lib.prefix != "" && !strings.HasPrefix(lib.prefix, packagesDir)
	if lib.inProject {
		for _, f := range files.files {
			if f.name = below(lib.prefix, f.name); f.name != "" && f.name[0] != '.' {
				lib.files = append(lib.files, f)
			}
		}
		return lib, nil
	}
	if containsHome(dir) {
		return lib, fmt.Errorf("%s contains your whole home directory; move the package into its own directory", dir)
	}
	lib.prefix = path.Join(sourcesDir, name)
	if rules := nearest(p.root, ".gitignore"); rules != "" && !containsHome(rules) {
		lib.projectRules = filepath.Join(rules, ".gitignore")
	}
	err = lib.addTree(ctx)
	files.dropped = append(files.dropped, lib.dropped...)
	files.withheld = slices.DeleteFunc(files.withheld, func(path string) bool { return path == dir })
	files.withheld = append(files.withheld, lib.withheld...)
	files.hidden = slices.DeleteFunc(files.hidden, func(path string) bool { return below(dir, path) != "" })
	files.hidden, files.loops = append(files.hidden, lib.hidden...), append(files.loops, lib.loops...)
	return lib, err
}

// addLibrary adds a package from a directory, and returns its import roots in the archive. An
// editable package is sent as its source files, so that modules stay beside their data files.
func (p *project) addLibrary(ctx context.Context, name string, dir lockedDirectory, files *fileList) ([]string, error) {
	lib, err := p.openLibrary(ctx, name, dir.Path, files)
	if err != nil {
		return nil, err
	}
	installed := p.laptop.installedFrom(dir.Path)
	if installed == nil && lib.Tool.UV.Package == false { // uv installs only its dependencies
		return nil, nil
	}
	if !lib.inProject {
		files.libraries = append(files.libraries, lib.fileList)
		files.sentOtherwise = append(files.sentOtherwise, dir.Path)
	}
	if installed != nil && installed.Layout != nil && isUpToDate(*installed) {
		return lib.addSources(*installed, files)
	}
	isEditableHere := installed != nil && installed.Editable
	if dir.Editable || isEditableHere {
		built, err := p.buildEditable(ctx, lib)
		if err == nil && built.Layout != nil {
			return lib.addSources(built, files)
		} else if err != nil && dir.Path == p.root {
			return nil, err
		}
		// Its backend is too old, or has an import hook that only works on this host.
	}
	site, err := p.build(ctx, lib, false)
	if err != nil {
		return nil, err
	}
	first := len(files.files)
	if err := files.addBuilt(site); err != nil {
		return nil, err
	}
	if installed != nil && !installed.Editable && differs(files.files[first:], *installed) {
		p.Warn("warning: the cluster gets the current files of %s, but %s has an older copy of %s; install it again",
			dir.Path, p.laptop.Prefix, name)
	}
	return nil, nil
}

// differs reports whether an installed package has other files than a new build of it.
func differs(built []file, installed distribution) bool {
	isContent := func(name string) bool {
		isGenerated := strings.HasPrefix(name, "..") || strings.HasSuffix(name, ".pyc")
		return !isGenerated && !strings.Contains(name, ".dist-info/")
	}
	unmatched := 0
	record, _ := os.ReadFile(filepath.Join(installed.Info, "RECORD")) // without it, the counts differ
	for line := range strings.Lines(string(record)) {
		if name, _, _ := strings.Cut(line, ","); isContent(name) {
			unmatched++
		}
	}
	for _, f := range built {
		if name := below(packagesDir, f.name); isContent(name) {
			ours, errOurs := os.ReadFile(f.path)
			theirs, errTheirs := os.ReadFile(filepath.Join(filepath.Dir(installed.Info), name))
			if errOurs != nil || errTheirs != nil || !bytes.Equal(ours, theirs) {
				return true
			}
			unmatched--
		}
	}
	return unmatched != 0
}

// addSources adds the library's files and the metadata of an editable installation, and returns the
// import roots. The installation is that of the library's own directory, or of a copy.
func (lib library) addSources(d distribution, files *fileList) (roots []string, err error) {
	source := filepath.Join(pathOfURL(d.Origin.URL), d.Origin.Subdirectory)
	nameOf := func(place string) string { return cmp.Or(below(source, place), below(lib.root, place)) }
	for _, place := range slices.AppendSeq(slices.Clone(d.Layout.Roots), maps.Values(d.Layout.Mapping)) {
		if nameOf(place) == "" {
			return nil, fmt.Errorf("it imports from %s, which is outside of %s", place, lib.root)
		}
	}
	for _, root := range d.Layout.Roots {
		roots = append(roots, nameOf(root))
	}
	var sent []file
	if generated, ok := lib.generatedVersion(source); ok {
		lib.files, sent = append(lib.files, generated), append(sent, generated)
		isGenerated := func(path string) bool { return below(lib.root, path) == generated.name }
		files.withheld = slices.DeleteFunc(files.withheld, isGenerated)
	}
	var parents, mapped []string
	for _, module := range slices.Sorted(maps.Keys(d.Layout.Mapping)) {
		name, imported := nameOf(d.Layout.Mapping[module]), strings.ReplaceAll(module, ".", "/")
		if parent, keepsName := strings.CutSuffix("./"+name, "/"+imported); keepsName {
			top, _, _ := strings.Cut(module, ".")
			parents, mapped = append(parents, path.Clean(parent)), append(mapped, path.Join(parent, top))
		} else if err := lib.addRenamed(name, imported, files); err != nil {
			return nil, err
		}
	}
	if !lib.inProject {
		sent = lib.withoutUnmapped(parents, mapped)
	}
	if lib.root != files.root {
		if err := lib.checkPure(); err != nil {
			return nil, err
		}
	}
	for _, f := range sent {
		f.name = path.Join(lib.prefix, f.name)
		if err := files.add(f); err != nil {
			return nil, err
		}
	}
	roots = append(roots, parents...)
	for i, root := range roots {
		roots[i] = path.Join(lib.prefix, root)
	}
	for _, installed := range append(d.Layout.Files, d.Info) {
		if err := files.addInstalled(filepath.Dir(d.Info), installed); err != nil {
			return nil, err
		}
	}
	return roots, nil
}

// generatedVersion returns the version module that a build has written below source, unless the
// library has it already.
func (lib library) generatedVersion(source string) (f file, ok bool) {
	name := lib.versionFile()
	f, missing := fileBelow(source, filepath.Join(source, name))
	isModule := missing == nil && filepath.IsLocal(name) && strings.HasSuffix(name, ".py") && f.info.Mode().IsRegular()
	return f, isModule && lib.nameOf(filepath.Join(lib.root, name)) == ""
}

// addRenamed adds a copy of a package or module that is imported under another name.
func (lib library) addRenamed(name, imported string, files *fileList) error {
	for _, f := range lib.files {
		if rest := below(name, f.name); rest != "" {
			f.name = path.Join(packagesDir, imported, rest)
		} else if f.name == name+".py" {
			f.name = path.Join(packagesDir, imported+".py")
		} else {
			continue
		}
		if err := files.add(f); err != nil {
			return err
		}
	}
	return nil
}

// withoutUnmapped returns the library's files without the other modules and packages in the parents
// of the mapped ones. The user cannot import those, and on the cluster they could hide others.
func (lib library) withoutUnmapped(parents, mapped []string) []file {
	sent := slices.Clone(lib.files)
	for _, f := range lib.files {
		name, isModule := strings.CutSuffix(f.name, ".py")
		if !slices.Contains(parents, path.Dir(name)) || slices.Contains(mapped, name) {
			continue
		}
		if isModule || exists(f.path, "__init__.py") {
			sent = slices.DeleteFunc(sent, func(other file) bool {
				return below(f.name, other.name) != "" && strings.HasSuffix(other.name, ".py")
			})
		}
	}
	return sent
}

package project

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// checkHiddenModules finds the modules that hide others only on the cluster. There, all roots precede the standard
// library and the installed packages. On this host, only the script's directory does. It returns an error if the
// project imports such a name.
func (p *project) checkHiddenModules(roots []string, locked packages, files *fileList) error {
	var hiding []string
	for _, f := range files.files {
		module, isModule := strings.CutSuffix(f.name, ".py")
		module = strings.TrimSuffix(module, "/__init__")
		dir, name := path.Dir(module), path.Base(module)
		if !isModule || !slices.Contains(roots, dir) || dir == path.Clean(p.scriptDir()) {
			continue
		}
		pkg := locked.find(normalized(name))
		isInstalled := pkg != nil && !p.isLocal(*pkg)
		if !isInstalled && !slices.Contains(p.laptop.StandardModules, name) {
			continue
		}
		if p.imports(name, files) {
			return fmt.Errorf("module name conflict: on the cluster, import %s would get %s instead of the standard "+
				"library or a dependency; rename it", name, f.path)
		}
		hiding = append(hiding, f.path)
	}
	if len(hiding) > 0 {
		p.Warn("warning: on the cluster, these modules hide those of the standard library or of a dependency; rename "+
			"them: %s", abridged(hiding))
	}
	return nil
}

// imports reports whether the script or a module of the project has an import statement for a top-level name.
func (p *project) imports(name string, files *fileList) bool {
	statement := regexp.MustCompile(`(?m)^\s*(from\s+|import\s+([\w. ]+,\s*)*)` + regexp.QuoteMeta(name) + `\b`)
	hasStatement := func(f file) bool {
		return strings.HasSuffix(f.path, ".py") && statement.MatchString(readText(f.path))
	}
	return hasStatement(file{path: p.Script}) || slices.ContainsFunc(files.files, hasStatement)
}

// reportOtherRoots reports the directories from which Python imports only on this host.
func (p *project) reportOtherRoots(roots []string) {
	dirs := filepath.SplitList(os.Getenv("PYTHONPATH"))
	if p.laptop.Active {
		dirs = append(dirs, p.laptop.AddedPath...)
	}
	var missing []string
	for _, entry := range dirs {
		dir, err := realPath(entry)
		if entry == "" || err != nil || !isDir(dir) {
			continue
		}
		isOfCluster := exists(dir, "pyspark") || exists(dir, "firesteel")
		isOfPackage := func(d distribution) bool { return d.Editable && below(d.path(), dir) != "" }
		isCovered := slices.Contains(roots, p.relative(dir)) || slices.ContainsFunc(p.laptop.Distributions, isOfPackage)
		if !isOfCluster && !isCovered {
			missing = append(missing, dir)
		}
	}
	if len(missing) > 0 {
		p.Warn("note: on the cluster, Python does not import from %s. If your code needs those modules, make them a "+
			"local dependency", abridged(missing))
	}
}

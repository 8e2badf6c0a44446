package compat

import (
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// loadPackages returns the packages of a source tree by their import paths. It checks their declarations from
// source, so only the dependencies are compiled.
func loadPackages(t *testing.T, source string) map[string]*types.Package {
	t.Helper()
	var own [][]string // path, directory and files, with dependencies first
	listExports := []string{"go", "list", "-trimpath", "-export", "-f", "{{.ImportPath}} {{.Export}}"}
	for _, line := range lines(run(t, source, []string{"go", "list", "-deps", "-f",
		"{{if .GoFiles}}{{.ImportPath}}\t{{.Dir}}{{range .GoFiles}}\t{{.}}{{end}}{{end}}", "./..."})) {
		if fields := strings.Split(line, "\t"); strings.HasPrefix(line, module+"/") {
			own = append(own, fields)
		} else {
			listExports = append(listExports, fields[0])
		}
	}
	exports := map[string]string{}
	for _, line := range lines(run(t, source, listExports)) {
		path, file, _ := strings.Cut(line, " ")
		exports[path] = file
	}
	fset := token.NewFileSet()
	loader := moduleImporter{checked: map[string]*types.Package{}, others: importer.ForCompiler(fset, "gc",
		func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })}
	for _, p := range own {
		var files []*ast.File
		for _, name := range p[2:] {
			file, err := parser.ParseFile(fset, filepath.Join(p[1], name), nil, parser.SkipObjectResolution)
			check(t, err)
			files = append(files, file)
		}
		checked, err := (&types.Config{Importer: loader, IgnoreFuncBodies: true}).Check(p[0], fset, files, nil)
		check(t, err)
		loader.checked[p[0]] = checked
	}
	return loader.checked
}

type moduleImporter struct {
	checked map[string]*types.Package
	others  types.Importer
}

func (i moduleImporter) Import(path string) (*types.Package, error) {
	if p, ok := i.checked[path]; ok {
		return p, nil
	}
	return i.others.Import(path)
}

// packageOf returns a module whose only package, p, has some declarations.
func packageOf(t *testing.T, declarations string) map[string]*types.Package {
	t.Helper()
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, "p.go", "package p; "+declarations, 0)
	check(t, err)
	p, err := (&types.Config{IgnoreFuncBodies: true}).Check(module+"/p", fset, []*ast.File{file}, nil)
	check(t, err)
	return map[string]*types.Package{p.Path(): p}
}

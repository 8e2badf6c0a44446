package main

import (
	"fmt"
	"go/ast"
	"go/build/constraint"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

// setupOptions has the build tags that keep a test out of the unit tests, with the option of
// scripts/setup that each needs beyond that of its suite.
var setupOptions = map[string]string{
	"realspark": "", "originalspark": "", "recipes": "--storage", "providers": "--providers", "wine": "--wine",
	"goinstall": "",
}

// test is a top-level test function.
type test struct{ dir, name string }

func (t test) String() string { return t.dir + " " + t.name }

// declaration is where a test is defined.
type declaration struct {
	file string
	tags []string // those of the file that are in setupOptions
}

// findTests returns all tests of a source tree.
func findTests(tree fs.FS) (map[test]declaration, error) {
	tests := map[test]declaration{}
	err := fs.WalkDir(tree, ".", func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && file != "." && (d.Name() == "testdata" || file == "dist" || d.Name()[0] == '.'):
			return fs.SkipDir
		case !strings.HasSuffix(file, "_test.go"):
			return nil
		}
		source, err := fs.ReadFile(tree, file)
		if err != nil {
			return err
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		tags, err := buildTags(string(source[:parsed.Package-1]))
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		for _, decl := range parsed.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && isTest(f) {
				tests[test{path.Dir(file), f.Name.Name}] = declaration{file, tags}
			}
		}
		return nil
	})
	return tests, err
}

func isTest(f *ast.FuncDecl) bool {
	return f.Recv == nil && strings.HasPrefix(f.Name.Name, "Test") && f.Name.Name != "TestMain"
}

// buildTags returns the tags of setupOptions without which a file is not built, given the text before
// its package clause.
func buildTags(header string) (needed []string, err error) {
	for line := range strings.Lines(header) {
		if !constraint.IsGoBuild(line) {
			continue
		}
		expression, err := constraint.Parse(strings.TrimSpace(line))
		if err != nil {
			return nil, err
		}
		for _, tag := range slices.Sorted(maps.Keys(setupOptions)) {
			all := expression.Eval(func(string) bool { return true })
			if all && !expression.Eval(func(other string) bool { return other != tag }) {
				needed = append(needed, tag)
			}
		}
	}
	return needed, nil
}

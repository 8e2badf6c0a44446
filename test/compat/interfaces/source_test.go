package interfaces

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
)

// inspect visits the syntax nodes of the product's Go files in a source tree.
func inspect(t *testing.T, source string, visit func(file string, node ast.Node)) {
	t.Helper()
	for _, name := range files(t, source, ".go") {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(source, name), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			visit(name, node)
		}
	}
}

// literals returns the string literals that match a pattern, in the files whose names match another.
func literals(t *testing.T, source, filePattern, pattern string) set {
	t.Helper()
	found, inFile, wanted := set{}, regexp.MustCompile(filePattern), regexp.MustCompile(pattern)
	inspect(t, source, func(file string, node ast.Node) {
		if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING && inFile.MatchString(file) {
			if text, _ := strconv.Unquote(literal.Value); wanted.MatchString(text) {
				found[text] = true
			}
		}
	})
	return found
}

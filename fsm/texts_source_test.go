package fsm

import (
	"go/ast"
	"go/build"
	"go/constant"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// This file finds the texts that Apply can store by reading the source, since no set of recorded
// logs is known to reach them all: it follows every reference from Machine.Apply and collects the
// constants on the way.

// neverStored are the declarations that the search does not enter.
var neverStored = []string{
	// Their errors stop the master.
	"decode", "describe", "checkNewest", "ErrPanic", "CommandError.Error", "NewerFormatError.Error",
	// RestoreState replaces their errors with a text of its own.
	"ReadSnapshot", "State.Invariants",
	// Apply does not call QueueConfig.Validate.
	"QueueConfigError.Error",
	// Apply writes to hashes, not to this.
	"State.Write",
}

// source is the packages fsm and history, without build tags.
type source struct {
	fset     *token.FileSet
	compiled types.Importer
}

func loadSource(t *testing.T) *source {
	t.Helper()
	out, err := exec.Command("go", "list", "-export", "-deps", "-f", "{{.ImportPath}}={{.Export}}", ".").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	exports := map[string]string{}
	for line := range strings.Lines(string(out)) {
		pkg, file, _ := strings.Cut(strings.TrimSpace(line), "=")
		exports[pkg] = file
	}
	fset := token.NewFileSet()
	return &source{fset, importer.ForCompiler(fset, "gc", func(pkg string) (io.ReadCloser, error) {
		return os.Open(exports[pkg])
	})}
}

// storedTexts returns the texts that Apply can reach. edit, if not nil, changes each file first.
func (s *source) storedTexts(t *testing.T, edit func([]byte) []byte) []storedText {
	t.Helper()
	w := &textSearch{
		compiled: s.compiled,
		checked:  map[string]*types.Package{},
		info: &types.Info{
			Types: map[ast.Expr]types.TypeAndValue{},
			Defs:  map[*ast.Ident]types.Object{},
			Uses:  map[*ast.Ident]types.Object{},
		},
		decls: map[types.Object]ast.Node{},
		seen:  map[types.Object]bool{},
	}
	for _, dir := range []string{"history", "."} {
		files := s.parse(t, dir, edit)
		name := path.Join("github.com/firesteel/firesteel/fsm", dir)
		pkg, err := (&types.Config{Importer: w}).Check(name, s.fset, files, w.info)
		if err != nil {
			t.Fatal(err)
		}
		w.checked[name] = pkg
		w.index(files)
	}
	for obj := range w.decls {
		// Commands are created through the table of formats, which only init refers to.
		if name := declName(obj); name == "Machine.Apply" || name == "formats" {
			w.enter(obj)
		}
	}
	slices.SortStableFunc(w.texts, func(a, b storedText) int { return strings.Compare(a.decl, b.decl) })
	return w.texts
}

func (s *source) parse(t *testing.T, dir string, edit func([]byte) []byte) (files []*ast.File) {
	t.Helper()
	pkg, err := build.ImportDir(dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range pkg.GoFiles {
		b, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		if edit != nil {
			b = edit(b)
		}
		f, err := parser.ParseFile(s.fset, name, b, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	return files
}

type textSearch struct {
	compiled types.Importer
	checked  map[string]*types.Package
	info     *types.Info
	decls    map[types.Object]ast.Node // functions, methods and package variables
	seen     map[types.Object]bool
	texts    []storedText
}

// Import implements types.Importer.
func (w *textSearch) Import(name string) (*types.Package, error) {
	if pkg, ok := w.checked[name]; ok {
		return pkg, nil
	}
	return w.compiled.Import(name)
}

func (w *textSearch) index(files []*ast.File) {
	for _, f := range files {
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				w.decls[w.info.Defs[n.Name]] = n.Body
				return false
			case *ast.ValueSpec:
				for _, name := range n.Names {
					if v, ok := w.info.Defs[name].(*types.Var); ok {
						w.decls[v] = n
					}
				}
				return false
			}
			return true
		})
	}
}

// enter collects the texts of a declaration and of all that it refers to.
func (w *textSearch) enter(obj types.Object) {
	if f, ok := obj.(*types.Func); ok {
		obj = f.Origin()
		if recv := f.Signature().Recv(); recv != nil && types.IsInterface(recv.Type()) {
			w.enterMethods(f.Name())
		}
	}
	node, ok := w.decls[obj]
	if !ok || w.seen[obj] || slices.Contains(neverStored, declName(obj)) {
		return
	}
	w.seen[obj] = true
	ast.Inspect(node, func(n ast.Node) bool { return w.visit(declName(obj), n) })
}

// enterMethods enters all methods that a call through an interface may reach.
func (w *textSearch) enterMethods(name string) {
	for obj := range w.decls {
		if f, ok := obj.(*types.Func); ok && f.Name() == name && f.Signature().Recv() != nil {
			w.enter(f)
		}
	}
}

func (w *textSearch) visit(decl string, n ast.Node) bool {
	if e, ok := n.(ast.Expr); ok {
		if c := w.info.Types[e]; c.Value != nil && c.Value.Kind() == constant.String {
			if text := constant.StringVal(c.Value); text != "" && typeName(c.Type) != "behaviour" {
				w.texts = append(w.texts, storedText{decl, text})
			}
			return false
		}
	}
	switch n := n.(type) {
	case *ast.Ident:
		w.enter(w.info.Uses[n])
	case *ast.CompositeLit:
		return typeName(w.info.TypeOf(n)) != "key" // the name of a field in the table of formats
	case *ast.CallExpr:
		if id, ok := n.Fun.(*ast.Ident); ok && id.Name == "panic" {
			return false
		}
		w.visitPrinted(decl, n)
	}
	return true
}

// visitPrinted handles the arguments of calls like fmt.Sprintf: constant numbers become part of the
// text, and so do the results of String and Error methods.
func (w *textSearch) visitPrinted(decl string, call *ast.CallExpr) {
	sig, ok := w.info.TypeOf(call.Fun).(*types.Signature)
	if !ok || !sig.Variadic() {
		return
	}
	last := sig.Params().Len() - 1
	if rest, ok := sig.Params().At(last).Type().(*types.Slice); !ok || !types.IsInterface(rest.Elem()) {
		return
	}
	for _, arg := range call.Args[min(last, len(call.Args)):] {
		c := w.info.Types[arg]
		if c.Value != nil && c.Value.Kind() != constant.String {
			w.texts = append(w.texts, storedText{decl, c.Value.String()})
		}
		if types.IsInterface(c.Type) {
			w.enterMethods("Error")
			continue
		}
		for _, name := range []string{"String", "Error"} {
			method, _, _ := types.LookupFieldOrMethod(c.Type, true, nil, name)
			w.enter(method)
		}
	}
}

// declName returns a name such as "refuse", "KillDriver.apply" or "history.Failover.Text".
func declName(obj types.Object) string {
	name := obj.Name()
	if f, ok := obj.(*types.Func); ok && f.Signature().Recv() != nil {
		name = typeName(f.Signature().Recv().Type()) + "." + name
	}
	if pkg := obj.Pkg().Name(); pkg != "fsm" {
		name = pkg + "." + name
	}
	return name
}

func typeName(t types.Type) string {
	if p, ok := t.(*types.Pointer); ok {
		t = p.Elem()
	}
	if named, ok := t.(*types.Named); ok {
		return named.Obj().Name()
	}
	return ""
}

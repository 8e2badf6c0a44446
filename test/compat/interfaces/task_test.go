package interfaces

import (
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
)

const taskPath = module + "/task"

// compareTask compares the Go API of package task. The manifest is text, as in the api directory of
// Go itself, because the export data that apidiff stores is readable only by a few versions of Go.
func compareTask(t *testing.T) []string {
	old := recorded(t, "task", func() set { return describeTask(t, previousSource(t)) })
	return removed(t, old, describeTask(t, root))
}

// describeTask describes the exported names of package task, with the fields and methods of its types.
func describeTask(t *testing.T, source string) set {
	t.Helper()
	api := goAPI{}
	scope := importTask(t, source).Scope()
	for _, name := range scope.Names() {
		api.add("task."+name, scope.Lookup(name))
	}
	return set(api)
}

func importTask(t *testing.T, source string) *types.Package {
	t.Helper()
	exportFile := run(t, source, []string{"go", "list", "-trimpath", "-export", "-f", "{{.Export}}", "./task"})
	open := func(string) (io.ReadCloser, error) { return os.Open(strings.TrimSpace(exportFile)) }
	task, err := importer.ForCompiler(token.NewFileSet(), "gc", open).Import(taskPath)
	check(t, err)
	return task
}

// goAPI has a description of each declaration that a program can use.
type goAPI set

func (a goAPI) add(name string, object types.Object) {
	if !object.Exported() {
		return
	}
	typ := object.Type()
	switch object.(type) {
	case *types.Const:
		a["Go "+name+" const "+formatType(typ)] = true
	case *types.Func:
		a["Go "+name+" "+formatType(typ)] = true
	case *types.Var:
		a["Go "+name+" "+formatType(typ)] = true
		a.addBorrowedFields(name, typ)
	case *types.TypeName:
		a.addType(name, types.Unalias(typ))
	}
}

func (a goAPI) addType(name string, typ types.Type) {
	if structure, ok := typ.Underlying().(*types.Struct); ok {
		a["Go "+name+" struct "+formatType(typ)] = true
		for field := range structure.Fields() {
			a.add(name+"."+field.Name(), field)
		}
	} else {
		// A new method changes the description of an interface, because programs may implement it.
		a["Go "+name+" type "+formatType(typ.Underlying())] = true
	}
	for method := range types.NewMethodSet(typ).Methods() {
		a.add(name+"."+method.Obj().Name(), method.Obj())
	}
	for method := range types.NewMethodSet(types.NewPointer(typ)).Methods() {
		a.add("(*"+name+")."+method.Obj().Name(), method.Obj())
	}
}

// addBorrowedFields adds the fields of a variable or field whose struct belongs to another package of
// this module, such as Config.Admission. Programs set them without importing that package.
func (a goAPI) addBorrowedFields(name string, typ types.Type) {
	if pointer, ok := typ.(*types.Pointer); ok {
		typ = pointer.Elem()
	}
	named, ok := types.Unalias(typ).(*types.Named)
	if !ok {
		return
	}
	declaredIn := named.Obj().Pkg()
	borrowed := inModule(declaredIn) && declaredIn.Path() != taskPath
	structure, isStruct := named.Underlying().(*types.Struct)
	if !borrowed || !isStruct {
		return
	}
	for field := range structure.Fields() {
		if field.Exported() {
			a["Go "+name+"."+field.Name()+" "+formatType(field.Type())] = true
		}
	}
}

func inModule(p *types.Package) bool { return p != nil && strings.HasPrefix(p.Path(), module+"/") }

// parameterName matches the name of a parameter or result, with the text before it.
var parameterName = regexp.MustCompile(`(\(|, )([a-z_]\w*) `)

// formatType formats a type without what may change freely: the names of parameters, and the
// packages in which the module declares its types.
func formatType(typ types.Type) string {
	text := types.TypeString(typ, func(p *types.Package) string {
		if inModule(p) {
			return ""
		}
		return p.Path()
	})
	return parameterName.ReplaceAllStringFunc(text, func(match string) string {
		parts := parameterName.FindStringSubmatch(match)
		if token.IsKeyword(parts[2]) { // as in "(chan int)"
			return match
		}
		return parts[1]
	})
}

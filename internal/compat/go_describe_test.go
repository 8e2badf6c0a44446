package compat

import (
	"crypto/sha256"
	"fmt"
	"go/token"
	"go/types"
	"iter"
	"slices"
	"strings"
)

// api describes the Go names of a version. It is plain text, because the toolchain reads the compiler's export
// data only for a few versions of Go.
type api struct {
	Packages map[string]map[string]declaration // by directory and name
	aliases  map[string]string                 // the targets of all type aliases, by qualified name
}

// declaration is an exported name, or an unexported type that an exported name leads to. Members are types by name.
type declaration struct {
	Type           string
	Value          string            `json:",omitempty"` // of a constant
	Fields         map[string]string `json:",omitempty"`
	Promoted       []string          `json:",omitempty"` // the Fields of embedded structs
	Methods        map[string]string `json:",omitempty"`
	PointerMethods map[string]string `json:",omitempty"`
	Comparable     bool              `json:",omitempty"`
	Implementable  bool              `json:",omitempty"` // an interface without unexported methods
	Implements     []string          `json:",omitempty"` // interfaces of the package with unexported methods
}

// describeAPI describes the public packages. Unless complete is set, it omits what other declarations imply,
// so that each change to the result is reported once.
func describeAPI(packages map[string]*types.Package, complete bool) api {
	a := api{Packages: map[string]map[string]declaration{}, aliases: map[string]string{}}
	for _, p := range packages {
		d := &describer{pkg: p, complete: complete}
		for _, name := range p.Scope().Names() {
			object := p.Scope().Lookup(name)
			if typ, ok := object.(*types.TypeName); ok && typ.IsAlias() {
				a.aliases[qualified(typ)] = (&describer{}).format(typ.Type())
			}
			if object.Exported() {
				d.pending = append(d.pending, object)
			}
		}
		if !isPublic(p) {
			continue
		}
		declarations := map[string]declaration{}
		for i := 0; i < len(d.pending); i++ { // describing appends to it
			if _, done := declarations[d.pending[i].Name()]; !done {
				declarations[d.pending[i].Name()] = d.describe(d.pending[i])
			}
		}
		a.Packages[strings.TrimPrefix(p.Path(), module+"/")] = declarations
	}
	return a
}

func isPublic(p *types.Package) bool { return !strings.Contains(p.Path()+"/", "/internal/") }

func qualified(object types.Object) string {
	if object.Pkg() == nil {
		return object.Name()
	}
	return strings.TrimPrefix(object.Pkg().Path(), module+"/") + "." + object.Name()
}

// describer describes the declarations of one package.
type describer struct {
	pkg      *types.Package
	complete bool
	pending  []types.Object
}

func (d *describer) describe(object types.Object) declaration {
	switch object := object.(type) {
	case *types.Const:
		value := object.Val().ExactString()
		if len(value) > 200 {
			value = fmt.Sprintf("SHA-256 %x", sha256.Sum256([]byte(value)))
		}
		return declaration{Type: "const " + d.format(object.Type()), Value: value}
	case *types.Var:
		return declaration{Type: "var " + d.format(object.Type())}
	case *types.TypeName:
		return d.describeType(object)
	}
	return declaration{Type: d.format(object.Type())}
}

func (d *describer) describeType(name *types.TypeName) declaration {
	typ := types.Unalias(name.Type())
	out := declaration{Type: "type " + d.format(typ)}
	named, ok := typ.(*types.Named)
	if !ok {
		return out
	}
	if named.TypeArgs().Len() == 0 {
		out.Type += d.parameters(named.TypeParams())
	}
	switch underlying := named.Underlying().(type) {
	case *types.Struct:
		out.Type += " struct"
	case *types.Interface:
		out.Type += " interface" + d.typeSet(underlying)
	default:
		out.Type += " " + d.format(underlying)
	}
	if target := named.Obj(); name.IsAlias() && !d.complete && target.Exported() && isPublic(target.Pkg()) {
		return out
	}
	d.addFields(&out, named)
	out.Methods, out.PointerMethods = d.methods(named), d.methods(types.NewPointer(named))
	if iface, ok := named.Underlying().(*types.Interface); ok {
		out.Implementable = !isSealed(iface)
		for method := range iface.Methods() {
			if d.complete && !method.Exported() {
				out.Methods[method.Name()] = ""
			}
		}
		return out
	}
	for method := range out.Methods {
		if !d.complete {
			delete(out.PointerMethods, method)
		}
	}
	out.Comparable, out.Implements = types.Comparable(named), d.sealedInterfaces(named)
	return out
}

func isSealed(iface *types.Interface) bool {
	return slices.ContainsFunc(slices.Collect(iface.Methods()), func(m *types.Func) bool { return !m.Exported() })
}

// sealedInterfaces returns the package's interfaces with unexported methods that a type, or a pointer to it,
// implements. For other interfaces, that follows from the exported methods.
func (d *describer) sealedInterfaces(named *types.Named) (names []string) {
	for _, name := range d.pkg.Scope().Names() {
		object, _ := d.pkg.Scope().Lookup(name).(*types.TypeName)
		if object == nil || !object.Exported() || named.TypeParams().Len() > 0 {
			continue
		}
		if iface, ok := object.Type().Underlying().(*types.Interface); ok && isSealed(iface) {
			if types.Implements(types.NewPointer(named), iface) {
				names = append(names, name)
			}
			if types.Implements(named, iface) {
				names = append(names, name+" as a value")
			}
		}
	}
	return names
}

func (d *describer) methods(typ types.Type) map[string]string {
	methods := map[string]string{}
	for method := range types.NewMethodSet(typ).Methods() {
		if method.Obj().Exported() {
			methods[method.Obj().Name()] = d.format(method.Type())
		}
	}
	return methods
}

// addFields adds the exported fields that a selector can reach.
func (d *describer) addFields(out *declaration, named *types.Named) {
	out.Fields = map[string]string{}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(fieldNames(named, nil)))) {
		object, index, _ := types.LookupFieldOrMethod(named, true, nil, name)
		if field, ok := object.(*types.Var); ok {
			if out.Fields[name] = d.format(field.Type()); len(index) > 1 {
				out.Promoted = append(out.Promoted, name)
			}
		}
	}
}

func fieldNames(typ types.Type, outer []*types.Struct) (names []string) {
	if pointer, ok := types.Unalias(typ).(*types.Pointer); ok {
		typ = pointer.Elem()
	}
	s, ok := typ.Underlying().(*types.Struct)
	if !ok || slices.Contains(outer, s) {
		return nil
	}
	for field := range s.Fields() {
		if token.IsExported(field.Name()) {
			names = append(names, field.Name())
		}
		if field.Embedded() {
			names = append(names, fieldNames(field.Type(), append(outer, s))...)
		}
	}
	return names
}

// format returns a text that is equal for identical types: it has no aliases, and no names of parameters.
func (d *describer) format(typ types.Type) string {
	switch typ := types.Unalias(typ).(type) {
	case *types.Named:
		if typ.Obj().Pkg() == d.pkg && d.pkg != nil {
			d.pending = append(d.pending, typ.Obj())
		}
		if typ.TypeArgs().Len() == 0 {
			return qualified(typ.Obj())
		}
		return qualified(typ.Obj()) + "[" + join(typ.TypeArgs().Types(), d.format) + "]"
	case *types.Pointer:
		return "*" + d.format(typ.Elem())
	case *types.Slice:
		return "[]" + d.format(typ.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", typ.Len(), d.format(typ.Elem()))
	case *types.Map:
		return "map[" + d.format(typ.Key()) + "]" + d.format(typ.Elem())
	case *types.Chan:
		direction := [...]string{types.SendRecv: "chan", types.SendOnly: "chan<-", types.RecvOnly: "<-chan"}
		return direction[typ.Dir()] + "(" + d.format(typ.Elem()) + ")"
	case *types.Signature:
		variable := func(v *types.Var) string { return d.format(v.Type()) }
		parameters := join(typ.Params().Variables(), variable)
		if typ.Variadic() {
			parameters += " ..."
		}
		return fmt.Sprintf("func%s(%s) (%s)", d.parameters(typ.TypeParams()), parameters,
			join(typ.Results().Variables(), variable))
	case *types.Struct:
		var fields []string
		for i := range typ.NumFields() {
			f := typ.Field(i)
			fields = append(fields, fmt.Sprintf("%s %s %q embedded=%t", f.Name(), d.format(f.Type()), typ.Tag(i),
				f.Embedded()))
		}
		return "struct{" + strings.Join(fields, "; ") + "}"
	case *types.Interface:
		method := func(m *types.Func) string { return m.Name() + " " + d.format(m.Type()) }
		return "interface{" + join(typ.Methods(), method) + "}" + d.typeSet(typ)
	case *types.Union:
		return join(typ.Terms(), func(t *types.Term) string { return fmt.Sprint(d.format(t.Type()), " ~", t.Tilde()) })
	case *types.TypeParam:
		return fmt.Sprint("$", typ.Index())
	case *types.Basic:
		return types.Typ[typ.Kind()].Name() // byte is uint8
	}
	panic(fmt.Sprintf("unknown kind of type %T", typ))
}

// typeSet returns what a constraint requires besides methods.
func (d *describer) typeSet(iface *types.Interface) string {
	if iface.IsMethodSet() {
		return ""
	}
	return " of (" + join(iface.EmbeddedTypes(), d.format) + ")"
}

func (d *describer) parameters(list *types.TypeParamList) string {
	if list.Len() == 0 {
		return ""
	}
	return "[" + join(list.TypeParams(), func(p *types.TypeParam) string { return d.format(p.Constraint()) }) + "]"
}

func join[T any](items iter.Seq[T], format func(T) string) string {
	var texts []string
	for item := range items {
		texts = append(texts, format(item))
	}
	return strings.Join(texts, ", ")
}

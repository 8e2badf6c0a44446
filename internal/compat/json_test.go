package compat

import (
	"go/ast"
	"go/types"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// TestJSONKeys compares the keys of all structs with JSON tags, which include the output of
// clusterctl and of the HTTP routes. It sees keys that appear only in rare states; TestHTTP and
// TestReleasedClients (cmd/clusterctl) check that the programs really print the structs.
func TestJSONKeys(t *testing.T) {
	begin(t)
	today := jsonStructs(t, root)
	eachRelease(t, func(t *testing.T, r release) {
		old, kept := set{}, set{}
		for name, keys := range r.jsonStructs(t) {
			successor, ok := today[name]
			if !ok {
				successor = mostSimilar(today, keys)
			}
			for key := range keys {
				_, kept[name+": key "+key] = successor[key]
				old[name+": key "+key] = true
			}
		}
		expectOnlyAccepted(t, "json", r, removed(t, old, kept))
	})
}

// jsonStructs returns the release's structs that have keys.
func (r release) jsonStructs(t *testing.T) map[string]jsonKeys {
	return recorded(t, r, "json", func() map[string]jsonKeys {
		structs := jsonStructs(t, r.source(t))
		maps.DeleteFunc(structs, func(_ string, keys jsonKeys) bool { return len(keys) == 0 })
		return structs
	})
}

// jsonKeys maps the keys of a struct to whether they may be omitted.
type jsonKeys map[string]bool

// mostSimilar returns the struct that has most of the keys: the successor of a renamed or moved one.
func mostSimilar(structs map[string]jsonKeys, keys jsonKeys) (best jsonKeys) {
	most := 0
	for _, name := range slices.Sorted(maps.Keys(structs)) {
		shared := 0
		for key := range keys {
			if _, ok := structs[name][key]; ok {
				shared++
			}
		}
		if shared > most {
			best, most = structs[name], shared
		}
	}
	return best
}

// jsonStructs returns the tagged keys of each struct in a source tree, with those of the structs of
// its package that it embeds. An unnamed struct is named after its keys.
func jsonStructs(t *testing.T, source string) map[string]jsonKeys {
	t.Helper()
	structs, embeds := map[string]jsonKeys{}, map[string][]string{}
	names := map[ast.Node]string{}
	inspect(t, source, func(file string, node ast.Node) {
		switch node := node.(type) {
		case *ast.TypeSpec:
			names[node.Type] = node.Name.Name
		case *ast.StructType:
			keys, embedded := fieldsOf(node)
			name, ok := names[node]
			if !ok {
				name = "{" + strings.Join(slices.Sorted(maps.Keys(keys)), " ") + "}"
			}
			prefix := path.Dir(file) + "."
			structs[prefix+name] = keys
			for _, other := range embedded {
				embeds[prefix+name] = append(embeds[prefix+name], prefix+other)
			}
		}
	})
	var flatten func(into jsonKeys, name string, seen []string)
	flatten = func(into jsonKeys, name string, seen []string) {
		for _, other := range embeds[name] {
			if !slices.Contains(seen, other) {
				maps.Copy(into, structs[other])
				flatten(into, other, append(seen, other))
			}
		}
	}
	for name, keys := range structs {
		flatten(keys, name, []string{name})
	}
	return structs
}

// fieldsOf returns the keys of a struct's tagged fields, and the names of the types that it embeds.
func fieldsOf(s *ast.StructType) (keys jsonKeys, embedded []string) {
	keys = jsonKeys{}
	for _, field := range s.Fields.List {
		tag := ""
		if field.Tag != nil {
			tag = reflect.StructTag(strings.Trim(field.Tag.Value, "`")).Get("json")
		}
		switch key, options, _ := strings.Cut(tag, ","); {
		case key == "" && len(field.Names) == 0:
			embedded = append(embedded, strings.TrimPrefix(types.ExprString(field.Type), "*"))
		case key != "" && key != "-":
			keys[key] = strings.Contains(options, "omit")
		}
	}
	return keys, embedded
}

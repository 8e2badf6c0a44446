package interfaces

import (
	"go/ast"
	"go/types"
	"maps"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// jsonKey describes a key. All comparisons begin with its name, so that one entry of the list of
// breaks can cover them.
func jsonKey(key, owner string) string { return "JSON key " + key + " of " + owner }

// compareJSON compares the keys of the structs that the user docs describe, such as the output of
// clusterctl. A struct may be renamed or moved.
func compareJSON(t *testing.T) []string {
	documented := recorded(t, "json", func() map[string][]string { return documentedStructs(t, previousSource(t)) })
	today := jsonStructs(t, root)
	old := set{}
	kept := set{}
	for name, keys := range documented {
		successor, ok := today[name]
		if !ok {
			successor = mostSimilar(today, keys)
		}
		for _, key := range keys {
			old[jsonKey(key, name)] = true
			kept[jsonKey(key, name)] = successor.all[key]
		}
	}
	return removed(t, old, kept)
}

// outputPackage matches the structs of the packages that define what users get from clusterctl and from
// webhooks. Other structs may share their keys with the docs by accident.
var outputPackage = regexp.MustCompile(`^(cmd/clusterctl|internal/view)[./]`)

// documentedStructs returns the documented keys of the structs that the user docs describe. The docs
// describe a struct if one row or example shows most of its keys.
func documentedStructs(t *testing.T, source string) map[string][]string {
	t.Helper()
	listings := keyListings(userDocs(t, source))
	documented := map[string][]string{}
	for name, s := range jsonStructs(t, source) {
		if !outputPackage.MatchString(name) {
			continue
		}
		keys := slices.Sorted(maps.Keys(s.own))
		for _, listing := range listings {
			shown := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !listing[key] })
			showsMost := 2*len(shown) > len(keys)
			if showsMost && len(shown) > len(documented[name]) {
				documented[name] = shown
			}
		}
	}
	return documented
}

var (
	jsonExample = regexp.MustCompile("(?s)```json\n.*?```")
	tableRow    = regexp.MustCompile("(?m)^\\| `.*")
	identifier  = regexp.MustCompile(`\w+`)
)

// keyListings returns the names in each JSON example, and those in backquotes in each table row.
func keyListings(docs string) (listings []set) {
	texts := jsonExample.FindAllString(docs, -1)
	for _, row := range tableRow.FindAllString(docs, -1) {
		texts = append(texts, strings.Join(codeSpans(row), " "))
	}
	for _, text := range texts {
		listing := set{}
		for _, name := range identifier.FindAllString(text, -1) {
			listing[name] = true
		}
		listings = append(listings, listing)
	}
	return listings
}

// jsonStruct is a struct with JSON tags.
type jsonStruct struct {
	own      jsonKeys
	embedded []string // the names of the structs of its package that it embeds
	all      set      // its own keys, and those of the embedded structs
}

// jsonKeys maps the keys of a struct to whether they may be omitted.
type jsonKeys map[string]bool

// mostSimilar returns the struct that has most of the keys: the successor of a renamed or moved one.
func mostSimilar(structs map[string]jsonStruct, keys []string) (best jsonStruct) {
	most := 0
	for _, name := range slices.Sorted(maps.Keys(structs)) {
		shared := 0
		for _, key := range keys {
			if structs[name].all[key] {
				shared++
			}
		}
		if shared > most {
			best = structs[name]
			most = shared
		}
	}
	return best
}

// jsonStructs returns the structs of a source tree by their directories and names. An unnamed struct
// is named after its keys.
func jsonStructs(t *testing.T, source string) map[string]jsonStruct {
	t.Helper()
	structs := map[string]jsonStruct{}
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
			s := jsonStruct{own: keys, all: set{}}
			for _, other := range embedded {
				s.embedded = append(s.embedded, prefix+other)
			}
			structs[prefix+name] = s
		}
	})
	var collect func(into set, name string, outer []string)
	collect = func(into set, name string, outer []string) {
		if slices.Contains(outer, name) {
			return
		}
		for key := range structs[name].own {
			into[key] = true
		}
		for _, other := range structs[name].embedded {
			collect(into, other, append(outer, name))
		}
	}
	for name, s := range structs {
		collect(s.all, name, nil)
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

package httpapi

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"
	"github.com/firesteel/firesteel/test/testutil/reference"
)

// TestReference generates the reference page from the OpenAPI document.
func TestReference(t *testing.T) {
	doc := newAPI(Deps{Status: New(Deps{})}).huma.OpenAPI()
	operations := [][]string{{"Operation", "Description", "Role", "Parameters", "Request", "Response"}}
	for _, path := range slices.Sorted(maps.Keys(doc.Paths)) {
		item := doc.Paths[path]
		for _, op := range []*huma.Operation{item.Get, item.Post, item.Put, item.Patch, item.Delete} {
			if op != nil {
				operations = append(operations, operationRow(op))
			}
		}
	}
	objects := [][]string{{"Object", "Keys"}}
	schemas := doc.Components.Schemas.Map()
	for _, name := range slices.Sorted(maps.Keys(schemas)) {
		var keys []string
		for _, key := range slices.Sorted(maps.Keys(schemas[name].Properties)) {
			keys = append(keys, strings.TrimSpace("`"+key+"` "+objectOf(schemas[name].Properties[key])))
		}
		objects = append(objects, []string{name, strings.Join(keys, ", ")})
	}
	reference.Check(t, "../../../docs/reference/http-api.md", reference.Note+`# HTTP API reference

[The guide](../user-guide/http-api.md) explains authentication, paging and errors. A master serves the complete
description, with types and parameter descriptions, at `+"`/v1/openapi.json`"+`. Role is the least role required.

## Operations

`+reference.Table(operations)+"\n## Objects\n\n"+reference.Table(objects))
}

func operationRow(op *huma.Operation) []string {
	var parameters []string
	for _, p := range op.Parameters {
		if p.In != "path" {
			parameters = append(parameters, "`"+p.Name+"`")
		}
	}
	var request, response string
	if op.RequestBody != nil {
		request = bodyOf(op.RequestBody.Content)
	}
	for status, r := range op.Responses {
		if strings.HasPrefix(status, "2") {
			response = bodyOf(r.Content)
		}
	}
	return []string{"`" + op.Method + " " + op.Path + "`", op.Summary, fmt.Sprint(op.Extensions[roleExtension]),
		strings.Join(parameters, " "), request, response}
}

func bodyOf(content map[string]*huma.MediaType) string {
	if body := content["application/json"]; body != nil {
		return objectOf(body.Schema)
	}
	return strings.Join(slices.Sorted(maps.Keys(content)), ", ")
}

// objectOf returns the name of the object that a schema or its elements refer to, or "".
func objectOf(s *huma.Schema) string {
	switch {
	case s.Items != nil:
		return objectOf(s.Items) + "[]"
	case len(s.AnyOf) > 0:
		return objectOf(s.AnyOf[0])
	}
	return strings.TrimPrefix(s.Ref, "#/components/schemas/")
}

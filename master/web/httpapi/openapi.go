package httpapi

import (
	"encoding/json"
	"net/http"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/scheduler"
)

// newDocument returns the OpenAPI document without operations.
func newDocument() *huma.OpenAPI {
	schemas := huma.NewMapRegistry("#/components/schemas/", schemaName)
	schemas.RegisterTypeAlias(reflect.TypeFor[view.Time](), reflect.TypeFor[nullableTime]())
	for _, named := range []any{history.Kind(0), history.Cause(0), scheduler.Obstacle(0)} { // MarshalText
		schemas.RegisterTypeAlias(reflect.TypeOf(named), reflect.TypeFor[string]())
	}
	return &huma.OpenAPI{
		OpenAPI: "3.1.0",
		Info: &huma.Info{Title: "Firesteel", Version: "1",
			Description: "The API of a Firesteel master. Later releases add operations and keys, and remove none."},
		Components: &huma.Components{Schemas: schemas, SecuritySchemes: map[string]*huma.SecurityScheme{
			"token": {Type: "http", Scheme: "bearer", Description: "Required on a cluster with authentication."},
		}},
		Security: []map[string][]string{{"token": {}}},
	}
}

// nullableTime is the schema of view.Time.
type nullableTime struct{}

// Schema implements huma.SchemaProvider.
func (nullableTime) Schema(huma.Registry) *huma.Schema {
	return &huma.Schema{Type: huma.TypeString, Format: "date-time", Nullable: true}
}

// schemaName qualifies the types of the status documents by their package, since some have the name of a view.
func schemaName(t reflect.Type, hint string) string {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	name := huma.DefaultSchemaNamer(t, hint)
	if pkg := path.Base(t.PkgPath()); t.Name() != "" && t.PkgPath() != "" && pkg != "view" && pkg != "httpapi" {
		if pkg == "utilization" { // its documents are served at /v1/usage
			pkg = "usage"
		}
		name = strings.ToUpper(pkg[:1]) + pkg[1:] + name
	}
	return name
}

// roleExtension is the key under which an operation has the least role that may call it.
const roleExtension = "x-role"

func (r route) operation() huma.Operation {
	method, path, _ := strings.Cut(r.pattern, " ")
	tag, _, _ := strings.Cut(strings.TrimPrefix(path, "/v1/"), "/")
	roles := []fsm.Role{fsm.RoleViewer, fsm.RoleSubmitter, fsm.RoleOperator, fsm.RoleAdministrator}
	least := slices.IndexFunc(roles, func(role fsm.Role) bool { return access.MayCall(r.rpc, role) })
	return huma.Operation{Method: method, Path: path, OperationID: r.id, Summary: r.summary, Tags: []string{tag},
		DefaultStatus: r.status, Extensions: map[string]any{roleExtension: roles[least].String()}}
}

// documentKey adds the idempotency key to the parameters of an operation, unless it declares its own.
func documentKey(item *huma.PathItem, id string) {
	isKey := func(p *huma.Param) bool { return p.Name == replay.Header }
	for _, op := range []*huma.Operation{item.Post, item.Put, item.Patch, item.Delete} {
		if op != nil && op.OperationID == id && !slices.ContainsFunc(op.Parameters, isKey) {
			op.Parameters = append(op.Parameters, &huma.Param{Name: replay.Header, In: "header",
				Description: "A retry with the same key within a day gets the first response, and changes nothing.",
				Schema:      &huma.Schema{Type: huma.TypeString}})
		}
	}
}

// addDocument serves the OpenAPI document. It must be called after all operations were added.
func (a *api) addDocument() {
	doc := a.huma.OpenAPI()
	for name, schema := range doc.Components.Schemas.Map() {
		if t := doc.Components.Schemas.TypeFromRef("#/components/schemas/" + name); !a.bodies[t] {
			schema.AdditionalProperties = true // clients must accept the keys of later releases
			allowNulls(schema, t)
		}
	}
	text, err := json.MarshalIndent(doc, "", "  ")
	if err != nil {
		panic(err) // it has nothing that JSON cannot represent
	}
	a.mux.HandleFunc("GET /v1/openapi.json", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(text) // fails only if the client has disconnected
	})
}

// allowNulls adds null to the properties that are maps or pointers to structs, which huma does not do.
func allowNulls(schema *huma.Schema, t reflect.Type) {
	for _, field := range reflect.VisibleFields(t) {
		key, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		property, kind := schema.Properties[key], field.Type.Kind()
		switch {
		case property == nil || strings.Contains(options, "omit"):
		case kind == reflect.Map:
			property.Nullable = true
		case kind == reflect.Pointer && property.Ref != "":
			schema.Properties[key] = &huma.Schema{AnyOf: []*huma.Schema{property, {Type: "null"}}}
		}
	}
}

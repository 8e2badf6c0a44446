package httpapi

import (
	"reflect"

	"github.com/danielgtaylor/huma/v2"
	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/web"
)

// addStatus describes the status documents of package web. Their handlers parse their own parameters
// and read this master's state unless the request asks for more. Their times are milliseconds since
// the epoch.
func (a *api) addStatus() {
	consistency := text("consistency", "linearizable reads the leader's state instead of this master's.")
	since := number("since", "Only entries with a greater seq.")
	limit := number("limit", "Only the last so many entries.")
	id := text("id", "The ID of an active application or driver.")
	id.Required = true

	document[view.Cluster](a, "/v1/cluster", "getCluster", "Admin/Status", "Get the masters and the leader",
		text("workers", "false leaves workerHealth empty, which is faster in a large cluster."))
	document[web.Digest](a, "/v1/digest", "getDigest", "Admin/Status", "Get the digest of the state", consistency)
	document[web.Executors](a, "/v1/executors", "listExecutors", "Admin/Status", "List all active executors",
		consistency)
	document[view.Waiting](a, "/v1/waiting", "listWaiting", "Admin/Status", "List everything that is pending",
		consistency)
	document[view.Explained](a, "/v1/explain", "explain", "Admin/Explain",
		"Explain why an application or driver is pending", id, consistency)
	document[web.Events](a, "/v1/events", "listEvents", "Admin/ListEvents", "List events", since, limit,
		text("object", "Only events of this master, worker, application or driver. Repeatable."),
		text("kind", "Only events of this kind. Repeatable."),
		text("follow", "If present, stream events as text/event-stream."), consistency)
	document[web.Audit](a, "/v1/audit", "listAudit", "Admin/ListAudit", "List the audit trail", since, limit,
		text("action", "Only this action. Repeatable."), text("object", "Only actions on this object."),
		text("user", "Only actions of this user."), consistency)
	document[web.Failovers](a, "/v1/failovers", "listFailovers", "Admin/ListFailovers", "List leader changes",
		consistency)
	document[utilization.Snapshot](a, "/v1/usage", "getUtilization", "Usage/GetUsage", "Get the measured utilization")
	document[utilization.History](a, "/v1/history", "getHistory", "Usage/GetUsage", "Get the utilization history",
		text("since", "Only the last part, such as 90m or 24h."))
	a.huma.OpenAPI().Paths["/v1/events"].Get.Responses["200"].Content["text/event-stream"] = &huma.MediaType{}
}

// document adds a GET operation with the response T that Deps.Status serves.
func document[T any](a *api, path, id, rpc, summary string, parameters ...*huma.Param) {
	op := route{pattern: "GET " + path, id: id, rpc: rpc, summary: summary}.operation()
	op.Parameters = parameters
	op.Responses = map[string]*huma.Response{
		"200": a.jsonResponse("OK", reflect.TypeFor[T]()), "default": a.jsonResponse("Error", reflect.TypeFor[Error]()),
	}
	a.huma.OpenAPI().AddOperation(&op)
	a.mux.Handle("GET "+path, a.Status)
}

func (a *api) jsonResponse(description string, body reflect.Type) *huma.Response {
	schema := a.huma.OpenAPI().Components.Schemas.Schema(body, true, "")
	return &huma.Response{Description: description,
		Content: map[string]*huma.MediaType{"application/json": {Schema: schema}}}
}

func text(name, description string) *huma.Param {
	return &huma.Param{Name: name, In: "query", Description: description, Schema: &huma.Schema{Type: huma.TypeString}}
}

func number(name, description string) *huma.Param {
	p := text(name, description)
	p.Schema = &huma.Schema{Type: huma.TypeInteger, Format: "int64", Minimum: new(float64)}
	return p
}

package interfaces

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// compareResponses sends the same requests to a master and a worker of the release and of this tree,
// and compares status codes, media types, JSON keys with their types, and the names of Spark's
// metrics. The paths are those that the release's user docs mention.
func compareResponses(t *testing.T) []string {
	old := recorded(t, "responses", func() responseManifest { return surveyPrevious(t) })
	today := startCluster(t, program(t, "clusterd")).survey(t, old.Paths)
	offered := set{}
	kept := set{}
	for route, was := range old.Routes {
		is := today[route]
		offered["route "+route+" ("+was.Kind+")"] = true
		kept["route "+route+" ("+is.Kind+")"] = true
		for name, kind := range was.Elements {
			element := describeElement(route, name, kind)
			offered[element] = true
			kept[element] = is.provides(name, kind, old.Optional)
		}
	}
	return removed(t, offered, kept)
}

func describeElement(route, name, kind string) string {
	switch {
	case kind == "metric":
		return "metric " + name + " of " + route
	case name == "":
		return "route " + route + " with a body of type " + kind
	}
	return jsonKey(path.Base(name), route) + " at " + name + " (" + kind + ")"
}

// responseManifest has the paths that were requested from a release, and its responses.
type responseManifest struct {
	Paths    []string
	Routes   map[string]response
	Optional set // the JSON keys that may be omitted
}

func surveyPrevious(t *testing.T) responseManifest {
	t.Helper()
	source := previousSource(t)
	paths := mentionedPaths(userDocs(t, source))
	routes := startCluster(t, previousProgram(t, "clusterd")).survey(t, paths)
	// The docs promise a description of the API, but not its layout. compareAPI compares its content.
	clear(routes["GET /v1/openapi.json on the "+webPort].Elements)
	optional := set{}
	for _, s := range jsonStructs(t, source) {
		for key, omitted := range s.own {
			if omitted {
				optional[key] = true
			}
		}
	}
	return responseManifest{Paths: paths, Routes: routes, Optional: optional}
}

var mentionedPath = regexp.MustCompile("(?:`|GET |POST |:\\d{4})/([a-zA-Z][\\w/.-]*)")

// mentionedPaths returns everything that looks like a URL path in a text. Much of it is not one.
func mentionedPaths(text string) []string {
	paths := set{"/": true}
	for _, match := range mentionedPath.FindAllStringSubmatch(text, -1) {
		if strings.Contains(match[1], "//") || strings.Contains(match[1], "..") {
			continue
		}
		path := "/" + strings.TrimRight(match[1], "/.")
		paths[path] = true
		paths[path+"/"] = true
	}
	return slices.Sorted(maps.Keys(paths))
}

const submissions = "/v1/submissions/"

// response is what clients can rely on in a response.
type response struct {
	status   int
	Kind     string            // status code and media type
	title    string            // of an HTML page
	Elements map[string]string // the JSON type at each path of keys; "metric" for each metric
}

// survey requests each path from each port. It returns the responses that differ from that to an
// unknown path, by route. POST requests come last, since they may change the cluster.
func (c *cluster) survey(t *testing.T, paths []string) map[string]response {
	t.Helper()
	routes := map[string]response{}
	for _, method := range []string{http.MethodGet, http.MethodPost} {
		for _, port := range slices.Sorted(maps.Keys(c.urls)) {
			unknown := c.request(t, method, port, "/unknown")
			for _, path := range paths {
				if strings.HasPrefix(path, "/live/") { // endless streams for our own pages
					continue
				}
				r := c.request(t, method, port, path)
				// An action rejects a POST request without arguments, which shows that it exists.
				served := r.status < http.StatusBadRequest || method == http.MethodPost && port == webPort &&
					r.status != http.StatusNotFound && r.status != http.StatusMethodNotAllowed
				if served && (path == "/" || r.Kind != unknown.Kind || r.title != unknown.title) {
					routes[method+" "+path+" on the "+port] = r
				}
			}
		}
	}
	return routes
}

var (
	htmlTitle   = regexp.MustCompile(`<title>.*</title>`)
	sparkMetric = regexp.MustCompile(`(?m)^metrics_\w+`)
	digits      = regexp.MustCompile(`\d+`)
)

func (c *cluster) request(t *testing.T, method, port, path string) response {
	t.Helper()
	url := c.urls[port] + path
	switch {
	case strings.HasPrefix(path, submissions) && strings.HasSuffix(path, "/"):
		url += c.driver
	case strings.HasPrefix(path, "/worker/"):
		url += "?id=" + workerID
	case method == http.MethodGet:
		url += fmt.Sprintf("?id=%[1]s&appId=%[1]s&driverId=%s&workerId=%s", c.app, c.driver, workerID)
	}
	request, err := http.NewRequestWithContext(c.ctx, method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	reply, err := c.transport.RoundTrip(request)
	if err != nil {
		t.Fatalf("%s %s: %v", method, url, err)
	}
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	if err != nil {
		t.Fatalf("%s %s: %v", method, url, err)
	}
	media, _, _ := strings.Cut(reply.Header.Get("Content-Type"), ";")
	r := response{status: reply.StatusCode, Kind: fmt.Sprint(reply.StatusCode), title: string(htmlTitle.Find(body)),
		Elements: map[string]string{}}
	if reply.StatusCode != http.StatusOK {
		return r
	}
	r.Kind += " " + cmp.Or(media, "empty")
	var value any
	if json.Unmarshal(body, &value) == nil {
		addKeys(r.Elements, "", value)
	}
	for _, name := range sparkMetric.FindAllString(string(body), -1) {
		r.Elements[digits.ReplaceAllString(name, "0")] = "metric"
	}
	return r
}

// addKeys adds the type of a JSON value and of all its parts. The elements of an array share a path.
func addKeys(into map[string]string, path string, value any) {
	kind := fmt.Sprintf("%T", value)
	switch value := value.(type) {
	case nil:
		kind = cmp.Or(into[path], "null")
	case []any:
		for _, element := range value {
			addKeys(into, path+"/[]", element)
		}
	case map[string]any:
		for key, member := range value {
			addKeys(into, path+"/"+digits.ReplaceAllString(key, "0"), member) // keys may contain ids
		}
	}
	into[path] = kind
}

// provides reports whether r has an element of that type, or lacks it only because of the state of
// the cluster: it is within an optional key, a null or an empty array.
func (r response) provides(name, kind string, optional set) bool {
	if own, ok := r.Elements[name]; ok {
		return own == kind || own == "null" || kind == "null"
	}
	for i := strings.LastIndex(name, "/"); i >= 0; i = strings.LastIndex(name, "/") {
		key := name[i+1:]
		name = name[:i]
		if parent, ok := r.Elements[name]; ok {
			return parent == "null" || optional[key] || key == "[]" && parent == "[]interface {}"
		}
	}
	return false
}

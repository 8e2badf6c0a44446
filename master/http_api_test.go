package master

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// apiCaller calls the HTTP API of a master.
type apiCaller struct {
	*testing.T
	url, token string
}

// call sends a request such as "GET /v1/apps", and returns the status and the body, which must be JSON.
func (c apiCaller) call(request, body string, header ...string) (int, string) {
	c.Helper()
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequestWithContext(c.Context(), method, c.url+path, strings.NewReader(body))
	if err != nil {
		c.Fatal(err)
	}
	r.Close = true
	r.Header.Set("Content-Type", "application/json")
	if c.token != "" {
		r.Header.Set("Authorization", "Bearer "+c.token)
	}
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	resp, err := restHTTP.Do(r)
	if err != nil {
		c.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || !json.Valid(text) || resp.Header.Get("Content-Type") != "application/json" {
		c.Fatalf("%s: %d %s, %v: %.300s", request, resp.StatusCode, resp.Header.Get("Content-Type"), err, text)
	}
	return resp.StatusCode, string(text)
}

// expect checks the status of a response and a part of its body.
func (c apiCaller) expect(request, body string, status int, part string, header ...string) {
	c.Helper()
	got, text := c.call(request, body, header...)
	if got != status || !strings.Contains(text, part) {
		c.Errorf("%s: %d %.300s\nwant %d with %q", request, got, text, status, part)
	}
	if status >= 400 && !strings.HasPrefix(text, fmt.Sprintf(`{"status":%d,"error":"`, status)) {
		c.Errorf("%s: not an error document: %.300s", request, text)
	}
}

// apiResult returns the decoded body of a request that must succeed.
func apiResult[T any](c apiCaller, request, body string, header ...string) (out T) {
	c.Helper()
	status, text := c.call(request, body, header...)
	if err := json.Unmarshal([]byte(text), &out); err != nil || status >= 300 {
		c.Fatalf("%s: %d, %v: %.300s", request, status, err, text)
	}
	return out
}

func apiSubmission(name string) string {
	return `{"appResource": "file:/x/app.jar", "mainClass": "Main", "properties": {"spark.app.name": "` + name + `"}}`
}

func TestAPIErrorsAreJSON(t *testing.T) {
	t.Parallel()
	c := apiCaller{T: t, url: openOne(t).WebURL()}
	for _, e := range []struct {
		request, body string
		status        int
		part          string
	}{
		{"GET /v1/nosuch", "", 404, "openapi.json"},
		{"GET /v1/", "", 404, "openapi.json"},
		{"POST /v1/apps/a/nosuch", "", 404, "openapi.json"},
		{"DELETE /v1/apps", "", 405, ""},
		{"GET /v1/apps/app-1", "", 404, "app-1"},
		{"GET /v1/apps/app-1/executors", "", 404, "app-1"},
		{"GET /v1/apps/app-1/executors/0/logs", "", 404, "app-1"},
		{"GET /v1/drivers/driver-1", "", 404, "driver-1"},
		{"GET /v1/drivers/driver-1/logs", "", 404, "driver-1"},
		{"GET /v1/workers/w1", "", 404, "w1"},
		{"POST /v1/apps/app-1/kill", "", 404, "app-1"},
		{"POST /v1/drivers/driver-1/kill", "", 404, "driver-1"},
		{"POST /v1/workers/w1/drain", "", 404, "w1"},
		{"POST /v1/workers/w1/undrain", "", 404, "w1"},
		{"GET /v1/apps?state=sleeping", "", 400, "RUNNING"},
		{"GET /v1/apps?limit=0", "", 400, "query.limit"},
		{"GET /v1/apps?limit=10001", "", 400, "query.limit"},
		{"GET /v1/apps?pageToken=x", "", 400, "pageToken"},
		{"GET /v1/apps?sate=RUNNING", "", 400, "query.sate"},
		{"GET /v1/apps?search=100%", "", 400, "invalid query"},
		{"POST /v1/drivers", `{"appResource": "file:/a.py", "sparkVersion": "banana"}`, 400, "body.sparkVersion"},
		{"GET /v1/events?kind=nosuch", "", 400, "WORKER_LOST"},
		{"POST /v1/drivers", "", 400, "body"},
		{"POST /v1/drivers", "{", 400, "JSON"},
		{"POST /v1/drivers", `{"appResource": "file:/a.jar"}`, 400, "main class"},
		{"POST /v1/drivers", `{"appResource": "file:/a.py", "arguments": []}`, 400, "body.arguments"},
		{"POST /v1/drivers", `{"appResource": "file:/a.py", "properties": {"spark.driver.memory": "much"}}`, 400,
			"spark.driver.memory"},
		{"POST /v1/drivers", `{"appResource": "` + strings.Repeat("x", 8<<20) + `"}`, 413, ""},
	} {
		c.expect(e.request, e.body, e.status, e.part)
	}
}

type driverListPage struct {
	Drivers       []view.Driver
	NextPageToken string
}

// Paging neither skips nor repeats an entry while others complete and arrive, and continues on another master.
func TestAPIPagesAndFilters(t *testing.T) {
	t.Parallel()
	masters := openThree(t)
	c := apiCaller{T: t, url: follower(t, masters).WebURL()}
	var submitted []string
	submit := func(name string) {
		submitted = append(submitted, apiResult[view.Submitted](c, "POST /v1/drivers", apiSubmission(name)).Driver)
	}
	for i := range 5 {
		submit(fmt.Sprint("etl-", i))
	}
	list := func(m *Master, query string) (ids []string, token string) {
		page := apiResult[driverListPage](apiCaller{T: t, url: m.WebURL()}, "GET /v1/drivers?"+query, "")
		for _, d := range page.Drivers {
			ids = append(ids, d.ID)
		}
		return ids, page.NextPageToken
	}
	first, token := list(masters[0], "limit=2")
	c.expect("GET /v1/workers?pageToken="+token, "", 400, "pageToken")
	c.expect("GET /v1/drivers/"+first[1]+"/explain", "", 200, `"cause":"NO_WORKERS"`)
	c.expect("POST /v1/drivers/"+first[1]+"/kill", "", 200, `"done":"killed"`)
	c.expect("GET /v1/drivers/"+first[1]+"/explain", "", 200, `"explanations":[]`)
	submit("report")
	second, token := list(masters[1], "limit=2&pageToken="+token)
	third, token := list(masters[2], "limit=2&pageToken="+token)
	if got := slices.Concat(first, second, third); !slices.Equal(got, submitted) || token != "" {
		t.Errorf("pages have %v and the token %q, want %v", got, token, submitted)
	}
	for query, want := range map[string][]string{
		"":                             slices.Concat(submitted[:1], submitted[2:]),
		"all=true":                     submitted,
		"state=killed":                 submitted[1:2],
		"state=KILLED,SUBMITTED":       submitted,
		"state=KILLED&state=SUBMITTED": submitted,
		"search=REPO":                  submitted[5:],
		"user=nobody":                  nil,
	} {
		if got, _ := list(masters[0], query); !slices.Equal(got, want) {
			t.Errorf("?%s lists %v, want %v", query, got, want)
		}
	}
}

func TestAPISubmissionsAreIdempotent(t *testing.T) {
	t.Parallel()
	c := apiCaller{T: t, url: openOne(t).WebURL()}
	submit := func(header ...string) view.Submitted {
		return apiResult[view.Submitted](c, "POST /v1/drivers", apiSubmission("etl"), header...)
	}
	first := submit()
	if again, other := submit("Idempotency-Key", first.Key), submit(); again != first || other.Driver == first.Driver {
		t.Errorf("first %v, with its key %v, without a key %v", first, again, other)
	}
}

func TestAPIHasTheRolesOfClusterctl(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	as := func(user string, role fsm.Role) apiCaller { return apiCaller{t, g.WebURL(), g.token(user, role)} }
	ana, ben := as("ana", fsm.RoleSubmitter), as("ben", fsm.RoleSubmitter)
	viewer, operator := as("eve", fsm.RoleViewer), as("olga", fsm.RoleOperator)
	anonymous := apiCaller{T: t, url: g.WebURL()}

	anonymous.expect("GET /v1/apps", "", 401, "no token")
	anonymous.expect("POST /v1/drivers", apiSubmission("etl"), 401, "no token")
	viewer.expect("GET /v1/nosuch", "", 404, "openapi.json")
	viewer.expect("POST /v1/drivers", apiSubmission("etl"), 403, "submitter")
	viewer.expect("GET /v1/audit", "", 403, "operator")
	ana.expect("POST /v1/workers/w1/drain", "", 403, "operator")
	operator.expect("POST /v1/workers/w1/drain", "", 404, "w1")

	id := apiResult[view.Submitted](ana, "POST /v1/drivers", apiSubmission("etl")).Driver
	viewer.expect("GET /v1/drivers/"+id, "", 200, `"user":"ana"`)
	ben.expect("POST /v1/drivers/"+id+"/kill", "", 403, "owner")
	ana.expect("POST /v1/drivers/"+id+"/kill", "", 200, "killed")
	audit := g.fsm.State().History().Audit(history.AuditFilter{Actions: []string{"driver kill"}})
	if last := audit[len(audit)-1].Origin; last.User != "ana" || !last.Checked || last.Via != history.ViaHTTP {
		t.Errorf("the audit log has %+v", last)
	}
}

// Without authentication, the API allows no more than the forms of the web UI.
func TestAPIWithoutAuthenticationIsRestricted(t *testing.T) {
	t.Parallel()
	m := openOne(t, func(cfg *Config) { cfg.Spark.UI.KillEnabled = false })
	c := apiCaller{T: t, url: m.WebURL()}
	c.expect("POST /v1/drivers/driver-1/kill", "", 403, "spark.ui.killEnabled")
	c.expect("POST /v1/drivers", apiSubmission("etl"), 403, "", "Origin", "http://other.example",
		"Sec-Fetch-Site", "cross-site")
	c.expect("GET /v1/drivers", "", 200, `"drivers":[]`)
}

// runningApp starts a worker "w1" with one executor, whose log is the given text, and returns the application's ID.
func runningApp(t *testing.T, m *Master, log string) string {
	t.Helper()
	logs := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var start, length int
		_, _ = fmt.Sscan(r.FormValue("offset"), &start)
		_, _ = fmt.Sscan(r.FormValue("byteLength"), &length)
		start = min(start, len(log))
		end := min(start+length, len(log))
		fmt.Fprintf(w, "==== Bytes %d-%d of %d of x ====\n%s", start, end, len(log), log[start:end])
	}))
	t.Cleanup(logs.Close)
	side := workerSide(t)
	hello := helloOf(side, "w1")
	hello.WebUiUrl = logs.URL
	w := session(t, m, side, hello)
	w.welcome()
	_, _, app := startJob(t, m, 1)
	if w.next().GetLaunchExecutor() == nil {
		t.Fatal("no launch")
	}
	w.report(&clusterpb.ExecutorReport{AppId: app, State: clusterpb.ExecutorState_EXECUTOR_STATE_RUNNING})
	w.next() // the acknowledgement
	return app
}

func TestAPIOperatesApplicationsAndWorkers(t *testing.T) {
	t.Parallel()
	m := openOne(t)
	c := apiCaller{T: t, url: m.WebURL()}
	const log = "größer als 5 €\n"
	app := runningApp(t, m, log)
	c.expect("GET /v1/apps", "", 200, `"runningExecutors":1`)
	c.expect("GET /v1/apps?search=127.0.0.1", "", 200, app)
	c.expect("GET /v1/apps/"+app+"/executors", "", 200, `"worker":"w1"`)

	read := ""
	for offset := 0; offset < len(log); { // in chunks that would split characters
		chunk := apiResult[struct {
			Text string
			End  int
		}](c, fmt.Sprintf("GET /v1/apps/%s/executors/0/logs?length=5&offset=%d", app, offset), "")
		read, offset = read+chunk.Text, chunk.End
	}
	if read != log {
		t.Errorf("the log is %q", read)
	}

	c.expect("POST /v1/workers/127.0.0.1/evict", "", 409, "drain it first")
	c.expect("POST /v1/workers/w1/drain", "", 200, "1 executor and 0 drivers")
	c.expect("GET /v1/workers?state=decommissioned", "", 200, `"id":"w1"`)
	c.expect("POST /v1/workers/w1/undrain", "", 200, "undrained")
	c.expect("GET /v1/workers/w1", "", 200, `"state":"ALIVE"`)
	c.expect("POST /v1/apps/"+app+"/kill", "", 200, "killed")
	c.expect("GET /v1/apps/"+app, "", 200, `"state":"KILLED"`)
	c.expect("GET /v1/apps", "", 200, `"apps":[]`)
}

func TestAPIReadsBodiesAsEditorsSaveThem(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	ana := apiCaller{t, g.WebURL(), g.token("ana", fsm.RoleSubmitter)}
	ana.expect("POST /v1/drivers", "\ufeff"+apiSubmission("café"), 201, "driver-")
	ana.expect("POST /v1/drivers", strings.Replace(apiSubmission("café"), "é", "\xe9", 1), 400, "UTF-8")
	list := apiResult[driverNames](ana, "GET /v1/drivers", "").Drivers
	if len(list) != 1 || list[0].AppName != "café" {
		t.Errorf("got %+v", list)
	}
}

type driverNames struct{ Drivers []struct{ AppName string } }

func TestAPISubmissionsAreLimited(t *testing.T) {
	t.Parallel()
	g := openGuarded(t, func(c *Config) { c.Spark.Submissions.PendingPerUser = 1 })
	as := func(user string) apiCaller { return apiCaller{t, g.WebURL(), g.token(user, fsm.RoleSubmitter)} }
	ana := as("ana")
	ana.expect("POST /v1/drivers", apiSubmission(strings.Repeat("x", 1<<20)), 400, config.KeyMaxValueSize)
	for range 2 {
		ana.expect("POST /v1/drivers", apiSubmission("first"), 201, "driver-", "Idempotency-Key", "first")
	}
	ana.expect("POST /v1/drivers", apiSubmission("second"), 409, config.KeyMaxPendingPerUser)
	as("bob").expect("POST /v1/drivers", apiSubmission("first"), 201, "driver-")
}

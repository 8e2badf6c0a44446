package master

import (
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
)

func TestAPIQueues(t *testing.T) {
	t.Parallel()
	m := openOne(t)
	c := apiCaller{T: t, url: m.WebURL()}
	app := runningApp(t, m, "")
	apply := func(query, file string, status int, part string) {
		t.Helper()
		c.expect("PUT /v1/queue-file"+query, file, status, part, "Content-Type", "application/yaml")
	}
	c.expect("POST /v1/apps/"+app+"/hold", "", 409, "queues are disabled")
	c.expect("POST /v1/queues/enable?dryRun=true", "", 200, `"to":"default"`)
	c.expect("GET /v1/queues", "", 200, `"enabled":false`)
	c.expect("POST /v1/queues/enable", "", 200, `"revision":1`)

	const file = "queues:\n- name: etl\n  weight: 2\n- name: default\n"
	apply("", file+"  max: 5\n", 400, "line 5: invalid max")
	apply("", "#"+strings.Repeat(" ", 3<<20), 400, "larger than 2 MiB")
	apply("?dryRun=true", file, 200, `"action":"added"`)
	c.expect("GET /v1/queues/etl", "", 404, "etl")
	apply("", file, 200, `"revision":2`)
	apply("", apiResult[view.QueueFile](c, "GET /v1/queue-file", "").File, 200, `"changed":false`)
	c.expect("PUT /v1/queue-file", `{"queues": [{"name": "etl", "weight": 2}, {"name": "default"}]}`, 200,
		`"changed":false`)

	c.expect("POST /v1/apps/"+app+"/move", `{"queue": "etl", "priority": -3}`, 200, "queue etl, priority -3")
	c.expect("POST /v1/apps/"+app+"/move", `{}`, 400, "specify a queue")
	c.expect("POST /v1/drivers/driver-1/move", `{"queue": "etl"}`, 404, "driver-1")
	if q := apiResult[view.QueueDetail](c, "GET /v1/queues/etl", ""); q.Allocated.Cores == 0 || len(q.Holders) != 1 {
		t.Errorf("queue etl: %+v", q)
	}
	if s, _ := m.sample(t.Context(), time.Now()); s.Queues == nil || s.Queues.Of("etl").Share == 0 {
		t.Errorf("the history sample has no share of etl: %+v", s.Queues)
	}
	c.expect("POST /v1/apps/"+app+"/hold", "", 200, `"held"`)
	c.expect("GET /v1/apps/"+app, "", 200, `"heldBy":"operator"`)
	c.expect("POST /v1/apps/"+app+"/resume", "", 200, `"resumed"`)

	c.expect("GET /v1/usage/report?by=queue&since=1d", "", 200, `"user":"","queue":"etl"`)
	c.expect("GET /v1/usage/report?by=group", "", 400, "cannot group by")
	c.expect("GET /v1/usage/report?until=soon", "", 400, "invalid until")
	c.expect("POST /v1/queues/disable", "", 200, `"enabled":false`)
	c.expect("GET /v1/queues", "", 200, `"queues":[]`)
}

func TestAPIQueueRoles(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	caller := func(user string, role fsm.Role) apiCaller { return apiCaller{t, g.WebURL(), g.token(user, role)} }
	ana, ben, ops := caller("ana", fsm.RoleSubmitter), caller("ben", fsm.RoleSubmitter), caller("ops", fsm.RoleOperator)
	ana.expect("POST /v1/queues/enable", "", 403, "operator")
	ana.expect("PUT /v1/queue-file", "queues: [{name: a}]", 403, "operator")
	ops.expect("POST /v1/queues/enable", "", 200, `"enabled":true`)
	driver := apiResult[view.Submitted](ana, "POST /v1/drivers", apiSubmission("etl")).Driver
	hold := "POST /v1/drivers/" + driver + "/hold"
	ben.expect(hold, "", 403, "only the owner")
	ana.expect(hold, "", 200, `"held"`)
	caller("eve", fsm.RoleViewer).expect("GET /v1/queues/default", "", 200, `"user":"ana"`)
}

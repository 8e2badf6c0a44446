package master

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestAPISchedules(t *testing.T) {
	t.Parallel()
	g := openGuarded(t, withSparkSecret)
	messages := make(chan view.Message, 10)
	chat := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m view.Message
		_ = json.NewDecoder(r.Body).Decode(&m)
		messages <- m
	}))
	t.Cleanup(chat.Close)
	users := g.usersAdmin()
	user := func(name string) apiCaller {
		token, _ := g.addSubmitter(users, name)
		return apiCaller{t, g.WebURL(), token}
	}
	ana, bob := user("ana"), user("bob")
	root := apiCaller{t, g.WebURL(), g.token("admin", fsm.RoleAdministrator)}
	page := func(c apiCaller, path, part string, want bool) {
		t.Helper()
		if status, text := getAs(t, c.token, c.url+path); status != 200 || strings.Contains(text, part) != want {
			t.Errorf("%s has status %d, and %q in it is not %v", path, status, part, want)
		}
	}

	hook := `{"url": "` + chat.URL + `/T0KEN"}`
	ana.expect("PUT /v1/webhooks/chat", hook, 403, "administrator")
	root.expect("PUT /v1/webhooks/chat", `{"url": "file:///etc/passwd"}`, 400, "invalid webhook URL")
	root.expect("PUT /v1/webhooks/chat", hook, 200, "set")
	page(root, "/v1/webhooks", "T0KEN", false)
	page(root, "/v1/audit", "T0KEN", false)

	script := apiResult[struct{ URL string }](ana, "PUT /v1/uploads/etl.py", "pass").URL
	definition := `{"name": "nightly", "cron": "0 0 29 2 *", "notify": ["chat"],
		"driver": {"appResource": "` + script + `", "args": ["hunter2"], "properties": {"spark.app.name": "{{date}}"}}}`
	bob.expect("POST /v1/schedules", definition, 400, "upload the file again")
	ana.expect("POST /v1/schedules", strings.Replace(definition, "chat", "typo", 1), 400, "webhook list")
	ana.expect("POST /v1/schedules", definition, 201, "created")
	ana.expect("POST /v1/schedules", definition, 201, "unchanged")
	ana.expect("POST /v1/schedules", strings.Replace(definition, "0 0", "1 0", 1), 409, "--replace")
	file := apiResult[view.ScheduleFile](ana, "GET /v1/schedule-file", "").File
	ana.expect("PUT /v1/schedule-file", file, 200, "unchanged", "Content-Type", "application/yaml")
	for _, request := range []string{"POST /v1/schedules/nightly/run?owner=ana",
		"DELETE /v1/schedules/nightly?owner=ana", "POST /v1/schedules/nightly/pause?owner=ana",
		"GET /v1/schedule-file?names=ana/nightly"} {
		bob.expect(request, "", 403, "permission denied")
	}
	page(bob, "/v1/schedules/nightly?owner=ana", "hunter2", false)

	ana.expect("POST /v1/schedules/nightly/run", `{"date": "2999-01-01"}`, 400, "future")
	ana.expect("POST /v1/schedules/nightly/run", `{"date": "2024-02-29"}`, 200, "2024-02-29T00:00:00Z")
	ana.expect("POST /v1/schedules/nightly/run", `{"day": "2024-02-29"}`, 400, "day")
	var d *fsm.Driver
	agree(t, []*Master{g.Master}, "the driver", func(s *fsm.State) bool {
		for d = range s.Drivers() {
		}
		return d != nil
	})
	if d.Owner != "ana" || d.AppName != "2024-02-29" || d.Uploads.Owner != "ana" || !d.Leased() {
		t.Errorf("the driver is %+v", d)
	}
	ana.expect("POST /v1/drivers/"+d.ID+"/kill", "", 200, "")
	if m := <-messages; m.Event != "failed" || m.Reason != "killed by ana" || m.Driver != d.ID {
		t.Errorf("the message is %+v", m)
	}
	page(ana, "/schedule/?name=ana/nightly", `<rect class="k-x"`, true)
	page(ana, "/driver/?driverId="+d.ID, "schedule/?name=ana%2Fnightly", true)
	page(bob, "/schedules/", "FAILING", true)
	page(root, "/metrics", `firesteel_schedule_failing{owner="ana",schedule="nightly"} 1`, true)

	root.expect("PATCH /v1/users/ana", `{"role": "viewer"}`, 200, "")
	root.expect("POST /v1/schedules/nightly/run?owner=ana", "", 200, "run 2")
	if m := <-messages; !strings.Contains(m.Reason, "ana now has the role viewer") {
		t.Errorf("the message is %+v", m)
	}
	page(ana, "/v1/schedules/nightly", "role viewer", true)
	page(bob, "/schedule/?name=ana/nightly", "role viewer", false)

	if _, err := users.RemoveUser(t.Context(), &clusterpb.RemoveUserRequest{Name: "ana"}); err != nil {
		t.Fatal(err)
	}
	successor := user("ana")
	successor.expect("GET /v1/schedules/nightly", "", 200, "STOPPED")
	successor.expect("GET /v1/schedule-file?names=nightly", "", 403, "permission denied")
	root.expect("DELETE /v1/webhooks/chat", "", 409, "in use")
	root.expect("DELETE /v1/schedules/nightly?owner=ana", "", 200, "removed")
	root.expect("DELETE /v1/webhooks/chat", "", 200, "removed")
}

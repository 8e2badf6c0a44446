package master

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

// A member of a schedule's group can see, run and pause it, but not change it. Another user can do none of that.
func TestGroupOperatesASchedule(t *testing.T) {
	t.Parallel()
	w := openWebTeam(t)
	w.tokens["cem"] = w.managedToken("cem", "research")
	api := func(user string) apiCaller { return apiCaller{t, w.WebURL(), w.tokens[user]} }
	const definition = `{"name": "nightly", "cron": "0 0 29 2 *", "group": "research",
		"driver": {"appResource": "local:/etl.py", "args": ["--region", "<b>north"]}}`
	api("ben").expect("POST /v1/schedules", definition, 400, "you are not a member")
	api("ana").expect("POST /v1/schedules", definition, 201, "created")

	run := url.Values{"id": {"ana/nightly"}, "back": {"schedule"}, "date": {"2024-02-29T00:00:00Z"}}
	for user, allowed := range map[string]bool{"cem": true, "ben": false, "eve": false} {
		_, page := w.get(user, "/schedule/?name=ana/nightly")
		for _, part := range []string{"&lt;b&gt;north", "ask=schedule-run", "ask=schedule-pause"} {
			if strings.Contains(page, part) != allowed {
				t.Errorf("the page of %s has %q: %t", user, part, !allowed)
			}
		}
		for _, verb := range []string{"pause", "resume", "run"} {
			code, text := w.post(user, "same-origin", "/schedule/"+verb+"/", run)
			if allowed && text != "../../schedule/?name=ana%2Fnightly" || !allowed && code != http.StatusForbidden {
				t.Errorf("%s: %s: %d %s", user, verb, code, text)
			}
		}
	}
	api("cem").expect("DELETE /v1/schedules/nightly?owner=ana", "", 403, "permission denied")
	api("cem").expect("GET /v1/schedule-file?names=ana/nightly", "", 403, "permission denied")

	var d *fsm.Driver
	agree(t, []*Master{w.Master}, "the driver", func(s *fsm.State) bool {
		for d = range s.Drivers() {
		}
		return d != nil
	})
	if d.Owner != "ana" || d.AppName != "nightly" {
		t.Errorf("the driver is %+v", d)
	}
	api("ana").expect("POST /v1/drivers/"+d.ID+"/kill", "", 200, "")
	for _, c := range []struct {
		user, path, part string
		want             bool
	}{
		{"cem", "/driver/?driverId=" + d.ID, "north", true},
		{"ben", "/driver/?driverId=" + d.ID, "north", false},
		{"cem", "/me/", "killed by ana", true},
		{"ben", "/me/", "ana%2Fnightly", false},
		{"ben", "/", "Failing schedules <small>1", true},
		{"ben", "/schedules/", `class="mark k-x"`, true},
		{"cem", "/schedule/?name=ana/nightly", "no run has succeeded for Thu 2024-02-29 00:00 UTC", true},
		{"cem", "/confirm/?ask=schedule-run&id=ana/nightly&run=1", `value="2024-02-29T00:00:00Z"`, true},
	} {
		if _, page := w.get(c.user, c.path); strings.Contains(page, c.part) != c.want {
			t.Errorf("%s: %s has %q: %t", c.user, c.path, c.part, !c.want)
		}
	}
}

func TestKillCancelsTheRestOfARange(t *testing.T) {
	t.Parallel()
	w := openWebTeam(t)
	ana := apiCaller{t, w.WebURL(), w.tokens["ana"]}
	ana.expect("POST /v1/schedules", `{"name": "s", "cron": "0 0 29 2 *", "driver": {"appResource": "local:/a.py"}}`,
		201, "created")
	ana.expect("POST /v1/schedules/s/run", `{"date": "2016-01-01..2024-12-31"}`, 200, "runs 1 to 3")
	ana.expect("POST /v1/schedules/s/run", `{"date": "2012-02-29"}`, 200, "run 4")
	var runs []fsm.ScheduleRun
	started := func(i int) {
		agree(t, []*Master{w.Master}, "a run", func(s *fsm.State) bool {
			sc, _ := s.Schedule(fsm.ScheduleKey{Owner: "ana", Name: "s"})
			runs = sc.Runs
			return len(runs) == 4 && runs[i].State == fsm.RunActive
		})
	}
	started(0)
	ana.expect("POST /v1/drivers/"+runs[0].DriverID()+"/kill", "", 200, "")
	started(3)
	for _, run := range runs[1:3] {
		if run.State != fsm.RunFailed || run.Cause != fsm.CauseKilled || len(run.Attempts) > 0 {
			t.Errorf("a later run of the range is %+v", run)
		}
	}
}

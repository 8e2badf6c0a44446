package web

import (
	"bufio"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/scheduler"
)

// get answers a request and decodes the answer.
func get(t *testing.T, h http.Handler, path string, code int, out any) string {
	t.Helper()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
	if w.Code != code {
		t.Fatalf("%s: %d %s", path, w.Code, w.Body)
	}
	if out != nil {
		if err := json.Unmarshal(w.Body.Bytes(), out); err != nil {
			t.Fatalf("%s: %v: %s", path, err, w.Body)
		}
	}
	return w.Body.String()
}

func TestEvents(t *testing.T) {
	t.Parallel()
	f := busy(t, false)
	f.do(t, &fsm.RecordFailover{Failover: history.Failover{Term: 2, From: "m1", To: "m2", Ready: 5, DurationUS: 9,
		Cause: history.ProcessEnded}})
	h := Handler(f, Actions{})
	var all, some Events
	get(t, h, "/v1/events", 200, &all)
	get(t, h, "/v1/events?object=worker-1&kind=worker_registered&kind=DRIVER_LAUNCHED", 200, &some)
	if len(all.Events) < 10 || len(some.Events) != 2 || some.Events[0].Text != "worker worker-1 registered" ||
		some.Events[1].Kind != history.DriverLaunched {
		t.Errorf("%d events; %+v", len(all.Events), some.Events)
	}
	last := all.Events[len(all.Events)-1]
	var newest Events
	get(t, h, "/v1/events?limit=1", 200, &newest)
	if len(newest.Events) != 1 || newest.Events[0].Seq != last.Seq || last.Kind != history.LeaderChanged {
		t.Errorf("the newest: %+v, want %+v", newest.Events, last)
	}
	var failovers Failovers
	get(t, h, "/v1/failovers", 200, &failovers)
	if len(failovers.Failovers) != 1 || failovers.Failovers[0].Cause != history.ProcessEnded {
		t.Errorf("failovers: %+v", failovers)
	}
	if text := get(t, h, "/v1/events?kind=nothing", 400, nil); !strings.Contains(text, "WORKER_LOST") {
		t.Errorf("a wrong kind is answered with %s", text)
	}
	for _, bad := range []string{"since=x", "limit=-1", "since=-1"} {
		get(t, h, "/v1/events?"+bad, 400, nil)
		get(t, h, "/v1/audit?"+bad, 400, nil)
	}
	var audit Audit
	if text := get(t, h, "/v1/audit", 200, &audit); !strings.Contains(text, `"entries":[]`) {
		t.Errorf("an empty audit trail: %s", text)
	}
}

// A stream has the events so far and then every new one; a client that comes back misses none.
func TestFollowEvents(t *testing.T) {
	t.Parallel()
	f := busy(t, false)
	s := httptest.NewServer(Handler(f, Actions{}))
	t.Cleanup(s.Close)
	follow := func(lastID string) (next func() Event) {
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, s.URL+"/v1/events?follow&limit=1", nil)
		r.Header.Set("Last-Event-ID", lastID)
		answer, err := s.Client().Do(r)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = answer.Body.Close() })
		lines := bufio.NewScanner(answer.Body)
		return func() (e Event) {
			for lines.Scan() {
				if data, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
					if err := json.Unmarshal([]byte(data), &e); err != nil {
						t.Fatal(err)
					}
					return e
				}
			}
			t.Fatalf("the stream has ended: %v", lines.Err())
			return e
		}
	}
	next := follow("")
	first := next()
	f.do(t, &fsm.WorkerLost{ID: "worker-1", At: 7, Reason: "gone"})
	second := next()
	if second.Seq != first.Seq+1 {
		t.Errorf("event %d follows %d", second.Seq, first.Seq)
	}
	f.do(t, &fsm.PruneWorkers{}, &fsm.SetAutopilot{Autopilot: fsm.Autopilot{Voters: 5}})
	last := f.State().History().Events(history.EventFilter{Limit: 1})[0]
	if again := follow("1")(); again.Seq != last.Seq || again.Text != last.Text() {
		t.Errorf("after event 1, at most one: %+v, want %+v", again, last)
	}
}

func TestExplainPage(t *testing.T) {
	t.Parallel()
	f := busy(t, false)
	h := Handler(f, Actions{})
	waiting := ""
	for a := range f.State().Apps() {
		if a.Name == "waiting" {
			waiting = a.ID
		}
	}
	var got view.Explained
	get(t, h, "/v1/explain?id="+waiting, 200, &got)
	if len(got.Explanations) != 1 || got.Explanations[0].Name != "waiting" || got.Explanations[0].Needs.Cores != 4 ||
		len(got.Explanations[0].Nearest) == 0 {
		t.Errorf("explained: %+v", got)
	}
	get(t, h, "/v1/explain?id=none", 404, nil)

	// What workers find out about the driver's address comes first.
	f.reach = &view.DriverReach{Address: "10.0.0.9:4040", Tried: []view.DriverDial{{Worker: "w1", Problem: "timeout"},
		{Worker: "w2"}, {Worker: "w3", Problem: "timeout"}}}
	got = view.Explained{}
	get(t, h, "/v1/explain?id="+waiting, 200, &got)
	if len(got.Explanations) != 2 || got.Explanations[0].Cause != scheduler.DriverUnreachable.String() ||
		got.Explanations[0].Reason != "the driver's address 10.0.0.9:4040 cannot be reached from workers w1 and w3: "+
			"timeout; it can from worker w2" || !strings.Contains(got.Explanations[0].Advice, "spark.driver.host") ||
		!reflect.DeepEqual(got.Driver, f.reach) {
		t.Errorf("with an address that leads nowhere: %+v", got)
	}
}

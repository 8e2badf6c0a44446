package proxy

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

func TestHasRunningJobs(t *testing.T) {
	t.Parallel()
	p := New(Deps{State: fsmtest.New(t).State})
	defer p.Close()
	for _, tc := range []struct {
		status        int
		body          string
		running, fail bool
	}{
		{http.StatusOK, "[ ]", false, false},
		{http.StatusOK, `[ {"jobId": 3, "status": "RUNNING"} ]`, true, false},
		{http.StatusOK, "<html>Log in</html>", false, true},
		{http.StatusOK, "[", false, true},
		{http.StatusForbidden, "[ ]", false, true},
		{http.StatusFound, "[ ]", false, true},
	} {
		ui := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.RequestURI != "/api/v1/applications/app-1/jobs?status=running" {
				t.Errorf("request for %s", r.RequestURI)
			}
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(tc.status)
			_, _ = io.WriteString(w, tc.body)
		}))
		running, err := p.HasRunningJobs(t.Context(), &fsm.App{ID: "app-1", UIURL: ui.URL, RegisteredFrom: "127.0.0.1"})
		if running != tc.running || (err != nil) != tc.fail {
			t.Errorf("%d %s: running %v, error %v", tc.status, tc.body, running, err)
		}
		ui.Close()
	}
	if _, err := p.HasRunningJobs(t.Context(), &fsm.App{ID: "app-1"}); err == nil {
		t.Error("no error for an application without a web UI")
	}
}

package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/scheduler"
)

// crowded returns the API of a cluster with n workers, and n applications and n drivers that fit on none.
func crowded(t *testing.T, n int) http.Handler {
	m := fsmtest.New(t)
	for i := range n {
		m.Worker(fmt.Sprintf("w%05d", i))
		app := m.AppRequest(i + 1)
		app.App.Profiles[0].MemoryMB = 1 << 20
		m.Do(app, nil)
		m.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"},
			Driver: fsm.Driver{Cores: 1, MemoryMB: 1 << 20, Release: fsmtest.Release}}, nil)
	}
	return New(Deps{Status: http.NotFoundHandler(), Views: func(ctx context.Context, _ bool) (*view.Reader, error) {
		return view.NewReader(m.State(), scheduler.DefaultSettings(), time.Now()).For(ctx), nil
	}})
}

// A page allocates nothing for the entries that it does not have. The test is not parallel, because it counts
// the allocations of the process.
func TestPagesBuildOnlyTheirEntries(t *testing.T) {
	const few, many = 20, 1000
	small, large := crowded(t, few), crowded(t, many)
	for path, want := range map[string]string{
		"/v1/drivers?limit=10": `"waitsFor":"asks for`, "/v1/drivers?state=running": `"drivers":[]`,
		"/v1/apps?limit=10": "nextPageToken", "/v1/apps?queue=other": `"apps":[]`,
		"/v1/workers?limit=10": "w00009", "/v1/workers/w00007": "host-w00007",
	} {
		allocations := func(api http.Handler) float64 {
			return testing.AllocsPerRun(2, func() {
				w := httptest.NewRecorder()
				api.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
				if body := strings.ReplaceAll(w.Body.String(), `": `, `":`); !strings.Contains(body, want) {
					t.Fatalf("%s: %d, without %s: %.1000s", path, w.Code, want, body)
				}
			})
		}
		if a, b := allocations(small), allocations(large); b-a > (many-few)/4 {
			t.Errorf("%s: %v allocations with %d entries, %v with %d", path, a, few, b, many)
		}
	}
}

package web

import (
	"context"
	"net/http"
	"time"

	"github.com/firesteel/firesteel/internal/view"
)

// read returns the views of a master's current state for the caller of a request.
func read(ctx context.Context, m Master) *view.Reader {
	return view.NewReader(m.State(), m.Scheduling(), time.Now()).For(ctx).
		WithLeaderFault(func() string { return m.Cluster().NoProgress })
}

// waitingHandler serves GET /v1/waiting.
func waitingHandler(m Master) http.Handler {
	return consistent(m, func(w http.ResponseWriter, r *http.Request) {
		s := m.State()
		views := view.NewReader(s, m.Scheduling(), time.Now()).For(r.Context())
		writeJSON(w, view.Waiting{Index: s.Index(), Waiting: views.Waits()})
	})
}

// explainHandler serves GET /v1/explain.
func explainHandler(m Master) http.Handler {
	return consistent(m, func(w http.ResponseWriter, r *http.Request) {
		out, ok := read(r.Context(), m).Explain(r.Context(), r.URL.Query().Get("id"), m.DriverReach)
		if !ok {
			http.Error(w, "active application or driver not found: use /v1/explain?id=ID", http.StatusNotFound)
			return
		}
		writeJSON(w, out)
	})
}

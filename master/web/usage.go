package web

import (
	"net/http"
	"time"

	"github.com/firesteel/firesteel/internal/utilization"
)

// usageHandler serves GET /v1/usage: a utilization.Snapshot.
func usageHandler(m Master) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { writeJSON(w, m.Usage(r.Context())) })
}

// historyHandler serves GET /v1/history: a utilization.History. ?since=24h asks for less than all.
func historyHandler(m Master) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := m.History()
		if text := r.URL.Query().Get("since"); text != "" {
			d, err := time.ParseDuration(text)
			if err != nil || d < 0 {
				http.Error(w, "invalid since="+text+": expected a duration such as 90m or 24h", http.StatusBadRequest)
				return
			}
			h = h.Since(time.Now().Add(-d))
		}
		if h == nil {
			h = utilization.History{}
		}
		writeJSON(w, h)
	})
}

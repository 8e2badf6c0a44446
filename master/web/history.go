package web

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/view"
)

// Events is the answer to GET /v1/events, Audit that to /v1/audit, Failovers that to /v1/failovers.
type Events struct {
	Index  uint64  `json:"index"`
	Events []Event `json:"events"` // oldest first
}

// Event is something that has happened, with a sentence for people.
type Event struct {
	history.Event
	Text string `json:"text"`
	// PoolName is Pool, which the stored event leaves out of its JSON.
	PoolName string `json:"pool,omitempty"`
}

// Audit has the changes that people and programs asked for.
type Audit struct {
	Index   uint64               `json:"index"`
	Entries []history.AuditEntry `json:"entries"` // oldest first
}

// Failovers has the last changes of the leader.
type Failovers struct {
	Index     uint64     `json:"index"`
	Failovers []Failover `json:"failovers"` // oldest first
}

// Failover is a change of the leader, with a sentence for people.
type Failover struct {
	history.Failover
	Text string `json:"text"`
}

func eventsOf(ctx context.Context, s *fsm.State, f history.EventFilter) []Event {
	out := []Event{}
	for _, e := range view.Lookup(s).For(ctx).Events(f) {
		out = append(out, Event{Event: e, Text: e.Text(), PoolName: e.Pool})
	}
	return out
}

// addHistory serves the three paths.
func addHistory(mux *http.ServeMux, m Master) {
	mux.Handle("GET /v1/events", consistent(m, func(w http.ResponseWriter, r *http.Request) { serveEvents(m, w, r) }))
	mux.Handle("GET /v1/audit", consistent(m, func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		since, limit, err := rangeOf(q)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		s := m.State()
		entries := s.History().Audit(history.AuditFilter{Since: since, Limit: limit, Actions: q["action"],
			Object: q.Get("object"), User: q.Get("user")})
		writeJSON(w, Audit{s.Index(), append([]history.AuditEntry{}, entries...)})
	}))
	mux.Handle("GET /v1/failovers", consistent(m, func(w http.ResponseWriter, _ *http.Request) {
		s := m.State()
		out := Failovers{s.Index(), []Failover{}}
		for _, f := range s.History().Failovers() {
			out.Failovers = append(out.Failovers, Failover{f, f.Text()})
		}
		writeJSON(w, out)
	}))
}

func writeJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json;charset=utf-8")
	w.Header().Set("Cache-Control", "no-cache, no-store, must-revalidate")
	_ = json.NewEncoder(w).Encode(v) // fails only if the client has disconnected
}

// serveEvents answers with the events so far, or with a stream of Server-Sent Events if ?follow is
// given or the client asks for text/event-stream.
func serveEvents(m Master, w http.ResponseWriter, r *http.Request) {
	f, err := eventFilter(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if r.URL.Query().Has("follow") || strings.Contains(r.Header.Get("Accept"), "text/event-stream") {
		followEvents(m, w, r, f)
		return
	}
	s := m.State()
	writeJSON(w, Events{s.Index(), eventsOf(r.Context(), s, f)})
}

func eventFilter(r *http.Request) (f history.EventFilter, err error) {
	q := r.URL.Query()
	if f.Since, f.Limit, err = rangeOf(q); err != nil {
		return f, err
	}
	if last := r.Header.Get("Last-Event-ID"); last != "" { // a browser that reconnects
		if f.Since, err = strconv.ParseUint(last, 10, 64); err != nil {
			return f, fmt.Errorf("invalid Last-Event-ID %q: expected an event sequence number", last)
		}
	}
	f.Objects = slices.DeleteFunc(q["object"], func(id string) bool { return id == "" })
	for _, name := range q["kind"] {
		kind, err := history.ParseKind(name)
		if err != nil {
			return f, err
		}
		f.Kinds = append(f.Kinds, kind)
	}
	return f, nil
}

// rangeOf returns the parameters since and limit.
func rangeOf(q url.Values) (since uint64, limit int, err error) {
	if since, err = strconv.ParseUint(cmp.Or(q.Get("since"), "0"), 10, 64); err != nil {
		return 0, 0, fmt.Errorf("invalid since=%q: expected the seq of the last entry received", q.Get("since"))
	}
	if limit, err = strconv.Atoi(cmp.Or(q.Get("limit"), "0")); err != nil || limit < 0 {
		return 0, 0, fmt.Errorf("invalid limit=%q: expected a number of entries", q.Get("limit"))
	}
	return since, limit, nil
}

const (
	eventPoll = 100 * time.Millisecond // how often a stream looks for new events
	eventBeat = 10 * time.Second       // how often it sends something at least
	// eventStream is how long a stream lasts. A browser reconnects and goes on with the next event.
	eventStream = 10 * time.Minute
)

// followEvents sends the events so far and then every new one.
func followEvents(m Master, w http.ResponseWriter, r *http.Request, f history.EventFilter) {
	out := http.NewResponseController(w)
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no") // nginx
	look, end := time.NewTicker(eventPoll), time.After(eventStream)
	defer look.Stop()
	for sent := (time.Time{}); ; {
		s := m.State()
		log := s.History()
		last := log.LastSeq()
		if last > f.Since || time.Since(sent) >= eventBeat {
			_ = out.SetWriteDeadline(time.Now().Add(2 * eventBeat)) // instead of the server's for a whole answer
			fmt.Fprint(w, ":\n")                                    // a comment
			for _, e := range eventsOf(r.Context(), s, f) {
				text, _ := json.Marshal(e) // it has texts and numbers only, so this cannot fail
				fmt.Fprintf(w, "id: %d\ndata: %s\n\n", e.Seq, text)
			}
			if out.Flush() != nil {
				return // the client has disconnected
			}
			sent, f.Since, f.Limit = time.Now(), max(last, f.Since), 0 // the limit is for the events so far
		}
		select {
		case <-look.C:
		case <-end:
			return
		case <-r.Context().Done():
			return
		}
	}
}

package schedules

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/view"
)

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestNoticeIsRetriedUntilItIsAccepted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.do(&fsm.PutWebhook{Name: "chat", URL: "https://chat.invalid/T0KEN"})
		w.create("s", fsm.ScheduleSpec{Cron: "@hourly"})
		w.reject = errors.New("<!channel> ```")
		w.after(time.Hour)

		began, statuses := time.Now(), []int{0, 429, 302, 200, 200}
		var requests []string
		var message view.Message
		transport := roundTrip(func(r *http.Request) (*http.Response, error) {
			hook, _ := w.machine.State().Webhook("chat")
			requests = append(requests, fmt.Sprint(time.Since(began), " ", hook.Error))
			status := statuses[len(requests)-1]
			if err := json.NewDecoder(r.Body).Decode(&message); err != nil || status == 0 {
				return nil, errors.Join(err, errors.New("refused"))
			}
			response := &http.Response{StatusCode: status, Body: http.NoBody, Header: http.Header{"Location": {"/x"}}}
			if status == 429 {
				response.Header.Set("Retry-After", "30")
			}
			return response, nil
		})
		// The first leader fails after the delivery, before it can record that.
		for term := range 2 {
			ctx, end := context.WithTimeout(t.Context(), time.Hour)
			NewNotifier(NotifierDeps{Log: slog.New(slog.DiscardHandler), Replica: &fsmtest.Replica{OnState: w.machine.State,
				OnPropose: func(ctx context.Context, c fsm.Command, result any) error {
					if term == 0 && c.(*fsm.NoteDelivery).Error == "" {
						end()
						return ctx.Err()
					}
					return w.apply(ctx, c, result)
				}}, Transport: transport,
				WebURL: func() string { return "https://m1:8080" }}).Run(ctx)
			end()
		}

		const want = "0s |1s refused|31s HTTP status 429 Too Many Requests|35s HTTP status 302 Found|" +
			"35s HTTP status 302 Found"
		if hook, _ := w.machine.State().Webhook("chat"); strings.Join(requests, "|") != want || hook.Pending != 0 {
			t.Errorf("the requests were %q, and the webhook is %+v", requests, hook)
		}
		const text = "Schedule `s` failed for Thu 2026-01-01 01:00 UTC after 1 attempt.\n```\n" +
			"submission rejected: &lt;!channel&gt; '''\n```\nhttps://m1:8080/schedule/?name=s"
		if message.Text != text || message.Event != "failed" || message.Due != "2026-01-01T01:00:00Z" {
			t.Errorf("the message is %+v", message)
		}
	})
}

func TestRejectedNoticeBlocksNoLaterOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.do(&fsm.PutWebhook{Name: "chat", URL: "https://chat.invalid"})
		w.do(&fsm.TestWebhook{Name: "chat", At: 1})
		w.do(&fsm.TestWebhook{Name: "chat", At: 2})
		ctx, end := context.WithTimeout(t.Context(), time.Minute)
		defer end()
		NewNotifier(NotifierDeps{Log: slog.New(slog.DiscardHandler), Replica: &fsmtest.Replica{OnState: w.machine.State, OnPropose: w.apply},
			WebURL: func() string { return "" },
			Transport: roundTrip(func(r *http.Request) (*http.Response, error) {
				var m view.Message
				if _ = json.NewDecoder(r.Body).Decode(&m); strings.HasSuffix(m.ID, "-1") {
					return &http.Response{StatusCode: 400, Body: http.NoBody}, nil
				}
				return &http.Response{StatusCode: 204, Body: http.NoBody}, nil
			})}).Run(ctx)
		hook, _ := w.machine.State().Webhook("chat")
		if n := firstNotice(w.machine.State()); hook.Pending != 1 || n.Number != 1 || hook.Error == "" {
			t.Errorf("the webhook is %+v, and %+v is pending", hook, n)
		}
	})
}

func TestRejectedNoticesAreDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rejected = 100
		w := newWorld(t)
		w.do(&fsm.PutWebhook{Name: "chat", URL: "https://chat.invalid/hooks/T0KEN123?key=s3cret%2Fvalue"})
		for at := range int64(rejected + 1) {
			w.do(&fsm.TestWebhook{Name: "chat", At: at})
		}
		ctx, end := context.WithTimeout(t.Context(), time.Hour)
		defer end()
		began, posts, delivered := time.Now(), 0, time.Duration(-1)
		NewNotifier(NotifierDeps{Log: slog.New(slog.DiscardHandler), Replica: &fsmtest.Replica{OnState: w.machine.State, OnPropose: w.apply},
			WebURL: func() string { return "" },
			Transport: roundTrip(func(r *http.Request) (*http.Response, error) {
				if posts++; posts == rejected+1 {
					delivered = time.Since(began)
					return &http.Response{StatusCode: 204, Body: http.NoBody}, nil
				}
				body := strings.NewReader("invalid_payload\n\x1bfor " + r.URL.RequestURI())
				return &http.Response{StatusCode: 400, Body: io.NopCloser(body)}, nil
			})}).Run(ctx)
		hook, _ := w.machine.State().Webhook("chat")
		const want = "message rejected: HTTP status 400 Bad Request; response: invalid_payload for /hooks/...?key=..."
		if hook.Pending != 0 || hook.Dropped != rejected || hook.Error != want || delivered != 0 ||
			posts != rejected*maxRejections+1 {
			t.Errorf("after %d posts and a delivery at %s, the webhook is %+v", posts, delivered, hook)
		}
	})
}

// firstNotice returns the oldest notice of the webhook chat, or nil.
func firstNotice(s *fsm.State) *fsm.Notice {
	for n := range s.Notices("chat") {
		return n
	}
	return nil
}

package fsm

import (
	"fmt"
	"testing"
)

func (h *harness) webhook() Webhook {
	h.t.Helper()
	w, ok := h.state().Webhook("chat")
	if !ok {
		h.t.Fatal("webhook chat not found")
	}
	return *w
}

func TestNoticeIsPendingUntilItIsDeliveredOrDropped(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.emits(&PutWebhook{Name: "chat", URL: "a", Format: "slack"}, WebhooksChanged)
	want := Webhook{Name: "chat", URL: "a", Format: "slack"}
	for _, step := range []struct {
		command Command
		change  func()
	}{
		{&TestWebhook{Name: "chat"}, func() { want.LastNotice, want.Pending = 1, 1 }},
		{&NoteDelivery{Webhook: "chat", Number: 1, Error: "503"}, func() { want.Error = "503" }},
		{&TestWebhook{Name: "chat"}, func() { want.LastNotice, want.Pending, want.Error = 2, 2, "" }},
		{&NoteDelivery{Webhook: "chat", Number: 1, At: 7}, func() { want.Pending, want.Delivered = 1, 7 }},
		{&NoteDelivery{Webhook: "chat", Number: 1, At: 8}, func() {}},
		{&NoteDelivery{Webhook: "chat", Number: 2, Error: "400", Drop: true},
			func() { want.Pending, want.Dropped, want.Error = 0, 1, "400" }},
		{&NoteDelivery{Webhook: "chat", Number: 2, Error: "400", Drop: true}, func() {}},
		{&PutWebhook{Name: "chat", URL: "b", KeepFormat: true}, func() { want.URL, want.Error = "b", "" }},
		{&PutWebhook{Name: "chat", URL: "b"}, func() { want.Format = "" }},
	} {
		h.do(step.command, nil)
		step.change()
		equal(t, fmt.Sprintf("webhook after %T %+v", step.command, step.command), h.webhook(), want)
	}
	h.emits(&TestWebhook{Name: "chat"}, WebhooksChanged)
	h.do(&RemoveWebhook{"chat"}, nil)
	equal(t, "notices of the removed webhook", h.noticedRuns(), nil)
	for _, c := range []Command{&RemoveWebhook{"chat"}, &TestWebhook{Name: "chat"}, &NoteDelivery{Webhook: "chat"}} {
		h.refusedFor(WebhookNotFound, c)
	}
}

func TestWebhookLimits(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	for _, c := range []*PutWebhook{{}, {Name: textOf(maxID + 1)}, {Name: "chat", URL: textOf(MaxWebhookURL + 1)}} {
		h.refusedFor(ScheduleInvalid, c)
	}
	h.do(&PutWebhook{Name: "chat", URL: textOf(MaxWebhookURL), Format: textOf(maxID)}, nil)
	h.fill(MaxWebhooks-1, func(i int) Command { return &PutWebhook{Name: fmt.Sprint(i)} })
	h.refusedFor(WebhookLimit, &PutWebhook{Name: "more"})

	h.fill(MaxPendingNotices+1, func(int) Command { return &TestWebhook{Name: "chat"} })
	oldest, _ := h.state().nextNotice("chat")
	equal(t, "oldest notice", oldest.Number, 2)
	equal(t, "pending", h.webhook().Pending, MaxPendingNotices)
	equal(t, "dropped", h.webhook().Dropped, 1)
}

func (s *State) nextNotice(webhook string) (*Notice, bool) {
	for n := range s.Notices(webhook) {
		return n, true
	}
	return nil, false
}

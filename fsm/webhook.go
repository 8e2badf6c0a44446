package fsm

import (
	"iter"
	"slices"
)

// Webhook is a destination for notices about schedules.
type Webhook struct {
	Name string `cbor:"1,keyasint"`
	URL  string `cbor:"2,keyasint"`
	// LastNotice is the number of its newest notice, and Pending how many have not been delivered.
	LastNotice uint64 `cbor:"3,keyasint,omitempty"`
	Pending    int    `cbor:"4,keyasint,omitempty"`
	// Dropped counts the notices that exceeded MaxPendingNotices, or that the receiver kept rejecting.
	Dropped   uint64 `cbor:"5,keyasint,omitempty"`
	Delivered int64  `cbor:"6,keyasint,omitempty"` // time of the last delivery
	Error     string `cbor:"7,keyasint,omitempty"` // of the last attempt; empty after a delivery
	// Format selects the body of its messages. If it is empty, the URL does.
	Format string `cbor:"60,keyasint,omitempty"`
}

// Notice is a message that is retained until its webhook has accepted it.
type Notice struct {
	Webhook string `cbor:"1,keyasint"`
	Number  uint64 `cbor:"2,keyasint"` // within its webhook
	At      int64  `cbor:"3,keyasint"`
	// Schedule, its TimeZone and Run are empty in a test.
	Schedule ScheduleKey `cbor:"4,keyasint"`
	TimeZone string      `cbor:"5,keyasint,omitempty"`
	Run      ScheduleRun `cbor:"6,keyasint"`
}

// Limits of webhooks.
const (
	MaxWebhooks       = 100
	MaxWebhookURL     = 2 << 10 // bytes
	MaxPendingNotices = 2_000   // of each webhook; the oldest is dropped
)

func noticeKey(webhook string, number uint64) []byte {
	return append(namePrefix(webhook), seqKey(number)...)
}

// Webhooks returns all webhooks by name.
func (s *State) Webhooks() iter.Seq[*Webhook] { return all(s.webhooks) }

// Webhook returns the webhook with a name.
func (s *State) Webhook(name string) (*Webhook, bool) { return s.webhooks.Get([]byte(name)) }

// Notices returns the notices that a webhook has not accepted, oldest first.
func (s *State) Notices(webhook string) iter.Seq[*Notice] {
	return prefixed(s.notices, namePrefix(webhook))
}

// editWebhook stores a copy of a webhook, and returns it for changes.
func (t *txn) editWebhook(name string) (*Webhook, *Refusal) {
	old, ok := t.webhooks.Get([]byte(name))
	if !ok {
		return nil, refuseSchedule(WebhookNotFound)
	}
	w := *old
	t.webhooks.Insert([]byte(name), &w)
	return &w, nil
}

func (t *txn) notify(sc *Schedule, run *ScheduleRun, at int64) {
	for _, name := range sc.Spec.Notify {
		// A webhook cannot be removed while a schedule names it.
		_ = t.addNotice(Notice{Webhook: name, At: at, Schedule: sc.Key, TimeZone: sc.Spec.TimeZone, Run: *run})
	}
}

func (t *txn) addNotice(n Notice) *Refusal {
	w, refusal := t.editWebhook(n.Webhook)
	if refusal != nil {
		return refusal
	}
	if w.Pending >= MaxPendingNotices {
		oldest, _, _ := t.notices.sorted().ascending(namePrefix(w.Name)).Next()
		t.notices.Delete(oldest)
		w.Pending, w.Dropped = w.Pending-1, w.Dropped+1
	}
	w.LastNotice, w.Pending = w.LastNotice+1, w.Pending+1
	n.Number = w.LastNotice
	t.notices.Insert(noticeKey(w.Name, n.Number), &n)
	t.emit(Event{Kind: WebhooksChanged})
	return nil
}

// PutWebhook adds a webhook, or changes its URL. Pending notices are sent to the new one.
type PutWebhook struct {
	Name   string `cbor:"1,keyasint"`
	URL    string `cbor:"2,keyasint"`
	Format string `cbor:"60,keyasint,omitempty"`
	// KeepFormat leaves the format as it is, and ignores Format.
	KeepFormat bool `cbor:"61,keyasint,omitempty"`
}

func (c *PutWebhook) apply(t *txn) (any, *Refusal) {
	if c.Name == "" || max(len(c.Name), len(c.Format)) > maxID || len(c.URL) > MaxWebhookURL {
		return nil, refuseSchedule(ScheduleInvalid)
	}
	w, missing := t.editWebhook(c.Name)
	if missing != nil {
		if len(list(&t.webhooks, nil)) >= MaxWebhooks {
			return nil, refuseSchedule(WebhookLimit)
		}
		w = &Webhook{Name: c.Name}
		t.webhooks.Insert([]byte(c.Name), w)
	}
	w.URL, w.Error = c.URL, ""
	if !c.KeepFormat {
		w.Format = c.Format
	}
	t.emit(Event{Kind: WebhooksChanged})
	return nil, nil
}

// RemoveWebhook removes a webhook that no schedule names, with its pending notices.
type RemoveWebhook struct {
	Name string `cbor:"1,keyasint"`
}

func (c *RemoveWebhook) apply(t *txn) (any, *Refusal) {
	uses := func(sc *Schedule) bool { return slices.Contains(sc.Spec.Notify, c.Name) }
	if slices.ContainsFunc(list(&t.schedules, nil), uses) {
		return nil, refuseSchedule(WebhookInUse)
	}
	if _, ok := t.webhooks.Delete([]byte(c.Name)); !ok {
		return nil, refuseSchedule(WebhookNotFound)
	}
	for _, n := range list(&t.notices, namePrefix(c.Name)) {
		t.notices.Delete(noticeKey(n.Webhook, n.Number))
	}
	return nil, nil
}

// TestWebhook adds a notice without a run, and clears the error so that the leader sends at once.
type TestWebhook struct {
	Name string `cbor:"1,keyasint"`
	At   int64  `cbor:"2,keyasint"`
}

func (c *TestWebhook) apply(t *txn) (any, *Refusal) {
	w, refusal := t.editWebhook(c.Name)
	if refusal != nil {
		return nil, refusal
	}
	w.Error = ""
	return nil, t.addNotice(Notice{Webhook: c.Name, At: c.At})
}

// NoteDelivery records the result of sending a notice.
type NoteDelivery struct {
	Webhook string `cbor:"1,keyasint"`
	Number  uint64 `cbor:"2,keyasint"`
	Error   string `cbor:"3,keyasint,omitempty"` // empty if it was delivered
	At      int64  `cbor:"4,keyasint"`
	// Drop gives up a notice that was not delivered.
	Drop bool `cbor:"60,keyasint,omitempty"`
}

func (c *NoteDelivery) apply(t *txn) (any, *Refusal) {
	w, refusal := t.editWebhook(c.Webhook)
	if refusal != nil {
		return nil, refusal
	}
	if w.Error = clipTo(c.Error, maxRunDetail); c.Error != "" && !c.Drop {
		return nil, nil
	}
	if _, pending := t.notices.Delete(noticeKey(c.Webhook, c.Number)); pending && c.Drop {
		w.Pending, w.Dropped = w.Pending-1, w.Dropped+1
	} else if pending {
		w.Pending, w.Delivered = w.Pending-1, c.At
	}
	return nil, nil
}

func (c *PutWebhook) action(any) (action, subject string) {
	return auditAction("webhook", "set"), c.Name
}

func (c *RemoveWebhook) action(any) (action, subject string) {
	return auditAction("webhook", "remove"), c.Name
}

func (t *txn) readWebhook(w *Webhook) error {
	t.webhooks.Insert([]byte(w.Name), w)
	return nil
}

func (t *txn) readNotice(n *Notice) error {
	t.notices.Insert(noticeKey(n.Webhook, n.Number), n)
	return nil
}

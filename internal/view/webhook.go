package view

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/files/schedulefile"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// WebhookList is a list of webhooks, by name.
type WebhookList struct {
	Webhooks []Webhook `json:"webhooks"`
}

// Webhook is a webhook in JSON.
type Webhook struct {
	Name      string `json:"name"`
	Host      string `json:"host"` // the scheme and host of its URL
	Pending   int32  `json:"pending"`
	Dropped   uint64 `json:"dropped"`
	Delivered Time   `json:"delivered"`
	Error     string `json:"error"` // of the last attempt
	Format    string `json:"format"`
}

// ResponseMark precedes the excerpt of a response in fsm.Webhook.Error.
const ResponseMark = "; response: "

// ListWebhooks returns all webhooks. The rest of a URL is left out, since it is usually the credential.
func (r *Reader) ListWebhooks() *clusterpb.ListWebhooksReply {
	out := &clusterpb.ListWebhooksReply{}
	for w := range r.state.Webhooks() {
		v := &clusterpb.WebhookView{Name: w.Name, Pending: int32(w.Pending), Dropped: w.Dropped,
			DeliveredMs: w.Delivered, Error: strings.ToValidUTF8(w.Error, "?"), Format: formatOf(w)}
		if !r.MayCall("Schedules/SetWebhook") { // a receiver may repeat the message
			v.Error, _, _ = strings.Cut(v.GetError(), ResponseMark)
		}
		if u, err := url.Parse(w.URL); err == nil {
			v.Host = u.Scheme + "://" + u.Host
		}
		out.Webhooks = append(out.Webhooks, v)
	}
	return out
}

// WebhookListOf converts a reply to JSON.
func WebhookListOf(reply *clusterpb.ListWebhooksReply) *WebhookList {
	return &WebhookList{each(reply.GetWebhooks(), func(v *clusterpb.WebhookView) Webhook {
		return Webhook{v.GetName(), v.GetHost(), v.GetPending(), v.GetDropped(), Time(v.GetDeliveredMs()),
			v.GetError(), v.GetFormat()}
	})}
}

// WebhookTestResult returns the result of a request for a test message.
func WebhookTestResult(name string) *Results {
	return ResultsOf(Result{ID: name, Done: "test message queued", Note: "clusterctl webhook list shows the result"})
}

// Message is the body of a request to a webhook with the format json. Slack shows Text, and ignores the other keys.
type Message struct {
	Text     string `json:"text"`
	ID       string `json:"id"`    // the same for a repeated delivery
	Event    string `json:"event"` // failed, missed, recovered or test
	Time     string `json:"time"`  // in RFC 3339, like Due and LastDue
	Schedule string `json:"schedule,omitempty"`
	Owner    string `json:"owner,omitempty"`
	Run      uint64 `json:"run,omitempty"`
	Due      string `json:"due,omitempty"`
	LastDue  string `json:"lastDue,omitempty"`
	Missed   int    `json:"missed,omitempty"`
	Attempts int    `json:"attempts,omitempty"`
	Driver   string `json:"driver,omitempty"`
	Reason   string `json:"reason,omitempty"`
	URL      string `json:"url,omitempty"` // of the schedule's page

	summary string // what has happened, after the schedule's name
}

// MessageOf returns the message of a notice. webURL is that of the web UI.
func MessageOf(s *fsm.State, n *fsm.Notice, webURL string) Message {
	format := func(ms int64) string { return schedulefile.In(n.TimeZone, ms).Format(time.RFC3339) }
	m := Message{ID: fmt.Sprintf("%s-%s-%d-%d", s.ClusterID(), n.Webhook, n.Number, n.At), Time: format(n.At)}
	if n.Schedule.Name == "" {
		m.Event, m.summary = "test", "Test message from Firesteel for webhook "+n.Webhook+"."
		m.Text = m.summary
		return m
	}
	run := &n.Run
	m.Schedule, m.Owner, m.Run, m.Due = n.Schedule.Name, n.Schedule.Owner, run.Number, format(run.Due)
	m.Attempts, m.Driver, m.Reason = len(run.Attempts), run.DriverID(), runReason(run)
	m.URL = strings.TrimSuffix(webURL, "/") + "/schedule/?name=" + url.QueryEscape(n.Schedule.String())
	due := Schedule{TimeZone: n.TimeZone}.DueText(runOf(runView(run, true)))
	switch run.State {
	case fsm.RunMissed:
		m.Event, m.Missed, m.LastDue = "missed", run.Missed, format(run.LastDue)
		m.summary = "missed " + due + "."
	case fsm.RunActive:
		m.Event, m.summary = "unreachable", "has lost the worker of its run for "+due+", which may still be running."
	case fsm.RunSucceeded:
		m.Event, m.summary = "recovered", "recovered: the run for "+due+" succeeded."
	default:
		m.Event = "failed"
		m.summary = "failed for " + due + " after " + units.Plural(m.Attempts, "attempt") + "."
	}
	m.Text = m.chatText(slackText)
	return m
}

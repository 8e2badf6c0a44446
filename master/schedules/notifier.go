package schedules

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/lib/mailbox"
)

// NotifierDeps is what a Notifier needs.
type NotifierDeps struct {
	fsm.Replica
	Log *slog.Logger
	// WebURL returns the URL of the web UI, for links.
	WebURL func() string
	// Transport sends the requests; nil means http.DefaultTransport.
	Transport http.RoundTripper
}

// Notifier delivers the notices of all webhooks during one leader term. Each webhook gets its notices at
// least once, and a slow one delays no other.
type Notifier struct {
	deps   NotifierDeps
	client *http.Client
	wake   chan struct{}
}

const (
	requestTimeout = 10 * time.Second
	firstRetry     = time.Second
	maxRetry       = 5 * time.Minute
	minPause       = time.Second
	// maxRejections is how often one leader sends a message that the receiver rejects. The pause between
	// the attempts quadruples.
	maxRejections, firstRejectionPause = 5, 10 * time.Second
	// minCredential is the length from which a part of a URL may be its credential.
	minCredential = 6
)

// NewNotifier returns a Notifier.
func NewNotifier(d NotifierDeps) *Notifier {
	return &Notifier{deps: d, wake: make(chan struct{}, 1), client: &http.Client{Transport: d.Transport,
		Timeout: requestTimeout,
		// A redirect would turn the request into a GET, and send it to a host that no administrator has named.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}}
}

// Handle receives the events of the state machine.
func (n *Notifier) Handle(ev fsm.Event) {
	if ev.Kind == fsm.WebhooksChanged {
		mailbox.Signal(n.wake)
	}
}

// Run returns when ctx ends.
func (n *Notifier) Run(ctx context.Context) {
	var senders sync.WaitGroup
	defer senders.Wait()
	wakes := map[string]chan struct{}{}
	for {
		for w := range n.deps.State().Webhooks() {
			if wakes[w.Name] == nil && w.Pending > 0 {
				wake := make(chan struct{}, 1)
				wakes[w.Name] = wake
				senders.Go(func() { n.serve(ctx, w.Name, wake) })
			}
			mailbox.Signal(wakes[w.Name])
		}
		select {
		case <-ctx.Done():
			return
		case <-n.wake:
		}
	}
}

// rejection is what a sender remembers of a notice that its receiver has rejected.
type rejection struct {
	count   int
	retryAt time.Time
}

// serve delivers the notices of one webhook until ctx ends.
func (n *Notifier) serve(ctx context.Context, name string, wake <-chan struct{}) {
	defer goroutines.Recover(n.deps.Log, "webhook "+name)
	backoff := delay.Backoff{First: firstRetry, Max: maxRetry}
	var failedUntil time.Time // zero unless the receiver has failed
	var destination string
	rejected := map[uint64]rejection{} // by number
	for ctx.Err() == nil {
		s := n.deps.State()
		w, known := s.Webhook(name)
		if !known || w.Pending == 0 || destination != w.Format+" "+w.URL {
			clear(rejected)
		}
		notice, due := nextNotice(s, name, rejected)
		if known && w.Error != "" && failedUntil.After(due) { // a new URL, or a test, clears the error
			due = failedUntil
		}
		if notice == nil || time.Now().Before(due) {
			awaitChange(ctx, wake, notice != nil, due)
			continue
		}
		destination = w.Format + " " + w.URL
		count := rejected[notice.Number].count + 1
		switch wait, err := n.deliver(ctx, s, w, notice, count >= maxRejections); {
		case errors.Is(err, errRejected):
			pause := firstRejectionPause << (2 * (min(count, maxRejections) - 1))
			rejected[notice.Number] = rejection{count: count, retryAt: time.Now().Add(pause)}
		case err != nil:
			failedUntil = time.Now().Add(max(backoff.Next(), min(wait, maxRetry)))
			delay.For(ctx, minPause) // the error may not have been recorded
		default:
			backoff.Reset()
			delete(rejected, notice.Number)
		}
	}
}

// nextNotice returns the oldest notice that is not waiting after a rejection, or else the one whose wait ends first.
func nextNotice(s *fsm.State, name string, rejected map[uint64]rejection) (next *fsm.Notice, due time.Time) {
	for notice := range s.Notices(name) {
		at := rejected[notice.Number].retryAt
		if at.IsZero() {
			return notice, at
		}
		if next == nil || at.Before(due) {
			next, due = notice, at
		}
	}
	return next, due
}

// awaitChange waits for a signal, and if isTimed is set at most until due.
func awaitChange(ctx context.Context, wake <-chan struct{}, isTimed bool, due time.Time) {
	var timer <-chan time.Time
	if isTimed {
		timer = time.After(time.Until(due))
	}
	select {
	case <-ctx.Done():
	case <-wake:
	case <-timer:
	}
}

// errRejected means that the receiver works, but does not accept one message.
var errRejected = errors.New("message rejected")

// deliver sends a notice and records the result. A rejection drops it if this is its last attempt. After a failure,
// wait is what the receiver has asked for.
func (n *Notifier) deliver(ctx context.Context, s *fsm.State, w *fsm.Webhook, notice *fsm.Notice, isLast bool) (
	wait time.Duration, err error) {
	result := &fsm.NoteDelivery{Webhook: w.Name, Number: notice.Number}
	wait, err = n.post(ctx, w.URL, view.WebhookBody(w, view.MessageOf(s, notice, n.deps.WebURL())))
	if ctx.Err() != nil {
		return 0, ctx.Err()
	}
	if err != nil {
		result.Error, result.Drop = err.Error(), isLast && errors.Is(err, errRejected)
		n.deps.Log.Warn("webhook message not delivered, will retry", "webhook", w.Name, "error", err,
			"dropped", result.Drop)
		if result.Error == w.Error && !result.Drop {
			return wait, err
		}
	}
	result.At = time.Now().UnixMilli()
	return wait, errors.Join(err, n.deps.Propose(ctx, result, nil))
}

// post returns no error that contains the URL, whose path is usually the credential.
func (n *Notifier) post(ctx context.Context, to string, message any) (wait time.Duration, err error) {
	body, err := json.Marshal(message)
	if err != nil {
		return 0, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, to, bytes.NewReader(body))
	if err != nil {
		return 0, errors.New("invalid URL")
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "Firesteel")
	response, err := n.client.Do(request)
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		return 0, withURL.Err
	} else if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(response.Body, 64<<10)) // lets the connection be reused
	err = fmt.Errorf("HTTP status %d %s%s", response.StatusCode, http.StatusText(response.StatusCode),
		excerpt(string(text), request.URL))
	switch code := response.StatusCode; {
	case code/100 == 2:
		return 0, nil
	case code == http.StatusBadRequest, code == http.StatusRequestEntityTooLarge,
		code == http.StatusUnprocessableEntity:
		return 0, fmt.Errorf("%w: %w", errRejected, err)
	}
	seconds, _ := strconv.ParseInt(response.Header.Get("Retry-After"), 10, 32) // a date is ignored
	return time.Duration(seconds) * time.Second, err
}

// excerpt returns the beginning of a response for an error, without the parts of the URL that it repeats.
func excerpt(body string, to *url.URL) string {
	query, _ := url.QueryUnescape(to.RawQuery)
	parts := strings.FieldsFunc(strings.Join([]string{to.EscapedPath(), to.Path, to.RawQuery, query}, "/"),
		func(r rune) bool { return strings.ContainsRune("/&=", r) })
	for _, part := range parts {
		if len(part) >= minCredential {
			body = strings.ReplaceAll(body, part, "...")
		}
	}
	words := strings.FieldsFunc(strings.ToValidUTF8(body, "?"), func(r rune) bool {
		return unicode.IsSpace(r) || !unicode.IsPrint(r)
	})
	if len(words) == 0 {
		return ""
	}
	return fmt.Sprintf("%s%.200s", view.ResponseMark, strings.Join(words, " "))
}

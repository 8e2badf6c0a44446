package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

// SubmissionResponse is any answer of a master's REST server.
type SubmissionResponse struct {
	Action         string `json:"action"`
	Success        bool   `json:"success"`
	SubmissionID   string `json:"submissionId"`
	Message        string `json:"message"`
	DriverState    string `json:"driverState"`
	WorkerID       string `json:"workerId"`
	WorkerHostPort string `json:"workerHostPort"`
}

// Exception returns the exception that ended the driver, as its status has it.
func (a SubmissionResponse) Exception() string {
	_, e, _ := strings.Cut(a.Message, "Exception from the cluster:\n")
	return e
}

// submitTimeout is the time for one request to one master, as in Spark's client.
const submitTimeout = 10 * time.Second

// RESTClient sends requests to the REST server of one master.
type RESTClient struct {
	base string
	http *http.Client
}

// NewRESTClient returns a client of the master at http://host:port, any of its ports that speak
// REST. It opens a connection for each request if fresh is true, and else keeps one.
func NewRESTClient(base string, fresh bool) *RESTClient {
	return &RESTClient{base, &http.Client{Transport: &http.Transport{DisableKeepAlives: fresh, MaxIdleConnsPerHost: 1}}}
}

// Close closes its connection.
func (c *RESTClient) Close() { c.http.CloseIdleConnections() }

// freshConnections is shared by the requests of functions that take an address.
var freshConnections = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: submitTimeout}

// ErrRefused means that a master has understood a request and will not carry it out: do not repeat
// it.
var ErrRefused = errors.New("the request is refused")

// standbyMessage begins the answer of a master that does not lead: ask another one.
const standbyMessage = "Current state is not alive"

// Submit submits a driver. body is [Submission.JSON], and key the Idempotency-Key, or "".
func (c *RESTClient) Submit(ctx context.Context, body []byte, key string) (id string, err error) {
	a, err := c.do(ctx, http.MethodPost, "create", body, key)
	if err != nil {
		return "", err
	}
	if !a.Success || a.SubmissionID == "" {
		return "", a.failure("create")
	}
	return a.SubmissionID, nil
}

// DriverStatus reads the state of a driver. Success reports whether the driver is known.
func (c *RESTClient) DriverStatus(ctx context.Context, id string) (SubmissionResponse, error) {
	return fromLeader(c.do(ctx, http.MethodGet, "status/"+id, nil, ""))
}

// KillDriver asks for the end of a driver. Success reports whether there was one to kill.
func (c *RESTClient) KillDriver(ctx context.Context, id string) (SubmissionResponse, error) {
	return fromLeader(c.do(ctx, http.MethodPost, "kill/"+id, nil, ""))
}

// Submit is [RESTClient.Submit] at the master at http://host:port, on a connection of its own.
func Submit(ctx context.Context, base string, d Submission, key string) (id string, err error) {
	body, err := d.JSON()
	if err != nil {
		return "", err
	}
	return (&RESTClient{base, freshConnections}).Submit(ctx, body, key)
}

// DriverStatus is [RESTClient.DriverStatus] at the master at http://host:port, on a connection of
// its own.
func DriverStatus(ctx context.Context, base, id string) (SubmissionResponse, error) {
	return (&RESTClient{base, freshConnections}).DriverStatus(ctx, id)
}

// KillDriver is [RESTClient.KillDriver] at the master at http://host:port, on a connection of its
// own.
func KillDriver(ctx context.Context, base, id string) (SubmissionResponse, error) {
	return (&RESTClient{base, freshConnections}).KillDriver(ctx, id)
}

// fromLeader turns the answer of a master that does not lead into an error.
func fromLeader(a SubmissionResponse, err error) (SubmissionResponse, error) {
	if err == nil && strings.HasPrefix(a.Message, standbyMessage) {
		err = a.failure("ask")
	}
	return a, err
}

func (a SubmissionResponse) failure(what string) error {
	if strings.HasPrefix(a.Message, standbyMessage) {
		return fmt.Errorf("%s: %s", what, a.Message)
	}
	return fmt.Errorf("%s: %w: %s", what, ErrRefused, a.Message)
}

func (c *RESTClient) do(ctx context.Context, method, path string, body []byte, key string) (SubmissionResponse, error) {
	url := c.base + "/v1/submissions/" + path
	var a SubmissionResponse
	r, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return a, err
	}
	r.Header.Set("Content-Type", "application/json")
	if key != "" {
		r.Header.Set("Idempotency-Key", key)
	}
	response, err := c.http.Do(r)
	if err != nil {
		return a, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, 1<<20))
	if err != nil {
		return a, fmt.Errorf("%s %s: %w", method, url, err)
	}
	if response.StatusCode >= 400 && response.StatusCode < 500 {
		return a, fmt.Errorf("%s %s: %w: %s: %.300s", method, url, ErrRefused, response.Status, text)
	}
	if err := json.Unmarshal(text, &a); err != nil || response.StatusCode != http.StatusOK {
		return a, fmt.Errorf("%s %s: %s: %.300s", method, url, response.Status, text)
	}
	return a, nil
}

// retryDelay is the time between two attempts.
const retryDelay = 5 * time.Millisecond

// SubmitWithRetry submits a driver under an idempotency key, to one master after the other from
// index first on, until one accepts or refuses it.
func SubmitWithRetry(ctx context.Context, bases []string, first int, d Submission, key string) (id string,
	attempts int, err error) {
	for attempts = 1; ; attempts++ {
		id, err := Submit(ctx, bases[(first+attempts-1)%len(bases)], d, key)
		if err == nil || errors.Is(err, ErrRefused) {
			return id, attempts, err
		}
		if !delay.For(ctx, retryDelay) {
			return "", attempts, fmt.Errorf("%w; last: %w", context.Cause(ctx), err)
		}
	}
}

// WaitDriverStatus asks the masters in turn until want returns nil for the driver's status.
func WaitDriverStatus(ctx context.Context, bases []string, id string,
	want func(SubmissionResponse) error) (SubmissionResponse, error) {
	var last SubmissionResponse
	n := -1
	err := Poll(ctx, "the status of "+id, func(ctx context.Context) error {
		n++
		a, err := DriverStatus(ctx, bases[n%len(bases)], id)
		if err != nil {
			return err
		}
		last = a
		if err := want(a); err != nil {
			return fmt.Errorf("%w: %+v", err, a)
		}
		return nil
	})
	return last, err
}

// InState returns a condition for WaitDriverStatus: the driver is in one of these states.
func InState(states ...string) func(SubmissionResponse) error {
	return func(a SubmissionResponse) error {
		for _, s := range states {
			if a.DriverState == s {
				return nil
			}
		}
		return fmt.Errorf("it is not %s", strings.Join(states, " or "))
	}
}

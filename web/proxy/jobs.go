package proxy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/firesteel/firesteel/fsm"
)

// HasRunningJobs reports whether an application has a job that has not finished, according to the
// monitoring REST API of its driver. It returns an error if the driver has no web UI, or one that this
// master cannot reach or may not read.
func (p *Proxy) HasRunningJobs(ctx context.Context, a *fsm.App) (bool, error) {
	t, err := appTarget(a)
	if err != nil {
		return false, err
	}
	u := url.URL{Scheme: t.url.Scheme, Host: t.dial, Path: "/api/v1/applications/" + a.ID + "/jobs",
		RawQuery: "status=running"}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return false, err
	}
	r.Host = t.url.Host
	if token := p.tokenFor(t); token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := p.transport.RoundTrip(r) // follows no redirect
	if err != nil {
		return false, fmt.Errorf("list the jobs at %s: %w", t.dial, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return false, fmt.Errorf("list the jobs at %s: %s", t.dial, resp.Status)
	}
	running, err := hasElements(io.LimitReader(resp.Body, maxHeader))
	if err != nil {
		return false, fmt.Errorf("list the jobs at %s: %w", t.dial, err)
	}
	return running, nil
}

// hasElements reports whether a JSON array of objects is not empty. It reads only the beginning.
func hasElements(r io.Reader) (bool, error) {
	d := json.NewDecoder(r)
	if open, err := d.Token(); err == nil && open == json.Delim('[') {
		if next, err := d.Token(); err == nil {
			return next != json.Delim(']'), nil
		}
	}
	return false, errors.New("the response is not a JSON array")
}

package proxy

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/firesteel/firesteel/fsm"
)

// askDriver requests a list from the monitoring REST API of an application's driver.
func (p *Proxy) askDriver(ctx context.Context, a *fsm.App, list, query string, read func(io.Reader) error) error {
	t, err := appTarget(a)
	if err != nil {
		return err
	}
	u := url.URL{Scheme: t.url.Scheme, Host: t.dial, Path: "/api/v1/applications/" + a.ID + "/" + list, RawQuery: query}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return err
	}
	r.Host = t.url.Host
	if token := p.tokenFor(t); token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := p.transport.RoundTrip(r) // follows no redirect
	if err != nil {
		return fmt.Errorf("list the %s at %s: %w", list, t.dial, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("list the %s at %s: %s", list, t.dial, resp.Status)
	}
	if err := read(resp.Body); err != nil {
		return fmt.Errorf("list the %s at %s: %w", list, t.dial, err)
	}
	return nil
}

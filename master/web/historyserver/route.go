package historyserver

import (
	"context"
	"net"
	"net/http"
	"time"

	"github.com/firesteel/firesteel/master/connect/servers"
)

// route sends HTTP requests to the History Server of one application.
type route struct {
	transport *http.Transport
	server    servers.Server
	key       string
}

// routeKey is the context key under which the transport's dialer finds the route.
type routeKey struct{}

const dialTimeout = 10 * time.Second

func newTransport(h *History) *http.Transport {
	return &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			r := ctx.Value(routeKey{}).(route)
			ctx, cancel := context.WithTimeout(ctx, dialTimeout)
			defer cancel()
			return h.connect(ctx, r.server, nil, "serve", r.key)
		},
		ResponseHeaderTimeout: time.Minute, IdleConnTimeout: 15 * time.Second, MaxConnsPerHost: 16,
		MaxIdleConnsPerHost: 6, MaxResponseHeaderBytes: 64 << 10, DisableCompression: true,
	}
}

func (r route) RoundTrip(request *http.Request) (*http.Response, error) {
	out := request.Clone(context.WithValue(request.Context(), routeKey{}, r))
	// The transport pools connections by this name, and each leads to one application.
	out.URL.Host = "application-" + r.key
	out.Header.Set("Authorization", "Bearer "+r.server.Token)
	return r.transport.RoundTrip(out)
}

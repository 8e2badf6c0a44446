// Package httpserver has the HTTP server of masters and workers, so that all of their ports have
// the same timeouts, the same bound on memory, and the same protection from requests that other web
// pages make a browser send.
package httpserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/lib/limits"
)

// Config of a server.
type Config struct {
	Handler http.Handler
	// Hosts are names by which this process is reached, besides those that ownName accepts. Each
	// may be a list, separated by commas.
	Hosts  []string
	Memory *limits.Memory // for the bodies of requests; nil: no bound
	Logger *slog.Logger
	UI     config.UI // for the reverse proxy's URL, the header size and Strict-Transport-Security
	// Authenticated is set if Handler requires credentials. Any host name is accepted then: DNS
	// rebinding gains nothing, since a browser keeps our session from pages under another name.
	Authenticated bool
}

const (
	headerTime = 10 * time.Second
	readTime   = 30 * time.Second // of a whole request
	writeTime  = 5 * time.Minute  // of an answer, its preparation included
	idleTime   = time.Minute
	maxHeader  = 8 << 10 // bytes; the default of spark.ui.requestHeaderSize
)

// New returns a server whose handler is Protect(cfg).
func New(cfg Config) *http.Server {
	log := cmp.Or(cfg.Logger, slog.Default())
	return &http.Server{
		Handler:           goroutines.Handler(log, Protect(cfg)),
		ReadHeaderTimeout: headerTime, ReadTimeout: readTime, WriteTimeout: writeTime,
		IdleTimeout: idleTime, MaxHeaderBytes: cmp.Or(cfg.UI.RequestHeaderSize, maxHeader),
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
}

// Protect returns cfg.Handler behind checks that keep out web pages of other sites. A request that
// changes something is refused if a browser sends it for another site, or to a name that is not
// ours: the other site's DNS server may resolve that name to our address (DNS rebinding). On a
// loopback address, which only this machine reaches, requests that only read are refused for such a
// name as well. Clients other than browsers do not say where a request comes from, and pass.
func Protect(cfg Config) http.Handler {
	crossOrigin := http.NewCrossOriginProtection()
	var names []string
	if own, err := os.Hostname(); err == nil {
		names = append(names, own)
	}
	for _, hosts := range cfg.Hosts {
		names = append(names, strings.Split(hosts, ",")...)
	}
	if proxy, err := url.Parse(cfg.UI.ReverseProxyURL); err == nil && proxy.Host != "" {
		names = append(names, proxy.Hostname())
		_ = crossOrigin.AddTrustedOrigin(proxy.Scheme + "://" + proxy.Host) // fails only without a scheme
	}
	accepted := func(host string) bool { return cfg.Authenticated || ownName(host, names) }
	turns := make(chan struct{}, largeBodies)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if needsOwnName(r) && !accepted(r.Host) {
			refuseHost(w, r.Host)
			return
		}
		if crossOrigin.Check(r) != nil {
			// A page of another site cannot set X-Forwarded-Host, so the header comes from a proxy.
			forwarded := *r
			forwarded.Host = PublicHost(r)
			if err := crossOrigin.Check(&forwarded); err != nil {
				refuseOrigin(w, r, err)
				return
			}
			if !accepted(forwarded.Host) {
				refuseHost(w, forwarded.Host)
				return
			}
		}
		if hsts := cfg.UI.StrictTransportSecurity; hsts != "" && PublicScheme(r) == "https" {
			w.Header().Set("Strict-Transport-Security", hsts)
		}
		if cfg.Memory != nil && r.Body != http.NoBody {
			body := newBody(w, r, cfg.Memory)
			if r.Method == http.MethodPost && strings.HasPrefix(r.URL.Path, "/v1/") { // not uploads or proxies
				body.turns = turns
			}
			defer body.release()
			r.Body = body
		}
		cfg.Handler.ServeHTTP(w, r)
	})
}

func refuseHost(w http.ResponseWriter, host string) {
	http.Error(w, "The host name "+strings.ToValidUTF8(host, "?")+" is not a known name of this server: use its IP "+
		"address, or add the name to spark.firesteel.ui.hosts.", http.StatusForbidden)
}

func refuseOrigin(w http.ResponseWriter, r *http.Request, reason error) {
	text := "Cross-site request rejected: " + reason.Error()
	if r.Header.Get("Sec-Fetch-Site") == "" {
		text += fmt.Sprintf(". Origin is %q, but Host is %q. A reverse proxy must forward the browser's Host header "+
			"with its port (nginx: proxy_set_header Host $http_host).", r.Header.Get("Origin"), r.Host)
	}
	http.Error(w, text, http.StatusForbidden)
}

// needsOwnName reports whether a request is accepted only if its Host is a name of this server.
func needsOwnName(r *http.Request) bool {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if tcp, ok := local.(*net.TCPAddr); ok && tcp.IP.IsLoopback() {
		return true
	}
	fromPage := r.Header.Get("Origin") != "" || r.Header.Get("Sec-Fetch-Site") != ""
	return fromPage && r.Method != http.MethodGet && r.Method != http.MethodHead
}

// ownName reports whether another site's DNS server cannot have resolved the Host of a request to
// our address: it is an address, a name without a dot or in a domain outside the public DNS, or one
// of names.
func ownName(host string, names []string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.ToLower(strings.TrimSuffix(strings.Trim(host, "[]"), "."))
	if _, err := netip.ParseAddr(host); err == nil || !strings.Contains(host, ".") {
		return true
	}
	switch host[strings.LastIndexByte(host, '.')+1:] {
	case "localhost", "local", "internal": // RFC 6761, RFC 6762, and ICANN's domain for private use
		return true
	}
	return slices.ContainsFunc(names, func(name string) bool {
		return strings.EqualFold(strings.Trim(strings.TrimSpace(name), "[]"), host)
	})
}

// A server handles at most largeBodies API requests of more than largeBody bytes at once, because decoding
// one takes many times its size. A request waits for its turn only when its body has arrived, so slow
// clients delay no others.
const largeBody, largeBodies = 64 << 10, 2

// body counts what is read of a request as memory in use until the request has been answered.
type body struct {
	io.ReadCloser
	share *limits.Share
	held  int64

	evicted context.Context // ends when the memory is needed for others, or the client has disconnected
	evict   context.CancelFunc
	turns   chan struct{} // nil if the request needs no turn
	hasTurn bool
}

func newBody(w http.ResponseWriter, r *http.Request, memory *limits.Memory) *body {
	control := http.NewResponseController(w)
	evicted, evict := context.WithCancel(r.Context())
	return &body{ReadCloser: r.Body, evicted: evicted, evict: evict, share: memory.Share(peer(r), func() {
		evict()
		_ = control.SetReadDeadline(time.Unix(1, 0)) // fails only for a connection that has ended
	})}
}

func peer(r *http.Request) net.Addr {
	addr, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return nil
	}
	return net.TCPAddrFromAddrPort(addr)
}

func (b *body) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.held += int64(n)
	if full := b.share.Take(int64(n)); full != nil {
		return 0, full
	}
	if errors.Is(err, io.EOF) && b.turns != nil && b.held > largeBody && !b.hasTurn {
		select {
		case b.turns <- struct{}{}:
			b.hasTurn = true
		case <-b.evicted.Done():
			return 0, limits.ErrMemory
		}
	}
	return n, err
}

func (b *body) release() {
	b.evict()
	b.share.Give(b.held)
	if b.hasTurn {
		<-b.turns
	}
}

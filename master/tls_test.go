package master

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/spark/keystore"
)

// openEncrypted returns a master whose pages have TLS, and a client that trusts it.
func openEncrypted(t *testing.T, restRequired bool, change ...func(*Config)) (*guarded, *http.Client) {
	t.Helper()
	const file = "../internal/config/testdata/tls.pem"
	store, err := keystore.Open(keystore.Files{PrivateKey: file, CertChain: file})
	if err != nil {
		t.Fatal(err)
	}
	return openGuarded(t, func(cfg *Config) {
		cfg.Spark.UI.TLS = config.PagesTLS{Server: store.Server(), Client: store.Client(), RESTRequired: restRequired}
		for _, f := range change {
			f(cfg)
		}
	}), &http.Client{Transport: &http.Transport{TLSClientConfig: store.Client(), DisableKeepAlives: true}}
}

func TestPagesAndRESTWithTLS(t *testing.T) {
	t.Parallel()
	for required, plainREST := range map[bool]int{false: http.StatusOK, true: http.StatusForbidden} {
		g, client := openEncrypted(t, required)
		operator := g.token("olga", fsm.RoleOperator)
		untrusted := httptest.NewTLSServer(privatePage)
		defer untrusted.Close()
		g.addWorker("w1", untrusted.URL)
		const status = "/v1/submissions/status/driver-1"
		for _, c := range []struct {
			scheme string
			port   int
			path   string
			want   int
		}{
			{"https", g.webPort, "/proxy/w1/", http.StatusBadGateway},
			{"https", g.webPort, "/json/", http.StatusOK},
			{"http", g.webPort, "/json/", http.StatusForbidden},
			{"http", g.webPort, "/healthz", http.StatusOK},
			{"https", g.restPort, status, http.StatusOK},
			{"http", g.restPort, status, plainREST},
			{"http", g.sparkPort, status, plainREST},
			{"http", g.sparkPort, "/v1/cluster", http.StatusOK},
		} {
			address := fmt.Sprintf("%s://127.0.0.1:%d%s", c.scheme, c.port, c.path)
			if code, text := g.read(client, address, operator); code != c.want {
				t.Errorf("required %t, %+v: %d %.100q", required, c, code, text)
			}
		}
	}
}

func TestBrowserIsSentToTLS(t *testing.T) {
	t.Parallel()
	g, client := openEncrypted(t, false)
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	page := g.WebURL() + "/workers/?sort=id"
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, strings.Replace(page, "https", "http", 1), nil)
	g.must(nil, err)
	r.Header.Set("Accept", "text/html,application/xhtml+xml")
	resp, err := client.Do(r)
	g.must(nil, err)
	resp.Body.Close()
	if to := resp.Header.Get("Location"); to != page {
		t.Errorf("it is sent to %q", to)
	}
	resp, err = client.PostForm(g.WebURL()+"/login/", url.Values{"token": {g.token("ana", fsm.RoleViewer)}})
	g.must(nil, err)
	resp.Body.Close()
	if cookies := resp.Cookies(); resp.StatusCode != http.StatusOK || len(cookies) != 0 {
		t.Errorf("the login responds with %s and the cookies %v, want 200 and none", resp.Status, cookies)
	}
}

// The web UI is also served where Spark has its HTTPS port.
func TestHTTPSPort(t *testing.T) {
	t.Parallel()
	port := freePorts(t, 1)[0]
	g, client := openEncrypted(t, false, func(c *Config) { c.Spark.UI.TLS.Port, c.Spark.PortMaxRetries = port, 0 })
	address := fmt.Sprintf("https://127.0.0.1:%d/json/", port)
	viewer := g.token("ana", fsm.RoleViewer)
	for token, want := range map[string]int{"": http.StatusUnauthorized, viewer: http.StatusOK} {
		if code, text := g.read(client, address, token); code != want {
			t.Errorf("status %d, want %d: %.100q", code, want, text)
		}
	}
}

func TestBusyHTTPSPortIsFatalOnlyIfConfigured(t *testing.T) {
	t.Parallel()
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	port := busy.Addr().(*net.TCPAddr).Port
	g, client := openEncrypted(t, false, func(c *Config) {
		c.Spark.UI.TLS.Port, c.Spark.UI.TLS.PortOptional, c.Spark.PortMaxRetries = port, true, 0
	})
	if code, text := g.read(client, fmt.Sprintf("https://127.0.0.1:%d/healthz", g.webPort), ""); code != http.StatusOK {
		t.Errorf("status %d: %.100q", code, text)
	}
	cfg := testConfig(t, "m1", t.TempDir())
	cfg.Spark.UI.TLS, cfg.Spark.PortMaxRetries = g.cfg.Spark.UI.TLS, 0
	cfg.Spark.UI.TLS.PortOptional = false
	if _, err := Open(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "spark.ssl.standalone.port") {
		t.Errorf("with a configured port: %v", err)
	}
}

// Without certificates there is no login, so the setting would protect nothing.
func TestOIDCNeedsCertificates(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t, "m1", t.TempDir())
	cfg.Spark.OIDC.Issuer = "https://id.example"
	if _, err := Open(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "clusterd init") {
		t.Errorf("it starts: %v", err)
	}
}

// A monitoring system reaches every master over TLS under one name, whatever browsers are served.
func TestMetricsOverTLSWithTheClusterCA(t *testing.T) {
	t.Parallel()
	encrypted, _ := openEncrypted(t, false)
	for name, g := range map[string]*guarded{"plain HTTP": openGuarded(t), "a site's certificate": encrypted} {
		g.addWorker("w1", "http://127.0.0.1:8081")
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(g.cfg.Credentials.Bundle().Trusted[0]))
		client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true,
			TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: authority.NodeName}}}
		address := fmt.Sprintf("https://127.0.0.1:%d/metrics/targets", g.webPort)
		code, targets := g.read(client, address, g.token("prometheus", fsm.RoleViewer))
		if code != http.StatusOK || !strings.Contains(targets, ":8081") || strings.Contains(targets, "__scheme__") {
			t.Errorf("%s: the targets are %d %s, want the worker, and no scheme", name, code, targets)
		}
	}
}

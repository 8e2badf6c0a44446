package httpserver

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

// TestFormsBehindAProxy sends a form from a page at http://spark.example.com.
func TestFormsBehindAProxy(t *testing.T) {
	t.Parallel()
	const public, inner = "spark.example.com", "10.0.0.1:8080"
	proxied := Config{UI: config.UI{ReverseProxyURL: "http://" + public + "/prefix"}}
	for name, c := range map[string]struct {
		cfg                       Config
		host, forwardedHost, site string
		refusal                   string
	}{
		"an unknown name":                {host: public, refusal: "spark.firesteel.ui.hosts"},
		"an unknown forwarded name":      {host: inner, forwardedHost: public, refusal: "spark.firesteel.ui.hosts"},
		"a listed forwarded name":        {cfg: Config{Hosts: []string{public}}, host: inner, forwardedHost: public},
		"the name of reverseProxyUrl":    {cfg: proxied, host: public},
		"reverseProxyUrl, and no Host":   {cfg: proxied, host: inner},
		"any name with authentication":   {cfg: Config{Authenticated: true}, host: public},
		"forwarded, with authentication": {cfg: Config{Authenticated: true}, host: inner, forwardedHost: public},
		"the proxy drops Host":           {cfg: Config{Authenticated: true}, host: inner, refusal: "$http_host"},
		"another site": {cfg: Config{Authenticated: true}, host: inner, forwardedHost: public, site: "cross-site",
			refusal: "Cross-site"},
	} {
		r := httptest.NewRequest(http.MethodPost, "http://"+c.host+"/app/kill/", nil)
		r.Header = http.Header{"Origin": {"http://" + public}, "X-Forwarded-Host": {c.forwardedHost},
			"Sec-Fetch-Site": {c.site}}
		c.cfg.Handler = http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
		w := httptest.NewRecorder()
		Protect(c.cfg).ServeHTTP(w, r)
		if (w.Code == http.StatusOK) != (c.refusal == "") || !strings.Contains(w.Body.String(), c.refusal) {
			t.Errorf("%s: %d %s", name, w.Code, w.Body)
		}
	}
}

func TestStrictTransportSecurity(t *testing.T) {
	t.Parallel()
	h := Protect(Config{Handler: http.NotFoundHandler(), UI: config.UI{StrictTransportSecurity: "max-age=60"}})
	for scheme, want := range map[string]string{"http": "", "https": "max-age=60"} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, scheme+"://m1/", nil))
		if got := w.Header().Get("Strict-Transport-Security"); got != want {
			t.Errorf("%s: %q", scheme, got)
		}
	}
}

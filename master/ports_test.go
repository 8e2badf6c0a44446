package master

import (
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
)

// Whatever a web page makes a browser send, no port that speaks HTTP acts on it.
func TestRequestsOfWebPagesAreRefused(t *testing.T) {
	t.Parallel()
	m := openOne(t)
	for name, port := range map[string]int{"Spark RPC": m.sparkPort, "REST": m.restPort, "web UI": m.webPort} {
		for _, c := range []struct {
			what, method, path, host string
			header                   []string
			refused                  bool
		}{
			{"another site's form", "POST", "/v1/submissions/create", "", []string{"Origin", "http://evil.example"},
				true},
			{"another site's script", "POST", "/v1/submissions/killall", "", []string{"Sec-Fetch-Site", "cross-site"},
				true},
			{"a name that points here", "GET", "/v1/cluster", "evil.example", nil, true},
			{"a client without a browser", "POST", "/v1/submissions/create", "", nil, false},
			{"localhost", "GET", "/v1/cluster", "localhost", nil, false},
		} {
			r, err := http.NewRequestWithContext(t.Context(), c.method, "http://"+local(port)+c.path,
				strings.NewReader("{}"))
			if err != nil {
				t.Fatal(err)
			}
			r.Host = c.host
			for i := 0; i < len(c.header); i += 2 {
				r.Header.Set(c.header[i], c.header[i+1])
			}
			resp, err := http.DefaultClient.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			resp.Body.Close()
			if (resp.StatusCode == http.StatusForbidden) != c.refused {
				t.Errorf("%s, %s: %s", name, c.what, resp.Status)
			}
		}
	}
}

// Three masters find each other, elect a leader and name themselves by IPv6 addresses, which Spark
// writes in brackets.
func TestMastersOnIPv6(t *testing.T) {
	t.Parallel()
	if ln, err := net.Listen("tcp", "[::1]:0"); err != nil {
		t.Skip("no IPv6 loopback address: ", err)
	} else {
		ln.Close()
	}
	masters := openThree(t, func(c *Config) {
		c.Spark.Host, c.Spark.PublicHost = "[::1]", "[::1]"
		for i, addr := range c.Join {
			c.Join[i] = strings.Replace(addr, "127.0.0.1", "[::1]", 1)
		}
	})
	for _, m := range masters {
		if !strings.HasPrefix(m.URL(), "spark://[::1]:") || strings.Count(m.quorum.MastersURL(), "[::1]:") != 3 ||
			strings.Contains(m.quorum.MastersURL(), "[[") {
			t.Errorf("%s, one of %s", m.URL(), m.quorum.MastersURL())
		}
		resp, err := http.Get(m.WebURL() + "/v1/cluster")
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			t.Errorf("%s answers %s", m.WebURL(), resp.Status)
		}
	}
}

// A name that only this machine resolves to itself is worth a warning where other machines are to
// join.
func TestLoopbackNamesAreToldOf(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		host string
		n    int
		join []string
		want bool
	}{
		"others to come":    {"localhost", 3, nil, true},
		"another machine":   {"localhost", 0, []string{"127.0.0.1:1", "192.0.2.9:7946"}, true},
		"an address, apart": {"127.0.0.1", 0, []string{"192.0.2.9:7946"}, true},
		"all here":          {"localhost", 3, []string{"127.0.0.1:1", "localhost:2"}, false},
		"alone":             {"localhost", 1, nil, false},
		"an address":        {"127.0.0.1", 3, nil, false},
		"an IPv6 address":   {"[::1]", 3, nil, false},
		"a name of nothing": {"no.such.host.invalid", 3, nil, false},
	} {
		var out strings.Builder
		m := &Master{log: slog.New(slog.NewTextHandler(&out, nil))}
		m.cfg.Spark.Host, m.cfg.BootstrapExpect, m.cfg.Join = c.host, c.n, c.join
		if m.warnOfLoopback(); strings.Contains(out.String(), "loopback") != c.want {
			t.Errorf("%s: %q", name, out.String())
		}
	}
}

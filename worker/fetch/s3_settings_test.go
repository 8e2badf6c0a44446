package fetch

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/starterror"
)

// loopbackOnly fails instead of connecting to Amazon or a metadata service.
func loopbackOnly(ctx context.Context, network, address string) (net.Conn, error) {
	if !strings.HasPrefix(address, "127.0.0.1:") {
		return nil, errors.New("not a loopback address")
	}
	return (&net.Dialer{}).DialContext(ctx, network, address)
}

// before returns an S3 server that lets answer handle requests first. It reports whether it has.
func before(t *testing.T, answer func(http.ResponseWriter, *http.Request) bool) string {
	t.Helper()
	return s3Server(t, func(h http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !answer(w, r) {
				h.ServeHTTP(w, r)
			}
		})
	})
}

func wantObject(t *testing.T, cfg Config, properties map[string]string) {
	t.Helper()
	cfg.Dial = loopbackOnly
	if _, text := fetched(t, New(cfg), "s3a://jars/dir/a b.jar", properties); text != "good" {
		t.Errorf("got %q", text)
	}
}

type noNetwork struct{}

func (noNetwork) RoundTrip(*http.Request) (*http.Response, error) {
	return nil, errors.New("no network")
}

func TestS3ProvidersInOrder(t *testing.T) {
	t.Parallel()
	const (
		simple    = "org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider"
		temporary = "org.apache.hadoop.fs.s3a.TemporaryAWSCredentialsProvider"
		anonymous = "org.apache.hadoop.fs.s3a.AnonymousAWSCredentialsProvider"
		role      = "org.apache.hadoop.fs.s3a.auth.IAMInstanceCredentialsProvider"
		env       = "com.amazonaws.auth.EnvironmentVariableCredentialsProvider"
		keys      = "access.key=K secret.key=S "
	)
	for _, c := range []struct{ providers, settings, want string }{
		{simple + "," + anonymous, keys, "K/"},
		{simple + "," + anonymous, "", "/"},
		{anonymous + "," + simple, keys, "/"},
		{"\n " + env + ",\n " + simple, keys, "E/"},
		{temporary + "," + env, keys, "E/"},
		{temporary, keys + "session.token=T", "K/T"},
		{simple, keys + "session.token=T", "K/"},
		{role + "," + simple, keys, "K/"},
		{"", keys + "session.token=T bucket.b.access.key=B", "B/"},
		{"com.example.Custom", keys, "K/"},
		{simple, "", "error"},
	} {
		conf := bucketConf{bucket: "b", values: pairs(s3Prefix, c.settings),
			env: config.Env{"AWS_ACCESS_KEY_ID": "E", "AWS_SECRET_ACCESS_KEY": "S"}}
		conf.values[s3Prefix+"aws.credentials.provider"] = c.providers
		v, err := conf.credentials(t.Context(), &http.Client{Transport: noNetwork{}}, false)
		got := v.AccessKeyID + "/" + v.SessionToken
		if err != nil {
			got = "error"
		}
		if got != c.want {
			t.Errorf("%q with %q: got %s, want %s (%v)", c.providers, c.settings, got, c.want, err)
		}
	}
	refused(t, New(Config{Dial: loopbackOnly}), "s3a://jars/x.jar",
		given("http://127.0.0.1:1", "aws.credentials.provider", "com.example.Custom"), "Custom\" requires hadoop-aws")
}

func TestS3Proxy(t *testing.T) {
	t.Parallel()
	proxy, _ := url.Parse(before(t, func(w http.ResponseWriter, r *http.Request) bool {
		if got := r.Header.Get("Proxy-Authorization"); got != "Basic dTpw" || r.Host != "store.invalid" {
			t.Errorf("request for %s with %q", r.Host, got)
		}
		return false
	}))
	wantObject(t, Config{}, withKeys("http://store.invalid", "proxy.host", proxy.Hostname(), "proxy.port", proxy.Port(),
		"proxy.username", "u", "proxy.password", "p"))
	refused(t, New(Config{Dial: loopbackOnly}), "s3a://jars/x.jar",
		withKeys("http://store.invalid", "proxy.host", "127.0.0.1", "proxy.port", "x"), "fs.s3a.proxy.port")
}

func TestProxyThatCannotReachTheServerIsTransient(t *testing.T) {
	t.Parallel()
	for status, want := range map[int]bool{http.StatusServiceUnavailable: true, http.StatusForbidden: false} {
		proxy, _ := url.Parse(before(t, func(w http.ResponseWriter, _ *http.Request) bool {
			w.WriteHeader(status)
			return true
		}))
		properties := withKeys("https://store.invalid", "proxy.host", proxy.Hostname(), "proxy.port", proxy.Port())
		_, err := New(Config{Dial: loopbackOnly}).Fetch(t.Context(), "s3a://jars/x.jar", t.TempDir(), properties)
		if err == nil || !strings.Contains(err.Error(), http.StatusText(status)) || starterror.Is(err) != want {
			t.Errorf("status %d: got %v, want its text with transient = %t", status, err, want)
		}
	}
}

func TestS3Throttling(t *testing.T) {
	t.Parallel()
	slow := func(times int32) string {
		var requests atomic.Int32
		return before(t, func(w http.ResponseWriter, _ *http.Request) bool {
			if requests.Add(1) > times {
				return false
			}
			http.Error(w, "<Error><Code>SlowDown</Code></Error>", http.StatusServiceUnavailable)
			return true
		})
	}
	wantObject(t, Config{}, withKeys(slow(3)))
	wantObject(t, Config{}, withKeys(slow(8), "retry.throttle.interval", "1ms", "endpoint.region", "us-east-1"))
	refused(t, New(Config{}), "s3a://jars/x.jar", withKeys(slow(1000), "retry.throttle.limit", "1"), "SlowDown")
	p := withKeys(slow(1000))
	p[fetchTimeout] = "1s"
	refused(t, New(Config{}), "s3a://jars/x.jar", p, "SlowDown")
}

func TestS3WithoutBucketLocation(t *testing.T) {
	t.Parallel()
	wantObject(t, Config{}, withKeys(before(t, func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Query().Has("location") {
			w.WriteHeader(http.StatusNotImplemented)
		}
		return r.URL.Query().Has("location")
	})))
}

// The server verifies the signature over the whole path. Its bucket plays the endpoint's path.
func TestS3EndpointWithPath(t *testing.T) {
	t.Parallel()
	endpoint := s3Server(t, nil) + "/jars/"
	_, text := fetched(t, New(Config{}), "s3a://dir/a b.jar", withKeys(endpoint, "endpoint.region", "eu-1"))
	if text != "good" {
		t.Errorf("got %q", text)
	}
}

func TestS3ETagThatIsNoMD5(t *testing.T) {
	t.Parallel()
	endpoint := spoilt(t, func(w http.ResponseWriter, _ *http.Request, body string) {
		w.Header().Set("ETag", `"`+strings.Repeat("a", 32)+`"`)
		_, _ = io.WriteString(w, body)
	})
	refused(t, New(Config{}), "s3a://jars/big.jar", withKeys(endpoint), "fs.s3a.checksum.validation=false")
	_, text := fetched(t, New(Config{}), "s3a://jars/big.jar", withKeys(endpoint, "checksum.validation", "false"))
	if len(text) != 1_000_000 {
		t.Errorf("%d bytes", len(text))
	}
}

func TestS3KeysOfTheWorkerStayWithItsEndpoint(t *testing.T) {
	t.Parallel()
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the submitter's server got %v", r.Header)
	}))
	defer other.Close()
	cfg := withProperties(withKeys(s3Server(t, nil)))
	cfg.Dial = loopbackOnly
	refused(t, New(cfg), "s3a://jars/big.jar", given(other.URL), "no credentials",
		"were not used because the driver sets spark.hadoop.fs.s3a.endpoint")
}

// siteFiles each set fs.s3a.access.key to "key".
var siteFiles = map[string]string{
	"attributes": `<configuration><property name="fs.s3a.access.key" value="key"/></configuration>`,
	"final": `<configuration><property name="fs.s3a.access.key" value="key" final="true"/>
		<property><name>fs.s3a.access.key</name><value>later</value></property></configuration>`,
	"encoding": `<?xml version="1.0" encoding="ISO-8859-1"?><configuration>
		<property><name>fs.s3a.access.key</name><value>${k}</value></property>
		<property><name>k</name><value>key</value></property></configuration>`,
}

func TestSiteFileWithoutHadoop(t *testing.T) {
	t.Parallel()
	properties := given(s3Server(t, nil), "secret.key", "s3cr3t")
	conf := t.TempDir()
	cfg := Config{Env: config.Env{"SPARK_DIST_CLASSPATH": "/none/*:" + conf}}
	for _, text := range siteFiles {
		write(t, filepath.Join(conf, "core-site.xml"), text)
		wantObject(t, cfg, properties)
	}
	write(t, filepath.Join(conf, "core-site.xml"),
		`<configuration xmlns:xi="http://www.w3.org/2001/XInclude"><xi:include href="x.xml"/></configuration>`)
	refused(t, New(cfg), "s3a://jars/x.jar", properties, "xi:include", "without Hadoop")
}

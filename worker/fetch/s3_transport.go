package fetch

import (
	"context"
	"net/http"
	"regexp"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
	"github.com/minio/minio-go/v7/pkg/signer"
)

// s3Transport adds what the S3 library lacks: an endpoint with a path, and patience with a store that
// throttles. It serves one fetch, whose requests have no body and are sent one at a time.
type s3Transport struct {
	next  http.RoundTripper
	path  string
	creds credentials.Value

	retries int           // that are left
	delay   time.Duration // before the next retry
	budget  time.Duration // for all remaining delays
}

func newS3Transport(r *request, conf bucketConf, at endpoint, creds credentials.Value) (*s3Transport, error) {
	next := r.transport()
	proxy, err := conf.proxy()
	if err != nil {
		return nil, err
	}
	if proxy != nil {
		next.Proxy = http.ProxyURL(proxy)
	}
	t := &s3Transport{next: next, path: at.path, creds: creds, budget: r.conns.idle}
	t.retries, t.delay, err = conf.throttling()
	return t, err
}

const maxThrottleDelay = 5 * time.Second

func (t *s3Transport) RoundTrip(req *http.Request) (*http.Response, error) {
	if t.path != "" {
		req = t.withPath(req)
	}
	for {
		resp, err := t.next.RoundTrip(req)
		if err != nil || t.retries <= 0 || t.delay > t.budget ||
			resp.StatusCode != http.StatusServiceUnavailable && resp.StatusCode != http.StatusTooManyRequests {
			return resp, err
		}
		resp.Body.Close()
		if !delay.For(req.Context(), t.delay) {
			return nil, context.Cause(req.Context())
		}
		t.retries, t.budget = t.retries-1, t.budget-t.delay
		t.delay = delay.Backoff{Max: maxThrottleDelay}.After(t.delay)
	}
}

var signedRegion = regexp.MustCompile(`/\d{8}/([^/]*)/s3/aws4_request`)

// withPath returns the request below the endpoint's path, signed again.
func (t *s3Transport) withPath(req *http.Request) *http.Request {
	req = req.Clone(req.Context())
	req.URL.Path = t.path + req.URL.Path
	req.URL.RawPath = s3utils.EncodePath(req.URL.Path)
	region := signedRegion.FindStringSubmatch(req.Header.Get("Authorization"))
	if region == nil {
		return req // anonymous
	}
	return signer.SignV4(*req, t.creds.AccessKeyID, t.creds.SecretAccessKey, t.creds.SessionToken, region[1])
}

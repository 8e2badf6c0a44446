package fetch

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/redact"
	"github.com/minio/minio-go/v7"
)

const s3Prefix = "fs.s3a."

func bucketPrefix(bucket string) string { return s3Prefix + "bucket." + bucket + "." }

// s3Options are the settings that the built-in client reads.
var s3Options = []string{
	"endpoint", "endpoint.region", "connection.ssl.enabled", "path.style.access", "checksum.validation",
	"aws.credentials.provider", "access.key", "secret.key", "session.token",
	"proxy.host", "proxy.port", "proxy.ssl.enabled", "proxy.username", "proxy.password",
	"retry.throttle.limit", "retry.throttle.interval",
}

// s3SettingKeys returns the Hadoop keys of s3Options for a bucket.
func s3SettingKeys(bucket string) []string {
	var keys []string
	for _, option := range s3Options {
		keys = append(keys, bucketPrefix(bucket)+option, s3Prefix+option)
	}
	return keys
}

// bucketConf reads fs.s3a.* settings. Those of a single bucket, fs.s3a.bucket.NAME.*, have
// precedence (S3AUtils.propagateBucketOptions).
type bucketConf struct {
	values map[string]string
	env    config.Env
	bucket string
}

func (c bucketConf) option(name string) string {
	return cmp.Or(c.values[bucketPrefix(c.bucket)+name], c.values[s3Prefix+name])
}

func (c bucketConf) is(name, value string) bool { return strings.EqualFold(c.option(name), value) }

type endpoint struct {
	host   string // with the port, if one was given
	path   string // without a trailing slash
	secure bool
	amazon bool
}

const amazonHost = "s3.amazonaws.com"

// endpoint reads fs.s3a.endpoint: a host with an optional path, or a URL whose scheme overrides
// fs.s3a.connection.ssl.enabled.
func (c bucketConf) endpoint() (endpoint, error) {
	text := cmp.Or(c.option("endpoint"), amazonHost)
	switch {
	case strings.Contains(text, "://"):
	case c.is("connection.ssl.enabled", "false"):
		text = "http://" + text
	default:
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return endpoint{}, fmt.Errorf("%w: fs.s3a.endpoint is %q, want HOST:PORT or http://HOST:PORT", ErrSettings,
			redact.URL(text))
	}
	host := u.Hostname()
	return endpoint{
		host: u.Host, path: strings.TrimRight(u.Path, "/"), secure: u.Scheme == "https",
		amazon: strings.HasSuffix(host, ".amazonaws.com") || strings.HasSuffix(host, ".amazonaws.com.cn"),
	}, nil
}

// region returns the configured region, or "" to ask the server for that of the bucket.
func (c bucketConf) region() string {
	return cmp.Or(c.option("endpoint.region"), c.env.Get("AWS_REGION"), c.env.Get("AWS_DEFAULT_REGION"))
}

// lookup returns whether the bucket is part of the host name or of the path. By default the library
// decides by the host.
func (c bucketConf) lookup(at endpoint) minio.BucketLookupType {
	switch {
	case c.is("path.style.access", "true"), net.ParseIP((&url.URL{Host: at.host}).Hostname()) != nil:
		return minio.BucketLookupPath
	case c.is("path.style.access", "false"):
		return minio.BucketLookupDNS
	}
	return minio.BucketLookupAuto
}

// proxy returns the proxy of fs.s3a.proxy.*, or nil.
func (c bucketConf) proxy() (*url.URL, error) {
	host, user, password := c.option("proxy.host"), c.option("proxy.username"), c.option("proxy.password")
	if host == "" {
		return nil, nil //nolint:nilnil // no proxy
	}
	u, port := &url.URL{Scheme: "http"}, "80"
	if c.is("proxy.ssl.enabled", "true") {
		u.Scheme = "https"
	}
	if u.Scheme == "https" || !c.is("connection.ssl.enabled", "false") {
		port = "443"
	}
	port = cmp.Or(c.option("proxy.port"), port)
	if _, err := strconv.ParseUint(port, 10, 16); err != nil || strings.ContainsAny(host, "/@") {
		return nil, fmt.Errorf("%w: fs.s3a.proxy.host must be a host name, and fs.s3a.proxy.port a port number",
			ErrSettings)
	}
	if (user == "") != (password == "") {
		return nil, fmt.Errorf("%w: set both fs.s3a.proxy.username and fs.s3a.proxy.password", ErrSettings)
	}
	if u.Host = net.JoinHostPort(strings.Trim(host, "[]"), port); user != "" {
		u.User = url.UserPassword(user, password)
	}
	return u, nil
}

// throttling returns how often a throttled request is repeated, and the first delay.
func (c bucketConf) throttling() (retries int, delay time.Duration, err error) {
	if retries, err = strconv.Atoi(cmp.Or(c.option("retry.throttle.limit"), "20")); err != nil {
		return 0, 0, fmt.Errorf("%w: fs.s3a.retry.throttle.limit must be a number", ErrSettings)
	}
	delay, err = config.ParseTime(cmp.Or(c.option("retry.throttle.interval"), "100ms"), time.Millisecond)
	if err != nil || delay <= 0 {
		return 0, 0, fmt.Errorf("%w: fs.s3a.retry.throttle.interval must be a duration such as 500ms", ErrSettings)
	}
	return retries, delay, nil
}

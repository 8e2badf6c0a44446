package fetch

import (
	"context"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// bucketConf reads fs.s3a.* settings. Those of a single bucket, fs.s3a.bucket.NAME.*, have
// precedence (S3AUtils.propagateBucketOptions).
type bucketConf struct {
	hadoop
	bucket string
}

func (c bucketConf) prefixes() []string {
	return []string{"fs.s3a.bucket." + c.bucket + ".", "fs.s3a."}
}

func (c bucketConf) option(name string) string {
	p := c.prefixes()
	return c.get(p[0]+name, p[1]+name)
}

type endpoint struct {
	host   string // with the port, if one was given
	secure bool
	amazon bool
}

const amazonHost = "s3.amazonaws.com"

// endpoint reads fs.s3a.endpoint: a host, or a URL whose scheme overrides
// fs.s3a.connection.ssl.enabled.
func (c bucketConf) endpoint() (endpoint, error) {
	at := endpoint{host: c.option("endpoint"), secure: !strings.EqualFold(c.option("connection.ssl.enabled"), "false")}
	if at.host == "" {
		at.host = amazonHost
	}
	if strings.Contains(at.host, "://") {
		u, err := url.Parse(at.host)
		if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || strings.Trim(u.Path, "/") != "" {
			return at, fmt.Errorf("%w: fs.s3a.endpoint is %q, want HOST:PORT or http://HOST:PORT", ErrSettings,
				redacted(at.host))
		}
		at.host, at.secure = u.Host, u.Scheme == "https"
	}
	host, _, _ := strings.Cut(at.host, ":")
	at.amazon = strings.HasSuffix(host, ".amazonaws.com") || strings.HasSuffix(host, ".amazonaws.com.cn")
	return at, nil
}

// region returns the configured region, or "" to ask the server for that of the bucket.
func (c bucketConf) region() string {
	for _, v := range []string{c.option("endpoint.region"), c.env.Get("AWS_REGION"), c.env.Get("AWS_DEFAULT_REGION")} {
		if v != "" {
			return v
		}
	}
	return ""
}

// lookup returns whether the bucket is part of the host name or of the path. By default the library
// decides by the host.
func (c bucketConf) lookup() minio.BucketLookupType {
	switch strings.ToLower(c.option("path.style.access")) {
	case "true":
		return minio.BucketLookupPath
	case "false":
		return minio.BucketLookupDNS
	}
	return minio.BucketLookupAuto
}

// credentials returns those from Hadoop's keys, or else from the environment, or else, on Amazon,
// of the machine or container.
func (c bucketConf) credentials(
	ctx context.Context, client *http.Client, amazon bool,
) (*credentials.Credentials, error) {
	providers := c.option("aws.credentials.provider")
	if strings.Contains(providers, "Anonymous") {
		return credentials.NewStatic("", "", "", credentials.SignatureAnonymous), nil
	}
	if access, secret, token := c.keys(); access != "" && secret != "" {
		return credentials.NewStaticV4(access, secret, token), nil
	}
	access, secret := c.env.Get("AWS_ACCESS_KEY_ID"), c.env.Get("AWS_SECRET_ACCESS_KEY")
	if access != "" && secret != "" {
		return credentials.NewStaticV4(access, secret, c.env.Get("AWS_SESSION_TOKEN")), nil
	}
	const none = "no credentials: set spark.hadoop.fs.s3a.access.key and spark.hadoop.fs.s3a.secret.key for the " +
		"driver, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY for the worker; " +
		"for a public object spark.hadoop.fs.s3a.aws.credentials.provider=" +
		"org.apache.hadoop.fs.s3a.AnonymousAWSCredentialsProvider"
	if !amazon && !c.hasRole(providers) {
		return nil, fmt.Errorf("%w: %s: %w", ErrSettings, none, fs.ErrPermission)
	}
	creds := credentials.New(&credentials.IAM{Region: c.region()})
	ctx, cancel := context.WithTimeout(ctx, roleTimeout)
	defer cancel()
	if _, err := creds.GetWithContext(&credentials.CredContext{Client: client, Context: ctx}); err != nil {
		return nil, fmt.Errorf("%w: %s; the machine has no role either: %w: %w", ErrSettings, none, err,
			fs.ErrPermission)
	}
	return creds, nil
}

// roleTimeout bounds the request for the machine's role: outside of Amazon nothing answers it.
const roleTimeout = 5 * time.Second

// hasRole reports whether the settings or the environment say that this machine or container has
// credentials.
func (c bucketConf) hasRole(providers string) bool {
	for _, v := range []string{"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
		"AWS_CONTAINER_CREDENTIALS_FULL_URI"} {
		if c.env.Get(v) != "" {
			return true
		}
	}
	return strings.Contains(providers, "InstanceProfile") || strings.Contains(providers, "IAMInstance") ||
		strings.Contains(providers, "Container") || strings.Contains(providers, "WebIdentity")
}

// keys returns an access key with its secret and token. All come from the same source, so that a
// driver's own key is never sent with the worker's token.
func (c bucketConf) keys() (access, secret, token string) {
	for _, prefix := range c.prefixes() {
		for _, l := range c.layers() {
			read := func(name string) string { return c.valueIn(l, prefix+name) }
			if access = read("access.key"); access == "" {
				continue
			}
			if secret = read("secret.key"); secret == "" {
				secret = c.option("secret.key")
			}
			return access, secret, read("session.token")
		}
	}
	return "", "", ""
}

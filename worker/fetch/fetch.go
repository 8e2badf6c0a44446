package fetch

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/jvm/canary"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/spark/auth"
)

// Config configures a Fetcher. The zero value works.
type Config struct {
	// Worker is the id of the worker, for errors.
	Worker string
	// Properties returns a Spark property of the worker, for keys that the driver does not set; nil
	// for none.
	Properties func(key string) (value string, set bool)
	// PropertyKeys lists the keys that Properties knows, so that all spark.hadoop.* reach Hadoop.
	PropertyKeys []string
	// SystemProperties are the worker's -D options other than spark.*, for the Hadoop JVM.
	SystemProperties map[string]string
	// Env is the worker's environment. It applies to fetches without a Spark home, see WithHome.
	Env config.Env
	// Dial opens connections; default resolve.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Auth authenticates connections to drivers; nil: they are not.
	Auth *auth.Authenticator
	// RootCAs must have issued the servers' certificates; nil: the system's.
	RootCAs *x509.CertPool
	// ReadUpload writes a file from the masters' file store for the driver of a run, see WithRun.
	ReadUpload func(ctx context.Context, runID, digest string, w io.Writer) error
	// MaxBytes bounds the size of a file; default 16 GiB.
	MaxBytes int64
}

const defaultMaxBytes = 16 << 30

// Fetcher fetches files. It has no state; any number of fetches may run at once.
type Fetcher struct {
	cfg Config
}

// New returns a Fetcher.
func New(cfg Config) *Fetcher {
	cfg.MaxBytes = cmp.Or(cfg.MaxBytes, defaultMaxBytes)
	if cfg.Properties == nil {
		cfg.Properties = func(string) (string, bool) { return "", false }
	}
	if cfg.Dial == nil {
		cfg.Dial = new(resolve.Dialer).DialContext
	}
	return &Fetcher{cfg: cfg}
}

// request is a single fetch.
type request struct {
	cfg      *Config
	url      *url.URL // has only a path if the resource is one
	settings settings
	secrets  config.Env // see WithSecrets
	conns    *conns
}

// openers open the file that a URL names; other schemes go to openHadoop. The body must be closed,
// even after a read error.
var openers = map[string]func(context.Context, *request) (source, error){
	"": openFile, "file": openFile,
	"http": openHTTP, "https": openHTTP,
	"spark": openSpark, driverspec.UploadScheme: openUpload,
}

// openCanary returns this worker's copy of the job of clusterctl doctor. The certificate of the masters'
// pages may be a private one, which is not trusted for jars.
func openCanary(context.Context, *request) (source, error) {
	jar := canary.Jar()
	return source{body: io.NopCloser(jar), size: jar.Size()}, nil
}

const schemes = "file, local, http, https, spark, s3a"

// Fetch copies a file into dir and returns its path there. resource is a URL or a path. If dir
// already contains a file of that name, nothing is fetched: a restarted driver uses what it has. A
// local: file exists on every worker and is used in place. properties are the driver's Spark
// properties; they override the worker's.
func (f *Fetcher) Fetch(ctx context.Context, resource, dir string, properties map[string]string) (string, error) {
	u, err := parse(resource)
	if err == nil {
		var target string
		if target, err = f.fetch(ctx, u, dir, properties); err == nil {
			return target, nil
		}
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx) // the other error is a consequence
	}
	return "", explain(resource, dir, err)
}

func (f *Fetcher) fetch(ctx context.Context, u *url.URL, dir string, properties map[string]string) (string, error) {
	r := &request{cfg: &f.cfg, url: u, settings: settings{driver: properties, worker: f.cfg.Properties}}
	r.secrets, _ = ctx.Value(secretsKey{}).(config.Env)
	if u.Scheme == "local" {
		return u.Path, f.cfg.missing(r.checkFile(ctx))
	}
	open, ok := openers[u.Scheme]
	if !ok {
		open = openHadoop
	}
	if u.Scheme == "https" && u.Path == canary.Path && properties[appconf.AppNameKey] == canary.Name {
		open = openCanary
	}
	name, err := fileName(u)
	if err != nil {
		return "", err
	}
	target := filepath.Join(dir, name)
	if st, err := os.Stat(target); err == nil {
		if !st.Mode().IsRegular() {
			return "", fmt.Errorf("%s already exists and %w", target, ErrNotFile)
		}
		return target, nil
	}
	idle, err := r.settings.timeout()
	if err != nil {
		return "", err
	}
	r.conns = newConns(ctx, f.cfg.Dial, idle)
	defer r.conns.close()
	src, err := open(ctx, r)
	if err != nil {
		return "", err
	}
	defer src.body.Close()
	return target, save(ctx, target, src, f.cfg.MaxBytes)
}

var hasScheme = regexp.MustCompile(`^[a-zA-Z][a-zA-Z0-9+.-]*:`)

// parse parses a URL. Anything else is a path, in which no character is special (Utils.resolveURI).
func parse(resource string) (*url.URL, error) {
	if resource == "" {
		return nil, fmt.Errorf("%w: it is empty", ErrURL)
	}
	if !hasScheme.MatchString(resource) {
		return &url.URL{Path: resource}, nil
	}
	u, err := url.Parse(resource)
	if err != nil {
		return nil, ErrURL // the original error may quote a password
	}
	u.Scheme = strings.ToLower(u.Scheme)
	if u.Opaque != "" {
		return nil, fmt.Errorf("%w: %q must be followed by an absolute path", ErrURL, u.Scheme+":")
	}
	return u, nil
}

// fileName returns the name of the file in the driver's directory.
func fileName(u *url.URL) (string, error) {
	name := path.Base(u.Path)
	if name == "." || name == ".." || name == "/" || strings.HasSuffix(u.Path, "/") || strings.ContainsRune(name, 0) {
		return "", fmt.Errorf("its path %w", ErrNotFile)
	}
	return name, nil
}

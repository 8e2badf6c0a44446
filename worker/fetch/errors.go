package fetch

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"syscall"

	"github.com/firesteel/firesteel/lib/redact"
	"github.com/firesteel/firesteel/worker/starterror"
)

// Errors of a fetch, besides fs.ErrNotExist, fs.ErrPermission and those of the network and the
// disk.
var (
	ErrURL       = errors.New("invalid URL")
	ErrScheme    = errors.New("unsupported URL scheme")
	ErrNotFile   = errors.New("is not a file")
	ErrTruncated = errors.New("the file is incomplete")
	ErrTooLarge  = errors.New("the file is too large")
	ErrChecksum  = errors.New("the file does not match its checksum")
	ErrSilent    = errors.New("no data from the server")
	ErrProtocol  = errors.New("unexpected answer")
	ErrSettings  = errors.New("missing or invalid settings")
)

// errETag is ErrChecksum for a checksum that was taken from an ETag.
var errETag = fmt.Errorf("%w", ErrChecksum)

// explain returns the error for the driver's user.
func explain(resource, dir string, err error) error {
	var inURL *url.Error // contains the URL again, with its query
	if errors.As(err, &inURL) {
		err = inURL.Err
	}
	if isInterrupted(err) {
		err = starterror.Mark(err)
	}
	if hint := advice(err, resource, dir); hint != "" {
		return fmt.Errorf("fetch %s: %w; %s", redact.URL(resource), err, hint)
	}
	return fmt.Errorf("fetch %s: %w", redact.URL(resource), err)
}

// isInterrupted reports whether a transfer has stopped early, or has been damaged on its way.
func isInterrupted(err error) bool {
	closed := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
	damaged := errors.Is(err, ErrChecksum) && !errors.Is(err, errETag)
	return closed || damaged || errors.Is(err, ErrSilent) || errors.Is(err, ErrTruncated)
}

// local matches resources on the worker's own disk.
var local = regexp.MustCompile(`^(?i:file:|local:)|^[^:]*$`)

// advice returns what the user can do about an error, or "" if the error says so itself.
func advice(err error, resource, dir string) string {
	var (
		noName  *net.DNSError
		noTLS   tls.RecordHeaderError
		badCert *tls.CertificateVerificationError
	)
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return fmt.Sprintf("free up space on the disk that holds %s, or use another work directory (SPARK_WORKER_DIR)",
			filepath.Dir(dir))
	case errors.As(err, &noName):
		return "use a host name that the workers can resolve"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "check host and port, and that the server is running"
	case errors.As(err, &badCert):
		return certificateAdvice(badCert)
	case errors.As(err, &noTLS), errors.Is(err, http.ErrSchemeMismatch):
		return "the server does not use TLS on this port: use http: (for s3a: " +
			"spark.hadoop.fs.s3a.connection.ssl.enabled=false), or another port"
	case errors.Is(err, ErrSilent):
		return "check host and port; " + fetchTimeout + " is the limit"
	case errors.Is(err, errETag):
		return "if this store's ETags are not MD5 checksums, set spark.hadoop.fs.s3a.checksum.validation=false; " +
			"otherwise submit the driver again"
	case errors.Is(err, ErrTruncated), errors.Is(err, ErrChecksum):
		return "check the server if the error repeats"
	case errors.Is(err, fs.ErrNotExist):
		if local.MatchString(resource) {
			return "in cluster mode the path must exist on every worker, or use a server (http:, hdfs:, s3a:); to " +
				"send a local file, use clusterctl submit"
		}
		return "check the path"
	case errors.Is(err, fs.ErrPermission):
		return "check the credentials and their permissions"
	case errors.Is(err, ErrNotFile):
		return "use the URL of the jar or file itself"
	case errors.Is(err, ErrURL):
		return "special characters in a path (%, #, ?) must be escaped in a URL"
	}
	return ""
}

func certificateAdvice(err error) string {
	var unknown x509.UnknownAuthorityError
	var host x509.HostnameError
	switch {
	case errors.As(err, &unknown):
		return "the worker does not trust the issuer of the server's certificate: add it to the system's " +
			"certificates, or set SSL_CERT_FILE"
	case errors.As(err, &host):
		return "use a host name from the server's certificate"
	}
	return "the server needs another certificate"
}

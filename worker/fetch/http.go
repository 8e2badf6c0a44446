package fetch

import (
	"context"
	"crypto/md5"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"

	"github.com/firesteel/firesteel/worker/starterror"
)

func openHTTP(ctx context.Context, r *request) (source, error) {
	if r.url.Hostname() == "" {
		return source{}, fmt.Errorf("%w: it has no host", ErrURL)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, r.url.String(), nil)
	if err != nil {
		return source{}, err
	}
	client := http.Client{Transport: r.transport(), CheckRedirect: checkRedirect}
	resp, err := client.Do(req)
	if err != nil {
		return source{}, markUnanswered(err)
	}
	if err := checkStatus(resp); err != nil {
		resp.Body.Close()
		return source{}, err
	}
	return source{body: resp.Body, size: resp.ContentLength, checksum: checksumOf(resp.Header)}, nil
}

// markUnanswered marks the error of a request that has ended while it was sent. The error that net/http returns for a
// server that closes a new connection at once is not exported.
func markUnanswered(err error) error {
	if inURL, ok := errors.AsType[*url.Error](err); ok && inURL.Err.Error() == "http: server closed idle connection" {
		inURL.Err = starterror.Mark(inURL.Err)
	}
	return err
}

// transport is for a single fetch. It does not accept compressed responses, whose length could not
// be checked.
func (r *request) transport() *http.Transport {
	return &http.Transport{
		DialContext: r.conns.dialUnlessSilent, Proxy: proxy, DisableKeepAlives: true, DisableCompression: true,
		TLSClientConfig:        &tls.Config{RootCAs: r.cfg.RootCAs, MinVersion: tls.VersionTLS12},
		MaxResponseHeaderBytes: 1 << 20, OnProxyConnectResponse: checkTunnel,
	}
}

// checkTunnel returns a transient error if a proxy cannot reach an HTTPS server. The error of net/http has only the
// text of the status.
func checkTunnel(_ context.Context, _ *url.URL, _ *http.Request, resp *http.Response) error {
	if starterror.IsStatus(resp.StatusCode) {
		return starterror.Mark(fmt.Errorf("the proxy answered %s", resp.Status))
	}
	return nil
}

// proxy uses the proxy of the environment, except for link-local services such as the cloud's
// metadata server.
func proxy(req *http.Request) (*url.URL, error) {
	if ip := net.ParseIP(req.URL.Hostname()); ip.IsLinkLocalUnicast() {
		return nil, nil
	}
	return http.ProxyFromEnvironment(req)
}

var (
	errRedirects = errors.New("more than 10 redirects")
	errDowngrade = errors.New("redirected from https to http, where the file could be modified")
)

func checkRedirect(req *http.Request, via []*http.Request) error {
	if len(via) > 10 {
		return errRedirects
	}
	if via[len(via)-1].URL.Scheme == "https" && req.URL.Scheme == "http" {
		return errDowngrade
	}
	return nil
}

func checkStatus(resp *http.Response) error {
	switch resp.StatusCode {
	case http.StatusOK:
		return nil
	case http.StatusNotFound, http.StatusGone:
		return fmt.Errorf("the server answered %s: %w", resp.Status, fs.ErrNotExist)
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusProxyAuthRequired:
		return fmt.Errorf("the server answered %s: %w", resp.Status, fs.ErrPermission)
	}
	err := fmt.Errorf("the server answered %s, not 200 with the file", resp.Status)
	if starterror.IsStatus(resp.StatusCode) {
		return starterror.Mark(err)
	}
	return err
}

// checksumOf reads the checksum headers of repositories: Content-MD5, and Artifactory's
// X-Checksum-Sha256. An unreadable one is ignored.
func checksumOf(h http.Header) *checksum {
	if want, err := hex.DecodeString(h.Get("X-Checksum-Sha256")); err == nil && len(want) == sha256.Size {
		return &checksum{Hash: sha256.New(), name: "SHA-256 (X-Checksum-Sha256)", want: want}
	}
	if want, err := base64.StdEncoding.DecodeString(h.Get("Content-MD5")); err == nil && len(want) == md5.Size {
		return &checksum{Hash: md5.New(), name: "MD5 (Content-MD5)", want: want}
	}
	return nil
}

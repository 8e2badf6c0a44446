//go:build recipes

package objectstore

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestKeysAreLimitedToTheirBuckets(t *testing.T) {
	s := Start(t, Config{IP: "127.0.0.1", TLS: true, Buckets: map[string][]string{"ana": {"lake"}, "bob": {"pond"}}})
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(s.CA)
	for want, keys := range map[string]Keys{"": s.Keys["ana"], "AccessDenied": s.Keys["bob"],
		"SignatureDoesNotMatch": {s.Keys["ana"].ID, "wrong"}, "InvalidAccessKeyId": {"unknown", "wrong"}} {
		c, err := minio.New(strings.TrimPrefix(s.Endpoint, "https://"), &minio.Options{Secure: true, Region: Region,
			Creds:     credentials.NewStaticV4(keys.ID, keys.Secret, ""),
			Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}})
		scope.Must(t, err)
		_, err = c.PutObject(t.Context(), "lake", "a", strings.NewReader("x"), 1, minio.PutObjectOptions{})
		if minio.ToErrorResponse(err).Code != want || (err == nil) != (want == "") {
			t.Errorf("got %v, want the code %q", err, want)
		}
	}
}

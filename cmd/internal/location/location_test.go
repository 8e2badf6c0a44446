//go:build unix

package location

import (
	"bytes"
	"context"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/rclone/gofakes3"
	"github.com/rclone/gofakes3/s3mem"

	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// startStore serves the bucket backups with TLS. It denies HEAD requests, as for keys that can only write.
func startStore(t *testing.T) {
	backend := s3mem.New()
	scope.Must(t, backend.CreateBucket(t.Context(), "backups"))
	store := gofakes3.New(backend, gofakes3.WithV4Auth(map[string]string{"ana": "key"})).Server()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, missing := backend.HeadObject(r.Context(), "backups", strings.TrimPrefix(r.URL.Path, "/backups/"))
		switch {
		case r.Method == http.MethodHead:
			w.WriteHeader(http.StatusForbidden)
		case r.Header.Get("If-None-Match") == "*" && missing == nil:
			w.WriteHeader(http.StatusPreconditionFailed)
		default:
			store.ServeHTTP(w, r)
		}
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	ca := filepath.Join(t.TempDir(), "ca.pem")
	scope.Must(t, os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}),
		0o600))
	for name, value := range map[string]string{"AWS_ENDPOINT_URL": server.URL, "AWS_ENDPOINT_URL_S3": "",
		"AWS_REGION": "", "AWS_DEFAULT_REGION": "", "AWS_CA_BUNDLE": ca, "AWS_ACCESS_KEY_ID": "ana",
		"AWS_SECRET_ACCESS_KEY": "key", "AWS_SESSION_TOKEN": ""} {
		t.Setenv(name, value)
	}
}

// forbidLeftovers fails the test if a temporary copy remains.
func forbidLeftovers(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	t.Cleanup(func() {
		if left, _ := os.ReadDir(dir); len(left) > 0 {
			t.Errorf("temporary copies remain: %v", left)
		}
	})
}

func write(t *testing.T, name, text string, replace bool, stdout io.Writer) error {
	f, err := Target(t.Context(), name, replace, stdout)
	if err != nil {
		return err
	}
	defer f.Close()
	scope.Must(t, os.WriteFile(f.Path, []byte(text), 0o600))
	return f.Deliver(t.Context())
}

func wantContent(t *testing.T, name string, stdin io.Reader, want string) {
	t.Helper()
	f, err := Source(t.Context(), name, stdin)
	scope.Must(t, err)
	defer f.Close()
	for range 2 {
		if got, err := os.ReadFile(f.Path); string(got) != want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, want)
		}
	}
}

func TestReplacesOnlyOnRequest(t *testing.T) {
	startStore(t)
	forbidLeftovers(t)
	for _, name := range []string{filepath.Join(t.TempDir(), "a"), "s3://backups/a b%20#?.snap", "s3a://backups/d/b"} {
		scope.Must(t, write(t, name, "first", false, nil))
		if err := write(t, name, "second", false, nil); !errors.Is(err, ErrExists) {
			t.Errorf("%s: got %v", name, err)
		}
		wantContent(t, name, nil, "first")
		scope.Must(t, write(t, name, "third", true, nil))
		wantContent(t, name, nil, "third")
	}
}

func TestStreams(t *testing.T) {
	forbidLeftovers(t)
	var pipe bytes.Buffer
	scope.Must(t, write(t, "-", "text", false, &pipe))
	wantContent(t, "-", &pipe, "text")

	fifo := filepath.Join(t.TempDir(), "fifo")
	scope.Must(t, syscall.Mkfifo(fifo, 0o600))
	go func() { _ = os.WriteFile(fifo, []byte("text"), 0) }()
	wantContent(t, fifo, nil, "text")

	silent, w := io.Pipe()
	defer w.Close()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Source(ctx, "-", silent); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestInvalidTargets(t *testing.T) {
	startStore(t)
	dir := t.TempDir()
	scope.Must(t, errors.Join(syscall.Mkfifo(dir+"/fifo", 0o600), os.Symlink("missing", dir+"/link")))
	for _, name := range []string{dir, dir + "/fifo", dir + "/link", "gs://b/k", "file://" + dir + "/a", "s3://backups",
		"s3://backups/d/", "s3:///k", "s3://id:secret@backups/k", "https://id:secret@127.0.0.1/k"} {
		_, err := Target(t.Context(), name, true, nil)
		if !errors.Is(err, ErrInvalid) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestErrorsNameTheSetting(t *testing.T) {
	for _, c := range []struct{ variable, value, want string }{
		{"AWS_ENDPOINT_URL", "", "object store not specified"},
		{"AWS_ENDPOINT_URL", "127.0.0.1:1", "invalid AWS_ENDPOINT_URL"},
		{"AWS_ACCESS_KEY_ID", "", "credentials not found"},
		{"AWS_SECRET_ACCESS_KEY", "wrong", "SignatureDoesNotMatch"},
		{"AWS_CA_BUNDLE", "", "set AWS_CA_BUNDLE"},
		{"AWS_CA_BUNDLE", "location.go", "no certificate"},
	} {
		startStore(t)
		t.Setenv(c.variable, c.value)
		if err := write(t, "s3://backups/a", "text", false, nil); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s=%s: got %v, want %q", c.variable, c.value, err, c.want)
		}
	}
}

// A retry after a lost response finds the object that the first attempt has stored.
func TestRepeatedUploadSucceeds(t *testing.T) {
	startStore(t)
	for range 2 {
		scope.Must(t, write(t, "s3://backups/daily", "same", false, nil))
	}
}

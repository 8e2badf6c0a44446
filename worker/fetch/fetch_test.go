package fetch

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/jvm/canary"
	"github.com/firesteel/firesteel/lib/redact"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// patience bounds waits for events; it is not a delay.
const patience = 20 * time.Second

// short makes a fetch fail after one second without data.
var short = map[string]string{"spark.files.fetchTimeout": "1s"}

// fetched fetches a file and returns its name and content.
func fetched(t *testing.T, f *Fetcher, resource string, properties map[string]string) (name, text string) {
	t.Helper()
	return fetchedIn(t.Context(), t, f, resource, properties)
}

func fetchedIn(
	ctx context.Context, t *testing.T, f *Fetcher, resource string, properties map[string]string,
) (name, text string) {
	t.Helper()
	dir := t.TempDir()
	path, err := f.Fetch(ctx, resource, dir, properties)
	if err != nil {
		t.Fatal(err)
	}
	if filepath.Dir(path) != dir {
		t.Errorf("%s is not in %s", path, dir)
	}
	if left := entries(t, dir); len(left) != 1 {
		t.Errorf("besides the file there is %v", left)
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Base(path), string(raw)
}

// refused checks that a fetch fails, leaves nothing, and returns an error with these words and no
// secret.
func refused(t *testing.T, f *Fetcher, resource string, properties map[string]string, words ...string) error {
	t.Helper()
	return refusedIn(t.Context(), t, f, resource, properties, words...)
}

func refusedIn(
	ctx context.Context, t *testing.T, f *Fetcher, resource string, properties map[string]string, words ...string,
) error {
	t.Helper()
	dir := t.TempDir()
	path, err := f.Fetch(ctx, resource, dir, properties)
	if err == nil {
		t.Fatalf("%s was fetched: %s", resource, path)
	}
	for _, w := range words {
		if !strings.Contains(err.Error(), w) {
			t.Errorf("%s:\n%v\ndoes not contain %q", resource, err, w)
		}
	}
	if strings.Contains(err.Error(), "s3cr3t") || strings.Contains(err.Error(), "\n") {
		t.Errorf("for users: %v", err)
	}
	if left := entries(t, dir); len(left) != 0 {
		t.Errorf("%s leaves %v", resource, left)
	}
	return err
}

// refusedSoon is refused with a short timeout, for a server that does not answer.
func refusedSoon(t *testing.T, f *Fetcher, resource string, words ...string) {
	t.Helper()
	t.Run(words[0], func(t *testing.T) {
		t.Parallel()
		if err := refused(t, f, resource, short, words...); !errors.Is(err, ErrSilent) {
			t.Errorf("%v is no silence", err)
		}
	})
}

func entries(t *testing.T, dir string) []os.DirEntry {
	t.Helper()
	left, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	return left
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// cancelled starts a fetch that never ends, and cancels it once the server has received the
// request.
func cancelled(t *testing.T, f *Fetcher, resource string, properties map[string]string, underWay <-chan struct{}) {
	t.Helper()
	dir := t.TempDir()
	reason := errors.New("the driver was killed")
	ctx, cancel := context.WithCancelCause(t.Context())
	done := make(chan error, 1)
	go func() {
		_, err := f.Fetch(ctx, resource, dir, properties)
		done <- err
	}()
	select {
	case <-underWay:
	case err := <-done:
		t.Fatalf("it ended by itself: %v", err)
	case <-time.After(patience):
		t.Fatal("the file was not requested")
	}
	cancel(reason)
	began := time.Now()
	select {
	case err := <-done:
		if !errors.Is(err, reason) {
			t.Errorf("it ended with %v", err)
		}
	case <-time.After(patience):
		t.Fatal("the fetch continues")
	}
	if took := time.Since(began); took > 5*time.Second { // within a second, on a machine that is not loaded
		t.Errorf("its end took %s", took)
	}
	if left := entries(t, dir); len(left) != 0 {
		t.Errorf("it leaves %v", left)
	}
}

// endless accepts connections and never answers. It signals the first one.
func endless(t *testing.T, greeting string) (address string, connected <-chan struct{}) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	told := make(chan struct{}, 100)
	var held []net.Conn
	over := make(chan struct{})
	go func() {
		defer close(over)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			held = append(held, c)
			if _, err := c.Read(make([]byte, 1)); err == nil {
				_, _ = c.Write([]byte(greeting))
			}
			told <- struct{}{}
		}
	}()
	t.Cleanup(func() {
		l.Close()
		<-over
		for _, c := range held {
			c.Close()
		}
	})
	return l.Addr().String(), told
}

func TestBadURLs(t *testing.T) {
	t.Parallel()
	f := New(Config{})
	for resource, words := range map[string]string{
		"":                              "it is empty",
		":":                             "no such file",
		"http://user:s3cr3t@h:x/a.jar":  "http://" + redact.Mark + "@h:x/a.jar",
		"http://h/%zz.jar?key=s3cr3t":   "must be escaped",
		"gopher://h/x.jar":              "unsupported URL scheme \"gopher\", use one of file, local, http",
		"http://h/":                     "is not a file",
		"http://h":                      "is not a file",
		"http:///x.jar":                 "has no host",
		"http:x.jar":                    "absolute path",
		"http://h/dir/?token=s3cr3t":    "token=" + redact.Mark,
		"hdfs://h/dir/..":               "is not a file",
		"spark://h/jars/x.jar":          "spark://HOST:PORT/jars/NAME",
		"spark://h:1/x.jar":             "spark://HOST:PORT/jars/NAME",
		"s3a:///x.jar":                  "s3a://BUCKET/KEY",
		"s3a://key:s3cr3t@b:9000/x.jar": "fs.s3a.endpoint",
		"file://h/x.jar":                "not of \"h\"",
		"local:x.jar":                   "absolute path",
	} {
		refused(t, f, resource, nil, words)
	}
	if err := refused(t, f, "gopher://h/x.jar", nil); !errors.Is(err, ErrScheme) {
		t.Error(err)
	}
	refused(t, f, "http://h/x.jar", map[string]string{"spark.files.fetchTimeout": "soon"}, "spark.files.fetchTimeout",
		"soon")
	refused(t, f, "http://h/x.jar", map[string]string{"spark.files.fetchTimeout": "0"}, "must be positive")
}

func TestFiles(t *testing.T) {
	t.Parallel()
	f := New(Config{})
	dir := t.TempDir()
	file := filepath.Join(dir, "a%zz #?b.jar")
	write(t, file, "a file")
	write(t, filepath.Join(dir, "a b.jar"), "another")
	for resource, want := range map[string]string{
		file:                           "a%zz #?b.jar:a file",
		"file://" + dir + "/a%20b.jar": "a b.jar:another",
		"FILE:" + dir + "/a b.jar":     "a b.jar:another",
	} {
		if name, text := fetched(t, f, resource, nil); name+":"+text != want {
			t.Errorf("%s is %s:%q", resource, name, text)
		}
	}
	f = New(Config{Worker: "w7"})
	for _, resource := range []string{dir + "/none.jar", "file:" + dir + "/none.jar", "local:" + dir + "/none.jar"} {
		err := refused(t, f, resource, nil, "no such file", "on worker w7", "on every worker")
		if !errors.Is(err, fs.ErrNotExist) {
			t.Error(err)
		}
	}
	for _, resource := range []string{dir, "file:" + dir, "local:" + dir, "/dev/null"} {
		refused(t, f, resource, nil, "is not a file")
	}
	refused(t, f, file+"/x.jar", nil, "not a directory")
}

func TestLocalIsUsedInPlace(t *testing.T) {
	t.Parallel()
	file, dir := filepath.Join(t.TempDir(), "x.jar"), t.TempDir()
	write(t, file, "x")
	if path, err := New(Config{}).Fetch(t.Context(), "local://"+file, dir, nil); path != file || err != nil ||
		len(entries(t, dir)) != 0 {
		t.Error(path, err)
	}
}

// A restarted driver uses the existing file, because the server may be gone.
func TestFetchedFileIsUsedAgain(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "x.jar"), "here")
	path, err := New(Config{}).Fetch(t.Context(), "http://127.0.0.1:1/x.jar", dir, nil)
	if raw, _ := os.ReadFile(path); err != nil || string(raw) != "here" {
		t.Error(path, err)
	}
	if err := os.Mkdir(filepath.Join(dir, "y.jar"), 0o755); err != nil {
		t.Fatal(err)
	}
	if path, err := New(Config{}).Fetch(t.Context(), "http://127.0.0.1:1/y.jar", dir, nil); !errors.Is(err,
		ErrNotFile) {
		t.Error(path, err)
	}
}

// The next fetch removes what a killed worker has left.
func TestLeftovers(t *testing.T) {
	t.Parallel()
	dir, from := t.TempDir(), filepath.Join(t.TempDir(), "x.jar")
	write(t, filepath.Join(dir, ".partial-123"), "half")
	write(t, from, "whole")
	if _, err := New(Config{}).Fetch(t.Context(), from, dir, nil); err != nil {
		t.Fatal(err)
	}
	if left := entries(t, dir); len(left) != 1 || left[0].Name() != "x.jar" {
		t.Error(left)
	}
}

func TestCanaryNeedsNoTrustedCertificate(t *testing.T) {
	t.Parallel()
	master := httptest.NewTLSServer(canary.Handler())
	defer master.Close()
	_, text := fetched(t, New(Config{}), master.URL+canary.Path, map[string]string{"spark.app.name": canary.Name})
	if len(text) != canary.Jar().Len() {
		t.Errorf("%d bytes", len(text))
	}
}

package ui

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

// full is a cluster of 1,000 workers and 1,000 running applications. Some more wait.
func full(t testing.TB) *Server {
	f := large(t, 1000, 1000)
	for range newest {
		f.app("waits", "etl", 3, hour, []fsm.ResourceAmount{{Name: "gpu", Amount: 1}})
	}
	f.measure()
	return newServer(f, config.Master{})
}

var budgetPages = []string{
	"/", "/apps/", "/apps/?q=team+7&sort=-cores", "/drivers/", "/workers/", "/masters/", "/find/?q=w00",
	"/worker/?id=worker-20261214081502-w0500-7079", "/app/?appId=app-20261217063002-0007", "/events/",
	"/events/?q=w0042", "/audit/", "/me/?user=etl", "/servers/", "/usage/", "/users/",
}

// BenchmarkPages makes every page of a full cluster. The budget of each is 100 ms.
func BenchmarkPages(b *testing.B) {
	s := full(b)
	for _, path := range budgetPages {
		b.Run(path, func(b *testing.B) {
			for b.Loop() {
				s.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, path, nil))
			}
		})
	}
}

// TestBytesOfTheFirstPage: a browser loads at most 30 KB for its first page, with style and scripts,
// and 25 KB for a list of 1,000 workers.
func TestBytesOfTheFirstPage(t *testing.T) {
	t.Parallel()
	s := full(t)
	get := func(path string) (packed int, page []byte) {
		r := httptest.NewRequest(http.MethodGet, path, nil)
		r.Header.Set("Accept-Encoding", "gzip")
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		packed = w.Body.Len()
		z, err := gzip.NewReader(bytes.NewReader(w.Body.Bytes()))
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		if page, err = io.ReadAll(z); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		return packed, page
	}
	sum, page := get("/")
	for _, link := range regexp.MustCompile(`(?:src|href)="\.(/static/[^"]+(?:css|js))"`).FindAllSubmatch(page, -1) {
		n, _ := get(string(link[1]))
		t.Logf("%s: %d bytes", link[1], n)
		sum += n
	}
	if workers, _ := get("/workers/"); sum > 30_000 || workers > 25_000 {
		t.Errorf("the first page has %d bytes, the workers %d", sum, workers)
	}
}

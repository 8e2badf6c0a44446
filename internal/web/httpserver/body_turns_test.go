package httpserver

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/firesteel/firesteel/lib/limits"
)

func TestLargeRequestsTakeTurns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var handled atomic.Int32
		finish := make(chan struct{})
		h := Protect(Config{Memory: limits.NewMemory(1<<20, slog.Default()),
			Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				if _, err := io.ReadAll(r.Body); err == nil {
					handled.Add(1)
					<-finish
				}
			})})
		post := func(body io.Reader) {
			go h.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/v1/drivers", body))
			synctest.Wait()
		}
		large := strings.Repeat("x", largeBody+1)
		stalled, send := io.Pipe()
		defer send.CloseWithError(io.ErrUnexpectedEOF)
		post(io.MultiReader(strings.NewReader(large), stalled))
		for range largeBodies + 3 {
			post(strings.NewReader(large))
		}
		post(strings.NewReader("small"))
		if got := handled.Load(); got != largeBodies+1 {
			t.Errorf("%d requests are being handled, want %d large ones and the small one", got, largeBodies)
		}
		close(finish)
		if synctest.Wait(); handled.Load() != largeBodies+4 {
			t.Errorf("%d requests were handled in all", handled.Load())
		}
	})
}

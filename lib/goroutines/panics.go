package goroutines

import (
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"sync/atomic"
	"testing"
)

var (
	recovered atomic.Uint64
	expecting atomic.Int32 // running tests that have called ExpectPanics
)

// Panics returns the number of panics that this process has recovered from.
func Panics() uint64 { return recovered.Load() }

// CountPanic records a recovered panic that the caller has logged. A test binary exits instead,
// unless a running test expects panics: the recovery would hide the defect from every assertion.
func CountPanic(record, cause, stack string) {
	recovered.Add(1)
	if testing.Testing() && expecting.Load() == 0 {
		fmt.Fprintf(os.Stderr, "panic: %s [recovered in %s]\n\n%s", cause, record, stack)
		os.Exit(2)
	}
}

// ExpectPanics lets the test binary survive recovered panics until the test has completed.
func ExpectPanics(t testing.TB) {
	expecting.Add(1)
	t.Cleanup(func() { expecting.Add(-1) })
}

// Handler reports the panics of an HTTP handler, which net/http would log like a client's error.
func Handler(log *slog.Logger, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			p := recover()
			if p == nil {
				return
			}
			if p != http.ErrAbortHandler {
				Report(log, r.Method+" "+r.URL.Path, p)
			}
			panic(http.ErrAbortHandler)
		}()
		next.ServeHTTP(w, r)
	})
}

package httpserver

import (
	"net/http"
	"strings"
)

// WantsPage reports whether a request is a browser's navigation, whose response a user sees.
func WantsPage(r *http.Request) bool { return strings.Contains(r.Header.Get("Accept"), "text/html") }

// CatchTextError calls a handler, and holds back its response if that is a plain-text error, as from http.Error.
// The caller must then write one. status is 0 if the response was passed on.
func CatchTextError(h http.Handler, w http.ResponseWriter, r *http.Request) (status int, message string) {
	caught := &textError{ResponseWriter: w}
	h.ServeHTTP(caught, r)
	if caught.status != 0 {
		w.Header().Del("Content-Length")
	}
	return caught.status, strings.TrimSpace(string(caught.text))
}

// maxErrorText bounds the message of a caught error, in bytes.
const maxErrorText = 64 << 10

type textError struct {
	http.ResponseWriter
	status int // 0 unless an error is held back
	text   []byte
}

func (t *textError) WriteHeader(status int) {
	h := t.Header()
	isText := strings.HasPrefix(h.Get("Content-Type"), "text/plain") && h.Get("Content-Encoding") == ""
	if status >= http.StatusBadRequest && isText {
		t.status = status
		return
	}
	t.ResponseWriter.WriteHeader(status)
}

func (t *textError) Write(b []byte) (int, error) {
	if t.status == 0 {
		return t.ResponseWriter.Write(b)
	}
	t.text = append(t.text, b[:min(len(b), maxErrorText-len(t.text))]...)
	return len(b), nil
}

// FlushError sends nothing of an error that is held back.
func (t *textError) FlushError() error {
	if t.status != 0 {
		return nil
	}
	return http.NewResponseController(t.ResponseWriter).Flush()
}

// Unwrap lets http.ResponseController set the deadlines of event streams.
func (t *textError) Unwrap() http.ResponseWriter { return t.ResponseWriter }

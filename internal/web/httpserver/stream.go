package httpserver

import (
	"io"
	"net/http"
	"time"
)

// StreamedBody returns the body of a request for a handler that does not keep it in memory and limits its size. It
// does not count as memory in use, and may take any time as long as data keeps arriving.
func StreamedBody(w http.ResponseWriter, r *http.Request) io.Reader {
	from := r.Body
	if counted, ok := from.(*body); ok {
		from = counted.ReadCloser
	}
	return streamedBody{from, http.NewResponseController(w)}
}

type streamedBody struct {
	from       io.Reader
	controller *http.ResponseController
}

func (b streamedBody) Read(p []byte) (int, error) {
	// These fail only if the connection has no deadlines, or is closed.
	_ = b.controller.SetReadDeadline(time.Now().Add(readTime))
	_ = b.controller.SetWriteDeadline(time.Now().Add(writeTime))
	return b.from.Read(p)
}

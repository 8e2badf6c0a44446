package gateway

import (
	"bytes"
	"encoding/binary"
	"io"
	"maps"
	"net/http"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
)

// maxConfigResponse is the size of the largest response whose warnings are revised, in bytes.
const maxConfigResponse = 1 << 20

// response writes the response to a call.
type response struct {
	w     http.ResponseWriter
	begun bool // the headers have been sent, so the status goes into trailers
}

// Write sends bytes at once, since a client waits for each message.
func (r *response) Write(p []byte) (int, error) {
	r.begun = true
	n, err := r.w.Write(p)
	if err != nil {
		return n, err
	}
	return n, http.NewResponseController(r.w).Flush()
}

func (r *response) fail(err error) {
	prefix := ""
	if r.begun {
		prefix = http.TrailerPrefix
	}
	setStatus(r.w.Header(), prefix, err)
}

// reply sends one message and the status OK.
func (r *response) reply(message proto.Message) error {
	encoded, err := proto.Marshal(message)
	if err != nil {
		return failure(codes.InvalidArgument, "invalid request: %v", err)
	}
	return r.send(encoded)
}

// send is reply for an encoded message.
func (r *response) send(message []byte) error {
	_, err := r.Write(frame(message))
	r.w.Header().Set(http.TrailerPrefix+"Grpc-Status", "0")
	return err
}

func frame(message []byte) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
}

var copyBuffers = sync.Pool{New: func() any { return new([64 << 10]byte) }}

// copy sends a server's response. Nothing is flushed before the first message, because an error without
// messages must be a single HEADERS frame.
func (r *response) copy(reply *http.Response, e edits) error {
	if reply.StatusCode != http.StatusOK {
		return failure(codes.Internal, "unexpected response from the Spark Connect server: %s", reply.Status)
	}
	if err := e.explain(reply.Header); err != nil {
		return err
	}
	reply.Header.Del("Content-Length")
	maps.Copy(r.w.Header(), reply.Header)
	var body io.Reader = reply.Body
	if e.revise != nil {
		start, err := io.ReadAll(io.LimitReader(body, maxConfigResponse))
		if err != nil {
			return err
		}
		if len(start) >= frameHeader && len(start) < maxConfigResponse {
			start = frame(e.revise(start[frameHeader:]))
		}
		body = io.MultiReader(bytes.NewReader(start), body)
	}
	buffer := copyBuffers.Get().(*[64 << 10]byte)
	defer copyBuffers.Put(buffer)
	if _, err := io.CopyBuffer(r, body, buffer[:]); err != nil {
		return err
	}
	if err := e.explain(reply.Trailer); err != nil {
		return err
	}
	for name, values := range reply.Trailer {
		r.w.Header()[http.TrailerPrefix+name] = values
	}
	return nil
}

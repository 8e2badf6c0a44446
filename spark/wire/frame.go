package wire

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/firesteel/firesteel/lib/limits"
)

// Frame types (org.apache.spark.network.protocol.Message.Type).
const (
	typeRPCRequest    = 3
	typeRPCResponse   = 4
	typeRPCFailure    = 5
	typeStreamRequest = 6
	typeStreamFailure = 8
	typeOneWay        = 9
)

// DefaultMaxFrame is the largest frame that is read unless a Config says otherwise:
// spark.rpc.message.maxSize, 128 MiB.
const DefaultMaxFrame = 128 << 20

var (
	// ErrFrame means that a connection was closed because it received something other than a frame
	// of Spark's protocol.
	ErrFrame = errors.New("wire: not a frame of Spark's protocol")
	// ErrFrameTooLarge means that a connection was closed because of a frame above the limit.
	ErrFrameTooLarge = errors.New("wire: frame over the limit")
)

// frame is a decoded frame. body is what follows the header of its type.
type frame struct {
	kind byte
	id   int64  // request id, types 3 to 5
	text string // stream id or error text
	body []byte
	cost int64 // bytes reserved in the reader's memory until the frame has been handled
}

const (
	// frameTime bounds the time from the first byte of a frame to its end, and the time for each
	// part of a large one. A part has one more second for every frameRate bytes. Between two frames
	// a peer may be silent for any time.
	frameTime = 30 * time.Second
	frameRate = 64 << 10
	// firstPart is how many bytes of a frame are allocated before any of them has arrived.
	firstPart = 64 << 10
)

// frameReader reads frames from a connection.
type frameReader struct {
	in     *bufio.Reader
	max    int64         // bytes of a frame
	tcp    net.Conn      // whose reads are timed; nil: no time limits
	memory *limits.Share // nil: not counted
	timed  bool          // a deadline is set
}

// read waits for the next frame and reads it within the time limits. The buffer grows with the
// bytes that arrive, so a false length costs no memory.
func (r *frameReader) read() (frame, error) {
	if _, err := r.in.Peek(1); err != nil {
		return frame{}, err
	}
	f, err := r.readBegun()
	if r.timed {
		_ = r.tcp.SetReadDeadline(time.Time{}) // fails only for a closed connection, which the next read reports
		r.timed = false
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = fmt.Errorf("the peer did not complete in time what it began: %w", err)
	}
	return f, err
}

func (r *frameReader) readBegun() (frame, error) {
	var head [9]byte
	r.expect(len(head))
	if _, err := io.ReadFull(r.in, head[:]); err != nil {
		return frame{}, err
	}
	length := int64(binary.BigEndian.Uint64(head[:8]))
	if length < 9 {
		return frame{}, fmt.Errorf("%w: a length of %d", ErrFrame, length)
	}
	if length > r.max {
		return frame{}, fmt.Errorf("%w: %d bytes, at most %d are taken", ErrFrameTooLarge, length, r.max)
	}
	rest, cost, err := r.readRest(length - 9)
	if err == nil {
		var f frame
		if f, err = parseFrame(head[8], rest); err == nil {
			f.cost = cost
			return f, nil
		}
	}
	r.memory.Give(cost)
	if errors.Is(err, io.EOF) { // the end of a connection lies between frames only
		err = io.ErrUnexpectedEOF
	}
	return frame{}, fmt.Errorf("read a frame of %d bytes: %w", length, err)
}

// readRest reads n bytes in parts of doubling size. cost is the memory that it reserved, also if it
// fails.
func (r *frameReader) readRest(n int64) (b []byte, cost int64, err error) {
	for int64(len(b)) < n {
		part := min(n-int64(len(b)), max(firstPart, int64(len(b))))
		if err := r.memory.Take(part); err != nil {
			return nil, cost, err
		}
		cost += part
		r.expect(int(part))
		have := len(b)
		grown := make([]byte, int64(have)+part)
		copy(grown, b)
		if _, err := io.ReadFull(r.in, grown[have:]); err != nil {
			return nil, cost, err
		}
		b = grown
	}
	return b, cost, nil
}

// expect sets the time limit for the next n bytes, unless they are buffered already.
func (r *frameReader) expect(n int) {
	if r.tcp == nil || r.in.Buffered() >= n {
		return
	}
	_ = r.tcp.SetReadDeadline(time.Now().Add(frameTime + time.Duration(n)*time.Second/frameRate))
	r.timed = true
}

func parseFrame(kind byte, b []byte) (frame, error) {
	f := frame{kind: kind}
	switch kind {
	case typeRPCRequest, typeRPCResponse:
		if len(b) < 12 {
			return frame{}, fmt.Errorf("%w: type %d with %d bytes", ErrFrame, kind, len(b))
		}
		f.id, f.body = int64(binary.BigEndian.Uint64(b)), b[12:]
	case typeRPCFailure:
		if len(b) < 12 {
			return frame{}, fmt.Errorf("%w: type %d with %d bytes", ErrFrame, kind, len(b))
		}
		f.id, f.text = int64(binary.BigEndian.Uint64(b)), shortText(b[8:])
	case typeOneWay:
		if len(b) < 4 {
			return frame{}, fmt.Errorf("%w: type %d with %d bytes", ErrFrame, kind, len(b))
		}
		f.body = b[4:]
	case typeStreamRequest:
		f.text = shortText(b)
	default:
		return frame{}, fmt.Errorf("%w: type %d", ErrFrame, kind)
	}
	return f, nil
}

// shortText reads a string with an int32 length. It returns what there is of an incomplete one,
// since the text is only shown.
func shortText(b []byte) string {
	if len(b) < 4 {
		return ""
	}
	n, b := int(binary.BigEndian.Uint32(b)), b[4:]
	if n > len(b) || n < 0 {
		n = len(b)
	}
	return string(b[:n])
}

func appendHeader(b []byte, kind byte, headerAndBody int) []byte {
	b = binary.BigEndian.AppendUint64(b, uint64(9+headerAndBody))
	return append(b, kind)
}

func requestFrame(id int64, e Envelope) []byte {
	size := e.size()
	b := appendHeader(make([]byte, 0, 21+size), typeRPCRequest, 12+size)
	b = binary.BigEndian.AppendUint64(b, uint64(id))
	b = binary.BigEndian.AppendUint32(b, uint32(size))
	return e.append(b)
}

func oneWayFrame(e Envelope) []byte {
	size := e.size()
	b := appendHeader(make([]byte, 0, 13+size), typeOneWay, 4+size)
	b = binary.BigEndian.AppendUint32(b, uint32(size))
	return e.append(b)
}

func responseFrame(id int64, payload []byte) []byte {
	b := appendHeader(make([]byte, 0, 21+len(payload)), typeRPCResponse, 12+len(payload))
	b = binary.BigEndian.AppendUint64(b, uint64(id))
	b = binary.BigEndian.AppendUint32(b, uint32(len(payload)))
	return append(b, payload...)
}

func failureFrame(id int64, text string) []byte {
	b := appendHeader(nil, typeRPCFailure, 12+len(text))
	b = binary.BigEndian.AppendUint64(b, uint64(id))
	b = binary.BigEndian.AppendUint32(b, uint32(len(text)))
	return append(b, text...)
}

func streamFailureFrame(stream, text string) []byte {
	b := appendHeader(nil, typeStreamFailure, 8+len(stream)+len(text))
	b = binary.BigEndian.AppendUint32(b, uint32(len(stream)))
	b = append(b, stream...)
	b = binary.BigEndian.AppendUint32(b, uint32(len(text)))
	return append(b, text...)
}

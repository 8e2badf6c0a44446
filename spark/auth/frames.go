package auth

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"time"
)

// Types of frames, and the first byte of the body of a handshake's ask ("Handshake frames"). The
// body of any other ask begins with 0 or 1.
const (
	frameAsk           = 3
	frameAnswer        = 4
	frameFailure       = 5
	frameStreamRequest = 6
	frameStreamFailure = 8

	tagDigest   = 0xEA
	tagExchange = 0xFB
)

const (
	frameHeader = 9  // length and type
	askHeader   = 21 // and the ask's id, and the length of its body
	maxAsk      = 4 << 10

	user = "sparkSaslUser"
)

var errFrame = errors.New("not a frame of a handshake")

// peeked is a connection whose next bytes can be looked at.
type peeked struct {
	net.Conn
	in     *bufio.Reader
	opened time.Time
}

// newPeeked uses a small buffer: unauthenticated clients may open many connections, and larger
// reads bypass it.
func newPeeked(c net.Conn) *peeked { return &peeked{c, bufio.NewReaderSize(c, 512), time.Now()} }

func (p *peeked) Read(b []byte) (int, error) { return p.in.Read(b) }

// peekHandshake waits for the next frame and returns the tag of the handshake that it belongs to, or
// 0. It reads nothing.
func (p *peeked) peekHandshake() (tag byte, err error) {
	b, err := p.in.Peek(frameHeader)
	if err != nil || b[frameHeader-1] != frameAsk || binary.BigEndian.Uint64(b) <= askHeader {
		return 0, err
	}
	if b, err = p.in.Peek(askHeader + 1); err != nil {
		return 0, err
	}
	if tag = b[askHeader]; tag == tagDigest || tag == tagExchange {
		return tag, nil
	}
	return 0, nil
}

// peekID returns the id of the next frame, which only an ask has.
func (p *peeked) peekID() (uint64, error) {
	b, err := p.in.Peek(frameHeader + 8)
	if err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(b[frameHeader:]), nil
}

// readAsk reads an ask.
func (p *peeked) readAsk() (frame, error) {
	f, err := p.read()
	if err == nil && f.kind != frameAsk {
		err = fmt.Errorf("%w: type %d", errFrame, f.kind)
	}
	return f, err
}

type frame struct {
	kind byte
	id   uint64
	body []byte
}

func (p *peeked) read() (frame, error) {
	var head [askHeader]byte
	if _, err := io.ReadFull(p.in, head[:]); err != nil {
		return frame{}, err
	}
	n := binary.BigEndian.Uint64(head[:])
	if n < askHeader || n > maxAsk {
		return frame{}, fmt.Errorf("%w: %d bytes", errFrame, n)
	}
	f := frame{head[frameHeader-1], binary.BigEndian.Uint64(head[frameHeader:]), make([]byte, n-askHeader)}
	_, err := io.ReadFull(p.in, f.body)
	return f, err
}

func (p *peeked) write(kind byte, id uint64, body []byte) error {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, askHeader+len(body)), uint64(askHeader+len(body)))
	b = binary.BigEndian.AppendUint64(append(b, kind), id)
	b = appendString(b, string(body))
	_, err := p.Conn.Write(b)
	return err
}

// drain reads until the peer closes the connection, or the deadline.
func (p *peeked) drain() { _, _ = io.Copy(io.Discard, io.LimitReader(p.in, 1<<20)) }

// ask sends a body and returns that of the answer, or the peer's Refusal.
func (p *peeked) ask(body []byte) ([]byte, error) {
	id := rand.Uint64() >> 1
	if err := p.write(frameAsk, id, body); err != nil {
		return nil, err
	}
	f, err := p.read()
	switch {
	case err != nil:
		return nil, err
	case f.id != id:
		return nil, fmt.Errorf("%w: an answer to another ask", errFrame)
	case f.kind == frameFailure:
		return nil, Refusal(firstLine(f.body))
	case f.kind != frameAnswer:
		return nil, fmt.Errorf("%w: type %d", errFrame, f.kind)
	}
	return f.body, nil
}

// firstLine leaves out the stack trace that Spark sends with a failure.
func firstLine(b []byte) string {
	for i, c := range b {
		if c == '\n' {
			return string(b[:i])
		}
	}
	return string(b)
}

// probe checks that the peer understands what we send after a key exchange, of which the version
// and the cipher are no part: it closes the connection otherwise. It asks for a file that no driver
// has, which no Spark process logs. The name is longer than the header of AES/GCM: a peer that waits
// for the rest of one would not answer.
func probe(c net.Conn) error {
	const stream = "/jars/is-this-the-version-and-the-cipher-that-you-use"
	b := binary.BigEndian.AppendUint64(nil, uint64(frameHeader+4+len(stream)))
	if _, err := c.Write(appendString(append(b, frameStreamRequest), stream)); err != nil {
		return err
	}
	var head [frameHeader]byte
	if _, err := io.ReadFull(c, head[:]); err != nil {
		return fmt.Errorf("the peer uses another version or cipher: %w", err)
	}
	n := binary.BigEndian.Uint64(head[:])
	if head[frameHeader-1] != frameStreamFailure || n < frameHeader || n > maxAsk {
		return fmt.Errorf("%w: type %d, %d bytes", errFrame, head[frameHeader-1], n)
	}
	_, err := io.CopyN(io.Discard, c, int64(n-frameHeader))
	return err
}

// appendString appends an int32 length and the bytes.
func appendString(b []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(s))), s...)
}

// takeString is the inverse of appendString.
func takeString(b []byte) (s, rest []byte, err error) {
	if len(b) < 4 {
		return nil, nil, fmt.Errorf("%w: cut short", errFrame)
	}
	n := binary.BigEndian.Uint32(b)
	if b = b[4:]; uint64(n) > uint64(len(b)) {
		return nil, nil, fmt.Errorf("%w: cut short", errFrame)
	}
	return b[:n], b[n:], nil
}

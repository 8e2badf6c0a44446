package auth

import (
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
)

// ctrConn encrypts each direction by one unbroken key stream ("AES/CTR"). Like its siblings it
// takes one Read and one Write at a time.
type ctrConn struct {
	net.Conn
	in, out cipher.Stream
}

func newCTRConn(c net.Conn, in, out cipher.Stream) *ctrConn {
	return &ctrConn{Conn: c, in: in, out: out}
}

func (c *ctrConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.in.XORKeyStream(p[:n], p[:n])
	return n, err
}

// ctrBuffers are shared by all connections, most of which are idle or last for a few messages.
var ctrBuffers = sync.Pool{New: func() any { return new([]byte) }}

func (c *ctrConn) Write(p []byte) (int, error) {
	buf := ctrBuffers.Get().(*[]byte)
	defer ctrBuffers.Put(buf)
	*buf = slices.Grow((*buf)[:0], len(p))[:len(p)]
	c.out.XORKeyStream(*buf, p)
	return c.Conn.Write(*buf)
}

// keep returns a buffer for the next message, unless it is so large that idle connections should
// not hold it.
func keep(b []byte) []byte {
	if cap(b) > 16<<10 {
		return nil
	}
	return b[:0]
}

const (
	tagSize     = 16
	segmentSize = 32 << 10
	prefixSize  = 7
)

// gcmHeader is the length that a message states for its header: that of the salt, which is as long
// as the key, of the prefix of nonces, and its own.
func gcmHeader(key []byte) int { return 1 + len(key) + prefixSize }

// gcmConn sends each Write as one message of authenticated segments ("AES/GCM").
type gcmConn struct {
	net.Conn
	key []byte
	out []byte

	// Of the message that is being read: its segments' cipher, the bytes that have not come yet,
	// and those that have not been read.
	segments segments
	missing  uint64
	plain    []byte
	in       []byte
}

func newGCMConn(c net.Conn, key []byte) *gcmConn { return &gcmConn{Conn: c, key: key} }

// segments is the cipher of one message.
type segments struct {
	aead   cipher.AEAD
	prefix []byte
	next   uint32
}

// newSegments returns the cipher for a message that begins with header.
func (c *gcmConn) newSegments(header []byte) segments {
	salt, prefix := header[9:9+len(c.key)], header[9+len(c.key):]
	return segments{aead: newGCM(deriveKey(c.key, salt, header[:8], len(c.key))), prefix: prefix}
}

func (s *segments) nonce(last bool) []byte {
	n := binary.BigEndian.AppendUint32(append(make([]byte, 0, ivSize), s.prefix...), s.next)
	s.next++
	if last {
		return append(n, 1)
	}
	return append(n, 0)
}

func (c *gcmConn) Write(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	const room = segmentSize - tagSize
	header, count := 8+gcmHeader(c.key), (len(p)+room-1)/room
	total := header + len(p) + count*tagSize
	b := append(c.out[:0], make([]byte, header)...)
	binary.BigEndian.PutUint64(b, uint64(total))
	b[8] = byte(gcmHeader(c.key))
	copy(b[9:], random(header-9))
	s := c.newSegments(append([]byte{}, b...))
	for rest := p; len(rest) > 0; {
		n := min(len(rest), room)
		b = s.aead.Seal(b, s.nonce(n == len(rest)), rest[:n], nil)
		rest = rest[n:]
	}
	c.out = keep(b)
	if _, err := c.Conn.Write(b); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (c *gcmConn) Read(p []byte) (int, error) {
	for len(c.plain) == 0 {
		if err := c.readSegment(); err != nil {
			return 0, err
		}
	}
	n := copy(p, c.plain)
	c.plain = c.plain[n:]
	return n, nil
}

func (c *gcmConn) readSegment() error {
	if c.missing == 0 {
		header := make([]byte, 8+gcmHeader(c.key))
		if _, err := io.ReadFull(c.Conn, header); err != nil {
			return err
		}
		total := binary.BigEndian.Uint64(header)
		if total <= uint64(len(header)) || int(header[8]) != gcmHeader(c.key) {
			return fmt.Errorf("%w: no message of AES/GCM", errFrame)
		}
		c.segments, c.missing = c.newSegments(header), total-uint64(len(header))
	}
	n := min(c.missing, segmentSize)
	if uint64(cap(c.in)) < n {
		c.in = make([]byte, n)
	}
	b := c.in[:n]
	if _, err := io.ReadFull(c.Conn, b); err != nil {
		return noEOF(err)
	}
	c.missing -= n
	var err error
	c.plain, err = c.segments.aead.Open(b[:0], c.segments.nonce(c.missing == 0), b, nil)
	return err
}

// noEOF distinguishes the end of a connection within a message from one between two.
func noEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

package hadoopjvm

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A request is three maps: arguments, system properties and Hadoop settings. A map is a count
// followed by keys and values, and a string is a length followed by UTF-8. A response is a sequence of
// frames: a type, a length and a payload. Counts and lengths are 32 bits, big-endian.
const (
	frameSize        = 'S' // the file is open; its size in decimal, -1 if unknown
	frameData        = 'D'
	frameEnd         = 'Z'
	frameSetting     = 'K' // key, newline, value; precedes frameUnsupported
	frameUnsupported = 'U' // no connector; the reason, if known
	frameDirectory   = 'F'
	frameException   = 'E' // class, newline, message for each cause, separated by NUL

	maxFrame    = 1 << 20
	maxSettings = 1000
)

var (
	// ErrProtocol is returned for a response that the program does not send.
	ErrProtocol = errors.New("invalid response from the Hadoop JVM")
	// ErrDirectory is returned if the URL names a directory.
	ErrDirectory = errors.New("is a directory")
)

// Request asks for one file.
type Request struct {
	URL     *url.URL
	Timeout time.Duration // how long a server may be silent
	// Principal and Keytab are for a Kerberos login. Without them Hadoop uses the ticket cache.
	Principal, Keytab string
	System            map[string]string // Java system properties
	Settings          map[string]string // Hadoop settings, which override the site files
	Resolve           []string          // keys whose values are returned if there is no connector
}

// Encode returns the request as the program reads it.
func (r Request) Encode() []byte {
	authority := r.URL.Host
	if r.URL.User != nil {
		authority = r.URL.User.String() + "@" + authority // the container of abfss:
	}
	arguments := map[string]string{
		"url": r.URL.String(), "scheme": r.URL.Scheme, "authority": authority, "path": r.URL.Path,
		"timeout":   strconv.FormatInt(min(max(r.Timeout.Milliseconds(), 1), math.MaxInt32), 10),
		"principal": r.Principal, "keytab": r.Keytab, "resolve": strings.Join(r.Resolve, "\n"),
	}
	var out []byte
	for _, m := range []map[string]string{arguments, r.System, r.Settings} {
		out = binary.BigEndian.AppendUint32(out, uint32(len(m)))
		for _, key := range slices.Sorted(maps.Keys(m)) {
			for _, s := range []string{key, m[key]} {
				out = append(binary.BigEndian.AppendUint32(out, uint32(len(s))), s...)
			}
		}
	}
	return out
}

// NoConnectorError is returned if the class path has no file system for the URL's scheme.
type NoConnectorError struct {
	Reason   string            // may be empty
	Settings map[string]string // those of Request.Resolve that are set
}

func (e *NoConnectorError) Error() string {
	if e.Reason == "" {
		return "no Hadoop connector"
	}
	return "no Hadoop connector (" + e.Reason + ")"
}

// Response reads the content of the file.
type Response struct {
	Size int64 // -1 if unknown

	from   io.Reader
	buffer []byte
	unread []byte
	ended  bool
}

// ReadResponse waits until the program has opened the file. A failure in Java is returned as
// *NoConnectorError, ErrDirectory or *Exception.
func ReadResponse(from io.Reader) (*Response, error) {
	r := &Response{from: from}
	settings := map[string]string{}
	for range maxSettings {
		kind, payload, err := r.frame()
		if err != nil {
			return nil, err
		}
		switch kind {
		case frameSetting:
			key, value, _ := strings.Cut(string(payload), "\n")
			settings[key] = value
		case frameUnsupported:
			return nil, &NoConnectorError{Reason: string(payload), Settings: settings}
		case frameDirectory:
			return nil, ErrDirectory
		case frameSize:
			if r.Size, err = strconv.ParseInt(string(payload), 10, 64); err != nil {
				return nil, ErrProtocol
			}
			return r, nil
		default:
			return nil, ErrProtocol
		}
	}
	return nil, ErrProtocol
}

// Read returns io.EOF only if the program has confirmed the end of the file.
func (r *Response) Read(b []byte) (int, error) {
	for len(r.unread) == 0 {
		if r.ended {
			return 0, io.EOF
		}
		kind, payload, err := r.frame()
		switch {
		case err != nil:
			return 0, err
		case kind == frameData:
			r.unread = payload
		case kind == frameEnd:
			r.ended = true
		default:
			return 0, ErrProtocol
		}
	}
	n := copy(b, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

// frame reads one frame. Its payload is valid until the next call.
func (r *Response) frame() (kind byte, payload []byte, err error) {
	var header [5]byte
	if err := readFull(r.from, header[:]); err != nil {
		return 0, nil, err
	}
	length := binary.BigEndian.Uint32(header[1:])
	if length > maxFrame {
		return 0, nil, fmt.Errorf("%w: a frame of %d bytes", ErrProtocol, length)
	}
	r.buffer = slices.Grow(r.buffer[:0], int(length))[:length]
	if err := readFull(r.from, r.buffer); err != nil {
		return 0, nil, err
	}
	if header[0] == frameException {
		return 0, nil, parseException(string(r.buffer))
	}
	return header[0], r.buffer, nil
}

func readFull(from io.Reader, b []byte) error {
	_, err := io.ReadFull(from, b)
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

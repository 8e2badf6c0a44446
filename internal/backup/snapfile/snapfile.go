package snapfile

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/firesteel/firesteel/fsm"
)

// A file is the magic, the length of the description (4 bytes, big-endian), the description as
// JSON, pieces of the gzipped state, each after its length (4 bytes), a length of 0, and the
// SHA-256 of all bytes before it. In the pieces, a gzipped tar archive of attachments may follow the
// state; readers that do not know attachments skip it.
const (
	magic    = "FIRESTEEL-SNAPSHOT-1\n"
	maxMeta  = 1 << 16
	maxPiece = 1 << 20
	pieceLen = 64 << 10
	// maxState bounds the uncompressed state: no master accepts more.
	maxState = 1 << 30
)

// ErrDamaged means that a file is not a snapshot, or is not as it was written.
var ErrDamaged = errors.New("corrupt file, or not a Firesteel snapshot")

// Meta describes a snapshot.
type Meta struct {
	ClusterID string `json:"clusterId"`
	Index     uint64 `json:"index"` // of the log, and the term of that entry
	Term      uint64 `json:"term"`
	SavedMS   int64  `json:"savedMs"` // when, in milliseconds since the epoch
	SavedBy   string `json:"savedBy"` // the master's id
}

// File is a snapshot that was read and checked.
type File struct {
	Meta
	State  *fsm.State
	Size   int64  // of the file, in bytes
	SHA256 string // its last 32 bytes, in hex
	// Attached has the names of the attachments.
	Attached []string
}

// Write writes a state.
func Write(out io.Writer, m Meta, s *fsm.State) error { return WriteWith(out, m, s, nil) }

// WriteWith writes a state and attachments, which may be nil.
func WriteWith(out io.Writer, m Meta, s *fsm.State, files Attachments) error {
	return writeState(out, m, s.Write, files)
}

func writeState(out io.Writer, m Meta, state func(io.Writer) error, files Attachments) error {
	sum := sha256.New()
	w := bufio.NewWriterSize(io.MultiWriter(out, sum), pieceLen)
	meta, err := json.Marshal(m)
	if err != nil {
		return fmt.Errorf("describe a snapshot: %w", err)
	}
	if _, err := w.WriteString(magic); err != nil {
		return fmt.Errorf("write a snapshot: %w", err)
	}
	if err := writePiece(w, meta); err != nil {
		return err
	}
	pieces := bufio.NewWriterSize(pieceWriter{w}, pieceLen)
	z := gzip.NewWriter(pieces)
	if err := state(z); err != nil {
		return err
	}
	for _, step := range []func() error{
		z.Close, func() error { return writeAttachments(pieces, files) }, pieces.Flush,
		func() error { return writePiece(w, nil) }, w.Flush,
	} {
		if err := step(); err != nil {
			return fmt.Errorf("write a snapshot: %w", err)
		}
	}
	if _, err := out.Write(sum.Sum(nil)); err != nil {
		return fmt.Errorf("write the checksum of a snapshot: %w", err)
	}
	return nil
}

type pieceWriter struct{ w io.Writer }

func (p pieceWriter) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0; {
		n := min(len(rest), maxPiece)
		if err := writePiece(p.w, rest[:n]); err != nil {
			return 0, err
		}
		rest = rest[n:]
	}
	return len(b), nil
}

func writePiece(w io.Writer, b []byte) error {
	if _, err := w.Write(binary.BigEndian.AppendUint32(nil, uint32(len(b)))); err != nil {
		return fmt.Errorf("write a snapshot: %w", err)
	}
	if _, err := w.Write(b); err != nil {
		return fmt.Errorf("write a snapshot: %w", err)
	}
	return nil
}

// Read reads a file to its end. The error is an ErrDamaged if it is not what Write has written, and
// ErrNewer or an *fsm.NewerFormatError if it is from a newer release.
func Read(in io.Reader) (*File, error) {
	return ReadWith(in, func(string, []byte) error { return nil })
}

// ReadWith is Read, and passes each attachment to visit. The checksum is compared afterwards, so what
// visit has stored must be discarded after an error.
func ReadWith(in io.Reader, visit Visit) (*File, error) {
	r := &reader{in: bufio.NewReaderSize(in, pieceLen), sum: sha256.New()}
	head := make([]byte, len(magic))
	_ = r.full(head) // a shorter file has no magic
	if err := checkMagic(head); err != nil {
		return nil, err
	}
	meta, err := r.piece(maxMeta)
	if err != nil {
		return nil, err
	}
	f := &File{}
	if err := json.Unmarshal(meta, &f.Meta); err != nil {
		return nil, fmt.Errorf("%w: invalid header: %w", ErrDamaged, err)
	}
	// The state is read to its end first, so that it is used only if the checksum is right.
	pieces := bufio.NewReader(&pieceReader{r: r}) // gzip does not read ahead in a bufio.Reader
	state, stateErr := readState(pieces)
	var visitErr error
	if stateErr == nil {
		stateErr = readAttachments(pieces, func(name string, data []byte) error {
			f.Attached, visitErr = append(f.Attached, name), visit(name, data)
			return visitErr
		})
	}
	if err := cmp.Or(r.finish(), visitErr); err != nil {
		return nil, err
	}
	if newer, ok := errors.AsType[*fsm.NewerFormatError](stateErr); ok {
		return nil, newer
	}
	if stateErr != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, stateErr)
	}
	if state.ClusterID() != f.ClusterID || state.Index() != f.Index || state.Term() != f.Term {
		return nil, fmt.Errorf("%w: the header does not match the state", ErrDamaged)
	}
	f.State, f.Size, f.SHA256 = state, r.n, hex.EncodeToString(r.want[:])
	return f, nil
}

func readState(r io.Reader) (*fsm.State, error) {
	z, err := gzip.NewReader(r)
	if err != nil {
		return nil, err
	}
	z.Multistream(false)
	state, err := fsm.ReadSnapshot(io.LimitReader(z, maxState))
	if err != nil {
		return nil, err
	}
	if _, err := io.CopyN(io.Discard, z, 1); err != io.EOF { // this reads gzip's trailer
		return nil, cmp.Or(err, errors.New("unexpected data after the state"))
	}
	if err := state.Invariants(); err != nil {
		return nil, fmt.Errorf("inconsistent state: %w", err)
	}
	return state, nil
}

// reader counts the bytes that it reads, and computes their checksum.
type reader struct {
	in   *bufio.Reader
	sum  hash.Hash
	n    int64
	want [sha256.Size]byte
	done bool  // the end of the pieces was read
	err  error // that reading them ended with
}

func (r *reader) full(b []byte) error {
	n, err := io.ReadFull(r.in, b)
	r.sum.Write(b[:n])
	r.n += int64(n)
	if err != nil {
		return fmt.Errorf("%w: truncated after %d bytes", ErrDamaged, r.n)
	}
	return nil
}

// piece reads the next piece; it is empty at the end.
func (r *reader) piece(limit uint32) ([]byte, error) {
	var head [4]byte
	if err := r.full(head[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(head[:])
	if n > limit {
		return nil, fmt.Errorf("%w: invalid chunk size of %d bytes", ErrDamaged, n)
	}
	b := make([]byte, n)
	return b, r.full(b)
}

// finish reads what is left of the pieces, compares the checksum, and checks that nothing follows.
func (r *reader) finish() error {
	for !r.done && r.err == nil {
		r.next()
	}
	if r.err != nil {
		return r.err
	}
	sum := r.sum.Sum(nil)
	if err := r.full(r.want[:]); err != nil {
		return err
	}
	if !bytes.Equal(sum, r.want[:]) {
		return fmt.Errorf("%w: checksum mismatch", ErrDamaged)
	}
	if _, err := r.in.ReadByte(); err != io.EOF {
		return fmt.Errorf("%w: unexpected data after the end", ErrDamaged)
	}
	return nil
}

func (r *reader) next() []byte {
	b, err := r.piece(maxPiece)
	r.err, r.done = err, err == nil && len(b) == 0
	return b
}

// pieceReader returns the pieces as one stream.
type pieceReader struct {
	r    *reader
	rest []byte
}

func (p *pieceReader) Read(b []byte) (int, error) {
	for len(p.rest) == 0 {
		if p.r.err != nil {
			return 0, p.r.err
		}
		if p.r.done {
			return 0, io.EOF
		}
		p.rest = p.r.next()
	}
	n := copy(b, p.rest)
	p.rest = p.rest[n:]
	return n, nil
}

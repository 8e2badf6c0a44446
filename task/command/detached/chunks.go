package detached

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/cluster"
	"github.com/firesteel/firesteel/task/internal/codec"
	"google.golang.org/grpc"
)

const (
	// chunkSize is small enough for callTimeout on a slow network.
	chunkSize   = 512 << 10
	callTimeout = 20 * time.Second
	// maxValue bounds an encoded value, in bytes.
	maxValue = 16 << 20
)

// Client reaches the jobs of a cluster.
type Client struct {
	Masters *cluster.Masters
	// Patience is how long a call is repeated while no master answers.
	Patience time.Duration
}

// call calls a method of whichever master answers.
func call[In, Out any](ctx context.Context, c Client,
	method func(clusterpb.JobsClient, context.Context, In, ...grpc.CallOption) (Out, error), in In) (out Out, _ error) {
	err := c.Masters.Call(ctx, c.Patience, func(conn *grpc.ClientConn) (err error) {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		out, err = method(clusterpb.NewJobsClient(conn), ctx, in)
		return err
	})
	return out, err
}

// remote is one job on the masters. Its calls end with ctx.
type remote struct {
	Client
	ctx context.Context
	ref *clusterpb.JobRef
}

func (r remote) status() (*clusterpb.JobStatus, error) {
	s, err := call(r.ctx, r.Client, clusterpb.JobsClient.ShowJob, r.ref)
	r.Masters.Learn(s.GetMasters())
	return s, err
}

// read returns the chunks of a file from one number up to another, which are fetched as they are read.
func (r remote) read(file clusterpb.JobFile, writer uint64, from, to uint32) io.Reader {
	return chunkSource(r.fetch).read(file, writer, from, to)
}

func (r remote) fetch(name *clusterpb.ChunkName) ([]byte, error) {
	c, err := call(r.ctx, r.Client, clusterpb.JobsClient.ReadChunk, &clusterpb.JobChunk{Job: r.ref, Name: name})
	return c.GetData(), err
}

// chunkSource returns a chunk of one job.
type chunkSource func(*clusterpb.ChunkName) ([]byte, error)

func (s chunkSource) read(file clusterpb.JobFile, writer uint64, from, to uint32) io.Reader {
	return &chunkReader{fetch: s, next: &clusterpb.ChunkName{File: file, Writer: writer, Number: from}, end: to}
}

type chunkReader struct {
	fetch chunkSource
	next  *clusterpb.ChunkName
	end   uint32
	rest  []byte
}

func (r *chunkReader) Read(b []byte) (int, error) {
	for ; len(r.rest) == 0; r.next.Number++ {
		if r.next.Number >= r.end {
			return 0, io.EOF
		}
		data, err := r.fetch(r.next)
		if err != nil {
			return 0, err
		}
		r.rest = data
	}
	n := copy(b, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// chunkWriter cuts a file into chunks.
type chunkWriter struct {
	store  func(number uint32, data []byte) error
	stored uint32
	buffer []byte
}

func (w *chunkWriter) Write(b []byte) (written int, err error) {
	for written < len(b) && err == nil {
		n := min(len(b)-written, chunkSize-len(w.buffer))
		w.buffer = append(w.buffer, b[written:written+n]...)
		if written += n; len(w.buffer) == chunkSize {
			err = w.flush()
		}
	}
	return written, err
}

// flush ends the chunk and stores it.
func (w *chunkWriter) flush() error {
	if len(w.buffer) == 0 {
		return nil
	}
	if err := w.store(w.stored, w.buffer); err != nil {
		return err
	}
	w.stored, w.buffer = w.stored+1, nil
	return nil
}

// errDamaged means that a file of a job does not have its format.
var errDamaged = errors.New("the job's files are corrupt")

// writeValue writes a value after its length.
func writeValue[T any](w io.Writer, v T) error {
	data, err := codec.Encode(v)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(data))), data...))
	return err
}

// readValue reads what writeValue has written. It returns io.EOF if no value begins.
func readValue[T any](r io.Reader) (v T, err error) {
	var length uint32
	if err := binary.Read(r, binary.BigEndian, &length); err != nil {
		return v, err
	}
	data, err := io.ReadAll(io.LimitReader(r, int64(min(length, maxValue))))
	if err != nil {
		return v, err
	}
	if v, err = codec.Decode[T](data); err != nil {
		return v, fmt.Errorf("%w: %v", errDamaged, err) // not %w: the cause may be io.EOF
	}
	return v, nil
}

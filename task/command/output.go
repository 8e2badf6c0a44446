package command

import (
	"encoding/binary"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/task/executor"
)

const (
	// outputLimit is how much output waits for the end of the program.
	outputLimit = 64 << 10
	// inlineLimit is how much of it may be part of the outcome, of which a driver holds thousands.
	inlineLimit = 8 << 10
	// liveDelay is how long live output waits for more.
	liveDelay = 5 * time.Millisecond
	// frameHeader is the size of what precedes each piece of output: the stream and the length.
	frameHeader = 5
)

// The streams in frames.
const (
	stdoutFrame byte = 1
	stderrFrame byte = 2
)

// output sends what a program prints to the driver, its two streams in one, so that their order is
// kept. What is short is part of the [Outcome].
type output struct {
	attempt *executor.Attempt
	live    bool
	sending atomic.Pointer[time.Time] // since when; nil while nothing is being sent

	mu     sync.Mutex
	frames []byte
	stream io.WriteCloser // nil: not needed yet
	timer  *time.Timer    // runs while live output waits
	err    error
	failed func()
}

func newOutput(a *executor.Attempt, live bool) *output { return &output{attempt: a, live: live} }

// onError sets a function that is called when the driver does not take the output.
func (o *output) onError(f func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.failed = f
}

// copyBuffers spares each task the allocation of its buffers.
var copyBuffers = sync.Pool{New: func() any { return new([32 << 10]byte) }}

// copy reads one of the program's streams to its end.
func (o *output) copy(stream byte, r io.Reader) {
	buffer := copyBuffers.Get().(*[32 << 10]byte)
	defer copyBuffers.Put(buffer)
	for {
		n, err := r.Read(buffer[:])
		if n > 0 {
			o.add(stream, buffer[:n])
		}
		if err != nil {
			return
		}
	}
}

func (o *output) add(stream byte, data []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.frames = append(o.frames, stream)
	o.frames = binary.BigEndian.AppendUint32(o.frames, uint32(len(data)))
	o.frames = append(o.frames, data...)
	switch {
	case len(o.frames) >= outputLimit:
		o.send()
	case o.live && o.timer == nil:
		o.timer = time.AfterFunc(liveDelay, func() {
			o.mu.Lock()
			defer o.mu.Unlock()
			if o.timer != nil {
				o.timer = nil
				o.send()
			}
		})
	}
}

// note adds a warning to the standard error of the task.
func (o *output) note(format string, args ...any) {
	o.add(stderrFrame, fmt.Appendf(nil, "clusterctl: "+format+"\n", args...))
}

// send writes the frames to the driver. The caller holds mu, so that the program waits too.
func (o *output) send() {
	o.sending.Store(new(time.Now()))
	defer o.sending.Store(nil)
	if o.err == nil && o.stream == nil {
		o.stream, o.err = o.attempt.Create(Output)
	}
	if o.err == nil && len(o.frames) > 0 {
		_, o.err = o.stream.Write(o.frames)
	}
	o.frames = o.frames[:0]
	if o.err != nil && o.failed != nil {
		o.failed()
	}
}

// stalled reports whether the driver does not take output now, such as because its reader has paused.
func (o *output) stalled() bool {
	since := o.sending.Load()
	return since != nil && time.Since(*since) > 250*time.Millisecond
}

// finish returns what has not been sent, after the driver has all else.
func (o *output) finish() ([]byte, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.stopTimer()
	if o.stream == nil && len(o.frames) <= inlineLimit {
		return o.frames, o.err
	}
	o.send()
	if err := o.stream.Close(); o.err == nil {
		o.err = err
	}
	return nil, o.err
}

// abort closes the stream of an attempt that has no result.
func (o *output) abort(cause error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.stopTimer()
	if o.stream != nil {
		closeWithError(o.stream, cause)
	}
}

// stopTimer ends the wait of live output. The caller holds mu.
func (o *output) stopTimer() {
	if o.timer != nil {
		o.timer.Stop()
		o.timer = nil
	}
}

// closeWithError closes a stream whose data is not whole.
func closeWithError(w io.Closer, err error) {
	if aborted, ok := w.(interface{ CloseWithError(error) error }); ok {
		_ = aborted.CloseWithError(err) // it has failed already
		return
	}
	_ = w.Close()
}

// FrameReader takes frames apart. Its zero value is ready; pieces may end anywhere.
type FrameReader struct {
	header [frameHeader]byte
	have   int    // bytes of the header
	rest   uint32 // of the frame's data
}

// Read calls print with the data of each frame in a piece.
func (f *FrameReader) Read(piece []byte, print func(stderr bool, data []byte)) {
	for len(piece) > 0 {
		if f.rest == 0 {
			n := copy(f.header[f.have:], piece)
			f.have, piece = f.have+n, piece[n:]
			if f.have < frameHeader {
				return
			}
			f.have, f.rest = 0, binary.BigEndian.Uint32(f.header[1:])
			continue
		}
		n := min(uint64(len(piece)), uint64(f.rest))
		print(f.header[0] == stderrFrame, piece[:n])
		f.rest, piece = f.rest-uint32(n), piece[n:]
	}
}

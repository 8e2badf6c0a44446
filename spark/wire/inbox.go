package wire

import (
	"sync"

	"github.com/firesteel/firesteel/lib/mailbox"
)

// inbox holds the messages of one peer that are not handled yet. One goroutine reads the connection
// and calls put; another one calls take, and served for each frame that it has handled. An empty
// inbox has no buffer, because a master has thousands of idle connections.
type inbox struct {
	maxFrames int
	maxBytes  int64
	room      chan struct{} // signals that a frame was taken or served

	mu      sync.Mutex
	frames  []*frame
	held    int64 // bytes in frames, and in the one that is being served
	serving bool  // a goroutine is taking the frames
}

func newInbox(frames int, bytes int64) *inbox {
	return &inbox{maxFrames: frames, maxBytes: bytes, room: make(chan struct{}, 1)}
}

// put waits for room, and returns false if done is closed before there is any. An empty inbox has
// room for every frame. While there is room, frames are accepted even after the end of the
// connection: the last one may be the last message of a driver.
func (b *inbox) put(f frame, done <-chan struct{}) bool {
	for !b.add(&f) {
		select {
		case <-b.room:
		case <-done:
			return false
		}
	}
	return true
}

// add reports whether there was room for a frame.
func (b *inbox) add(f *frame) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	tooLarge := b.held > 0 && b.held+f.size() > b.maxBytes
	if tooLarge || len(b.frames) >= b.maxFrames {
		return false
	}
	b.held += f.size()
	b.frames = append(b.frames, f)
	return true
}

// claim reports whether no goroutine is taking the frames. The caller must then start one.
func (b *inbox) claim() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	wasServing := b.serving
	b.serving = true
	return !wasServing
}

// take returns the oldest frame. If there is none, it returns nil and ends the claim.
func (b *inbox) take() *frame {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.frames) == 0 {
		b.frames = nil
		b.serving = false
		return nil
	}
	f := b.frames[0]
	b.frames[0] = nil
	b.frames = b.frames[1:]
	mailbox.Signal(b.room)
	return f
}

func (b *inbox) served(f *frame) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.held -= f.size()
	mailbox.Signal(b.room)
}

func (f frame) size() int64 { return int64(len(f.text) + len(f.body)) }

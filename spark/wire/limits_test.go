package wire

import (
	"bufio"
	"errors"
	"log/slog"
	"net"
	"os"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/lib/limits"
)

// A peer may be silent for days between two messages, but must complete one that it has begun.
func TestFramesThatAreNotCompletedInTime(t *testing.T) {
	t.Parallel()
	large := oneWayFrame(Envelope{Endpoint: "x", Payload: make([]byte, 4*firstPart)})
	for name, c := range map[string]struct {
		send []byte
		want time.Duration
	}{
		"one byte":      {large[:1], frameTime},
		"a header":      {large[:9], frameTime + time.Second},
		"half a frame":  {large[:9+2*firstPart], frameTime + 2*time.Second},
		"a small frame": {oneWayFrame(sample)[:20], frameTime},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				conn, peer := piped(t, Config{Handler: funcs{}})
				for range 2 {
					mustWrite(t, peer, oneWayFrame(sample))
					time.Sleep(24 * time.Hour)
				}
				start := time.Now()
				mustWrite(t, peer, c.send)
				<-conn.Done()
				if took := time.Since(start).Truncate(time.Second); took != c.want ||
					!errors.Is(conn.Err(), os.ErrDeadlineExceeded) {
					t.Errorf("ended after %s, want %s: %v", took, c.want, conn.Err())
				}
			})
		})
	}
}

// A large message may arrive slowly.
func TestASlowMessageIsTaken(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		got := make(chan int, 1)
		_, peer := piped(t, Config{Handler: funcs{send: func(_ *Conn, e Envelope) { got <- len(e.Payload) }}})
		e := Envelope{Endpoint: "x", Payload: make([]byte, 8<<20)}
		start := time.Now()
		for b := oneWayFrame(e); len(b) > 0; {
			n := min(len(b), 2*frameRate)
			mustWrite(t, peer, b[:n])
			b = b[n:]
			time.Sleep(time.Second)
		}
		if n := <-got; n != len(e.Payload) || time.Since(start) < time.Minute {
			t.Errorf("%d bytes after %s", n, time.Since(start))
		}
	})
}

// Many large messages that are never completed stay within the memory for all messages, and other
// peers get answers meanwhile.
func TestUnfinishedFramesShareTheirMemory(t *testing.T) {
	const most = 8 << 20
	memory := limits.NewMemory(most, slog.New(slog.DiscardHandler))
	s := served(t, Config{Handler: funcs{}, Memory: memory})
	runtime.GC()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	part := oneWayFrame(Envelope{Endpoint: "x", Payload: make([]byte, 5<<20)})[:4<<20]
	for range 16 {
		c, err := net.Dial("tcp", s.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		_ = c.SetWriteDeadline(time.Now().Add(patience))
		_, _ = c.Write(part) // it fails where the server has closed the connection already
		if got, err := dialled(t, s, funcs{}).Ask(soon(t), sample); err != nil ||
			string(got) != string(sample.Payload) {
			t.Fatalf("another peer got %q, %v", got, err)
		}
	}
	runtime.GC()
	runtime.GC() // the first one leaves what pools hold
	runtime.ReadMemStats(&after)
	if held := int64(after.HeapAlloc) - int64(before.HeapAlloc); held > 3*most { // without the bound: 8 times
		t.Errorf("%d MiB are held, at most %d MiB should be", held>>20, most>>20)
	}
}

// Messages that wait for the handler count, too.
func TestWaitingMessagesShareTheirMemory(t *testing.T) {
	t.Parallel()
	memory := limits.NewMemory(300_000, slog.New(slog.DiscardHandler))
	release, served := make(chan struct{}), make(chan struct{}, 10)
	h := funcs{send: func(c *Conn, _ Envelope) { served <- struct{}{}; <-release }}
	conn, peer := piped(t, Config{Handler: h, Memory: memory})
	go func() {
		for range 4 {
			_, _ = peer.Write(oneWayFrame(Envelope{Endpoint: "x", Payload: make([]byte, 100_000)}))
		}
	}()
	await(t, conn.Done(), "the end of the connection")
	close(release)
	if !errors.Is(conn.Err(), limits.ErrMemory) || len(served) > 1 {
		t.Errorf("%d served, ended by %v", len(served), conn.Err())
	}
}

// When a connection ends, all of its memory is released, also that of a message that was read last and
// found no room.
func TestEndedConnectionsHoldNoMemory(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const most = 1 << 20
		memory := limits.NewMemory(most, slog.New(slog.DiscardHandler))
		release, closed := make(chan struct{}), make(chan struct{})
		conn, peer := piped(t, Config{Memory: memory, Handler: funcs{
			send:   func(*Conn, Envelope) { <-release },
			closed: func(*Conn, error) { close(closed) },
		}})
		for range 1 + queued + 1 { // one is served, others wait, and the last one is read
			mustWrite(t, peer, oneWayFrame(sample))
		}
		synctest.Wait()
		conn.Close()
		close(release)
		<-closed
		if err := memory.Share(nil, func() {}).Take(most); err != nil {
			t.Errorf("not all of the memory can be taken again: %v", err)
		}
	})
}

// A driver unregisters and ends. Its messages are handled even if the connection has ended meanwhile.
func TestMessagesThatHaveComeAreServed(t *testing.T) {
	t.Parallel()
	done := make(chan struct{})
	close(done)
	b := newInbox(queued, DefaultMaxFrame)
	for i := range queued {
		if !b.put(frame{kind: typeOneWay}, done) {
			t.Fatalf("message %d is dropped, though there is room", i+1)
		}
	}
}

// A master has thousands of idle connections. The test is not parallel: it counts all allocations.
func TestMemoryOfAnIdleConnection(t *testing.T) {
	ours, theirs := net.Pipe()
	defer theirs.Close()
	var conns [1000]*Conn
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for i := range conns {
		conns[i] = newConn(ours, bufio.NewReaderSize(ours, readBuffer), Config{}, false)
	}
	runtime.ReadMemStats(&after)
	if each := (after.TotalAlloc - before.TotalAlloc) / uint64(len(conns)); each > 2<<10 {
		t.Errorf("a connection takes %d bytes before its first message", each)
	}
}

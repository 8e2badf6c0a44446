package wire

import (
	"io"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// While a handler is blocked, only some more messages are read. Reading continues when it returns.
func TestAPeerIsHeldBackByNumber(t *testing.T) {
	t.Parallel()
	heldBack(t, Config{}, oneWayFrame(Envelope{Endpoint: "x"}), queued+2) // one being served, one held by the reader
}

func TestAPeerIsHeldBackByBytes(t *testing.T) {
	t.Parallel()
	// Each frame takes almost half of what may wait, so the third is the one held by the reader.
	heldBack(t, Config{MaxFrame: 100_000}, oneWayFrame(Envelope{Endpoint: "x", Payload: make([]byte, 49_000)}), 3)
}

func heldBack(t *testing.T, cfg Config, frame []byte, most int) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		served := 0
		cfg.Handler = funcs{send: func(*Conn, Envelope) { <-release; served++ }}
		c, peer := piped(t, cfg)
		const all = queued + 50
		taken := 0
		go func() {
			for range all {
				if _, err := peer.Write(frame); err != nil {
					return
				}
				taken++
			}
			peer.Close()
		}()
		synctest.Wait()
		if taken < most || taken > most+1 { // bufio may have taken a small one more
			if held := (taken - most) * len(frame); taken < most || held > 4096 {
				t.Errorf("%d frames were taken while the handler was stuck, want %d", taken, most)
			}
		}
		close(release)
		<-c.Done()
		synctest.Wait()
		if served != all {
			t.Errorf("%d of %d were served", served, all)
		}
	})
}

// Answers arrive while the handler is blocked.
func TestAnswersPassAStuckHandler(t *testing.T) {
	t.Parallel()
	release := make(chan struct{})
	c, peer := piped(t, Config{Handler: funcs{send: func(*Conn, Envelope) { <-release }}})
	defer close(release)
	for range 20 {
		mustWrite(t, peer, oneWayFrame(sample))
	}
	go func() {
		f := readRaw(t, peer)
		mustWrite(t, peer, responseFrame(f.id, []byte("yes")))
	}()
	if got, err := c.Ask(soon(t), sample); err != nil || string(got) != "yes" {
		t.Errorf("got %q, %v", got, err)
	}
}

// The end of a connection ends a reader that waits for room.
func TestCloseFreesAFullInbox(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		var handled atomic.Int32
		c, peer := piped(t, Config{MaxFrame: 1000, Handler: funcs{send: func(c *Conn, _ Envelope) {
			handled.Add(1)
			<-c.Done()
			<-release
		}}})
		go func() {
			frame := oneWayFrame(Envelope{Endpoint: "x", Payload: make([]byte, 600)})
			for {
				if _, err := peer.Write(frame); err != nil {
					return
				}
			}
		}()
		synctest.Wait()
		c.Close()
		synctest.Wait()
		close(release)
		synctest.Wait()
		if got := handled.Load(); got != 1 {
			t.Errorf("%d messages were handled, want only the one that had room", got)
		}
		_, _ = io.Copy(io.Discard, peer)
	})
}

// A master has thousands of idle connections. The test is not parallel: it counts all goroutines.
func TestIdleConnectionHasOneGoroutine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const conns, messages = 100, 3
		before, served := runtime.NumGoroutine(), 0
		for range conns {
			_, peer := piped(t, Config{Handler: funcs{send: func(*Conn, Envelope) { served++ }}})
			for range messages {
				mustWrite(t, peer, oneWayFrame(sample))
				synctest.Wait()
			}
		}
		if n := runtime.NumGoroutine() - before; n > conns*3/2 || served != conns*messages {
			t.Errorf("%d goroutines for %d connections, %d messages served", n, conns, served)
		}
	})
}

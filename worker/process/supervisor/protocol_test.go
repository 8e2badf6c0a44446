package supervisor

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/worker/process"
	"golang.org/x/sys/unix"
)

func pair(t testing.TB) (a, b *conn) {
	t.Helper()
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	a, errA := newConn(os.NewFile(uintptr(fds[0]), "a"))
	b, errB := newConn(os.NewFile(uintptr(fds[1]), "b"))
	if err := errors.Join(errA, errB); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { a.socket.Close(); b.socket.Close() })
	return a, b
}

// sample has the fields of every kind of request, and text that is not UTF-8.
var sample = message{Kind: kindStart, ID: 2, Key: "k", Value: []byte{1}, Number: 3,
	Failure: &failure{Text: "t", Op: "o", Errno: 5, LeaseExpired: true},
	Hello: &Hello{Version: 1, PID: 4, Args: []string{"a"}, Data: []byte{5}, Generation: 6,
		Reason: Crashed, Detail: "d"},
	Command: &command{Path: "p", Args: []string{"\xff"}, Env: []string{"e"}, Dir: "d", Cgroup: true, Supervised: true,
		Credential: &syscall.Credential{Uid: 7, Gid: 8, Groups: []uint32{9}}},
}

// A running supervisor is never upgraded, so every later agent must read and write these bytes.
func TestVersion1IsPinned(t *testing.T) {
	t.Parallel()
	const pinned = "a80106020203616b044101050306a401617402616f030504f507a701010204038161610441050506060307616408a701" +
		"6170028161ff0381616504616405a4635569640763476964086647726f75707381096b4e6f53657447726f757073f406f507f5"
	raw, _ := hex.DecodeString(pinned)
	var got message
	if err := Decode(raw, &got); err != nil || !reflect.DeepEqual(got, sample) {
		t.Errorf("decoded %+v, %v", got, err)
	}
	if now := Encode(sample); !bytes.Equal(now, raw) {
		t.Errorf("encoded %x", now)
	}
}

// Files stay with their message, also next to one that exceeds the socket's buffer.
func TestMessagesCarryFiles(t *testing.T) {
	t.Parallel()
	a, b := pair(t)
	null, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	fd := int(null.Fd())
	sent := []message{{Kind: kindPing}, {Kind: kindPut, Value: make([]byte, 4<<20), files: []int{fd, fd}},
		{Kind: kindPing}, {Kind: kindPut, files: []int{fd}}}
	go func() {
		for _, m := range sent {
			_ = a.send(m) // the receiver notices a failure
		}
	}()
	for i, want := range sent {
		got, err := b.receive()
		if err != nil || got.Kind != want.Kind || len(got.Value) != len(want.Value) ||
			len(got.files) != len(want.files) {
			t.Fatalf("message %d: kind %d, %d bytes, files %v, %v", i, got.Kind, len(got.Value), got.files, err)
		}
		closeAll(got.files)
	}
}

func TestAgentRejectsOlderSupervisor(t *testing.T) {
	t.Parallel()
	a, b := pair(t)
	if err := a.send(message{Kind: kindHello, Hello: &Hello{Version: minVersion - 1}}); err != nil {
		t.Fatal(err)
	}
	if _, err := newClient(b); err == nil {
		t.Fatal("no error")
	}
	if m, err := a.receive(); err != nil || !strings.Contains(m.Failure.Text, "drain and restart") {
		t.Errorf("the supervisor got %+v, %v", m, err)
	}
}

// Agents decide by these whether the worker or the user is at fault.
func TestErrorsKeepTheirCause(t *testing.T) {
	t.Parallel()
	sent := fmt.Errorf("start: %w", &fs.PathError{Op: "fork/exec", Path: "java", Err: syscall.EIO})
	got, ok := errors.AsType[*fs.PathError](failureOf(sent))
	if !ok || got.Op != "fork/exec" || got.Err != syscall.EIO || failureOf(sent).Error() != sent.Error() {
		t.Errorf("got %v", got)
	}
	if !errors.Is(failureOf(process.ErrLeaseExpired), process.ErrLeaseExpired) {
		t.Error("the expired lease is lost")
	}
}

func TestBackOff(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]time.Duration{1: 0, 2: 0, 3: 100 * time.Millisecond, 4: 200 * time.Millisecond,
		9: maxBackOff, 1000: maxBackOff} {
		if got := backOff(n); got != want {
			t.Errorf("after %d failures: %s, want %s", n, got, want)
		}
	}
}

func FuzzReceive(f *testing.F) {
	body := Encode(sample)
	f.Add(append([]byte{0, 0, 0, byte(len(body))}, body...))
	f.Add([]byte{0xff, 0xff, 0xff, 0xff})
	f.Add([]byte{0, 0, 0, 11, 0xa1, 4, 0x5b, 0x40, 0, 0, 0, 0, 0, 0, 0}) // a value of 2^62 bytes
	f.Fuzz(func(t *testing.T, input []byte) {
		a, b := pair(t)
		go func() {
			_, _ = a.socket.Write(input)
			a.socket.Close()
		}()
		for {
			m, err := b.receive()
			if err != nil {
				return
			}
			var again message
			if err := Decode(Encode(m), &again); err != nil || again.Kind != m.Kind || again.Key != m.Key {
				t.Errorf("%+v became %+v, %v", m, again, err)
			}
		}
	})
}

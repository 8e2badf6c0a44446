package fsm

import (
	"errors"
	"fmt"
	"testing"
)

func (h *harness) attempt(a Attempt, cmd Command, out any) error {
	return h.apply(Request{Attempt: &a}.Encode(cmd), cmd, out)
}

func TestAttemptsApplyACommandOnce(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	submit := func(h *harness, a Attempt) (id string, err error) {
		var done DriverSubmittedResult
		err = h.attempt(a, &SubmitDriver{Driver: Driver{Cores: 1, MemoryMB: 1}, ID: driverIDs}, &done)
		return done.DriverID, err
	}
	a, b := Attempt{Key: "k", ID: "a", At: 1, Expires: 10}, Attempt{Key: "k", ID: "b", At: 2, Expires: 11}
	if err := h.attempt(a, &SubmitDriver{Key: string(make([]byte, MaxDriverKey+1))}, nil); err == nil {
		t.Fatal("an invalid command was applied")
	}
	first, err := submit(h, a)
	h = h.restored()
	if again, _ := submit(h, b); err != nil || again != first {
		t.Fatalf("the attempts got %q (%v) and %q", first, err, again)
	}

	a.Reply, b.Reply = []byte("first"), []byte("second")
	h.do(&RecordReply{Attempt: a}, nil)
	h.refused(CodeRequestExpired, &RecordReply{Attempt: b})
	if _, err := submit(h, b); RefusalCode(err) != CodeRequestExpired {
		t.Errorf("an attempt after the reply got %v", err)
	}
	if r, ok := h.m.State().KeyedRequest("k", 9); !ok || string(r.Attempt.Reply) != "first" {
		t.Errorf("the state has %+v", r)
	}

	if _, ok := h.m.State().KeyedRequest("k", 10); ok {
		t.Error("the key has not expired")
	}
	if id, err := submit(h, Attempt{Key: "k", ID: "c", At: 10, Expires: 20}); err != nil || id == first {
		t.Errorf("a request with an expired key got %q, %v", id, err)
	}
}

func TestKeyedRequestsAreBounded(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	record := func(i int, size int) {
		a := Attempt{Key: fmt.Sprint(i), At: int64(i), Expires: int64(i + 10), Reply: make([]byte, size)}
		h.do(&RecordReply{Attempt: a}, nil)
	}
	for i := range 3 {
		record(i, maxKeyedBytes/3)
	}
	if _, oldest := h.m.State().KeyedRequest("0", 3); oldest || h.m.State().keyed.byKey.Len() != 2 {
		t.Errorf("%d requests are retained, the oldest: %t", h.m.State().keyed.byKey.Len(), oldest)
	}
	record(20, 1)
	if keyed := h.m.State().keyed; keyed.byExpiry.Len() != 1 || keyed.bytes > 2*keyedOverhead {
		t.Errorf("%d requests of %d bytes are retained after their expiry", keyed.byExpiry.Len(), keyed.bytes)
	}
}

func TestAttemptNeedsItsFormat(t *testing.T) {
	t.Parallel()
	encoded := Request{Attempt: &Attempt{Key: "k"}}.Encode(&ClearCompleted{})
	if err := firstFormat(t).m.State().Check(encoded); !errors.Is(err, ErrNotInForce) {
		t.Errorf("got %v in the first format", err)
	}
	s := newHarness(t).m.State()
	for n := range len(encoded) {
		if err := s.Check(encoded[:n]); !errors.Is(err, ErrMalformed) {
			t.Errorf("got %v for the first %d bytes", err, n)
		}
	}
}

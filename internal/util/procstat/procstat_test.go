package procstat

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	t.Parallel()
	text := "42 (a) b (c) S 1 42 40 0 -1 4194560 1 0 0 0 150 50 30 70 20 0 1 0 12345 1000 10 18446744073709551615"
	got, err := parse(42, text)
	want := Stat{PID: 42, Parent: 1, Session: 40, State: 'S', Start: 12345, CPU: 2 * time.Second, EndedCPU: time.Second,
		Resident: 10 * int64(os.Getpagesize())}
	if got != want || err != nil {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	for _, bad := range []string{"", "42", "42 (a) S 1 2", strings.Replace(text, "12345", "x", 1),
		strings.Replace(text, " 40 ", " y ", 1)} {
		if _, err := parse(42, bad); !errors.Is(err, ErrFormat) {
			t.Errorf("%q: %v", bad, err)
		}
	}
}

func TestAlive(t *testing.T) {
	t.Parallel()
	const noProcess = 1 << 30 // above the kernel's limit for process ids
	if !Alive(os.Getpid()) || Alive(noProcess) {
		t.Errorf("this process: %t, no process: %t", Alive(os.Getpid()), Alive(noProcess))
	}
}

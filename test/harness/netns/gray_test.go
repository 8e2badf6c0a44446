package netns

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

func TestDelay(t *testing.T) {
	n := newNet(t)
	if _, err := os.Stat("/dev/net/tun"); err != nil {
		t.Skip(err)
	}
	a, b := host(t, n, "a"), host(t, n, "b")
	l, both := dial(t, a, b), []*Host{a.Host, b.Host}
	for range 2 {
		const roundTrip = 50 * time.Millisecond
		undo, err := n.Delay(both, both, roundTrip)
		if err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if l.talks(t); time.Since(began) < roundTrip {
			t.Errorf("the round trip took only %v", time.Since(began))
		}
		if err := undo(); err != nil {
			t.Fatal(err)
		}
		l.talks(t)
	}
}

func TestDropLarge(t *testing.T) {
	n := newNet(t)
	a, b := host(t, n, "a"), host(t, n, "b")
	if err := n.DropLarge(a.Host, 1000); err != nil {
		t.Fatal(err)
	}
	l, large := dial(t, a, b), strings.Repeat("x", 2000)+"\n"
	l.talks(t)
	fmt.Fprint(l, large)
	l.silent(t)
	if dropped, err := n.Heal(); dropped == 0 || err != nil {
		t.Errorf("%d packets were dropped: %v", dropped, err)
	}
	l.SetDeadline(time.Now().Add(time.Minute))
	if got, err := bufio.NewReader(l).ReadString('\n'); got != large {
		t.Errorf("got %d bytes after Heal: %v", len(got), err)
	}
}

package logoutput

import (
	"fmt"
	"io"
	"os/exec"
	"testing"
	"testing/synctest"
)

func piped(limit int) (*Writer, *io.PipeReader, *io.PipeWriter) {
	r, out := io.Pipe()
	w := &Writer{out: out, limit: limit}
	w.report = func(lines uint64) { fmt.Fprintf(w, "-%d\n", lines) }
	w.detached.Store(true)
	return w, r, out
}

func TestBlockedReaderCostsOnlyTheLinesBeyondTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r, out := piped(8)
		for i := range 10 {
			fmt.Fprintln(w, i)
		}
		w.Flush() // gives up
		go func() {
			w.Flush()
			fmt.Fprintln(w, "longer than the limit")
			w.Flush()
			out.Close()
		}()
		if got, _ := io.ReadAll(r); string(got) != "0\n1\n2\n3\n-6\nlonger than the limit\n" || w.Dropped() != 6 {
			t.Errorf("got %q, %d dropped", got, w.Dropped())
		}
	})
}

func TestFailedWritesAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r, _ := piped(100)
		r.Close()
		for i := range 3 {
			if _, err := fmt.Fprintln(w, i); err != nil {
				t.Error(err)
			}
		}
		if w.Flush(); w.Dropped() != 3 {
			t.Errorf("%d dropped", w.Dropped())
		}
	})
}

func TestChildrenStillDieOfSIGPIPE(t *testing.T) {
	Detach()
	if err := exec.Command("sh", "-c", "kill -PIPE $$").Run(); fmt.Sprint(err) != "signal: broken pipe" {
		t.Errorf("got %v", err)
	}
}

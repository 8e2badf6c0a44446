package goroutines

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
)

func TestPanicOverOneRecord(t *testing.T) {
	ExpectPanics(t)
	var log bytes.Buffer
	g := NewGroup(slog.New(slog.NewTextHandler(&log, nil)))
	done := false
	g.GoRecord("worker w1", func() { panic("no builds") })
	g.GoRecord("worker w2", func() { done = true })
	g.Wait()
	if !done || !strings.Contains(log.String(), `record="worker w1" error="no builds"`) {
		t.Errorf("done: %v, log: %s", done, log.String())
	}
	if g.Go(func() { t.Error("it runs after the end") }) {
		t.Error("started after the end")
	}
}

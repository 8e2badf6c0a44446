package job

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// synctest fails the test if the logger waits.
func TestWarningsDoNotWaitForTheReader(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		paused, stderr := io.Pipe()
		log, stop := NewConsole(ConsoleConfig{Stderr: stderr, Format: strings.TrimSpace}).logger()
		for range 1000 {
			log.Warn("executor lost")
		}
		paused.Close()
		stop()
	})
}

func TestProgress(t *testing.T) {
	begin := time.Now()
	p := progress{ended: 50, failed: 1, running: 4, total: 400, first: begin}
	if got := p.line(begin.Add(10 * time.Second)); got != "50 of 400 done, 4 running, 1 failed, 5.0/s, 1m10s left" {
		t.Error(got)
	}
}

package diskguard

import (
	"os"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

func TestGrowingLogStopsNothing(t *testing.T) {
	for name, settings := range map[string]config.Disk{
		"full disk": {}, "limit": {AppLimit: 70 * mib, Unguarded: true},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t, settings)
			write(t, h.add("neighbor").WorkDirs[0]+"/data", 20*mib)
			path := h.add("stream").WorkDirs[0] + "/stderr"
			log, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
			must(t, err)
			defer log.Close()
			for range 100 { // twice the disk
				_, err := log.WriteString(strings.Repeat("y", 2*mib) + "last line")
				must(t, err)
				h.measureAll()
			}
			h.wantStopped("", "")
			raw, err := os.ReadFile(path)
			must(t, err)
			text := string(raw)
			if !strings.HasPrefix(text, "xxx") || !strings.Contains(text, trimNotice) ||
				!strings.HasSuffix(text, "last line") {
				t.Error("the log lacks its beginning, the notice or its end")
			}
		})
	}
}

func TestTrimsOnlyTheOldestLogs(t *testing.T) {
	h := newHost(t, config.Disk{})
	work := h.add("stream").WorkDirs[0]
	retained := map[string]bool{"stderr--2026-01-01.gz": false, "stderr--2026-01-02": true, "stderr": true,
		"stderr--0-saved": true, "saved/stderr--2025-01-01": true, "app.log": true}
	for name := range retained {
		write(t, work+"/"+name, 16*mib)
	}
	h.settle()
	h.wantStopped("", "")
	for name, want := range retained {
		text, _ := os.ReadFile(work + "/" + name)
		if got := strings.Count(string(text), "x") == 16*mib; got != want {
			t.Errorf("%s is retained: %t, want %t", name, got, want)
		}
	}
}

func TestLogsOfOthersSurviveALargerConsumer(t *testing.T) {
	h := newHost(t, config.Disk{})
	log := h.add("stream").WorkDirs[0] + "/stderr--2026-01-01"
	write(t, log, 20*mib)
	write(t, h.add("spill").WorkDirs[0]+"/data", 76*mib)
	h.settle()
	h.wantStopped("spill", "largest consumer")
	if _, err := os.Stat(log); err != nil {
		t.Errorf("the log of another application was deleted: %v", err)
	}
}

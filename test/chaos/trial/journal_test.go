package trial

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestJournal(t *testing.T) {
	path := filepath.Join(t.TempDir(), "journal")
	if err := os.WriteFile(path, []byte(`start 1 1000 w1/1
start 2 1000 w2/2
round 1 2000 w1/1
round 2 2000 w2/2
round 1 3000 w1/1
start 2 8000 w1/3
round 2 9000 w1/3
round 2 10000 w1/3
round 1 11`), 0o644); err != nil {
		t.Fatal(err)
	}
	j, err := readJournal(path)
	if err != nil {
		t.Fatal(err)
	}
	for ms, want := range map[int64]activity{
		2500: {restarts: 1, replacements: 1, longestGap: 7 * time.Second},
		9500: {longestGap: time.Second},
	} {
		if got := j.since(time.UnixMilli(ms), 2); got != want {
			t.Errorf("since %d ms: got %+v, want %+v", ms, got, want)
		}
	}
	if got := j.count("round", 2, time.UnixMilli(2500)); got != 1 {
		t.Errorf("the slower part has %d rounds, want 1", got)
	}
	if got := j.host("round"); got != "w1" {
		t.Errorf("got host %q, want w1", got)
	}
}

package logrepeat

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// logged runs a function in virtual time and returns the lines that its log has a day later.
func logged(t *testing.T, level slog.Level, f func(log *slog.Logger)) (lines []string) {
	t.Helper()
	synctest.Test(t, func(*testing.T) {
		var out bytes.Buffer
		log := slog.New(New(slog.NewTextHandler(&out,
			&slog.HandlerOptions{Level: level, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
				if a.Key == slog.TimeKey {
					return slog.Attr{}
				}
				return a
			}})))
		f(log)
		time.Sleep(24 * time.Hour)
		synctest.Wait()
		lines = strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
	})
	return lines
}

// One master that is down for a day: raft says so four times a second.
func TestADayOfTheSameWarning(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	const times = 24 * 3600 * 4
	lines := logged(t, slog.LevelInfo, func(log *slog.Logger) {
		log = log.With("master", "m1").WithGroup("raft")
		for i := range times {
			log.Warn("failed to heartbeat to", "peer", "m3", "backoff time", time.Duration(i), "error",
				fmt.Errorf("read tcp 127.0.0.1:%d: reset", i))
			time.Sleep(time.Second / 4)
		}
	})
	total := 1
	for _, line := range lines[1:] {
		n := 0
		if _, err := fmt.Sscanf(line[strings.LastIndex(line, "=")+1:], "%d", &n); err != nil ||
			!strings.Contains(line, "raft.repeated=") {
			t.Errorf("%s: %v", line, err)
		}
		total += n
	}
	if len(lines) > 40 || total != times {
		t.Errorf("%d lines count %d of %d:\n%s", len(lines), total, times, strings.Join(lines[:3], "\n"))
	}
}

func TestWhatIsNotTheSame(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		level slog.Level
		log   func(log *slog.Logger, i int)
		want  int
	}{
		"information":       {slog.LevelInfo, func(l *slog.Logger, _ int) { l.Info("leader changed") }, 10},
		"all for debugging": {slog.LevelDebug, func(l *slog.Logger, _ int) { l.Warn("x") }, 10},
		"another worker":    {slog.LevelInfo, func(l *slog.Logger, i int) { l.Warn("worker lost", "worker", i) }, 10},
		"of another master": {slog.LevelInfo, func(l *slog.Logger, i int) { l.With("master", i).Warn("x") }, 10},
		"another error": {slog.LevelInfo,
			func(l *slog.Logger, i int) { l.Error("x", "error", errors.New(strings.Repeat("a", i))) }, 10},
		"the same": {slog.LevelInfo,
			func(l *slog.Logger, i int) { l.Error("x", "error", fmt.Errorf("port %d", i), "term", i) }, 2},
		"an hour later": {slog.LevelInfo, func(l *slog.Logger, _ int) { l.Warn("x"); time.Sleep(time.Hour) }, 10},
	} {
		lines := logged(t, c.level, func(log *slog.Logger) {
			for i := range 10 {
				c.log(log, i)
			}
		})
		if len(lines) != c.want {
			t.Errorf("%s: %d lines, want %d: %s", name, len(lines), c.want, strings.Join(lines, "\n"))
		}
	}
}

// Many messages that differ only in their fields are counted, too.
func TestAFloodIsBounded(t *testing.T) {
	t.Parallel()
	lines := logged(t, slog.LevelInfo, func(log *slog.Logger) {
		for i := range 100_000 {
			log.Warn("message refused", "peer", i)
		}
		log.Warn("something else")
	})
	if len(lines) != maxSameMessage+3 || !strings.HasSuffix(lines[len(lines)-1],
		fmt.Sprint("repeated=", 100_000-maxSameMessage-1)) {
		t.Errorf("%d lines, the last is %s", len(lines), lines[len(lines)-1])
	}
}

// A message that was not repeated for a while is written at once when it comes again.
func TestWhatComesBackIsWrittenAtOnce(t *testing.T) {
	t.Parallel()
	lines := logged(t, slog.LevelInfo, func(log *slog.Logger) {
		for range 5 * 3600 {
			log.Warn("worker lost", "worker", "w")
			time.Sleep(time.Second)
		}
		time.Sleep(10 * time.Minute)
		log.Info("an operator looks")
		log.Warn("worker lost", "worker", "w")
		log.Info("an operator looks again")
	})
	for i, line := range lines {
		if strings.Contains(line, "an operator looks again") && !strings.Contains(lines[i-1], "worker lost") {
			t.Errorf("the new loss is not there yet: %s", lines[i-1])
		}
	}
}

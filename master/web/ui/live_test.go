package ui

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/scheduler"
)

// slowMaster makes each rendering take some virtual time, and counts them.
type slowMaster struct {
	web.Master
	takes      time.Duration
	renderings int
}

func (m *slowMaster) Scheduling() scheduler.Settings {
	m.renderings++
	time.Sleep(m.takes)
	return m.Master.Scheduling()
}

// In a large cluster, the advice on the page of pending work takes seconds of CPU time.
func TestStreamOfASlowPagePauses(t *testing.T) {
	t.Parallel()
	for takes, want := range map[time.Duration]int{100 * time.Millisecond: 60, 3 * time.Second: 4} {
		s := newServer(busy(t), config.Master{})
		m := &slowMaster{Master: s.cfg.Master, takes: takes}
		s.cfg.Master = m
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			s.cfg.Now = func() time.Time { return time.UnixMilli(now).Add(time.Since(began)) }
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute-liveEvery/2)
			defer cancel()
			w := httptest.NewRecorder()
			s.live(w, newRequest("/live/workers/").WithContext(ctx))
			if events := strings.Count(w.Body.String(), "event: "); m.renderings != want || events < 15 {
				t.Errorf("a page of %s: %d renderings and %d events in a minute, want %d and at least 15", takes,
					m.renderings, events, want)
			}
		})
	}
}

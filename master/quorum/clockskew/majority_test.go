package clockskew

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestNowIsTheTimeOfTheMajority(t *testing.T) {
	const wrong = 25 * time.Minute
	type clocks = []time.Duration
	for name, c := range map[string]struct {
		clocks, later clocks // later replaces clocks, if it is set
		want          time.Duration
		unknown       bool
	}{
		"ahead":                    {clocks: clocks{wrong, 0, 0}},
		"behind":                   {clocks: clocks{-wrong, 0, 0}},
		"another is wrong":         {clocks: clocks{0, -wrong, 0}},
		"alone":                    {clocks: clocks{wrong}, want: wrong},
		"within the precision":     {clocks: clocks{time.Second, 0, 0}, want: time.Second},
		"isolated":                 {clocks: clocks{wrong, down, down}, want: wrong, unknown: true},
		"one against one":          {clocks: clocks{wrong, 0, down}},
		"one against an early one": {clocks: clocks{0, -wrong, down}, want: -wrong},
		"behind, and one fails":    {clocks: clocks{-wrong, 0, 0}, later: clocks{-wrong, 0, down}},
		"one fails, one is set":    {clocks: clocks{0, 0, 0}, later: clocks{0, -wrong, down}},
		"all are set":              {clocks: clocks{0, 0, 0}, later: clocks{wrong, wrong, down}, want: wrong},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := monitorOf(c.clocks)
			go m.Run(t.Context())
			time.Sleep(2 * interval) // in virtual time
			synctest.Wait()
			m.mu.Lock()
			copy(c.clocks, c.later)
			m.mu.Unlock()
			time.Sleep(2 * maxAge)
			if got := time.Until(m.Now()); got != c.want || m.Known() == c.unknown {
				t.Errorf("%s: the time is off by %s, want %s; known: %t", name, got, c.want, m.Known())
			}
		})
	}
}

func TestProblemNamesOnlyTheWrongClocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := monitorOf([]time.Duration{25 * time.Minute, 0, -time.Minute, 0, time.Second})
		go m.Run(t.Context())
		time.Sleep(2 * interval) // in virtual time
		for id, want := range map[string]string{"0": "25m0s ahead of", "1": "", "2": "1m0s behind", "4": "", "9": ""} {
			if got := m.Problem(id); !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("master %s: got %q, want %q", id, got, want)
			}
		}
	})
}

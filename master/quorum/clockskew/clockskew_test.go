package clockskew

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

// Special errors of a clock.
const down, oldVersion = time.Duration(1), time.Duration(2)

// monitorOf returns the monitor of the first of some voters, whose clocks have these errors.
func monitorOf(clocks []time.Duration) *Monitor {
	return New(Deps{ID: "0", Now: func() time.Time { return time.Now().Add(clocks[0]) },
		Voters: func() []string { return []string{"0", "1", "2", "3", "4"}[:len(clocks)] },
		Ask: func(ctx context.Context, id string) (time.Time, error) {
			switch i, _ := strconv.Atoi(id); clocks[i] {
			case down:
				<-ctx.Done()
				return time.Time{}, ctx.Err()
			case oldVersion:
				return time.Time{}, nil
			default:
				return time.Now().Add(clocks[i]), nil
			}
		}})
}

func TestSkewIsRelativeToTheMajority(t *testing.T) {
	const h = time.Hour
	type clocks = []time.Duration
	for name, c := range map[string]struct {
		clocks           clocks
		skew             time.Duration
		confirmed, wrong bool
	}{
		"alone":             {clocks: clocks{h}, confirmed: true},
		"at the limit":      {clocks: clocks{limit, 0, 0}, skew: limit, confirmed: true},
		"ahead":             {clocks: clocks{h, 0, 0}, skew: h, wrong: true},
		"behind":            {clocks: clocks{-h, 0, h}, skew: -h, wrong: true},
		"another is wrong":  {clocks: clocks{0, h, 0}, confirmed: true},
		"median":            {clocks: clocks{0, -h, h}},
		"one against one":   {clocks: clocks{h, 0, down}},
		"one down":          {clocks: clocks{0, 0, down}, confirmed: true},
		"isolated":          {clocks: clocks{0, down, down}},
		"older versions":    {clocks: clocks{h, oldVersion, oldVersion}, confirmed: true},
		"one older version": {clocks: clocks{h, 0, oldVersion}},
		"two of five":       {clocks: clocks{h, h, 0, 0, 0}, skew: h, wrong: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			m, began := monitorOf(c.clocks), time.Now()
			confirmed := m.Confirm(t.Context())
			if confirmed != c.confirmed || m.Skew() != c.skew || errors.Is(m.Err(), ErrSkewed) != c.wrong ||
				confirmed && time.Since(began) > 0 {
				t.Errorf("%s: confirmed %t after %s, skew %s, %v", name, confirmed, time.Since(began), m.Skew(),
					m.Err())
			}
		})
	}
}

func TestStepsOfTheClockShowAtOnce(t *testing.T) {
	clocks := make([]time.Duration, 3)
	m := monitorOf(clocks)
	m.measure(t.Context())
	if clocks[0] = time.Hour; m.Err() == nil {
		t.Error("the step was not noticed")
	}
	clocks[1], clocks[2] = time.Hour, time.Hour
	if err := m.Check(t.Context()); err != nil {
		t.Errorf("after all clocks were set: %v", err)
	}
}

func TestWrongClockIsNoticedSoonAfterTheOthersStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, started := monitorOf([]time.Duration{time.Hour, 0, 0}), time.Now().Add(askTimeout+time.Millisecond)
		ask := m.deps.Ask
		m.deps.Ask = func(ctx context.Context, id string) (time.Time, error) {
			if time.Now().Before(started) {
				return time.Time{}, errors.New("down")
			}
			return ask(ctx, id)
		}
		go m.Run(t.Context())
		time.Sleep(time.Until(started) + urgentInterval) // in virtual time
		if synctest.Wait(); !errors.Is(m.Err(), ErrSkewed) {
			t.Errorf("got %v", m.Err())
		}
	})
}

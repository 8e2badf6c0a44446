package lease

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestLeaderWaitsATenthAndASecondLongerThanTheWorker(t *testing.T) {
	t.Parallel()
	if got := Fence(100 * time.Second).Round(time.Millisecond); got != 111*time.Second {
		t.Errorf("Hold(100s) = %v, want 111s", got)
	}
	now := time.Now()
	for untilDue, want := range map[time.Duration]time.Duration{-time.Hour: 0, time.Minute: time.Minute,
		time.Hour: 110 * time.Second} {
		e := Extension{Until: now.Add(untilDue), Max: 100 * time.Second}
		if got := e.Fence(now).Round(time.Millisecond); got != want {
			t.Errorf("with the next run due in %v, the extension is held for %v, want %v", untilDue, got, want)
		}
	}
}

func TestExtensionCountsFromTheLastConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := New(10*time.Second, nil)
		time.Sleep(4 * time.Second) // the launch may have been on its way for all of this time
		for _, c := range []struct{ untilDue, most, want time.Duration }{
			{untilDue: time.Minute, most: time.Hour, want: 56 * time.Second},
			{untilDue: time.Hour, most: time.Minute, want: 66 * time.Second},
			{untilDue: time.Second, most: time.Hour, want: 6 * time.Second},
			{most: time.Hour, want: 6 * time.Second},
		} {
			if got := l.LeftWith(l.Extension(c.untilDue, c.most)); got != c.want {
				t.Errorf("%+v: time left = %v", c, got)
			}
		}
	})
}

func TestNewSessionForgetsEarlierHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, helloSent := New(10*time.Second, nil), time.Now()
		time.Sleep(4 * time.Second) // virtual time
		l.HeartbeatSent(1)
		l.SessionStarted(helloSent)
		l.Acknowledged(1)
		if got := l.Left(); got != 6*time.Second {
			t.Errorf("time left = %v, want 6s", got)
		}
	})
}

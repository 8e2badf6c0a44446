package crontime

import (
	"testing"
	"time"
)

func TestCountEqualsEnumeration(t *testing.T) {
	after := time.Date(2025, time.December, 30, 7, 13, 0, 0, time.UTC)
	for _, zone := range []string{"UTC", "Europe/Berlin", "America/Santiago", "Australia/Lord_Howe", "Asia/Kathmandu"} {
		for _, cron := range []string{"*/20 * * * *", "0,30 0-3 * * *", "59 23 * * 0", "15 * 1 * 6", "@yearly"} {
			times := mustParse(t, cron, zone)
			for _, span := range []time.Duration{0, 5 * time.Hour, 49 * time.Hour, 400 * oneDay} {
				want, wantLast, until := 0, time.Time{}, after.Add(span)
				for due := times.Next(after); !due.After(until); due = times.Next(due) {
					want, wantLast = want+1, due
				}
				if n, last := times.Count(after, until); n != want || !last.Equal(wantLast) {
					t.Errorf("%s in %s for %s: %d until %s, want %d until %s", cron, zone, span, n, last, want,
						wantLast)
				}
			}
		}
	}
}

// The other data has no daylight saving time.
func TestTranslateAcrossAChangeOfTheOffset(t *testing.T) {
	for ran, want := range map[string]string{
		"2026-03-29T02:30:00+01:00": "2026-03-30T02:30:00+02:00", // this data skips 02:30
		"2026-10-25T02:30:00+02:00": "2026-10-26T02:30:00+01:00", // this data repeats it
		"2026-10-26T02:30:00+02:00": "2026-10-27T02:30:00+01:00",
		"2026-03-30T02:30:00+01:00": "2026-03-31T02:30:00+02:00",
	} {
		due, err := time.ParseInLocation(time.RFC3339, ran, time.UTC)
		if err != nil {
			t.Fatal(err)
		}
		times := mustParse(t, "30 2 * * *", "Europe/Berlin")
		if got := times.Next(times.Translate(due)).Format(time.RFC3339); got != want {
			t.Errorf("after %s: got %s, want %s", ran, got, want)
		}
	}
}

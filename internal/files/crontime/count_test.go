package crontime

import (
	"strings"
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

func TestBetween(t *testing.T) {
	berlin, _ := Zone("Europe/Berlin")
	times, _ := Parse("30 0,2 * * *", berlin)
	all, err := times.Between("2026-03-28", "2026-03-29", 4)
	var got []string
	for _, due := range all {
		got = append(got, due.Format("02 15:04"))
	}
	if want := "28 00:30, 28 02:30, 29 00:30, 29 03:00"; err != nil || strings.Join(got, ", ") != want {
		t.Errorf("got %v and %v, want %s", got, err, want)
	}
	if _, err := times.Between("2026-03-28", "9999-01-01", 4); err == nil || !strings.Contains(err.Error(), "03-30") {
		t.Errorf("beyond the limit: %v", err)
	}
}

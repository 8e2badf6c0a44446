package crontime

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func mustParse(t *testing.T, expression, zoneName string) *Times {
	t.Helper()
	zone, err := Zone(zoneName)
	if err != nil {
		t.Fatal(err)
	}
	times, err := Parse(expression, zone)
	if err != nil {
		t.Fatal(err)
	}
	return times
}

func TestNext(t *testing.T) {
	for _, c := range []struct{ name, cron, zone, after, want string }{
		{"a skipped time", "30 2 * * *", "Europe/Berlin", "2026-03-28T12:00:00Z", "03-29 03:00+02, 03-30 02:30+02"},
		{"just before the change", "30 2 * * *", "Europe/Berlin", "2026-03-29T00:59:59Z", "03-29 03:00+02"},
		{"a repeated time", "30 2 * * *", "Europe/Berlin", "2026-10-24T12:00:00Z", "10-25 02:30+02, 10-26 02:30+01"},
		{"from the repeated hour", "30 2 * * *", "Europe/Berlin", "2026-10-25T01:10:00Z", "10-26 02:30+01"},
		{"hourly, in autumn", "30 * * * *", "Europe/Berlin", "2026-10-25T00:00:00Z", "10-25 02:30+02, 10-25 02:30+01"},
		{"hourly, in spring", "30 * * * *", "Europe/Berlin", "2026-03-29T00:00:00Z", "03-29 01:30+01, 03-29 03:30+02"},
		{"no midnight", "@daily", "America/Santiago", "2026-09-05T12:00:00Z", "09-06 01:00-03, 09-07 00:00-03"},
		{"Sunday as 7", "0 0 * * 7", "UTC", "2026-03-02T00:00:00Z", "03-08 00:00+00, 03-15 00:00+00"},
		{"until Sunday", "0 0 * * Sat-Sun", "UTC", "2026-03-02T00:00:00Z", "03-07 00:00+00, 03-08 00:00+00"},
		{"with a step", "0 0 * * 3-7/4", "UTC", "2026-03-02T00:00:00Z", "03-04 00:00+00, 03-08 00:00+00"},
		{"either day", "0 0 5 * 2", "UTC", "2026-03-02T00:00:00Z", "03-03 00:00+00, 03-05 00:00+00"},
		{"the end of a leap year", "0 12 * * *", "Europe/Berlin", "2040-12-31T05:00:00Z",
			"12-31 12:00+01, 01-01 12:00+01"},
		{"a leap day", "0 0 29 2 *", "America/New_York", "2024-03-01T00:00:00Z", "02-29 00:00-05"},
	} {
		times := mustParse(t, c.cron, c.zone)
		at, _ := time.Parse(time.RFC3339, c.after)
		var got []string
		for range strings.Count(c.want, ",") + 1 {
			at = times.Next(at)
			got = append(got, at.Format("01-02 15:04-07"))
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %v, want %s", c.name, got, c.want)
		}
	}
}

func TestDailyTimeIsDueOnceOnEveryDay(t *testing.T) {
	for _, zone := range []string{"Europe/Berlin", "America/New_York", "America/Santiago", "Australia/Lord_Howe",
		"Africa/Casablanca", "America/Havana", "Asia/Kolkata"} {
		for _, cron := range []string{"0 0 * * *", "30 0 * * *", "45 1 * * *", "0 2 * * *", "15 2 * * *", "0 3 * * *",
			"30 23 * * *"} {
			times := mustParse(t, cron, zone)
			at := time.Date(2025, time.December, 31, 23, 59, 59, 0, times.zone)
			for day := range 730 {
				at = times.Next(at)
				want := time.Date(2026, time.January, 1+day, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
				if rerun, _ := times.At(want); at.Format(time.DateOnly) != want || !rerun.Equal(at) {
					t.Fatalf("%s in %s is due at %v, and rerun at %v, want on %s", cron, zone, at, rerun, want)
				}
			}
		}
	}
}

func TestTimeOfARerunOnTheDayOfAChange(t *testing.T) {
	times := mustParse(t, "30 2 * * *", "Europe/Berlin")
	for text, want := range map[string]string{"2026-03-29T02:30": "03:00+02", "2026-10-25 02:30": "02:30+02",
		"2026-10-25T03:00": "03:00+01", "2026-10-25T02:30:00+01:00": "02:30+01"} {
		if at, err := times.At(text); err != nil || at.Format("15:04-07") != want {
			t.Errorf("%s is %v, want %s: %v", text, at, want, err)
		}
	}
}

var invalid = map[string]string{
	"": "five fields", "* * * *": "five fields", "0 0 12 * * ?": "five fields", "61 * * * *": "above maximum",
	"0 0 30 2 *": "no date", "@every 1s": "five fields", "@reboot": "@daily", "TZ=UTC": "separate",
	"CRON_TZ=Asia/Tokyo 0 0 * *": "separate", "0 0 L * *": "not supported",
	"*/90 * * * *": "step of 90", "*/0 * * * *": "positive",
	", * * * *": "no date", strings.Repeat("1,", 300) + "1 * * * *": "longer",
}

func TestInvalidInput(t *testing.T) {
	for expression, want := range invalid {
		if _, err := Parse(expression, time.UTC); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", expression, err, want)
		}
	}
	if slices.ContainsFunc([]string{"", "Local", "Berlin", "../x"}, func(name string) bool {
		_, err := Zone(name)
		return err == nil
	}) {
		t.Error("an invalid zone is accepted")
	}
}

func FuzzParse(f *testing.F) {
	for expression := range invalid {
		f.Add(expression)
	}
	f.Add("*/5 1-3,7 ? JAN fri-7/2")
	zone, _ := Zone("Australia/Lord_Howe")
	f.Fuzz(func(t *testing.T, expression string) {
		from := time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC)
		if times, err := Parse(expression, zone); err == nil && !times.Next(from).After(from) {
			t.Errorf("%q is next due at %v", expression, times.Next(from))
		}
	})
}

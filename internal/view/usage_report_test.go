package view

import (
	"testing"
	"time"
)

func TestParseMoment(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 3, 10, 12, 0, 0, 0, time.FixedZone("", 2*3600))
	for text, want := range map[string]string{
		"2026-03":              "2026-02-28T22:00:00Z",
		"2026-03-02":           "2026-03-01T22:00:00Z",
		"2026-03-02 08:30":     "2026-03-02T06:30:00Z",
		"2026-03-02T08:30:00Z": "2026-03-02T08:30:00Z",
		"1d12h":                "2026-03-08T22:00:00Z",
		"01/02/2026":           "",
		"2026-02-30":           "",
		"7":                    "",
	} {
		got := ""
		if ms, err := ParseMoment(text, now); err == nil {
			got = time.UnixMilli(*ms).UTC().Format(time.RFC3339)
		}
		if got != want {
			t.Errorf("%s is %q, want %q", text, got, want)
		}
	}
}

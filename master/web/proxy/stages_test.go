package proxy

import (
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/scheduler"
)

func TestLoadOfActiveStages(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 15, 0, time.UTC)
	for body, want := range map[string]scheduler.Load{
		`[]`:                 {},
		`[{"numTasks": 10}]`: {Tasks: 10},
		`[{"numTasks": 10, "firstTaskLaunchedTime": "2026-01-02T03:04:05.000GMT"}]`: {Tasks: 10, WorkMS: 100_000},
		`[{"numTasks": 10, "numCompletedIndices": 4, "executorRunTime": 8000}, {"numTasks": -1}]`: {
			Tasks: 7, WorkMS: 12_000},
	} {
		if got, err := parseLoad(strings.NewReader(body), now); err != nil || got != want {
			t.Errorf("%s: %+v, %v; want %+v", body, got, err, want)
		}
	}
	if _, err := parseLoad(strings.NewReader("<html>"), now); err == nil {
		t.Error("a page counts as a driver without stages")
	}
}
